package broker_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

func TestOnlyDeletedTurnsAdviseARestart(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	store := b.Store(0)
	b.DeleteStream(t, "CREWLET_WORK")
	if _, err := store.Stream(events.StreamTurns).Info(t.Context()); err == nil {
		b.DeleteStream(t, "CREWLET_TURNS")
	}
	for stream, advised := range map[events.Stream]bool{events.StreamTurns: true, events.StreamWork: false} {
		_, err := store.Stream(stream).Info(t.Context())
		if !errors.Is(err, events.ErrUnavailable) || strings.Contains(fmt.Sprint(err), "restart one node") != advised {
			t.Errorf("%s: %v", stream, err)
		}
	}
}
