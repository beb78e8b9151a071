package jobhost_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/level/leveltest"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/part"
	"github.com/seat-tenure/tenure/refusal"
	"github.com/seat-tenure/tenure/seat/seattest"
	"github.com/seat-tenure/tenure/tool"
	"github.com/seat-tenure/tenure/turn"
)

// floorHost is a Host of the seat dev, which has no turns and at most one job. Its writes wait until mayWrite is closed.
type floorHost struct {
	*jobhost.Host
	jobhost.Records
	jobhost.Turns
	t        *testing.T
	stored   atomic.Pointer[job.Record]
	mayWrite chan struct{}
	onRead   func() // may be nil
	episodes []events.EpisodeRecorded
}

func withFloorHost(t *testing.T, test func(*floorHost)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f, established := seattest.New(t, 15*time.Second), make(chan struct{})
		leveltest.Raise(t, f.Conn)
		close(established)
		h := &floorHost{t: t, mayWrite: make(chan struct{})}
		h.Host = jobhost.New(jobhost.Deps{
			Store: f.Conn, Shell: f.Op, Records: h, Turns: h, Worker: &turn.Worker{}, Log: (&seattest.Records{}).Logger(),
			Company: func() company.Company { return company.Company{} }, Changed: func(string) {},
		})
		held := part.Held{Established: established}
		held.Tenure.Lease = events.SeatLease("dev")
		if err := h.Up(t.Context(), held); err != nil {
			t.Fatal(err)
		}
		defer h.down()
		test(h)
	})
}

func (h *floorHost) down() { _ = h.Down(h.t.Context(), "dev", part.Fenced) }

func (h *floorHost) Jobs(string) []*job.Record {
	if h.onRead != nil {
		h.onRead()
	}
	if j := h.stored.Load(); j != nil {
		return []*job.Record{j}
	}
	return nil
}

func (h *floorHost) StoreJob(ctx context.Context, j job.Record, _ string) (uint64, error) {
	select {
	case <-h.mayWrite:
	case <-ctx.Done():
		return 0, events.ErrUnknown
	}
	h.stored.Store(&j)
	return 1, nil
}

func (h *floorHost) Episodes(string, string) []events.EpisodeRecorded         { return h.episodes }
func (*floorHost) StopTaken(context.Context, string, string) ([]string, bool) { return nil, false }
func (*floorHost) CallsFor(string, []string) []tool.Past                      { return nil }

// beside runs fn until it ends or blocks.
func beside(fn func() error) <-chan error {
	result := make(chan error, 1)
	go func() { result <- fn() }()
	synctest.Wait()
	return result
}

func (h *floorHost) take(ctx context.Context) <-chan error {
	return beside(func() error {
		_, err := h.Intervene(ctx, "dev", 0, job.Intervention{Verb: job.Take, Conversation: "c", By: "ada", Customer: &job.Customer{}})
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
		if err := <-h.call("c", atOnce); !refusal.Is(err, refusal.HolderUnavailable) {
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
			if _, err := h.Intervene(h.t.Context(), "dev", 0, in); !errors.Is(err, commands.ErrDryRun) || h.stored.Load() != before {
				h.t.Errorf("%s gives %v, and leaves %+v", verb, err, h.stored.Load())
			}
			if err := <-h.take(h.t.Context()); err != nil {
				h.t.Fatal(err)
			}
		}
	})
}

func TestOnlyTheHolderIntervenes(t *testing.T) {
	withFloorHost(t, func(h *floorHost) {
		if _, err := h.Intervene(h.t.Context(), "dev", 7, job.Intervention{Verb: job.Take, Conversation: "c"}); !refusal.Is(err, refusal.HolderUnavailable) {
			h.t.Errorf("at another epoch it gives %v", err)
		}
	})
}
