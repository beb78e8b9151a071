package jobhost_test

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func TestWhichInterventionsStopTheAgent(t *testing.T) {
	reply := job.Intervention{Verb: job.Write, By: "ada", Text: "Yes.", ID: "1"}
	over := returned(takenBy("ada"))
	over.Taking.Messages = []events.JobMessage{{N: 1, Token: reply.Token(), Done: true, Posted: true}}
	for name, c := range map[string]struct {
		j     job.Record
		in    job.Intervention
		stops int
	}{
		"taking it again":                  {takenBy("ada"), job.Intervention{Verb: job.Take}, 1},
		"a dry run":                        {takenBy("ada"), job.Intervention{Verb: job.Take, DryRun: true}, 0},
		"a reply that keeps the agent":     {takenBy("ada"), job.Intervention{Verb: job.Write, KeepAgent: true}, 0},
		"a return":                         {takenBy("ada"), job.Intervention{Verb: job.GiveBack}, 0},
		"a reply, repeated after a return": {over, reply, 0},
	} {
		withJobs(t, name, func(h *floorHost) {
			if _, err := h.intervene(c.in); h.stops != c.stops || (err != nil) != c.in.DryRun {
				h.t.Errorf("the agent was stopped %d times; %v", h.stops, err)
			}
		}, c.j)
	}
}

func TestAReplyThatCannotBeKeptIsRefused(t *testing.T) {
	full, unaddressed := takenBy("ada"), takenBy("ada")
	for err := error(nil); err == nil; {
		full, err = job.AddReply(full, events.JobMessage{}, 0)
	}
	unaddressed.Baggage.ReplyTo = ""
	for want, c := range map[string]struct {
		j         job.Record
		meanwhile func(*floorHost)
	}{
		"not delivered yet": {full, func(*floorHost) {}},
		"no reply address":  {unaddressed, func(*floorHost) {}},
		"has just returned": {takenBy("ada"), func(h *floorHost) { h.put(returned(takenBy("ada"))) }},
		"try again":         {takenBy("ada"), func(h *floorHost) { h.JobDropped("dev", takenBy("ada").Key) }},
	} {
		withJobs(t, want, func(h *floorHost) {
			h.afterFirstRead(func() { c.meanwhile(h) })
			if _, err := h.intervene(job.Intervention{Verb: job.Write, Text: "Yes.", DryRun: want == "no reply address"}); errcode.Of(err) == nil || !strings.Contains(err.Error(), want) || h.writes.Load() > 0 {
				h.t.Errorf("got %v, after %d writes", err, h.writes.Load())
			}
		}, c.j)
	}
}

// An earlier taking must go on claiming the mail that its own reply has answered.
func TestOnlyAnAnswerReachesEarlierTakings(t *testing.T) {
	for name, in := range map[string]job.Intervention{
		"taking":                       {Verb: job.Take},
		"a reply that keeps the agent": {Verb: job.Write, KeepAgent: true},
		"a dry run":                    {Verb: job.Write, DryRun: true},
	} {
		withJobs(t, name, func(h *floorHost) {
			h.put(h.keeping(returned(answeredUpTo(takenBy("ada"), 5)), arrival("m", 6)))
			if in.DryRun {
				open := answeredUpTo(takenBy("ada"), 9)
				open.Key = events.RowKey("open")
				h.put(open)
			}
			if _, err := h.intervene(in); (err != nil) != in.DryRun || h.Jobs("dev")[0].Taking.Answer.MailEnd != 5 {
				h.t.Errorf("it leaves %+v; %v", h.Jobs("dev")[0].Taking, err)
			}
		})
	}
}

