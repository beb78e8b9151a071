package provider_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
)

func TestRetryAfterOfALargeRequestSparesSmallerOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, chain := &world{fails: map[string]error{"a": limited(time.Minute)}}, new(provider.Pool).Chain(choices(0, "a"))
		ask := func(size int, asked string) {
			t.Helper()
			route := chain.Route()
			route.Size = size
			w.expect(t, route, asked)
		}
		ask(8*provider.Large, "a")
		ask(5*provider.Large, "")
		ask(4*provider.Large, "a")
		ask(3*provider.Large, "")
		ask(provider.Large, "a")
		ask(1, "")
		<-time.After(time.Minute)
		ask(8*provider.Large, "a")
	})
}

func TestALargeRequestIsAskedAgainWithinTheHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, route := &world{fails: map[string]error{"a": limited(1000 * time.Hour)}}, new(provider.Pool).Chain(choices(0, "a")).Route()
		route.Size = 2 * provider.Large
		w.expect(t, route, "a")
		<-time.After(time.Hour)
		w.expect(t, route, "a")
	})
}

func TestNoCreditHoldsForRequestsOfEverySize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		unpaid := &llm.LaterError{Err: llm.ErrNoCredit, Limited: true, After: time.Minute}
		w, route := &world{fails: map[string]error{"a": unpaid}}, new(provider.Pool).Chain(choices(0, "a")).Route()
		route.Size = 2 * provider.Large
		w.expect(t, route, "a")
		route.Size = 1
		w.expect(t, route, "")
	})
}

// The caller shortens the conversation and asks again.
func TestARefusalYieldsToAFallbackWithASmallerContext(t *testing.T) {
	w := &world{fails: map[string]error{"a": llm.ErrDeclined, "b": errors.Join(llm.ErrBadRequest, llm.ErrContextLength)}}
	if _, err := w.expect(t, new(provider.Pool).Chain(choices(0, "a", "b")).Route(), "ab"); !errors.Is(err, llm.ErrContextLength) {
		t.Errorf("got %v", err)
	}
}

func TestAChainWithoutAPoolRemembersNoLimit(t *testing.T) {
	route, asked := provider.Of(new(llm.Chat)).Route(), 0
	route.Size = 2 * provider.Large
	for range 2 {
		route.Ask(t.Context(), func(context.Context, provider.Model) (llm.ChatMessage, error) {
			asked++
			return llm.ChatMessage{}, limited(time.Hour)
		})
	}
	if asked != 2 {
		t.Errorf("it was asked %d times", asked)
	}
}
