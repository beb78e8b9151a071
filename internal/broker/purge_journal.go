package broker

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
)

// A journal is a file with a stream's latest purges, which Open repeats: removed messages can return when NATS
// recovers from a crash (docs/design/event-log.md). Only a single embedded server has journals, since a replica
// repeats the purges in its Raft log. They lie in the stream's folder, so that they never outlive the sequences that
// they name.
type journal string

const (
	noJournal     journal = ""
	purgedJournal journal = "tenure-purged"
	erasedJournal journal = "tenure-erased" // apart, so that routine purges do not displace an erasure's

	// A journal of journalSize, some 2,000 purges, is renamed with olderJournal and replaces the one before.
	journalSize  = 256 << 10
	olderJournal = ".old"

	// repeatFor bounds how long the journals delay a start.
	repeatFor     = 30 * time.Second
	repeatsAtOnce = 16
)

// journalMu keeps two writers from both renaming a full journal, which would drop it.
var journalMu sync.Mutex

// A pastPurge has removed the messages under filter that were below a sequence and had been stored by a time. The
// time protects newer messages if that sequence lay beyond the stream's end.
type pastPurge struct {
	filter string
	below  uint64
	at     int64 // Unix nanoseconds, by this host's clock, which is also the server's
}

// line has a checksum, because a flipped bit could otherwise purge another subject.
func (p pastPurge) line() string {
	text := fmt.Sprintf("%s %d %d", p.filter, p.below, p.at)
	return fmt.Sprintf("%s %08x", text, crc32.ChecksumIEEE([]byte(text)))
}

// journalPath returns where the stream has that journal, or "" if it has none. Streams such as MAIL and FLEET need none:
// nothing acts on what returns there, and their next routine purge removes it.
func (s *jsStream) journalPath(j journal) string {
	selfCleaning := s.noDel || s.stream == events.StreamMail || s.stream == events.StreamTurns
	if j == noJournal || selfCleaning {
		return ""
	}
	dir := s.js.conn.local.JournalDir(s.name)
	if dir == "" {
		return ""
	}

	return filepath.Join(dir, string(j))
}

// askPurge sends a purge that its caller has checked, and notes it in a journal. A journal that cannot be written fails
// no purge, since purges are what makes room on a full disk.
func (s *jsStream) askPurge(ctx context.Context, j journal, filter string, below uint64) error {
	purge := pastPurge{filter, below, time.Now().UnixNano()}
	req := struct {
		Filter string `json:"filter"`
		Seq    uint64 `json:"seq"`
	}{filter, below}
	if err := s.js.ask(ctx, "STREAM.PURGE."+s.name, req, &struct{}{}); err != nil {
		return err
	}

	if path := s.journalPath(j); path != "" {
		s.warnOfJournal(appendToJournal(path, purge))
	}

	return nil
}

func (s *jsStream) warnOfJournal(err error) {
	if err != nil {
		s.js.conn.log.Warn("purge_journal_failed", "stream", s.name, "err", err,
			"do", "check the disk; after a crash, messages that were removed may be back")
	}
}

func appendToJournal(path string, p pastPurge) error {
	f, err := openJournal(path)
	if err != nil {
		return err
	}
	_, err = f.WriteString("\n" + p.line()) // the line before it may be torn

	return errors.Join(err, f.Sync(), f.Close())
}

func openJournal(path string) (*os.File, error) {
	journalMu.Lock()
	defer journalMu.Unlock()
	if info, err := os.Stat(path); err == nil && info.Size() >= journalSize {
		if err := os.Rename(path, path+olderJournal); err != nil {
			return nil, err
		}
	}

	return os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600) //nolint:gosec // it is in the server's store
}

// readJournal returns the purge of each filter that went furthest. It leaves out damaged lines.
func readJournal(path string) (map[string]pastPurge, error) {
	purges := map[string]pastPurge{}
	for _, name := range []string{path + olderJournal, path} {
		text, err := os.ReadFile(name) //nolint:gosec // it is in the server's store
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		for line := range strings.SplitSeq(string(text), "\n") {
			var p pastPurge
			if _, err := fmt.Sscan(line, &p.filter, &p.below, &p.at); err != nil || p.line() != line {
				continue
			}
			if p.below >= purges[p.filter].below {
				purges[p.filter] = p
			}
		}
	}

	return purges, nil
}

// repeatPurges removes what has returned although a journal has its purge. A failure does not keep the node from starting.
func (j *JetStream) repeatPurges(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, repeatFor)
	defer cancel()

	all := append(slices.Collect(maps.Values(j.streams)), j.bucket().stream)
	for _, name := range []journal{erasedJournal, purgedJournal} {
		for _, s := range all {
			if path := s.journalPath(name); path != "" {
				s.warnOfJournal(s.repeatJournal(ctx, path))
			}
		}
	}
}

func (s *jsStream) repeatJournal(ctx context.Context, path string) error {
	purges, err := readJournal(path)
	if err != nil {
		return err
	}

	var group errgroup.Group
	group.SetLimit(repeatsAtOnce)
	for _, p := range purges {
		group.Go(func() error { return s.repeatPurge(ctx, p) })
	}

	return group.Wait()
}

// repeatPurge costs one read if nothing has returned.
func (s *jsStream) repeatPurge(ctx context.Context, p pastPurge) error {
	var returned uint64 // the newest such message
	for m, err := range follow.Walk(ctx, s.Next, p.filter, 1, p.below-1) {
		if err != nil {
			return err
		}
		if m.At.UnixNano() > p.at {
			break
		}
		returned = m.Seq
	}
	if returned == 0 {
		return nil
	}

	return s.askPurge(ctx, noJournal, p.filter, returned+1)
}
