package blob_test

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

var adas = blob.Group{Kind: blob.Attachments, Seat: "desk", Scope: "sender:ada.*>", ID: "mail 1"}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func inMemory(t *testing.T, test func(*testing.T, *blob.Store, *broker.Memory)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: time.Minute, Replicas: 1})
		check(t, err)
		defer m.Close()
		check(t, broker.CreateStreams(t.Context(), m, level.Max))
		test(t, &blob.Store{Broker: m}, m)
	})
}

func noise(seed byte, size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(data)
	return data
}

func used(t *testing.T, s *blob.Store) int64 {
	t.Helper()
	info, err := s.Broker.Stream(events.StreamBlobs).Info(t.Context())
	check(t, err)
	return int64(info.Bytes)
}

// expect checks a blob; nil means that there is none.
func expect(t *testing.T, s *blob.Store, g blob.Group, name string, want []byte) {
	t.Helper()
	got, err := s.Get(t.Context(), g, name)
	if want == nil && !errors.Is(err, events.ErrNotFound) || want != nil && (err != nil || !bytes.Equal(got, want)) {
		t.Errorf("%+v has %d bytes as %q (%v), want %d", g, len(got), name, err, len(want))
	}
}

func TestContract(t *testing.T) {
	t.Run("memory", func(t *testing.T) {
		inMemory(t, func(t *testing.T, s *blob.Store, _ *broker.Memory) { contract(t, s) })
	})
	t.Run("nats", func(t *testing.T) {
		store := natstest.R1(t).Store(0)
		check(t, broker.CreateStreams(t.Context(), store, level.Max))
		contract(t, &blob.Store{Broker: store})
	})
}

func contract(t *testing.T, s *blob.Store) {
	ctx, empty := t.Context(), used(t, s)
	for i, size := range []int{2 << 20, 256<<10 + 1, 256 << 10, 1, 0} {
		data := noise(byte(i), size)
		check(t, s.Put(ctx, adas, "f", data))
		check(t, s.Put(ctx, adas, "f", data))
		expect(t, s, adas, "f", data)
		if more := used(t, s) - empty - int64(size); more > 8<<10 {
			t.Errorf("a blob of %d bytes takes %d more after a replacement and a repeat", size, more)
		}
	}
	_, version, err := s.Read(ctx, adas, "f")
	check(t, errors.Join(err, s.Swap(ctx, adas, "f", []byte("first"), version)))
	for _, stale := range []uint64{0, version} {
		if err := s.Swap(ctx, adas, "f", []byte("second"), stale); !errors.Is(err, events.ErrConflict) {
			t.Errorf("a swap at version %d: %v", stale, err)
		}
	}

	bobs, others, session := adas, adas, adas
	bobs.Scope, others.Seat, session.Kind = "sender:bob", "other", blob.Sessions
	for _, g := range []blob.Group{bobs, others, session} {
		expect(t, s, g, "f", nil)
		check(t, s.Put(ctx, g, "f", []byte("x")))
	}
	check(t, s.Put(ctx, adas, "large", make([]byte, 1<<20)))
	check(t, s.Erase(ctx, adas))
	check(t, s.Erase(ctx, session))
	expect(t, s, adas, "f", nil)
	expect(t, s, session, "f", nil)
	expect(t, s, bobs, "f", []byte("x"))
	check(t, s.RemoveID(ctx, bobs.Kind, bobs.Seat, bobs.ID))
	expect(t, s, bobs, "f", nil)
	expect(t, s, others, "f", []byte("x"))
	if n, err := s.Expire(ctx, blob.Attachments, 0, nil); n != 1 || err != nil || used(t, s) != empty {
		t.Errorf("%d groups expired (%v), and %d bytes are left", n, err, used(t, s)-empty)
	}
	if s.Erase(ctx, blob.Group{Kind: blob.Sessions, Seat: "*"}) == nil || s.Put(ctx, blob.Group{Kind: blob.Sessions, Seat: "a.b"}, "f", nil) == nil {
		t.Error("a seat that is no handle was taken")
	}
}

