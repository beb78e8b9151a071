package provider_test

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
)

func TestDeclinedRequestIsTriedOnOneFallback(t *testing.T) {
	declined := llm.ErrDeclined
	for name, c := range map[string]struct {
		a, b, c error
		asked   string
		stands  bool
	}{
		"it answers":           {a: declined, asked: "ab"},
		"it declines too":      {a: declined, b: declined, asked: "ab", stands: true},
		"it refuses the form":  {a: declined, b: llm.ErrBadRequest, asked: "ab", stands: true},
		"it says nothing":      {a: declined, b: llm.ErrNoMessage, asked: "ab", stands: true},
		"it is down":           {a: declined, b: errDown, asked: "abc"},
		"all are down":         {a: declined, b: errDown, c: errDown, asked: "abc", stands: true},
		"the provider says no": {a: errors.Join(declined, llm.ErrNoFallback), asked: "a", stands: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := &world{fails: map[string]error{"a": c.a, "b": c.b, "c": c.c}}
			_, err := w.expect(t, new(provider.Pool).Chain(choices(0, "a", "b", "c")).Route(), c.asked)
			if errors.Is(err, declined) != c.stands || (err != nil) != c.stands || errors.As(err, new(*llm.LaterError)) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestDeclinedRequestWithoutAFallback(t *testing.T) {
	w := &world{fails: map[string]error{"a": llm.ErrDeclined}}
	if _, err := w.expect(t, new(provider.Pool).Chain(choices(0, "a")).Route(), "a"); !errors.Is(err, llm.ErrDeclined) {
		t.Errorf("got %v", err)
	}
}

func TestRefusalsLeaveOtherConversationsAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, chain := &world{fails: map[string]error{"a": llm.ErrDeclined}}, new(provider.Pool).Chain(choices(0, "a", "b", "c"))
		for range 10 {
			w.expect(t, chain.Route(), "ab")
		}
		route := chain.Route()
		w.expect(t, route, "ab")
		w.fails["b"] = llm.ErrDeclined
		w.expect(t, route, "b") // a conversation has one second try, however many requests it makes
	})
}
