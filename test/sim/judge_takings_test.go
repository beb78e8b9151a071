package sim_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/test/sim"
)

// job records a job of dev's conversation "a".
func (c court) job(sec float64, j events.JobRecorded) {
	j.Handle, j.Conversation, j.Change, j.Epoch = "dev", "a", fmt.Sprint(sec), 1
	c.log(sec, events.StreamMemories, j)
}

func (c court) taking(sec float64, state events.JobState, kept ...events.JobMessage) {
	c.job(sec, events.JobRecorded{Key: "t", Kind: events.JobConversation, State: state, Taking: &events.JobTaking{Messages: kept}})
}

func (c court) call(sec float64, mail string) {
	c.log(sec, events.StreamMemories, events.CallBegun{RowBody: events.RowBody{Handle: "dev"}, OutsideCall: events.OutsideCall{Tool: "order", EventIDs: []string{mail}}})
}

func (c court) post(sec float64, owner events.Incarnation) {
	c.Logged(events.Recorded{Stream: events.StreamWork, Seq: 9, Event: events.ReplyAttempted{}}, c.at(sec))
	c.Posts(sim.Posting{Seat: "dev", Conversation: "a", Owner: owner, Seq: 9})
}

// again begins a turn on a mail that a return has sent to that position.
func (c court) again(sec float64, seq uint64, id string) {
	d := c.attempt(sec, seq, "a")
	d.Mails = []string{id}
	c.Did(d)
	c.Ended(d)
}

// TestJudgeOfTakings is TestJudge for a conversation that has the mails m2 and m3, and that a person takes at second 2.
func TestJudgeOfTakings(t *testing.T) {
	m2, m3, answered := events.JobMessage{ID: "m2", Seq: 2}, events.JobMessage{ID: "m3", Seq: 3}, events.JobMessage{ID: "m2", Seq: 2, AnsweredBy: "r"}
	for name, story := range map[string]struct {
		tell func(c court)
		want string // in the first fault; "" for none
	}{
		"a call":                  {func(c court) { c.call(2, "m2") }, "a call of order for m2 was recorded"},
		"a call elsewhere":        {func(c court) { c.call(3, "m1") }, ""},
		"a call after the return": {func(c court) { c.taking(3, events.JobEnded); c.call(3, "m2") }, ""},
		"an approved call": {func(c court) {
			c.job(3, events.JobRecorded{Key: "k", Tool: "order", Approved: true})
			c.call(4, "job-k.finished")
		}, ""},
		"a call of a resume":     {func(c court) { c.job(3, events.JobRecorded{Key: "k"}); c.call(4, "job-k.finished") }, "a call of order"},
		"a launch":               {func(c court) { c.job(3, events.JobRecorded{Key: "k", Sandbox: events.JobLaunch{Launch: 1}}) }, "a launch of job-k"},
		"a post":                 {func(c court) { c.post(3, alpha) }, "began to post"},
		"a former holder's post": {func(c court) { c.claim(3, 2, beta); c.post(4, alpha) }, ""},
		"a new holder's turn": {func(c court) {
			c.claim(3, 2, beta)
			c.Did(sim.Deed{Seat: "dev", Epoch: 2, Owner: beta, Conversation: "a", Mails: []string{"m2"}, Start: true, At: c.at(4)})
		}, "a person has had conversation a"},
		"a turn on answered mail": {func(c court) { c.taking(3, events.JobEnded, answered); c.again(4, 4, "m2") }, "a person had answered m2"},
		"answered by both": {func(c court) {
			c.taking(3, events.JobEnded, answered)
			c.log(4, events.StreamWork, events.TurnCompleted{Handle: "dev", EventID: "m2"})
		}, "and the agent completed it"},
		"answered before it came": {func(c court) {
			c.taking(3, events.JobWaiting, events.JobMessage{ID: "r"})
			c.Mailed(events.Mail{Handle: "dev", ID: "m4", Conversation: "a"}, 4, c.at(4))
			c.taking(5, events.JobWaiting, events.JobMessage{ID: "m4", Seq: 4, AnsweredBy: "r"})
		}, "counts as answered"},
		"a return in order":      {func(c court) { c.taking(3, events.JobEnded, m2, m3); c.again(4, 4, "m2"); c.again(5, 5, "m3") }, ""},
		"a return that reorders": {func(c court) { c.taking(3, events.JobEnded, m2, m3); c.again(4, 4, "m3"); c.again(5, 5, "m2") }, "had been overtaken"},
		"a repeat after its copy was parked": {func(c court) {
			c.taking(3, events.JobEnded, m2, m3)
			c.log(3, events.StreamDead, events.MailParked{Handle: "dev", EventID: "m2", MailSeq: 4, Reason: "dropped"})
			c.again(4, 5, "m3")
			c.again(5, 6, "m2")
		}, ""},
	} {
		t.Run(strings.ReplaceAll(name, " ", "-"), func(t *testing.T) {
			c := newCourt()
			for _, m := range []events.JobMessage{m2, m3} {
				c.Mailed(events.Mail{Handle: "dev", ID: m.ID, Conversation: "a"}, m.Seq, c.at(1))
			}
			c.taking(2, events.JobWaiting)
			story.tell(c)
			if faults := c.Finish(nil); len(faults) > 0 != (story.want != "") || len(faults) > 0 && !strings.Contains(faults[0], story.want) {
				t.Errorf("it found %q, want %q", faults, story.want)
			}
		})
	}
}