func TestTotalIsBounded(t *testing.T) {
	inMemory(t, func(t *testing.T, s *blob.Store, _ *broker.Memory) {
		s.Limit = func() int64 { return 1 << 20 }
		check(t, s.Put(t.Context(), adas, "a", noise(1, 700<<10)))
		if err := s.Put(t.Context(), adas, "b", noise(2, 700<<10)); !errors.Is(err, blob.ErrFull) || used(t, s) > 1<<20 {
			t.Errorf("got %v at %d bytes, want ErrFull", err, used(t, s))
		}
		check(t, s.Put(t.Context(), adas, "a", noise(1, 700<<10)))
	})
}

func TestLostWrites(t *testing.T) {
	inMemory(t, func(t *testing.T, s *blob.Store, m *broker.Memory) {
		ctx, old, data := t.Context(), noise(1, 600<<10), noise(2, 600<<10)
		m.Faults.DropWrite(events.StreamBlobs, "acme.blobs.*.*.*.*.*.*.1", 2)
		m.Faults.DropAnswer(events.StreamBlobs, "acme.blobs.*.*.*.*.*.head", 1)
		check(t, s.Swap(ctx, adas, "f", old, 0))

		m.Faults.DropWrite(events.StreamBlobs, "acme.blobs.*.*.*.*.*.*.2", 10_000)
		unfinished := adas
		unfinished.ID = "unfinished"
		if s.Put(ctx, adas, "f", data) == nil || s.Put(ctx, unfinished, "f", data) == nil {
			t.Error("a blob was reported as stored without its last chunk")
		}
		expect(t, s, adas, "f", old)
		expect(t, s, unfinished, "f", nil)

		_, err := m.Stream(events.StreamBlobs).Append(ctx, events.Write{Subject: firstChunk(t, m), Data: data[:256<<10]})
		check(t, err)
		expect(t, s, adas, "f", nil)
		if n, err := s.Expire(ctx, blob.Attachments, 0, nil); n != 2 || err != nil || used(t, s) != 0 {
			t.Errorf("%d groups expired (%v), and %d bytes are left", n, err, used(t, s))
		}
	})
}

func firstChunk(t *testing.T, m *broker.Memory) string {
	t.Helper()
	chunk, err := m.Stream(events.StreamBlobs).Next(t.Context(), "acme.blobs.*.*.*.*.*.*.0", 1)
	check(t, err)
	return chunk.Subject
}

func TestExpire(t *testing.T) {
	inMemory(t, func(t *testing.T, s *blob.Store, m *broker.Memory) {
		ctx := t.Context()
		group := func(id string) blob.Group { return blob.Group{Kind: blob.Attachments, Seat: "desk", ID: id} }
		stays := map[string]bool{"old": false, "needed": true, "unknown": true, "touched": true, "repeated": true, "raced": true}
		for id := range stays {
			check(t, s.Put(ctx, group(id), "f", []byte(id)))
		}
		m.StepClock(2 * time.Hour)
		check(t, errors.Join(s.Touch(ctx, group("touched")), s.Put(ctx, group("repeated"), "f", []byte("repeated"))))
		unknown := errors.New("no answer")
		n, err := s.Expire(ctx, blob.Attachments, time.Hour, func(ctx context.Context, g blob.Group) (bool, error) {
			switch g.ID {
			case "unknown":
				return false, unknown
			case "raced":
				return false, s.Touch(ctx, g)
			}
			return g.ID == "needed", nil
		})
		if n != 1 || !errors.Is(err, unknown) {
			t.Errorf("%d groups expired, with %v", n, err)
		}
		for id, want := range stays {
			if _, err := s.Get(ctx, group(id), "f"); (err == nil) != want {
				t.Errorf("%s: %v", id, err)
			}
		}
	})
}
