package sim_test

import (
	"log/slog"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/test/sim"
)

// hide makes the broker skip a mail that a holder has counted. The judge finds out whether it runs in the end, and in order.
func (w *world) hide(s sim.Step) {
	msg, _ := w.f.Conn.Stream(events.StreamCursor).Last(w.ctx, w.f.Subjects.Cursor(s.Seat, events.Inbox))
	r, _ := events.Decode(w.f.Subjects, msg)

	var cursor events.CursorSnapshot
	if e, is := r.Event.(events.CursorEvent); is {
		_, _, cursor = e.Cursor()
	}
	if len(cursor.Unread) <= s.Times {
		w.fault("the cursor of %s counts only %d unread mails", s.Seat, len(cursor.Unread))
		return
	}

	seq := cursor.Unread[len(cursor.Unread)-1-s.Times]
	w.hidden.Store(seq, false)
	w.after(s.For, func() {
		if called, _ := w.hidden.LoadAndDelete(seq); called != true || !w.hasMailAlarm(s.Seat) {
			w.fault("the mail of %s at %d was hidden, and there is no mail_gone or no alarm", s.Seat, seq)
		}
		w.after(4*alarm.Interval, func() {
			if w.hasMailAlarm(s.Seat) {
				w.fault("the mail of %s is back, and its alarm goes on", s.Seat)
			}
		})
	})
}

func (w *world) hides(seq uint64) bool {
	_, hidden := w.hidden.Load(seq)

	return hidden
}

func (w *world) hasMailAlarm(seat string) bool {
	state, _, _ := fleetstate.Cell[alarm.State]{Broker: w.f.Conn, Name: "alarms"}.Load(w.ctx) // this connection has no faults
	for _, a := range state.List() {
		if a.Kind == health.Mail && a.Seat == seat {
			return true
		}
	}

	return false
}

// calledGone checks a line mail_gone: only hidden mail is lost.
func (p *process) calledGone(r slog.Record) {
	for a := range r.Attrs {
		if a.Key != "mail_seq" {
			continue
		}
		if seq := a.Value.Uint64(); p.w.hides(seq) {
			p.w.hidden.Store(seq, true)
		} else {
			p.w.fault("%s took the mail at %d for gone", p.Self, seq)
		}
	}
}