func TestWhomANewTakingIsWith(t *testing.T) {
	open := job.Record{Key: "open", Kind: events.JobQuestion, State: events.JobWaiting, Conversation: "c", Baggage: events.Baggage{ReplyTo: "chat:job"}, Created: time.Now()}
	owing, over := open, open
	owing.State, over.State, over.Closed = events.JobEnded, events.JobEnded, true
	for name, c := range map[string]struct {
		j    job.Record
		want string
	}{
		"an open job":             {open, "chat:job"},
		"one that has just ended": {owing, "chat:job"},
		"one that is over":        {over, "chat:turn"},
	} {
		withJobs(t, name, func(h *floorHost) {
			h.episodes = []events.EpisodeRecorded{{ReplyTo: "chat:turn"}}
			h.Worker.Scope = func(events.Mail) string { return "hers" }
			if _, err := h.intervene(job.Intervention{Verb: job.Take}); err != nil {
				h.t.Fatal(err)
			}
			if b := h.stored.Load().Baggage; b.ReplyTo != c.want || b.Scope != "hers" {
				h.t.Errorf("it has %+v", b)
			}
		}, c.j)
	}
}

func TestATakingListsWhatIsUnderWayInItsConversation(t *testing.T) {
	asked := job.Record{Key: events.RowKey("asked"), Kind: events.JobQuestion, State: events.JobWaiting, Conversation: "c"}
	over, elsewhere := asked, job.Record{Key: "elsewhere", Kind: events.JobSandbox, State: events.JobRunning, Conversation: "d"}
	over.Key, over.State, over.Closed = events.RowKey("over"), events.JobEnded, true
	call := func(name, mail string, outcome events.CallOutcome) tool.Past {
		return tool.Past{Tool: name, Mail: []string{mail}, Outcome: outcome}
	}
	withJobs(t, "", func(h *floorHost) {
		h.put(h.keeping(answeredUpTo(takenBy("ada"), 1), arrival("answered", 1), arrival("waits", 2)))
		h.runs, h.calls = true, []tool.Past{
			call("refund", "waits", events.CallUnknown), call("order", job.FinishedID(asked.ID()), events.CallMade), call("refused", "waits", events.CallFailed),
			call("old", "answered", events.CallMade), call("older", job.FinishedID(over.ID()), events.CallMade),
		}
		did, err := h.intervene(job.Intervention{Verb: job.Take})
		says := func(u job.UnderWay, words string) bool { return strings.Contains(u.Text, words) }
		if want := []string{"has not ended", "refund has begun", "order was made"}; err != nil || !slices.EqualFunc(did.UnderWay, want, says) {
			h.t.Errorf("under way: %+v, want %q; %v", did.UnderWay, want, err)
		}
	}, asked, over, elsewhere)
}

func TestADeferredJobIsWokenWhenTheAgentHasItsConversation(t *testing.T) {
	deferred := func(key string) job.Record {
		return job.Defer(job.Record{Handle: "dev", Key: events.RowKey(key), Kind: events.JobQuestion, Conversation: key}, time.Now())
	}
	cancelled := deferred("c")
	cancelled.Key, cancelled.State, cancelled.Closed = "cancelled", events.JobEnded, true
	resuming := job.Ready(deferred("c"), time.Now())
	resuming.Key, resuming.Claim = "resuming", 1
	withJobs(t, "at the return", func(h *floorHost) {
		_, err := h.intervene(job.Intervention{Verb: job.GiveBack})
		if all := h.Jobs("dev"); err != nil || all[0].Deferred || !all[1].Deferred || job.Open(*all[2]) || all[3].Round != resuming.Round {
			h.t.Errorf("it leaves %s; %v", asJSON(all), err)
		}
	}, deferred("c"), deferred("d"), cancelled, resuming, takenBy("ada"))

	withJobs(t, "or by the next pruning", func(h *floorHost) {
		overdue := takenBy("") // and its role has lost escalate_to since
		overdue.Conversation, overdue.Post, overdue.Since = "d", "", time.Now().Add(-time.Hour)
		h.put(overdue)
		waiting, cancel := context.WithTimeout(h.t.Context(), 2*time.Second)
		defer cancel()
		_ = h.EndOverdue(waiting)
		h.prune()
		if h.Jobs("dev")[0].Deferred || h.Taken("dev", "d") {
			h.t.Errorf("it leaves %s", asJSON(h.Jobs("dev")))
		}
	}, deferred("c"))
}

