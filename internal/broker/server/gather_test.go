package server_test

import (
	"context"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

func TestWhichLeadersStepDown(t *testing.T) {
	for name, c := range map[string]struct {
		leaders map[string]string
		want    []string
	}{
		"apart":               {map[string]string{"FLEET": "a", "WORK": "b", "MAIL": "c", "DEAD": "a"}, []string{"MAIL", "WORK"}},
		"together":            {map[string]string{"FLEET": "a", "WORK": "a"}, nil},
		"another leads FLEET": {map[string]string{"FLEET": "b", "WORK": "a", "MAIL": "a"}, nil},
		"an election":         {map[string]string{"FLEET": "a", "WORK": "b", "MAIL": ""}, nil},
		"unknown":             {nil, nil},
	} {
		if got := server.LedElsewhere(c.leaders, "FLEET", "a"); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestLeadersGather(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	ctx, cancel := context.WithCancel(t.Context())
	var gathering sync.WaitGroup
	defer gathering.Wait()
	defer cancel()

	for i := range b.Len() {
		store := b.Store(i)
		gathering.Go(func() { _ = b.Server(i).GatherLeaders(ctx, store) })
	}

	poll.Until(t, enough, 100*time.Millisecond, "one server leads the streams and the cluster", func() bool {
		s := b.Server(b.Leader(t, events.StreamFleet))
		leaders := slices.Collect(maps.Values(s.Leaders()))
		return len(leaders) > 2 && slices.Equal(slices.Compact(leaders), []string{s.Name()})
	})

	subjects := b.Store(0).Subjects()
	poll.Until(t, enough, 100*time.Millisecond, "only the leader says that it leads", func() bool {
		leader := b.Leader(t, events.StreamFleet)
		return b.Server(leader).LeadsFleet(subjects) && !b.Server((leader+1)%b.Len()).LeadsFleet(subjects)
	})
}
