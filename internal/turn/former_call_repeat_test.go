package turn_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/turn"
)

// order sends the order, and waits until its call is under way.
func (s *till) order() {
	sayIn(s.t, s.Fleet, "ines", "order")
	s.Until(func() bool { return s.made() == "under way" })
}

// The shipment was made before the payment began. A person who is asked about it would not look for the payment.
func TestRepeatOfAnotherCallWaitsForTheInterruptedOne(t *testing.T) {
	shipsAgain := modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__ship", Args: `{"memo":"again"}`}}}
	script := []modeltest.Answer{{Calls: []modeltest.Call{{Name: "shop__ship"}, {Name: "shop__pay"}}}, shipsAgain, shipsAgain}
	atIdleTill(t, "", func(t *testing.T, s *till) {
		s.set(func() { s.script = script })
		s.order()
		s.endFirst()
		if took := s.Until(func() bool { return s.done("order") }); took < payTimeout-time.Second {
			t.Errorf("it went on after %v", took)
		}
		if c, _ := completed(t, s.Fleet, "order"); !strings.HasSuffix(c.Next, ".finished") {
			t.Errorf("nobody is asked about the shipment; the reply is %s", c.Reply)
		}
	})
}

func TestApprovedCallWaitsForAnInterruptedOneInItsConversation(t *testing.T) {
	atIdleTill(t, ", approve: [shop__ship]", func(t *testing.T, s *till) {
		s.set(func() {
			s.script = []modeltest.Answer{{Calls: []modeltest.Call{{Name: "shop__ship"}}}}
			s.landed = true // which is the shipment's result too
		})
		sayIn(t, s.Fleet, "ines", "parcel")
		s.Until(func() bool { return s.done("parcel") })
		parcel, _ := completed(t, s.Fleet, "parcel")
		s.order()

		b := s.endFirst()
		s.Until(func() bool { return s.done("order") })
		if err := s.decideOn(b, parcel, "approve"); err != nil {
			t.Fatal(err)
		}
		if took := s.Until(func() bool { return s.done(parcel.Next) }); took < payTimeout-2*time.Second {
			t.Errorf("it went on after %v", took)
		}
		if asked := s.model.Requests(); !strings.Contains(asked[len(asked)-1].Last().Content, "true") {
			t.Errorf("the model was told %s", asked[len(asked)-1].Last().Content)
		}
	})
}

func TestPersonIsAskedAgainAtOnceInAConversation(t *testing.T) {
	atTill(t, "", func(t *testing.T, s *till) {
		s.insists()
		if err := s.decide(s.endFirst(), "deny"); err != nil {
			t.Fatal(err)
		}

		order, _ := completed(t, s.Fleet, "order")
		took := s.Until(func() bool { return s.done(order.Next) })
		if c, _ := completed(t, s.Fleet, order.Next); took > 5*time.Second || c.Next == "" {
			t.Errorf("after %v it replied %s", took, c.Reply)
		}
		if asked := s.model.Requests(); strings.Contains(asked[len(asked)-1].Last().Content, `"before"`) {
			t.Error("the resumed work is told of the interrupted call anew")
		}
	})
}

func TestResumedWorkLosesOnlyTheCallsThatItsJobKnows(t *testing.T) {
	known := tool.Past{Tool: "shop__pay", At: time.Unix(1, 0), Outcome: events.CallUnknown}
	for name, c := range map[string]struct {
		change func(*tool.Past)
		kept   int
	}{
		"the same call":       {func(*tool.Past) {}, 0},
		"another tool":        {func(p *tool.Past) { p.Tool = "shop__ship" }, 1},
		"a later call":        {func(p *tool.Past) { p.At = p.At.Add(time.Second) }, 1},
		"its result has come": {func(p *tool.Past) { p.Outcome = events.CallMade }, 1},
		"the job's own call":  {func(p *tool.Past) { p.Approved = true }, 1},
	} {
		call := known
		c.change(&call)
		resumed := &turn.Turn{Request: runner.Request{Before: []tool.Past{call}, Resume: &runner.Resume{Calls: []tool.Past{known}}}}
		if turn.DropKnownToJob(resumed); len(resumed.Before) != c.kept {
			t.Errorf("%s: the turn keeps %+v", name, resumed.Before)
		}
	}
}
