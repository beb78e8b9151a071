package events_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
)

// FuzzBaggage checks that whatever baggage is read can be passed on unchanged, and that a bad chain or trace
// never makes mail unreadable.
func FuzzBaggage(f *testing.F) {
	f.Add("sender:chat:ines", "c", "3", "00-ab-cd-01")
	f.Add("", "c\n", "-1", "\xff")
	f.Add("\xff", "c", "99999999999999999999", "")
	subjects, _ := events.NewSubjects("acme")
	f.Fuzz(func(t *testing.T, scope, chain, hops, trace string) {
		msg := events.Message{Subject: subjects.Mail("dev", events.Inbox), Data: []byte(`1`), Header: events.Header{
			events.HeaderID: {"e"}, events.HeaderType: {"t"},
			events.HeaderScope: {scope}, events.HeaderChain: {chain}, events.HeaderHops: {hops}, events.HeaderTraceParent: {trace},
		}}
		m, err := events.DecodeMail(subjects, msg)
		if err != nil && scope != "" {
			return
		}
		w, err := events.EncodeMail(subjects, m, "1")
		msg.Header = w.Header
		if again, _ := events.DecodeMail(subjects, msg); err != nil || again.Baggage != m.Baggage || m.Baggage.Scope != scope || m.Baggage.Hops < 0 {
			t.Errorf("read %+v, then %+v (%v)", m.Baggage, again.Baggage, err)
		}
	})
}
