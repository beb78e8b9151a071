package provider_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestRequestsAsideShareSlotsButNoBreaker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live := &provider.Pool{}
		aside := live.Aside(func() company.Company {
			return company.Company{Providers: map[string]company.Provider{"a": {Concurrency: 2}}}
		})
		ask := func(p *provider.Pool, concurrency int, fails error) error {
			_, err := p.Chain(choices(concurrency, "a")).Route().Ask(t.Context(), func(context.Context, provider.Model) (llm.ChatMessage, error) {
				<-time.After(time.Second)
				return llm.ChatMessage{}, fails
			})
			return err
		}
		began := time.Now()
		var all sync.WaitGroup
		for range 3 {
			all.Go(func() { ask(aside, 0, nil) })
		}
		synctest.Wait()
		ask(live, 2, nil)
		first := time.Since(began)
		all.Wait()
		if took := time.Since(began); took != 3*time.Second || first != time.Second {
			t.Errorf("of two slots, three requests aside took %v, and a live one %v", took, first)
		}
		ask(aside, 1, limited(time.Minute))
		if ofAside, ofLive := ask(aside, 1, nil), ask(live, 1, nil); ofAside == nil || ofLive != nil {
			t.Errorf("after a rate limit aside: %v aside, and %v live", ofAside, ofLive)
		}
	})
}

func TestLimitAsideIsHalfOfTheLowerLimit(t *testing.T) {
	for _, c := range []struct{ draft, live, want int }{{0, 0, 0}, {8, 0, 4}, {0, 8, 4}, {100, 8, 4}, {4, 8, 2}, {1, 1, 1}} {
		inForce := company.Company{Providers: map[string]company.Provider{"a": {Concurrency: c.live}}}
		if got := provider.LimitAside(company.Provider{Name: "a", Concurrency: c.draft}, inForce); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

func TestARequestAsideSaysWhichSlotsWereBusyAndKeepsNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live := &provider.Pool{}
		aside := live.Aside(func() company.Company {
			return company.Company{Providers: map[string]company.Provider{"a": {Concurrency: 2}}}
		})
		ask := func(p *provider.Pool, concurrency int) error {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			_, err := p.Chain(choices(concurrency, "a")).Route().Ask(ctx, (&world{takes: time.Hour}).ask)
			return err
		}
		for want, holders := range map[string][]*provider.Pool{
			"the 2 requests that its concurrency allows this node":      {live, live},
			"the 1 requests that its concurrency allows the rehearsals": {aside},
		} {
			var holding sync.WaitGroup
			for _, p := range holders {
				holding.Go(func() { ask(p, 2) })
			}
			synctest.Wait()
			if err := ask(aside, 100); !errors.Is(err, provider.ErrBusy) || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
			holding.Wait()
			if err := ask(aside, 100); err != nil {
				t.Errorf("when all slots are free: %v", err)
			}
		}
	})
}
