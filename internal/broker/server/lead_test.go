package server_test

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

func TestAServerWithAHungDiskGivesUpTheLead(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(1)
	storeMail(t, b, store)
	poll.UntilNil(t, enough, time.Second, "n1 leads", func() error { return b.Server(1).MoveLead(t.Context(), store, "n1") })

	// To open a pipe without a reader takes for ever.
	pipe := filepath.Join(b.ServerConfig(0).StoreDir, "FLUSH")
	succeed(t, syscall.Mkfifo(pipe, 0o600))
	for i := range b.Len() {
		watch(t, b.Server(i))
	}
	defer func() {
		reader, err := os.OpenFile(pipe, os.O_RDWR, 0)
		succeed(t, err)
		succeed(t, os.Remove(pipe))
		succeed(t, reader.Close())
	}()

	poll.Until(t, enough, 100*time.Millisecond, "n1 leads nothing", func() bool {
		leaders := b.Server(1).Leaders()
		for _, leader := range leaders {
			if leader == "" || leader == "n1" {
				return false
			}
		}

		return len(leaders) > 0
	})

	for name, want := range map[string]errcode.Code{"n1": errcode.ServerUnfit, "n4": errcode.UnknownServer} {
		poll.Until(t, enough, 100*time.Millisecond, name+" is refused with "+string(want), func() bool {
			_, err := b.Server(1).Successor(t.Context(), store, name)
			return errcode.Is(err, want)
		})
	}
}
