package jobhost_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// beside runs fn until it ends or blocks.
func beside(fn func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- fn() }()
	synctest.Wait()
	return result
}

func (h *floorHost) take(ctx context.Context) <-chan error {
	return beside(func() error {
		_, err := h.Intervene(ctx, "dev", 1, job.Intervention{Verb: job.Take, Conversation: "c", By: "ada", Customer: &job.Customer{}})
		return err
	})
}

func (h *floorHost) call(conversation string, begin func() error) <-chan error {
	return beside(func() error { return h.UnlessTaken(h.t.Context(), "dev", conversation, begin) })
}

func atOnce() error { return nil }

func TestATakingWaitsForTheCallsThatAreBeingRecorded(t *testing.T) {
	withFloorHost(t, func(h *floorHost) {
		close(h.mayWrite)
		recorded := make(chan error)
		slow := h.call("c", func() error { return <-recorded })
		second := h.call("c", atOnce)
		if len(second) == 0 {
			h.t.Error("one call waits for another")
		}
		taking := h.take(h.t.Context())
		if h.stored.Load() != nil {
			h.t.Error("the taking was stored while a call was being recorded")
		}
		close(recorded)
		if err := errors.Join(<-slow, <-second, <-taking); err != nil || !h.Taken("dev", "c") {
			h.t.Errorf("taken: %t; %v", h.Taken("dev", "c"), err)
		}
		if n := h.FloorsInUse("dev"); n > 0 {
			h.t.Errorf("%d floors are left over", n)
		}
	})
}

// The write may still land after the person has stopped waiting for it.
func TestACallWaitsForTheTakingThatIsBeingStored(t *testing.T) {
	withFloorHost(t, func(h *floorHost) {
		ctx, leave := context.WithCancel(h.t.Context())
		taking := h.take(ctx)
		leave()
		if err := <-taking; !errors.Is(err, events.ErrUnknown) {
			h.t.Errorf("the taking gives %v", err)
		}
		synctest.Wait()
		here, elsewhere := h.call("c", atOnce), h.call("other", atOnce)
		if len(elsewhere) == 0 {
			h.t.Error("another conversation waits too")
		}
		if h.UnlessTaken(ctx, "dev", "c", atOnce) == nil || h.UnlessTaken(ctx, "dev", "other", atOnce) != nil {
			h.t.Error("a context that has ended must end the wait, and nothing else")
		}
		close(h.mayWrite)
		if err, other := <-here, <-elsewhere; !errors.Is(err, job.ErrTaken) || other != nil {
			h.t.Errorf("the calls give %v and %v", err, other)
		}
	})
}

// The memory of a seat that is down shows no jobs.
func TestNoCallBeginsWhileTheSeatGoesDown(t *testing.T) {
	withFloorHost(t, func(h *floorHost) {
		h.onRead = h.down
		if err := <-h.call("c", atOnce); !errcode.Is(err, errcode.HolderUnavailable) {
			h.t.Errorf("got %v", err)
		}
	})
}

func TestAHostWithoutTheSeatFindsTakingsInTheLog(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		r.take()
		conn := r.Conn.Peer()
		defer conn.Close()
		h := jobhost.New(jobhost.Deps{Store: conn})
		begins := func(conversation string) error { return h.UnlessTaken(r.t.Context(), "dev", conversation, atOnce) }
		if hers, his := begins(zelda), begins(boris); !errors.Is(hers, job.ErrTaken) || his != nil {
			r.t.Errorf("got %v, and in another conversation %v", hers, his)
		}
		r.giveBack()
		r.must(nil, begins(zelda))
		conn.Faults.CutOff(true)
		defer conn.Faults.Settle()
		ctx, cancel := context.WithTimeout(r.t.Context(), time.Second)
		defer cancel()
		if h.UnlessTaken(ctx, "dev", zelda, atOnce) == nil {
			r.t.Error("a post began although the log cannot be read")
		}
		r.must(nil, h.UnlessTaken(ctx, "dev", "", atOnce)) // nobody can take that
	})
}

// The episodes of earlier releases have no reply address.
func TestATakingFindsWhereAnOldTurnHasPosted(t *testing.T) {
	for newer, want := range map[int]string{0: "chat:kim", 2: "chat:kim", 3: ""} {
		withFloorHost(t, func(h *floorHost) {
			close(h.mayWrite)
			h.episodes = make([]events.EpisodeRecorded, newer+1)
			h.episodes[newer].EventIDs = []string{"first", "last"}
			posted := events.ReplyPosted{ReplyBody: events.ReplyBody{Handle: "dev", Key: "1", EventID: "last", To: "chat:kim"}, Message: "1"}
			if err := errors.Join(h.Shell.RecordReplyStep(h.t.Context(), posted), <-h.take(h.t.Context())); err != nil {
				h.t.Fatal(err)
			}
			if got := h.stored.Load().Baggage.ReplyTo; got != want {
				h.t.Errorf("behind %d newer turns, replies go to %q, want %q", newer, got, want)
			}
		})
	}
}

