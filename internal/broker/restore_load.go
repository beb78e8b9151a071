package broker

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/nats-io/nats-server/v2/server/archive"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/time/rate"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// The server abandons a restore when 5 s pass between two chunks, and it may flush each message to disk.
	// So chunks are small, and padding fills the pauses.
	restoreChunk   = 32 << 10
	restorePadding = time.Second

	// The server caches each block of messages with old timestamps for 10 s, so its memory grows with the speed
	// of the upload. This many bytes a second keep that cache near 100 MB.
	restoreRate  = 10 << 20
	restoreBurst = 2 * MaxMessage

	// noticeWithin is how long a running node takes to sample FLEET, with room for a busy machine.
	noticeWithin = 3 * sampleEvery

	chunkFor            = time.Minute
	codeRestoreNameUsed = 10130
)

// Load creates a stream from the messages that fill adds in order, and keeps their sequences and timestamps.
func (r *Restorer) Load(ctx context.Context, from Restoration, st events.Stream, createdAt time.Time, fill func(add func(events.Message) error) error) error {
	metadata := map[string]string{metaFormat: format, metaCreatedAt: createdAt.UTC().Format(time.RFC3339Nano)}
	if st == events.StreamFleet {
		r.j.guard.opened = from
		metadata[metaFormat], metadata[metaRestoreID] = formatRestoring, from.ID
		metadata[metaTTL] = strconv.FormatInt(r.j.ttl.Milliseconds(), 10)
		metadata[metaFloor] = strconv.FormatUint(from.EpochFloor, 10)
		metadata[metaLostUntil] = from.LostUntil.UTC().Format(time.RFC3339Nano)
		metadata[metaTakenAt] = from.TakenAt.UTC().Format(time.RFC3339Nano)
	}
	cfg := r.j.streams[st].config(r.j.replicas, metadata)
	if st == events.StreamFleet && !r.j.conn.inProcess() { // no node can connect to an embedded server meanwhile
		return r.uploadClosed(ctx, cfg, fill)
	}
	return r.upload(ctx, cfg, fill)
}

// uploadClosed uploads FLEET without its subjects, and adds them once nodes that were left running have noticed the
// restore. Their connections to an external broker need not have broken, so they notice only at their next sample.
// Until then a write of theirs would pass its check wherever the restored log has the sequence that it expects.
func (r *Restorer) uploadClosed(ctx context.Context, cfg jetstream.StreamConfig, fill func(add func(events.Message) error) error) error {
	closed := cfg
	closed.Subjects = nil // the server then takes the stream's name as its only subject, to which no node writes
	if err := r.upload(ctx, closed, fill); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, restoreFor)
	defer cancel()
	if _, err := r.ledInfo(ctx, cfg.Name); err != nil { // only a leader's answer is a sample
		return err
	}
	if !retry.Sleep(ctx, noticeWithin) {
		return context.Cause(ctx)
	}
	return r.update(ctx, cfg)
}

// upload creates a stream from the messages that fill adds.
func (r *Restorer) upload(ctx context.Context, cfg jetstream.StreamConfig, fill func(add func(events.Message) error) error) error {
	subject, err := r.beginUpload(ctx, cfg)
	if err != nil {
		return err
	}
	send := chunkSender(func(chunk []byte) error { return r.sendChunk(ctx, subject, chunk) })
	if err := writeArchive(ctx, send, fill); err != nil {
		return err
	}
	return send(nil) // ends the upload, and reports what failed during it
}

// beginUpload returns the subject on which the server takes the stream's archive.
func (r *Restorer) beginUpload(ctx context.Context, cfg jetstream.StreamConfig) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*openFor)
	defer cancel()
	var answer struct {
		Subject string `json:"deliver_subject"`
	}
	err := r.j.retry(ctx, cfg.Name, func(ctx context.Context) error {
		err := r.j.ask(ctx, "STREAM.RESTORE."+cfg.Name, map[string]any{"config": cfg}, &answer)
		if refused, ok := errors.AsType[*RefusedError](err); ok && refused.Code == codeRestoreNameUsed {
			// By an earlier try whose answer was lost, which the server will abandon.
			return fmt.Errorf("%w: %w", events.ErrUnavailable, err)
		}
		return err
	})
	return answer.Subject, err
}

