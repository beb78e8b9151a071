package node_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// post sends mail to the seat.
func post(ctx context.Context, shell *commands.Shell, handle, id string) error {
	_, err := shell.Send(ctx, events.Mail{
		Handle: handle, Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now().UTC(), Data: []byte(`{}`),
	})
	return err
}

// mailFlow posts mail to seats in turn, one each so often, until it is stopped.
type mailFlow struct {
	stop func()            // waits
	sent map[string]string // seat by event id
	took []time.Duration   // of each post: how fast this machine and its broker are
}

// flow starts mail to n seats; the node it is posted through must live on.
func (h *hosted) flow(tb testing.TB, n int, every time.Duration) *mailFlow {
	tb.Helper()
	handles := make([]string, n)
	for i := range handles {
		handles[i] = fleettest.SeatName(i)
	}
	return h.flowTo(tb, every, handles...)
}

// flowTo is flow to these seats.
func (h *hosted) flowTo(tb testing.TB, every time.Duration, handles ...string) *mailFlow {
	tb.Helper()
	f := &mailFlow{sent: map[string]string{}}
	ctx, cancel := context.WithCancel(tb.Context())
	var posting sync.WaitGroup
	posting.Go(func() {
		tick := time.NewTicker(every)
		defer tick.Stop()
		for i := 0; ; i++ {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			id, handle := fmt.Sprintf("m-%05d", i), handles[i%len(handles)]
			began := time.Now()
			if err := post(context.WithoutCancel(ctx), h.Shell(), handle, id); err != nil {
				tb.Errorf("post %s: %v", id, err)
				return
			}
			f.sent[id], f.took = handle, append(f.took, time.Since(began))
		}
	})
	f.stop = sync.OnceFunc(func() { cancel(); posting.Wait() })
	tb.Cleanup(f.stop)
	return f
}

// answered stops the flow, waits until each piece of mail is completed, and
// returns the completions by event id. More than one for an id fails the test.
func (f *mailFlow) answered(tb testing.TB, h *hosted, limit time.Duration) map[string]events.TurnCompleted {
	tb.Helper()
	f.stop()
	done := map[string]events.TurnCompleted{}
	fleettest.Eventually(tb, limit, "all mail is answered", func() bool {
		for id, handle := range f.sent {
			if _, ok := done[id]; ok {
				continue
			}
			c, ok, err := h.Shell().Completed(tb.Context(), handle, id)
			if err != nil || !ok {
				return false
			}
			done[id] = c
		}
		return true
	})
	count := map[string]int{}
	for _, r := range h.history(tb, events.StreamWork, events.StreamDead) {
		switch e := r.Event.(type) {
		case events.TurnCompleted:
			count[e.EventID]++
		case events.MailParked:
			tb.Errorf("mail %s to %s was parked: %s", e.EventID, e.Handle, e.Reason)
		}
	}
	for id := range f.sent {
		if count[id] != 1 {
			tb.Errorf("%s has %d completions", id, count[id])
		}
	}
	if len(f.sent) == 0 {
		tb.Error("no mail was sent")
	}
	return done
}
