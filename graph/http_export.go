package graph

import (
	"bufio"
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/audit"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/streams"
)

// spool is the messages of one stream on disk. The header of an export comes
// first and counts its lines, and a live log loses messages while it is read,
// so all of them are collected before anything is sent.
type spool struct {
	file *os.File
	out  *bufio.Writer
	enc  *gob.Encoder
	room *room
}

// room is how much disk a whole export may take.
type room struct{ most, taken int64 }

// spoolRoom is the share of dir's disk that one export may take. Even if all of them begin
// at once they leave a quarter of what is free: a log that cannot write stops until its node is restarted.
func spoolRoom(dir string) (int64, error) {
	var disk syscall.Statfs_t
	if err := syscall.Statfs(cmp.Or(dir, os.TempDir()), &disk); err != nil {
		return 0, fmt.Errorf("ask for the free space of the folder for exports: %w", err)
	}
	return min(maxSpool, int64(disk.Bavail/(maxExports+1))*disk.Bsize), nil
}

func newSpool(dir string, room *room) (*spool, error) {
	file, err := os.CreateTemp(dir, "tenure-export-*")
	if err != nil {
		return nil, err
	}
	s := &spool{file: file, out: bufio.NewWriterSize(file, 64<<10), room: room}
	s.enc = gob.NewEncoder(s)
	// Without a name, so that nothing is left when this process is killed.
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return s, nil
}

// Write keeps what the encoder writes.
func (s *spool) Write(b []byte) (int, error) {
	if s.room.taken += int64(len(b)); s.room.taken > s.room.most {
		return 0, model.Unavailablef("this node's disk has room for %d MiB of an export, and this export is larger; free space on the disk, ask another node, or export fewer streams (an audit or a replay needs all of FLEET)", s.room.most>>20)
	}
	return s.out.Write(b)
}

// replay hands over the messages in their order.
func (s *spool) replay(fn func(events.Message) error) error {
	if err := s.out.Flush(); err != nil {
		return err
	}
	if _, err := s.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	dec := gob.NewDecoder(bufio.NewReaderSize(s.file, 64<<10))
	for {
		var m events.Message
		if err := dec.Decode(&m); err != nil {
			if errors.Is(err, io.EOF) {
				return nil
			}
			return err
		}
		if err := fn(m); err != nil {
			return err
		}
	}
}

// export collects the streams, then sends them.
func (a *api) export(ctx context.Context, w http.ResponseWriter, r *http.Request, want wanted) {
	spools := map[events.Stream]*spool{}
	defer func() {
		for _, s := range spools {
			_ = s.file.Close() // read to its end, and gone
		}
	}()
	most, err := a.spoolRoom(a.deps.SpoolDir)
	if err != nil {
		a.fail(w, r, err)
		return
	}
	room := &room{most: most}
	tally := audit.NewTally(a.deps.Subjects)
	created := map[events.Stream]string{}
	// FLEET last: what the others rest on was then read after them.
	for _, st := range slices.Backward(want.streams) {
		s, err := newSpool(a.deps.SpoolDir, room)
		if err == nil {
			spools[st] = s
			created[st], err = a.collect(ctx, st, want.after, func(m events.Message) error {
				tally.Add(m)
				return s.enc.Encode(m)
			})
		}
		if err != nil {
			a.fail(w, r, fmt.Errorf("export %s: %w", st, err))
			return
		}
	}
	header := tally.Header(created)
	for i := range header.Streams {
		header.Streams[i].After = want.after
	}
	out, err := newLines(w, header)
	for _, st := range want.streams {
		if err == nil {
			err = spools[st].replay(out.Add)
		}
	}
	if err == nil {
		_, err = out.Close()
	}
	if err != nil {
		a.breakOff(ctx, r, err)
	}
}

// errCollected ends the reading of a stream that has been read.
var errCollected = errors.New("collected")

// maxAgain bounds how often the end of a stream that replaces messages is read again.
const maxAgain = 100

// collect reads the stream as it is now. One that keeps the last message per
// subject is read until there is no more: a message that was replaced on the
// way is now after what was the end. While a replacement is under way the broker
// may say that nothing is pending and have it right behind, so the end is one only
// when a reader that is made anew finds nothing.
func (a *api) collect(ctx context.Context, st events.Stream, after uint64, keep func(events.Message) error) (createdAt string, err error) {
	bounds, err := whileUnavailable(ctx, func() (Bounds, error) { return a.deps.Events.Bounds(ctx, st) })
	if err != nil {
		return "", err
	}
	from, err := bounds.from(after)
	if err != nil || from > bounds.Last {
		return bounds.createdAt(), err
	}
	for range maxAgain {
		next, err := a.read(ctx, st, from, bounds.Last, keep)
		if err != nil || next == from || !streams.Of(st).Compacted {
			return bounds.createdAt(), err
		}
		from = next
	}
	return bounds.createdAt(), nil
}

// whileUnavailable asks for as long as the log does not answer, up to maxIdle: when the server that
// led a stream has died, another leads it within seconds, and reading waits for that too.
func whileUnavailable[T any](ctx context.Context, ask func() (T, error)) (T, error) {
	again := time.NewTicker(boundsAgain)
	defer again.Stop()
	for began := time.Now(); ; {
		b, err := ask()
		if !errors.Is(err, events.ErrUnavailable) || time.Since(began) >= maxIdle {
			return b, err
		}
		select {
		case <-again.C:
		case <-ctx.Done():
			return b, err
		}
	}
}

// read hands over the messages from there to last, the newest that the leader had, and returns the
// position after them. In a stream that replaces messages it goes on to the end as the broker has it.
func (a *api) read(ctx context.Context, st events.Stream, from, last uint64, keep func(events.Message) error) (next uint64, err error) {
	reading, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	idle := time.AfterFunc(maxIdle, func() { stop(fmt.Errorf("%w: %s gave nothing for %v", events.ErrUnavailable, st, maxIdle)) })
	defer idle.Stop()
	next = from
	end := last
	if streams.Of(st).Compacted {
		end = math.MaxUint64
	}
	err = a.deps.Events.Follow(reading, st, from, func(batch []events.Message, caughtUp bool) error {
		if len(batch) > 0 { // a reader that begins again and again gives nothing either
			idle.Reset(maxIdle)
		}
		for _, m := range batch {
			if m.Seq > end {
				return errCollected
			}
			if err := keep(m); err != nil {
				return err
			}
			if next = m.Seq + 1; m.Seq == end {
				return errCollected
			}
		}
		if !caughtUp {
			return nil
		}
		if next <= last { // a leader that was just elected may know of fewer
			if toCome, err := a.deps.Events.GetEach(reading, st, []uint64{last}); err != nil || len(toCome) > 0 {
				return err
			}
		}
		return errCollected
	})
	if errors.Is(err, errCollected) {
		err = nil
	}
	return next, err
}
