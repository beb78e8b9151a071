package jobhost_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
)

// TestNoEffectHappensTwiceUnmarked plays seeded stories of crashes, failures that split batches, revisions of approve,
// repeated mail, and erasures of customers who share conversations, turns and jobs with others. A supervisor approves
// every job without a mark, and denies the others. The bank's mailbox and the estate's stream are the witnesses, and so
// is a shop, which takes every order that it gets.
func TestNoEffectHappensTwiceUnmarked(t *testing.T) {
	seeds := 24
	if os.Getenv("TENURE_CASES") == "full" {
		seeds = 1200
	} else if testing.Short() {
		seeds = 12
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			withRig(t, 15*time.Second, func(r *rig) {
				s := &story{rig: r, rand: rand.New(rand.NewPCG(uint64(seed), 42)), kind: storyKind(seed % 3), index: jobstore.NewIndex(jobstore.Reader{Store: r.Conn})}
				if seed%4 == 3 {
					s.playErasures()
					return
				}
				s.play()
				s.check()
			})
		})
	}
}

type storyKind int

const (
	neverApproved storyKind = iota // so each effect happens exactly once
	revised                        // send comes under approve and is freed again
	insistent                      // customers ask for one refund again and again
)

type story struct {
	*rig
	rand  *rand.Rand
	kind  storyKind
	index *jobstore.Index
	mail  []string

	mu       sync.Mutex
	failures int // turns that are yet to fail after their calls
}

func (s *story) revise(guarded bool) {
	doc := strings.Replace(map[bool]string{true: rigCompany, false: unguarded}[guarded], "    supervisor: ada\n", "    supervisor: ada\n    when_broken: again\n", 1)
	s.apply(doc + "estate: {}\n")
}

// work is the agent. Two of its calls are the same for every mail.
func (s *story) work(ctx context.Context, req runner.Request, calls runner.Calls) error {
	if req.Resume != nil {
		return nil
	}
	for _, e := range req.Events {
		plan := []string{
			fmt.Sprintf(`add_task {"title":"for %s"}`, e.ID), `add_task {"title":"same"}`,
			fmt.Sprintf(`send {"to":"bank","data":"for %s"}`, e.ID), `send {"to":"bank","data":"same"}`,
		}
		if s.kind == insistent {
			plan = []string{fmt.Sprintf(`send {"to":"bank","data":"for %s"}`, e.Conversation)}
		}
		for _, call := range plan {
			if err := makeCall(ctx, calls, call); err != nil {
				return err
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failures--; s.failures >= 0 {
		return errors.New("it failed after its calls")
	}
	return nil
}

func (s *story) play() {
	s.model.Store(s.rand.IntN(2) == 0)
	s.failures = s.rand.IntN(4)
	s.onTurn(s.work)
	s.revise(s.kind == insistent)
	send := func() {
		id := fmt.Sprint("m", s.rand.IntN(len(s.mail)+1)) // mostly one that has been sent before
		if s.rand.IntN(3) > 0 || len(s.mail) == 0 {
			id = fmt.Sprint("m", len(s.mail))
		}
		if !slices.Contains(s.mail, id) {
			s.mail = append(s.mail, id)
		}
		s.post(events.Mail{ID: id, Conversation: fmt.Sprint("c", id[len(id)-1]%4/3), Data: []byte("{}")})
	}
	for range 4 { // they wait together, and so share a turn
		send()
	}
	crashes := 1 + s.rand.IntN(4)
	boot := func() {
		writes := 0
		if crashes--; crashes >= 0 {
			writes = 2 + s.rand.IntN(24)
		}
		s.boot(killAfter(writes))
	}
	boot()
	steps := 0
	s.until("all is done", func() bool {
		if s.node().dead.Load() {
			boot()
		}
		if len(s.node().Held()) == 0 && s.rand.IntN(8) > 0 {
			return false
		}
		if steps++; steps < 12 {
			switch n := s.rand.IntN(6); {
			case n < 2:
				send()
			case n < 4 && s.kind == revised:
				s.revise(n == 2)
			case n == 4:
				s.supervise()
			}
			return false
		}
		s.supervise()
		return !slices.ContainsFunc(s.jobs(), func(j job.Record) bool { return job.Open(j) || len(job.Owed(j)) > 0 }) &&
			s.count(events.StreamMail, s.Subjects.Mail("dev", "*")) == 0
	})
}

// supervise decides the newest job that waits. The node may be dead.
func (s *story) supervise() {
	all, err := s.index.Summaries(s.t.Context())
	s.must(nil, err)
	for _, j := range slices.Backward(all) {
		if j.State == events.JobWaiting && len(s.node().Held()) > 0 {
			made, waiting, _ := job.NewApprovals(all).Like(j)
			marked := len(made)+len(waiting) > 0 || s.job(j.ID()).Why != ""
			_, _ = s.operate(operation.DecideJob{ID: j.ID(), Verb: string(map[bool]job.Verb{true: job.Deny, false: job.Approve}[marked])})
			return
		}
	}
}

func (s *story) check() {
	effects := map[string]map[string]bool{} // the ids under which each happened
	note := func(effect, id string) {
		if effects[effect] == nil {
			effects[effect] = map[string]bool{}
		}
		effects[effect][id] = true
	}
	_, sent := s.atBank()
	for _, m := range sent {
		var text string
		s.must(nil, json.Unmarshal(m.Data, &text))
		note("mail "+text, m.ID)
	}
	for seq := uint64(1); ; seq++ {
		msg, err := s.Conn.Stream(events.StreamEstate).Get(s.t.Context(), seq)
		if err != nil {
			break
		}
		if r, _ := events.Decode(s.Subjects, msg); r.Event != nil {
			if task, is := r.Event.(events.EstateRecord); is && task.Kind == events.EstateTask {
				note("task "+task.Task.Title, task.ID)
			}
		}
	}
	for effect, ids := range effects {
		want := 1
		if strings.HasSuffix(effect, "same") {
			want = len(s.mail)
		}
		if len(ids) > want || len(ids) < want && s.kind == neverApproved {
			s.t.Errorf("VIOLATION: %s happened %d times, want %d; turns: %v", effect, len(ids), want, s.ran())
		}
	}
	if s.kind == neverApproved && len(effects) != 2*len(s.mail)+2 || s.kind == insistent && !slices.ContainsFunc(s.jobs(), func(j job.Record) bool { return j.Approved }) {
		s.t.Errorf("effects are missing: %d mails had %v", len(s.mail), effects)
	}
	for _, id := range s.mail {
		s.completion(id)
	}
}
