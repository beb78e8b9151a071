package provider_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/model/provider"
	"github.com/seat-tenure/tenure/openai"
)

func TestRequestsAsideShareSlotsButNoBreaker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		live := &provider.Pool{}
		aside := live.Aside()
		ask := func(p *provider.Pool, concurrency int, fails error) error {
			_, err := p.Chain(choices(concurrency, "a")).Route().Ask(t.Context(), func(context.Context, provider.Model) (openai.ChatMessage, error) {
				<-time.After(time.Second)
				return openai.ChatMessage{}, fails
			})
			return err
		}
		ask(live, 1, nil)
		began := time.Now()
		var all sync.WaitGroup
		for range 3 {
			all.Go(func() { ask(aside, 100, nil) })
		}
		all.Wait()
		if took := time.Since(began); took != 3*time.Second {
			t.Errorf("three requests took %v in the one slot that the provider has", took)
		}
		ask(aside, 1, limited(time.Minute))
		if ofAside, ofLive := ask(aside, 1, nil), ask(live, 1, nil); ofAside == nil || ofLive != nil {
			t.Errorf("after a rate limit aside: %v aside, and %v live", ofAside, ofLive)
		}
	})
}
