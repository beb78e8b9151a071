// Package blob keeps bytes in the broker, by seat and scope and within a total. See ADR 0089.
//
// A blob never changes, and is named by its digest within a group. Its subjects below the stream's prefix are:
//
//	SEAT.SCOPE.GROUP.used         names the group, and is rewritten whenever that is used
//	SEAT.SCOPE.GROUP.DIGEST.N     its chunks
//	SEAT.SCOPE.GROUP.DIGEST.size  is written last
package blob

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/retry"
)

// Group names blobs that expire together. Scope and ID may be any text.
type Group struct {
	Seat  string `json:"seat"`
	Scope string `json:"scope"`
	ID    string `json:"id"`
}

// ErrFull means that the blob would exceed the total, or fill the broker's disk.
var ErrFull = errors.New("the fleet's store for files is full")

const (
	chunkSize = 256 << 10

	// A request is retried for longer than an election takes.
	retryFor   = 12 * time.Second
	retryEvery = 250 * time.Millisecond
)

// Store is a fleet's blobs. It needs feature level 3.
type Store struct {
	Broker broker.Store
	// Limit returns the most bytes that all blobs may take. Concurrent writes can each exceed it once. Nil is no limit.
	Limit func() int64
	// Gate, if set, makes each write. It lets a backup delay them.
	Gate func(ctx context.Context, write func() error) error
}

// Digest returns the name of a blob: its SHA-256 in hex.
func Digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

func token(s string) string { return events.Digest(s)[:32] }

func (s *Store) stream() broker.Stream { return s.Broker.Stream(events.StreamBlobs) }

func (s *Store) root() string { return s.Broker.Subjects().Prefix() + ".blobs." }

func (s *Store) subject(g Group) (string, error) {
	return s.root() + g.Seat + "." + token(g.Scope) + "." + token(g.ID), events.ValidHandle(g.Seat)
}

// Get returns a blob. It fails with events.ErrNotFound if the blob or a part of it is gone or damaged.
func (s *Store) Get(ctx context.Context, g Group, digest string) ([]byte, error) {
	group, err := s.subject(g)
	if err != nil {
		return nil, err
	}
	at := group + "." + token(digest) + "."
	m, err := s.last(ctx, at+"size")
	size, _ := strconv.Atoi(string(m.Data)) // the digest is checked
	var data []byte
	for n := 0; err == nil && len(data) < size; n++ {
		m, err = s.last(ctx, at+strconv.Itoa(n))
		data = append(data, m.Data...)
	}
	if err != nil {
		return nil, err
	}
	if Digest(data) != digest {
		return nil, events.ErrNotFound
	}
	return data, nil
}

// Put stores a blob and returns its digest. Putting it again only delays the group's expiry, and succeeds also when
// the store is full.
func (s *Store) Put(ctx context.Context, g Group, data []byte) (digest string, _ error) {
	group, err := s.subject(g)
	if err != nil {
		return "", err
	}
	digest = Digest(data)
	at, size := group+"."+token(digest)+".", len(data)
	switch _, err := s.last(ctx, at+"size"); {
	case err == nil:
		return digest, s.use(ctx, group, g)
	case !errors.Is(err, events.ErrNotFound):
		return "", err
	}
	if err := s.admit(ctx, size); err != nil {
		return "", err
	}
	if err := s.use(ctx, group, g); err != nil { // first, so that the chunks of an unfinished write expire too
		return "", err
	}
	for n := 0; n*chunkSize < size; n++ {
		if err := s.append(ctx, events.Write{Subject: at + strconv.Itoa(n), Data: data[n*chunkSize : min((n+1)*chunkSize, size)]}); err != nil {
			return "", err
		}
	}
	return digest, s.append(ctx, events.Write{Subject: at + "size", Data: []byte(strconv.Itoa(size))})
}

func (s *Store) admit(ctx context.Context, size int) error {
	info, err := s.info(ctx)
	if err == nil && (s.Limit != nil && int64(info.Bytes)+int64(size) > s.Limit() || !broker.HasRoom(s.Broker, size)) {
		return ErrFull
	}
	return err
}

// use records that the group is used now.
func (s *Store) use(ctx context.Context, subject string, g Group) error {
	data, err := json.Marshal(g)
	if err != nil {
		return err
	}
	return s.append(ctx, events.Write{Subject: subject + ".used", Data: data})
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
	for began := time.Now(); ; {
		err := request()
		retryable := errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrUnknown) || errors.Is(err, events.ErrBusy)
		if !retryable || time.Since(began) > retryFor || !retry.Sleep(ctx, retryEvery) {
			return err
		}
	}
}
