package webchat_test

import (
	"net/http"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
)

func TestVisitorsOfOneAddressAreOneParty(t *testing.T) {
	withRig(t, "", func(r *rig) {
		one, other := r.boot(), r.boot()
		first := one.visit("192.0.2.1")
		r.expect(first.say("m", "hi"), "202")
		r.expect(other.visit("192.0.2.1").say("m", "hi"), "202")
		r.expect(one.visit("192.0.2.2").say("m", "hi"), "202")
		mail := r.stored()
		party := func(i int) allowance.Party { return allowance.Parse(mail[i].Baggage.Party) }
		if party(0).Kind != allowance.Address || party(0) != party(1) || party(0) == party(2) {
			t.Errorf("the parties are %v, %v and %v", party(0), party(1), party(2))
		}

		r.spent = map[allowance.Kind]*allowance.Refusal{allowance.Address: {Resource: allowance.Turns}}
		r.expect(first.say("next", "hi"), "429")
		r.expect(first.say("m", "hi"), "202") // a repeat
		r.expect(one.user("support", "192.0.2.1", 42).say("m", "hi"), "202")
		r.taken = true
		r.expect(first.say("to-a-person", "hi"), "202")
	})
}

func TestNobodyIsServedWhosePartyIsUnknown(t *testing.T) {
	withRig(t, "", func(r *rig) {
		unreadable := fleetstate.Cell[int]{Broker: r.broker, Name: "party-key"}
		if err := unreadable.Swap(r.t.Context(), 1, 0); err != nil {
			r.t.Fatal(err)
		}
		b := r.boot().visit("192.0.2.1")
		r.expect(b.say("m", "hi"), "503")
		tab := b.open()
		defer tab.Close()
		if tab.status != http.StatusServiceUnavailable {
			r.t.Errorf("her chat opens with %d", tab.status)
		}
	})
}

type reports struct {
	webchat.Parties
	count int
}

func (r *reports) Report(*allowance.Refusal) { r.count++ }

func TestOnlyARefusalForAnAllowanceIsReported(t *testing.T) {
	for _, c := range []struct{ total, want, reports int }{{5, 5, 0}, {200, allowance.DefaultConnections, 101}} {
		var r reports
		if got := webchat.TakeSlots(&r, allowance.Party{Kind: allowance.Address, ID: "a"}, c.total); got != c.want || r.count != c.reports {
			t.Errorf("%+v: got %d slots and %d reports", c, got, r.count)
		}
	}
}
