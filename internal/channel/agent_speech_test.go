package channel_test

import (
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
)

func TestWhichPostsATakingStops(t *testing.T) {
	t.Parallel()
	full := job.ErrFull.Error()
	for _, c := range []struct {
		kind, why      string
		machine, stops bool
	}{
		{channel.KindReply, "", false, true},
		{channel.KindReply, job.WhyShared, false, true},
		{channel.KindPerson, "", false, false},
		{channel.KindApology, "it broke", true, true},
		{channel.KindApology, full, false, true},
		{channel.KindApology, full, true, false},
		{channel.KindApology, job.WhyShared + "; some of it may have been done", false, false},
	} {
		p := channel.Post{Kind: c.kind, Completion: events.TurnCompleted{Why: c.why}}
		if got := channel.SpeaksForAgent(p, channel.Traits{Machine: c.machine}); got != c.stops {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
