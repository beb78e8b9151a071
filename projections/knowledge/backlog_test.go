package knowledge_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

func TestNoReflectionOnTheScopeOfOneMail(t *testing.T) {
	h := &history{}
	h.served(1, events.MailScope("hook:orders:1"), "")
	anns := h.served(2, "sender:ann", "ann")
	h.served(3, events.MailScope("hook:orders:2"), "")

	first := h.NextReflection(events.ScopeDefault, knowledge.Reflected{}, knowledge.MaxBack)
	if len(first.Turns) != 1 || first.Turns[0].ID != anns || first.More {
		t.Fatalf("got %+v, want only Ann's turn", first)
	}
	if next := h.NextReflection(events.ScopeDefault, first.After, knowledge.MaxBack); len(next.Turns) > 0 {
		t.Errorf("then got %+v, want nothing", next)
	}
}
