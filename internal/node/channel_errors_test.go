package node_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
)

// expectChannelError checks what the API says of support and of the fleet after two minutes; "" is no error.
func (m *mailroom) expectChannelError(prefix string) {
	m.t.Helper()
	m.Advance(2 * time.Minute)
	type loaded struct{ Load client.Load }
	got, err := client.Ask[struct{ Support, Store, Fleet loaded }](m.t.Context(), m.node.client(m.t),
		strings.ReplaceAll(`{ support: seat(handle: "support") { L } store: seat(handle: "store") { L } fleet { L } }`, "L", client.LoadFields), nil)
	if err != nil || got.Store.Load.ChannelError != nil {
		m.t.Fatalf("%v; a seat without a channel has %+v", err, got.Store.Load)
	}
	for _, why := range []*string{got.Support.Load.ChannelError, got.Fleet.Load.ChannelError} {
		switch {
		case why == nil && prefix != "":
			m.t.Errorf("no error, want %q", prefix)
		case why != nil && (prefix == "" || !strings.HasPrefix(*why, prefix)):
			m.t.Errorf("the error is %q, want %q", *why, prefix)
		}
	}
}

func TestAChannelThatFailsIsShownUntilItWorks(t *testing.T) {
	inMailroom(t, "", func(_ *testing.T, m *mailroom) {
		m.expectChannelError("")
		m.provider.Fail(emailtest.Faults{Down: true})
		m.write("bob@b.example", "1", "\nhello")
		m.expectChannelError("support cannot read its e-mail")
		m.provider.Fail(emailtest.Faults{Refuse: 451})
		m.expectChannelError("support cannot post to e-mail")
		m.provider.Fail(emailtest.Faults{})
		m.awaitSent(1)
		m.expectChannelError("")
	})
}
