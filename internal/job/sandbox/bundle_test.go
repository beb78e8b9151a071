package sandbox_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

func TestBundleComesFromAnotherNode(t *testing.T) {
	t.Parallel()
	const chunk = 512 << 10
	for name, c := range map[string]struct {
		size        int64
		gone        time.Duration
		second      sandbox.Chunk // replaces that chunk if it is lost
		secondErr   error
		fails, lost bool
	}{
		"empty":             {},
		"exactly one chunk": {size: chunk},
		"several chunks":    {size: 2*chunk + 1, gone: 2 * time.Minute},
		"too large":         {size: 33 << 20, fails: true},
		"cut off":           {size: 2 * chunk, secondErr: errors.New("no answer"), fails: true},
		"removed meanwhile": {size: 2 * chunk, second: sandbox.Chunk{Lost: true}, fails: true, lost: true},
		"of a lost host":    {size: 1, gone: 3 * time.Minute, fails: true, lost: true},
	} {
		want := make([]byte, c.size)
		rand.Read(want)
		host := &sandbox.Router{ReadLocal: func(_ context.Context, _ sandbox.Ref, _ sandbox.File, offset int64) (sandbox.Chunk, error) {
			if offset > 0 && (c.second.Lost || c.secondErr != nil) {
				return c.second, c.secondErr
			}
			return sandbox.Chunk{Data: want[offset:min(offset+chunk, c.size)]}, nil
		}}

		holder := &sandbox.Router{LeaseTTL: time.Minute, Gone: func(context.Context, string) (time.Duration, error) { return c.gone, nil }}
		handlers := map[[2]string]bus.Handler{}
		holder.Serve(limitedBus{fakeBus{"holder", handlers}}, "holder:00000001")
		host.Serve(limitedBus{fakeBus{"host", handlers}}, "host:00000001")

		ref := shell("")
		ref.Node = "host"
		got, err := holder.Bundle(t.Context(), ref)
		if (err != nil) != c.fails || errors.Is(err, sandbox.ErrBundleLost) != c.lost || err == nil && !bytes.Equal(got, want) {
			t.Errorf("%s: got %d bytes and %v", name, len(got), err)
		}
	}
}
