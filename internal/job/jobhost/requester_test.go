package jobhost_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
)

// anyRule makes a company use the requester, and matches no call of these tests.
const anyRule = "    rules: [{tool: send, when: 'requester.sender == \"nobody\"', then: deny}]\n"

var (
	userKim    = events.Requester{Sender: "chat:kim", Channel: "api", User: "kim", Issuer: "token:app"}
	userLee    = events.Requester{Sender: "chat:lee", Channel: "api", User: "lee", Issuer: "token:app"}
	claimedKim = events.Requester{Sender: "chat:kim", Channel: "api"}
)

// withUsers runs a test once a node holds dev. The rig's mail is signed as a node's is.
func withUsers(t *testing.T, doc string, test func(*rig)) {
	t.Helper()
	withRig(t, 15*time.Second, func(r *rig) {
		key := &fleetstate.Key{Cell: fleetstate.Cell[[]byte]{Broker: r.Conn, Name: "requester-key"}}
		r.Op.ProveRequesters(key.Get)
		r.apply(doc)
		r.takeOver()
		test(r)
	})
}

// mailFor is mail in the conversation that all requesters share.
func mailFor(who events.Requester, id string) events.Mail {
	return events.Mail{ID: id, Conversation: "c", Sender: who.Sender, Baggage: events.Baggage{Requester: who}}
}

func TestWhoSeesAndWithdrawsAJob(t *testing.T) {
	for name, c := range map[string]struct {
		rules        string
		owner, other events.Requester
		reaches      bool
	}{
		"the user herself":       {anyRule, userKim, userKim, true},
		"another user":           {anyRule, userKim, userLee, false},
		"somebody with her name": {anyRule, userKim, claimedKim, false},
		"the job of no user":     {anyRule, claimedKim, userLee, true},
		"without rules":          {"", userKim, userLee, true},
	} {
		t.Run(name, func(t *testing.T) {
			withUsers(t, sharedCompany+c.rules, func(r *rig) {
				id := r.request(mailFor(c.owner, "1"), callPay)
				r.request(mailFor(c.other, "2"), fmt.Sprintf(`withdraw {"job":%q}`, id))
				if told, withdrawn := len(r.lastTurn().OpenJobs) > 0, !job.Open(r.job(id)); told != c.reaches || withdrawn != c.reaches {
					r.t.Errorf("told: %t, withdrawn: %t; want %t", told, withdrawn, c.reaches)
				}
			})
		})
	}
}

// With a job of her own, she is offered the tool.
func TestAUserCannotWithdrawTheJobBesideHerOwn(t *testing.T) {
	withUsers(t, sharedCompany+anyRule, func(r *rig) {
		kims, lees := r.request(mailFor(userKim, "1"), callPay), r.request(mailFor(userLee, "2"), callPay)
		r.request(mailFor(userLee, "3"), fmt.Sprintf(`withdraw {"job":%q}`, kims))
		if reply := string(r.completion("3").Reply); !strings.Contains(reply, "not a job of this conversation") || !job.Open(r.job(kims)) {
			r.t.Errorf("the agent was told %s", reply)
		}
		if open := r.lastTurn().OpenJobs; len(open) != 1 || open[0].ID != lees {
			r.t.Errorf("the turn was told of %+v, want only %s", open, lees)
		}
	})
}

func TestAColleaguesMailAnswersNoQuestionOfAUser(t *testing.T) {
	for name, c := range map[string]struct {
		rules   string
		owner   events.Requester
		answers bool
	}{
		"the job of a user":  {anyRule, userKim, false},
		"the job of no user": {anyRule, claimedKim, true},
		"without rules":      {"", userKim, true},
	} {
		t.Run(name, func(t *testing.T) {
			withUsers(t, sharedCompany+c.rules, func(r *rig) {
				id := r.request(mailFor(c.owner, "1"), callAsk)
				r.say("2", "ada", "Monday")
				r.completion("2")
				if state := r.job(id).State; (state != events.JobWaiting) != c.answers {
					r.t.Errorf("the job is %s", state)
				}
			})
		})
	}
}

func TestWhoJoinsAJob(t *testing.T) {
	for name, c := range map[string]struct {
		rules               string
		first, second, left events.Requester
		joins               bool
	}{
		"the same user":      {anyRule, userKim, userKim, userKim, true},
		"another user":       {anyRule, userKim, userLee, userKim, false},
		"the job of no user": {anyRule, claimedKim, userKim, claimedKim, false},
		"without rules":      {"", userKim, userLee, events.Requester{Channel: "api"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			withUsers(t, sharedCompany+c.rules, func(r *rig) {
				r.model.Store(true)
				first, second := r.request(mailFor(c.first, "1"), callPay), r.request(mailFor(c.second, "2"), callPay)
				if got := r.job(first).Baggage.Requester; second == "" || (first == second) != c.joins || got != c.left {
					r.t.Errorf("the jobs are %q and %q, and the first is for %+v", first, second, got)
				}
			})
		})
	}
}

// Whoever sends mail chooses its id, also that of an answer.
func TestOnlyAnAnswerForItsRequesterGetsAKeptContext(t *testing.T) {
	for who, resumes := range map[events.Requester]bool{userKim: true, userLee: false, claimedKim: false} {
		withUsers(t, unguarded+anyRule, func(r *rig) {
			r.request(mailFor(userKim, "1"), `ask {"to":"bank","question":"Paid?"}`)
			r.Advance(r.TTL)
			_, asked := r.atBank()
			answer := asked[0].Answers().Owed[0].Answer("bank", 1, []byte(`"yes"`), "")
			answer.Baggage.Requester = who
			r.post(answer)
			r.completion(answer.ID)
			if got := r.lastTurn().Resume; (got != nil) != resumes {
				r.t.Errorf("for %+v the turn resumes from %+v", who, got)
			}
		})
	}
}