func TestATakingExpiresOnceTheMailThatItAnsweredHasLeftTheInbox(t *testing.T) {
	withJobs(t, "", func(h *floorHost) {
		seq, err := h.Shell.Send(h.t.Context(), arrival("m", 0).Mail)
		if err != nil {
			h.t.Fatal(err)
		}
		for key, j := range map[string]job.Record{
			"needed": answeredUpTo(takenBy("ada"), seq), "before": answeredUpTo(takenBy("ada"), seq-1), "unanswered": takenBy("ada"), "other": {Kind: events.JobQuestion},
		} {
			j.Key, j.State, j.Since, j.Closed = events.RowKey(key), events.JobEnded, time.Time{}, true
			h.put(j)
		}
		h.prune()
		if left := h.Jobs("dev"); len(left) != 1 || left[0].Key != events.RowKey("needed") {
			h.t.Errorf("it leaves %s", asJSON(left))
		}
	})
}

func TestOnlyATakingResumesWithoutAContext(t *testing.T) {
	withJobs(t, "", func(h *floorHost) {
		button, question := h.Restore(h.t.Context(), takenBy("")), h.Restore(h.t.Context(), job.Record{Handle: "dev", Kind: events.JobQuestion})
		if button != nil || question == nil {
			h.t.Errorf("the button's gives %v, and a question %v", button, question)
		}
	})
}

func TestWhenAReplyGoesToMailThatIsNotReadYet(t *testing.T) {
	for name, c := range map[string]struct {
		taken, kept, unread string // the addresses of the taking, of its mail, and of the unread mail
		later               time.Duration
		waits               bool
		want                string
	}{
		"it is newer":                 {"chat:kim", "", "chat:lee", time.Second, false, "chat:lee"},
		"it has no address":           {"chat:kim", "", "", time.Second, true, "chat:kim"},
		"it is older, and parked":     {"chat:kim", "", "chat:lee", -time.Second, false, "chat:kim"},
		"nothing else has an address": {"", "", "chat:lee", -time.Second, false, "chat:lee"},
		"it came while the turn ran":  {"chat:kim", "", "chat:lee", -time.Second, true, "chat:lee"},
		"newer mail is kept":          {"chat:kim", "chat:eve", "chat:lee", -time.Second, true, "chat:eve"},
	} {
		withJobs(t, name, func(h *floorHost) {
			var got string
			h.Reaches = func(_ company.Role, to string) bool { got = to; return true }
			j, mail := takenBy("ada"), arrival("m", 1)
			j.Baggage.ReplyTo, mail.Mail.Baggage.ReplyTo = c.taken, c.kept
			h.put(h.keeping(j, mail))
			unread := &job.Customer{Baggage: events.Baggage{ReplyTo: c.unread}, At: time.Now().Add(c.later), Waits: c.waits}
			if _, err := h.intervene(job.Intervention{Verb: job.Write, Text: "Yes.", Customer: unread}); err != nil || got != c.want {
				h.t.Errorf("it goes to %q, want %q; %v", got, c.want, err)
			}
		})
	}
}

func TestTheButtonNeedsNoRoomWhereAPersonIsAlready(t *testing.T) {
	withJobs(t, "", func(h *floorHost) {
		for n := range job.MaxOpen {
			h.put(job.Record{Key: strconv.Itoa(n), Kind: events.JobQuestion, State: events.JobWaiting})
		}
		if _, err := h.intervene(job.Intervention{Verb: job.AskForPerson}); err != nil {
			h.t.Error(err)
		}
	}, takenBy("ada"))
}

func TestAnUnknownConversationCannotBeGivenBack(t *testing.T) {
	withJobs(t, "", func(h *floorHost) {
		if _, err := h.intervene(job.Intervention{Verb: job.GiveBack}); !errcode.Is(err, errcode.UnknownConversation) {
			h.t.Errorf("got %v", err)
		}
	})
}
