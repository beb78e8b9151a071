package fleetstate_test

import (
	"bytes"
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

func TestAllNodesGetOneKeyOrNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, time.Minute)
		leveltest.Raise(t, f.Conn)
		// A node calls before ahead of each write, which ends with its error if it has one.
		node := func(before func() error) *fleetstate.Key {
			return &fleetstate.Key{Cell: fleetstate.Cell[[]byte]{Broker: f.Conn, Name: "key", Gate: func(_ context.Context, write func() error) error {
				if err := before(); err != nil {
					return err
				}
				return write()
			}}}
		}
		for failure, want := range map[error]error{events.ErrConflict: events.ErrBusy, events.ErrUnavailable: events.ErrUnavailable} {
			if _, err := node(func() error { return failure }).Get(t.Context()); !errors.Is(err, want) {
				t.Errorf("after %v: got %v, want %v", failure, err, want)
			}
		}
		var first []byte
		overtaken := node(func() (err error) {
			first, err = node(func() error { return nil }).Get(t.Context())
			return err
		})
		for _, k := range []*fleetstate.Key{overtaken, node(func() error { return errors.New("it writes again") })} {
			if got, err := k.Get(t.Context()); err != nil || len(got) == 0 || !bytes.Equal(got, first) {
				t.Errorf("got %q, %v; want %q", got, err, first)
			}
		}
	})
}
