package provider_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/internal/model/provider"
	"github.com/seat-tenure/tenure/openai"
)

func TestRequestsAsideShareSlotsButNoBreaker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live := &provider.Pool{}
		aside := live.Aside(func() company.Company {
			return company.Company{Providers: map[string]company.Provider{"a": {Concurrency: 2}}}
		})
		ask := func(p *provider.Pool, concurrency int, fails error) error {
			_, err := p.Chain(choices(concurrency, "a")).Route().Ask(t.Context(), func(context.Context, provider.Model) (openai.ChatMessage, error) {
				<-time.After(time.Second)
				return openai.ChatMessage{}, fails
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
