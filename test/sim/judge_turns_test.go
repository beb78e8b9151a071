package sim_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/test/sim"
)

// widen puts a revision in force on alpha.
func (c court) widen(sec float64, revision uint64, concurrency int) {
	c.Revised(revision, map[string]int{"dev": concurrency})
	c.Adopted(alpha, revision, c.at(sec))
}

// attempt lets mail arrive, records an attempt on it, and returns the turn that may begin.
func (c court) attempt(sec float64, seq uint64, conversation string) sim.Deed {
	id := fmt.Sprint("m", seq)
	c.Mailed(events.Mail{Handle: "dev", ID: id}, seq, c.at(sec))
	c.cursor(sec, 1, alpha, events.OpenMail{Seq: seq, Attempts: int(sec), Running: true})
	return sim.Deed{Seat: "dev", Epoch: 1, Owner: alpha, Mails: []string{id}, Seqs: []uint64{seq}, Conversation: conversation, Start: true, At: c.at(sec)}
}

func (c court) begin(sec float64, seq uint64, conversation string) sim.Deed {
	d := c.attempt(sec, seq, conversation)
	c.Did(d)
	return d
}

func (c court) sandbox(sec float64, conversation string) {
	c.log(sec, events.StreamMemories, events.JobRecorded{
		Handle: "dev", Key: "k", Change: "1", Kind: events.JobSandbox, State: events.JobRunning, Conversation: conversation, Mail: []events.JobMail{{}},
	})
}

// TestJudgeOfConversations is TestJudge for a seat whose concurrency is 2.
func TestJudgeOfConversations(t *testing.T) {
	for name, story := range map[string]struct {
		tell func(c court)
		want string // in the first fault; "" for none
	}{
		"two conversations": {func(c court) { c.begin(2, 2, "a"); c.begin(3, 3, "b") }, ""},
		"two of none":       {func(c court) { c.begin(2, 2, ""); c.begin(3, 3, "") }, ""},
		"one twice":         {func(c court) { c.begin(2, 2, "a"); c.begin(3, 3, "a") }, "while that one had not ended"},
		"three":             {func(c court) { c.begin(2, 2, "a"); c.begin(3, 3, "b"); c.begin(4, 4, "c") }, "a concurrency of 2"},
		"lowered":           {func(c court) { c.begin(2, 2, "a"); c.widen(3, 2, 1); c.begin(4, 3, "b") }, "a concurrency of 1"},
		"beside a sandbox":  {func(c court) { c.sandbox(1, "a"); c.begin(2, 2, "b") }, ""},
		"behind a sandbox":  {func(c court) { c.sandbox(1, "a"); c.begin(2, 2, "a") }, "was running"},
		"in its place":      {func(c court) { c.sandbox(1, "a"); c.begin(2, 2, "b"); c.begin(3, 3, "c") }, "a concurrency of 2"},
		"overtaken":         {func(c court) { c.Ended(c.begin(2, 3, "a")); c.begin(3, 2, "a") }, "had been overtaken"},
		"behind newer mail after it failed": {func(c court) {
			c.Ended(c.begin(1, 2, "a"))
			c.cursor(1, 1, alpha, events.OpenMail{Seq: 2, Attempts: 1})
			c.Ended(c.begin(2, 3, "a"))
			c.begin(3, 2, "a")
		}, "had been overtaken"},
		"an answer beside its question": {func(c court) {
			c.Asks(c.begin(2, 2, ""), "why?")
			answer := c.attempt(3, 3, "")
			answer.Answers = "why?"
			c.Did(answer)
		}, "overtook the turn that asked"},
		"an answer before the completion": {func(c court) {
			c.begin(2, 3, "")
			c.log(3, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m2", Next: "m3"})
		}, "had overtaken it"},
		"a stop": {func(c court) {
			d := c.begin(2, 2, "a")
			c.begin(3, 3, "b")
			c.ToldToStop(alpha, "dev", c.at(4), "m2")
			c.Interrupted(d)
		}, ""},
		"a stop that misses": {func(c court) {
			d := c.begin(2, 2, "a")
			c.begin(3, 3, "b")
			c.ToldToStop(alpha, "dev", c.at(4))
			c.Interrupted(d)
		}, "has missed it"},
		"a release under the second turn": {func(c court) {
			d := c.begin(2, 2, "a")
			c.begin(3, 3, "b")
			c.Ended(d)
			c.log(4, events.StreamFleet, events.LeaseReleased{Lease: events.SeatLease("dev"), Epoch: 1, Owner: alpha})
		}, "while that turn had not ended"},
		"a call twice": {func(c court) { c.Called("dev", "m1", c.at(1)); c.Called("dev", "m1", c.at(2)) }, "was made again"},
		"over a cap":   {func(c court) { c.Cap("dev", 1); c.begin(2, 2, "a"); c.begin(3, 3, "b") }, "as turn 2 under a cap of 1"},
	} {
		t.Run(strings.ReplaceAll(name, " ", "-"), func(t *testing.T) {
			c := newCourt()
			c.widen(0, 1, 2)
			story.tell(c)
			if faults := c.Look(); len(faults) > 0 != (story.want != "") || len(faults) > 0 && !strings.Contains(faults[0], story.want) {
				t.Errorf("it found %q, want %q", faults, story.want)
			}
		})
	}
}

func TestJudgeRefusesALeaseAboveTheFleetsTTL(t *testing.T) {
	c := newCourt()
	c.log(20, events.StreamFleet, events.LeaseClaimed{Lease: events.SeatLease("dev"), Epoch: 2, Owner: alpha, TTL: 16_000})
	if faults := c.Look(); len(faults) == 0 || !strings.Contains(faults[0], "older nodes wait only") {
		t.Errorf("it found %q", faults)
	}
}

func TestTurnIsSupersededByTheNextClaim(t *testing.T) {
	c := newCourt()
	d := c.begin(2, 2, "a")
	if c.Superseded(d) {
		t.Error("the holder's turn is superseded")
	}
	c.claim(30, 2, beta)
	if !c.Superseded(d) {
		t.Error("the former holder's turn is not superseded")
	}
}

// Each case begins with a seat that has completed m1 at second 2, and runs a turn on m2.
func TestAFleetIsWorkingOnlyIfEverySeatWithMailMakesProgress(t *testing.T) {
	for name, story := range map[string]struct {
		tell  func(c court, running sim.Deed)
		since float64
		want  bool
	}{
		"progress":             {func(court, sim.Deed) {}, 1, true},
		"a stalled turn":       {func(court, sim.Deed) {}, 3, false},
		"no turn":              {func(c court, d sim.Deed) { c.Ended(d) }, 1, false},
		"another seat is idle": {func(c court, _ sim.Deed) { c.Sent("qa", "m3", 3, c.at(4)) }, 1, false},
		"a former holder":      {func(c court, _ sim.Deed) { c.claim(60, 2, beta) }, 1, false},
		"no mail waits": {func(c court, _ sim.Deed) {
			c.log(4, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m2"})
		}, 1, false},
	} {
		c := newCourt()
		c.Sent("dev", "m1", 1, c.at(0))
		c.Sent("dev", "m2", 2, c.at(0))
		c.log(2, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m1"})
		story.tell(c, c.begin(3, 2, "a"))
		if got := c.Working(c.at(story.since)); got != story.want {
			t.Errorf("%s: Working = %v, want %v", name, got, story.want)
		}
	}
}