func (r *Restorer) sendChunk(ctx context.Context, subject string, chunk []byte) error {
	ctx, cancel := r.j.conn.bound(ctx, chunkFor)
	defer cancel()
	msg, err := r.j.conn.nc.RequestWithContext(ctx, subject, chunk)
	// In a cluster, the answer that names the subject can overtake the subscription to it.
	for began := time.Now(); errors.Is(err, nats.ErrNoResponders) && time.Since(began) < r.j.timeout && retry.Sleep(ctx, followPauseMin); {
		msg, err = r.j.conn.nc.RequestWithContext(ctx, subject, chunk)
	}
	if err != nil {
		return askError(err)
	}
	if len(msg.Data) == 0 {
		return nil
	}
	var answer struct {
		Error *apiError `json:"error"`
	}
	if err := json.Unmarshal(msg.Data, &answer); err != nil || answer.Error == nil {
		return err
	}
	return &RefusedError{Code: answer.Error.ErrCode, Why: answer.Error.Description}
}

type chunkSender func([]byte) error

func (send chunkSender) Write(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	return len(b), send(b)
}

// writeArchive sends messages in the server's snapshot format: the stream's state, the messages, and an empty entry.
func writeArchive(ctx context.Context, send chunkSender, fill func(add func(events.Message) error) error) error {
	var mu sync.Mutex // guards packed
	packed := s2.NewWriter(send, s2.WriterConcurrency(1), s2.WriterBlockSize(restoreChunk))
	out := archive.NewWriter(packed)
	pace := rate.NewLimiter(restoreRate, restoreBurst)
	entry := func(h archive.Header, header, data []byte) error {
		if err := pace.WaitN(ctx, min(len(h.Name)+len(header)+len(data), restoreBurst)); err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		h.HeaderSize, h.PayloadSize = int64(len(header)), int64(len(data))
		if err := out.WriteHeader(&h); err != nil {
			return err
		}
		_, err := out.Write(append(header, data...))
		return err
	}
	padding, stop := context.WithCancel(ctx)
	var padder sync.WaitGroup
	padder.Go(func() {
		for retry.Sleep(padding, restorePadding) {
			mu.Lock()
			_ = packed.AddSkippableBlock(0xfe, []byte{0}) // a failure is returned again by the next write
			mu.Unlock()
		}
	})
	begun := false
	err := fill(func(m events.Message) error {
		if !begun {
			begun = true
			state := fmt.Appendf(nil, `{"first_seq":%d,"last_seq":%[1]d}`, m.Seq)
			if err := entry(archive.Header{Name: "state.json"}, nil, state); err != nil {
				return err
			}
		}
		return entry(archive.Header{Name: m.Subject, Sequence: m.Seq, Timestamp: m.At.UnixNano()}, wireHeader(m), m.Data)
	})
	stop()
	padder.Wait()
	if err != nil {
		return err
	}
	return cmp.Or(entry(archive.Header{}, nil, nil), packed.Close())
}

// wireHeader encodes a message's header as the server stores it.
func wireHeader(m events.Message) []byte {
	b := []byte("NATS/1.0\r\n")
	for _, key := range slices.Sorted(maps.Keys(m.Header)) {
		for _, value := range m.Header[key] {
			b = fmt.Appendf(b, "%s: %s\r\n", key, value)
		}
	}
	b = append(b, "\r\n"...)
	// A sender may have spelled the header more tightly. Mail of that size is parked, and must not stop a restore.
	if len(m.Header) == 0 || (m.Stream == events.StreamMail && len(b)+len(m.Data) > MaxMessage) {
		return nil
	}
	return b
}
