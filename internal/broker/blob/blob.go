// Package blob keeps bytes in the broker: the files of mail, and the sessions of agents. See
// docs/design/channels.md.
//
// A blob has a name within a group, and a group belongs to one scope of one seat. Below the stream's prefix:
//
//	KIND.SEAT.SCOPE.GROUP.used           names the group, and is rewritten whenever it is written to
//	KIND.SEAT.SCOPE.GROUP.NAME.DIGEST.N  the chunks of a large blob
//	KIND.SEAT.SCOPE.GROUP.NAME.head      is written last, and holds a small blob itself
//	KIND.SEAT.SCOPE.GROUP.NAME.by.OWNER.SIZE  is empty, and makes the blob count for an owner
package blob

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Kind says what the blobs of a group are.
type Kind string

// The kinds of group.
const (
	Attachments Kind = "attachments" // the files of one mail
	Sessions    Kind = "sessions"    // an agent's session in one conversation
)

// Group names blobs that expire together. Scope and ID may be any text.
type Group struct {
	Kind  Kind   `json:"kind"`
	Seat  string `json:"seat"`
	Scope string `json:"scope"`
	ID    string `json:"id"`
	// Conversation is no part of the name. An erasure of anybody who has written there removes the group.
	Conversation string `json:"conversation,omitempty"`
}

// ErrFull means that the blob would exceed the total, or fill the broker's disk.
var ErrFull = errors.New("the fleet's store for files is full")

const (
	chunkSize    = 256 << 10
	headerSize   = "blob-size"
	headerDigest = "blob-sha256"

	// A request is retried for longer than an election takes.
	retryFor   = 12 * time.Second
	retryEvery = 250 * time.Millisecond
)

// Store is a fleet's blobs.
type Store struct {
	Broker broker.Store
	// Limit returns the most bytes that all blobs may take. Concurrent writes can each exceed it once. Nil is no limit.
	Limit func() int64
	// Gate, if set, makes each write. It lets a backup delay them.
	Gate func(ctx context.Context, write func() error) error
}

// Digest returns the SHA-256 of data in hex, which serves as the name of a blob that never changes.
func Digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

func token(s string) string { return events.Digest(s)[:32] }

func (s *Store) stream() broker.Stream { return s.Broker.Stream(events.StreamBlobs) }

func (s *Store) root() string { return rootOf(s.Broker.Subjects()) }

func (s *Store) subject(g Group) (string, error) {
	if err := errors.Join(events.ValidHandle(string(g.Kind)), events.ValidHandle(g.Seat)); err != nil {
		return "", fmt.Errorf("group of blobs: %w", err)
	}
	return s.root() + string(g.Kind) + "." + g.Seat + "." + token(g.Scope) + "." + token(g.ID), nil
}

// head describes a blob. Its version is 0 if there is none.
type head struct {
	at      string // the blob's subjects begin with it
	version uint64
	size    int
	digest  string
	data    []byte // of a small blob
}

func (h head) chunk(n string) string { return h.at + "." + token(h.digest) + "." + n }

func (s *Store) head(ctx context.Context, g Group, name string) (head, error) {
	group, err := s.subject(g)
	if err != nil {
		return head{}, err
	}
	h := head{at: group + "." + token(name)}
	m, err := s.last(ctx, h.at+".head")
	if errors.Is(err, events.ErrNotFound) {
		return h, nil
	}
	h.version, h.digest, h.data = m.Seq, m.Header.Get(headerDigest), m.Data
	h.size, _ = strconv.Atoi(m.Header.Get(headerSize)) // Read checks the digest
	return h, err
}

// Get returns a blob. It fails with events.ErrNotFound if the blob or a part of it is gone.
func (s *Store) Get(ctx context.Context, g Group, name string) ([]byte, error) {
	data, _, err := s.Read(ctx, g, name)
	return data, err
}

// Read is Get that also returns the version for Swap. A damaged blob has a version, and fails with events.ErrNotFound.
func (s *Store) Read(ctx context.Context, g Group, name string) (data []byte, version uint64, err error) {
	h, err := s.head(ctx, g, name)
	if err != nil {
		return nil, 0, err
	}
	data = h.data
	for n := 0; len(data) < h.size; n++ {
		m, err := s.last(ctx, h.chunk(strconv.Itoa(n)))
		if err != nil {
			return nil, h.version, err
		}
		data = append(data, m.Data...)
	}
	if Digest(data) != h.digest {
		return nil, h.version, events.ErrNotFound
	}
	return data, h.version, nil
}

