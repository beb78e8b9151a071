package turn_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestWhatFollowsFromAHit(t *testing.T) {
	const small, large = 1, 1 << 20
	type happening struct {
		at   time.Duration
		mail string // that meets a limit; "" for a turn that ends well
		size int
	}
	type outcome struct {
		pause  time.Duration
		counts bool
	}
	var forHours []happening
	for i := range 70 {
		forHours = append(forHours, happening{time.Duration(i) * turn.MaxLimitBackoff, "a", large})
	}
	first, passes, late := happening{0, "a", large}, happening{at: 2 * time.Second}, happening{2 * turn.LimitWindow, "a", large}
	for name, c := range map[string]struct {
		history []happening
		want    outcome // of the last
	}{
		"others pass for a window":      {[]happening{first, passes, late}, outcome{turn.LimitWindow, true}},
		"nobody passes":                 {[]happening{first, late}, outcome{pause: turn.LimitWindow}},
		"the window is not over":        {[]happening{first, passes, {turn.LimitWindow / 2, "a", large}}, outcome{pause: turn.LimitWindow}},
		"the seat has met one since":    {[]happening{first, {time.Second, "b", small}, passes, late}, outcome{pause: turn.LimitWindow}},
		"the last hit is long ago":      {[]happening{first, passes, {2 * turn.ForgetHitsAfter, "a", large}}, outcome{pause: turn.FirstPauseAlone}},
		"it goes on for hours":          {forHours, outcome{pause: turn.MaxLimitBackoff}},
		"small mail was once overtaken": {[]happening{{0, "a", small}, passes, {3 * time.Second, "a", small}, {4 * time.Second, "a", small}}, outcome{pause: 2 * turn.LimitWindow}},
	} {
		s, began := turn.NewHits(), time.Now()
		var got outcome
		for _, h := range c.history {
			if h.mail == "" {
				s.Finished(began.Add(h.at))
			} else {
				got.pause, got.counts = s.Hit(h.mail, h.size, began.Add(h.at))
			}
		}
		if got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestALimitPersistsOnlyForMailThatMeetsItAlone(t *testing.T) {
	s, began := turn.NewHits(), time.Now()
	now := began.Add(turn.LimitWindow)
	s.Hit("large", 1<<20, began)
	if !s.Persists("large", now) || s.Persists("new", now) {
		t.Error("it is to persist for the large mail, and for no other")
	}
	s.Hit("small", 1, now)
	if s.Persists("large", now) {
		t.Error("it persists although the seat has just met it")
	}
}

func TestLimitedMailWaitsAsAskedAndIsThenForgotten(t *testing.T) {
	until := time.Now().Add(10 * time.Minute)
	kept, err := turn.LimitedOnce(t.Context(), until)
	if wait, is := errors.AsType[*runner.WaitError](err); !is || wait.Until.Before(until) || kept > 0 {
		t.Errorf("got %v, want a wait until %v; %d seats are kept", err, until, kept)
	}
}

func TestDeclinedMailIsRememberedOnlyIfItHasDoneSomething(t *testing.T) {
	for _, c := range []struct{ reached, resumed bool }{{}, {reached: true}, {resumed: true}} {
		if reported, remembered := turn.AfterDecline(c.reached, c.resumed); reported || remembered != (c.reached || c.resumed) {
			t.Errorf("%+v: it is reported: %t, and remembered: %t", c, reported, remembered)
		}
	}
}

func TestWorkWithEarlierCallsHasBegun(t *testing.T) {
	if !turn.WorkOf(&turn.Turn{Request: runner.Request{Events: make([]runner.TriggerEvent, 1), Before: []tool.Past{{Tool: "order"}}}}).Begun {
		t.Error("it counts as new work")
	}
}

// erasingHers is an erasure of the mail "hers".
type erasingHers struct{ turn.Erasures }

func (erasingHers) Erasing(_, id string) bool { return id == "hers" }

func TestWhichEarlierCallsAreBlanked(t *testing.T) {
	for name, c := range map[string]struct {
		mail      string
		of, keeps []string
	}{
		"it shared a turn with her": {"his", []string{"hers", "his"}, []string{"his"}},
		"with somebody else":        {"his", []string{"lee's", "his"}, []string{"lee's", "his"}},
		"her id is used again":      {"hers", []string{"hers"}, []string{"hers"}},
	} {
		next := &turn.Turn{Request: runner.Request{Events: []runner.TriggerEvent{{ID: c.mail}}, Before: []tool.Past{{Args: []byte("1"), Mail: c.of}}}}
		turn.BlankErased(&turn.Worker{Erasures: erasingHers{}}, next)
		if p := next.Before[0]; !slices.Equal(p.Mail, c.keeps) || (p.Args == nil) != (len(c.keeps) < len(c.of)) {
			t.Errorf("%s: it is told %+v", name, p)
		}
	}
}

func TestWhichMailThatHasYieldedHoldsUpItsConversation(t *testing.T) {
	for name, c := range map[string]struct {
		open                          []events.OpenMail
		posts, noted, holdsUp, yields bool
	}{
		"it waits for a limit":      {open: []events.OpenMail{{Seq: 1, Interrupted: true}}, noted: true, holdsUp: true, yields: true},
		"it is behind a job":        {open: []events.OpenMail{{Seq: 1, Run: "r1"}}, noted: true, yields: true},
		"its reply is being posted": {open: []events.OpenMail{{Seq: 1}}, posts: true, noted: true, yields: true},
		"it has failed since":       {open: []events.OpenMail{{Seq: 1, Attempts: 1}}, noted: true, holdsUp: true, yields: true},
		"it is settled":             {},
	} {
		if noted, holdsUp, yields := turn.AfterYielding(c.open, c.posts); noted != c.noted || holdsUp != c.holdsUp || yields != c.yields {
			t.Errorf("%s: noted %t, holds up %t, yields %t", name, noted, holdsUp, yields)
		}
	}
}