func TestADryRunStoresNothing(t *testing.T) {
	withFloorHost(t, func(h *floorHost) {
		close(h.mayWrite)
		for _, verb := range []job.Verb{job.Take, job.GiveBack} {
			before, in := h.stored.Load(), job.Intervention{Verb: verb, Conversation: "c", By: "ada", Customer: &job.Customer{}, DryRun: true}
			if _, err := h.Intervene(h.t.Context(), "dev", 1, in); !errors.Is(err, commands.ErrDryRun) || h.stored.Load() != before {
				h.t.Errorf("%s gives %v, and leaves %+v", verb, err, h.stored.Load())
			}
			in.DryRun = false
			if _, err := h.Intervene(commands.DryRun(h.t.Context()), "dev", 1, in); !errors.Is(err, commands.ErrDryRun) {
				h.t.Errorf("%s in the context of a dry run gives %v", verb, err)
			}
			if err := <-h.take(h.t.Context()); err != nil {
				h.t.Fatal(err)
			}
		}
	})
}

func TestOnlyTheHolderIntervenes(t *testing.T) {
	withFloorHost(t, func(h *floorHost) {
		if _, err := h.Intervene(h.t.Context(), "dev", 7, job.Intervention{Verb: job.Take, Conversation: "c"}); !errcode.Is(err, errcode.HolderUnavailable) {
			h.t.Errorf("at another epoch it gives %v", err)
		}
		h.refuses = runner.ErrFenced
		if err := <-h.take(h.t.Context()); !errcode.Is(err, errcode.HolderUnavailable) {
			h.t.Errorf("behind a newer holder's fence it gives %v", err)
		}
		h.put(takenBy("ada"))
		h.down()
		_, undecided := h.Decide(h.t.Context(), "dev", 1, job.Decision{})
		kept, _ := h.Keep(h.t.Context(), arrival("m", 1))
		if err := <-h.take(h.t.Context()); !errcode.Is(err, errcode.HolderUnavailable) || !errcode.Is(undecided, errcode.HolderUnavailable) || kept {
			h.t.Errorf("without the seat it gives %v and %v, and keeps mail: %t", err, undecided, kept)
		}
	})
}

func TestOnlyAnEscalationWaitsForTheCallsThatAreBeingRecorded(t *testing.T) {
	question := job.Record{Handle: "dev", Key: events.RowKey("q"), Kind: events.JobQuestion, State: events.JobWaiting, Conversation: "c"}
	for _, j := range []job.Record{takenBy(""), question} {
		withJobs(t, string(j.Kind), func(h *floorHost) {
			recorded := make(chan error)
			slow := h.call("c", func() error { return <-recorded })
			created := beside(func() error { return h.CreateInTurn(h.t.Context(), j) })
			waited := len(created) == 0
			close(recorded)
			if err := errors.Join(<-slow, <-created); err != nil || waited != (j.Taking != nil) {
				h.t.Errorf("it has waited: %t; %v", waited, err)
			}
		})
	}
}

func TestOnlyALaunchIsPutOffByATaking(t *testing.T) {
	for name, c := range map[string]struct {
		conversation string
		state, want  events.JobState
	}{
		"a launch":           {"c", events.JobRunning, events.JobReady},
		"a launch elsewhere": {"d", events.JobRunning, events.JobRunning},
		"a question":         {"c", events.JobWaiting, events.JobWaiting},
	} {
		withJobs(t, name, func(h *floorHost) {
			j := job.Record{Handle: "dev", Key: events.RowKey("j"), Kind: events.JobSandbox, State: c.state, Conversation: c.conversation}
			if err := h.CreateInTurn(h.t.Context(), j); err != nil || h.stored.Load().State != c.want {
				h.t.Errorf("it stores %+v; %v", h.stored.Load(), err)
			}
		}, takenBy("ada"))
	}
}

// The jobs that an earlier tenure has read may be none of the seat's, so its refusal means nothing.
func TestAnInterventionThatOutlastsItsTenureIsToBeRepeated(t *testing.T) {
	withJobs(t, "", func(h *floorHost) {
		h.afterFirstRead(func() {
			if err := h.Up(h.t.Context(), component.Held{Tenure: floorTenure}); err != nil {
				h.t.Error(err)
			}
		})
		if _, err := h.intervene(job.Intervention{Verb: job.Take}); !errcode.Is(err, errcode.HolderUnavailable) {
			h.t.Errorf("got %v", err)
		}
	})
}
