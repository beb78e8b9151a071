package commands_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func TestShellWritesNothingAboveTheLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, f := t.Context(), seattest.New(t, time.Minute)
		leveltest.Found(t, f.Conn, level.Base)
		f.Seats("dev")
		f.Op.ForgetFloor()
		write := func(name string) events.Write {
			return events.Write{Subject: f.Subjects.Host("dev"), Header: events.Header{events.HeaderType: {name}}}
		}
		log, both := f.Op.Log(), []events.Write{write("seat-paused"), write(level.Names(level.Event, level.Two)[0])}
		checked := write(both[1].Header.Get(events.HeaderType))
		checked.Subject = f.Subjects.Host("ops")
		checked.Check = &events.Check{Subject: checked.Subject}
		checked.Header.Set(events.HeaderCommand, "c")
		mail := events.Mail{Handle: "dev", Mailbox: events.Control, ID: "m", Type: level.Names(level.Mail, level.Two)[0], Data: []byte("{}")}
		writes := map[string]func() error{
			"Append":      func() error { _, err := log.Append(ctx, events.StreamFleet, both[1]); return err },
			"AppendBatch": func() error { _, err := log.AppendBatch(ctx, events.StreamFleet, both); return err },
			"AppendEach":  func() error { return log.AppendEach(ctx, events.StreamFleet, []events.Write{checked})[0].Err },
			"Send":        func() error { _, err := f.Op.Send(ctx, mail); return err },
		}
		before := len(f.History(events.StreamFleet))
		for name, write := range writes {
			if err := write(); !errcode.Is(err, errcode.NeedsUpgrade) {
				t.Errorf("%s at level 1: %v", name, err)
			}
		}
		if len(f.History(events.StreamFleet)) != before {
			t.Error("a refused write was stored")
		}

		f.Conn.Faults.CutOff(true)
		if err := f.Op.Require(ctx, level.Two, "this"); err == nil || errcode.Of(err) != nil {
			t.Errorf("an unknown level is neither enough nor too low, but got %v", err)
		}
		f.Conn.Faults.CutOff(false)

		leveltest.Raise(t, f.Conn) // through another shell
		for name, write := range writes {
			if err := write(); err != nil {
				t.Errorf("%s at level 2: %v", name, err)
			}
		}
	})
}