// Put stores a blob, or replaces it. Readers see all of it or nothing. Putting the same bytes again only delays
// the group's expiry, and succeeds also when the store is full.
func (s *Store) Put(ctx context.Context, g Group, name string, data []byte) error {
	return s.put(ctx, g, name, data, nil)
}

// Swap is Put on the condition that the blob has that version, where 0 means absent. Otherwise it fails with
// events.ErrConflict, unless the blob holds these bytes already.
func (s *Store) Swap(ctx context.Context, g Group, name string, data []byte, version uint64) error {
	return s.put(ctx, g, name, data, &version)
}

func (s *Store) put(ctx context.Context, g Group, name string, data []byte, version *uint64) error {
	old, err := s.head(ctx, g, name)
	if err != nil {
		return err
	}
	h := head{at: old.at, size: len(data), digest: Digest(data)}
	switch {
	case old.digest == h.digest:
		return s.use(ctx, g)
	case version != nil && *version != old.version:
		return &events.ConflictError{Subject: h.at + ".head", Actual: old.version}
	}
	if err := s.admit(ctx, h.size-old.size); err != nil {
		return err
	}
	// First, so that the chunks of an unfinished write expire too.
	if err := s.use(ctx, g); err != nil {
		return err
	}
	err = s.write(ctx, h, data, version)
	if errors.Is(err, events.ErrConflict) {
		if now, _ := s.head(ctx, g, name); now.digest == h.digest { // with our own write, whose answer was lost
			err = nil
		}
	}
	if err == nil && old.size > chunkSize {
		_ = s.purge(ctx, old.chunk("*"), old.version) // else they expire with the group
	}
	return err
}

func (s *Store) admit(ctx context.Context, more int) error {
	if more > chunkSize && !broker.ObjectsOf(s.Broker).HasRoom(more) {
		return ErrFull
	}
	if s.Limit == nil || more <= 0 {
		return nil
	}
	info, err := s.info(ctx)
	if err == nil && int64(info.Bytes)+int64(more) > s.Limit() {
		return ErrFull
	}
	return err
}

// use records that the group was written to now.
func (s *Store) use(ctx context.Context, g Group) error {
	group, err := s.subject(g)
	if err != nil {
		return err
	}
	data, err := json.Marshal(g)
	if err != nil {
		return err
	}
	return s.append(ctx, events.Write{Subject: group + ".used", Data: data})
}

func (s *Store) write(ctx context.Context, h head, data []byte, version *uint64) error {
	last := events.Write{Subject: h.at + ".head", Header: events.Header{headerSize: {strconv.Itoa(h.size)}, headerDigest: {h.digest}}}
	if version != nil {
		last.Check = &events.Check{Subject: last.Subject, Last: *version}
	}
	if h.size <= chunkSize {
		last.Data, data = data, nil
	}
	for n := 0; len(data) > 0; n++ {
		size := min(len(data), chunkSize)
		if err := s.append(ctx, events.Write{Subject: h.chunk(strconv.Itoa(n)), Data: data[:size]}); err != nil {
			return err
		}
		data = data[size:]
	}
	return s.append(ctx, last)
}

// append may repeat w, because a subject keeps only its newest message.
func (s *Store) append(ctx context.Context, w events.Write) error {
	write := func() error { _, err := s.stream().Append(ctx, w); return err }
	if s.Gate == nil {
		return insist(ctx, write)
	}
	return insist(ctx, func() error { return s.Gate(ctx, write) })
}

func (s *Store) last(ctx context.Context, subject string) (m events.Message, err error) {
	err = insist(ctx, func() error { m, err = s.stream().Last(ctx, subject); return err })
	return m, err
}

func (s *Store) info(ctx context.Context) (info broker.StreamInfo, err error) {
	err = insist(ctx, func() error { info, err = s.stream().Info(ctx); return err })
	return info, err
}

func (s *Store) purge(ctx context.Context, filter string, below uint64) error {
	return insist(ctx, func() error { return s.stream().Purge(ctx, filter, below) })
}

// insist repeats a request while the broker does not answer.
func insist(ctx context.Context, request func() error) error {
	var began time.Time
	for {
		err := request()
		if began.IsZero() { // only now: a write that a leader dropped as it stepped down takes longer than retryFor to fail
			began = time.Now()
		}
		retryable := errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrUnknown) || errors.Is(err, events.ErrBusy)
		if !retryable || time.Since(began) > retryFor || !retry.Sleep(ctx, retryEvery) {
			return err
		}
	}
}
