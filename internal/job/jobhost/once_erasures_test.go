package jobhost_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// playErasures is a story of six customers in two conversations. Two of them are erased while turns that they share
// with others run, fail, wait for a person, or lose their node.
func (s *story) playErasures() {
	orders := &shop{}
	orders.open(s.rig)
	s.model.Store(s.rand.IntN(2) == 0)
	s.failures = s.rand.IntN(3)
	s.apply(strings.Replace(rigCompany, "    approve: [send]\n", fmt.Sprintf("    approve: [shop__refund]\n    when_broken: again\n    concurrency: %d\n", 1+s.rand.IntN(2)), 1))
	refunded := map[string][]string{} // by conversation, the customers in jobs that have made their refund
	s.onTurn(s.serve)
	var customers, erased []string
	write := func() {
		who := fmt.Sprint("customer", len(customers))
		customers, s.mail = append(customers, who), append(s.mail, s.writeAs(who, fmt.Sprint("c", s.rand.IntN(4)/3)))
	}
	for range 4 { // they wait together, and so share a turn
		write()
	}
	crashes := s.rand.IntN(3)
	boot := func() {
		writes := 0
		if crashes--; crashes >= 0 {
			writes = 4 + s.rand.IntN(24)
		}
		s.boot(killAfter(writes))
	}
	boot()
	var erasures []func() bool
	steps, waited := 0, map[string]bool{}
	s.until("all is done", func() bool {
		if s.node().dead.Load() {
			boot()
		}
		if len(s.ran()) == 0 {
			return false
		}
		steps++
		for _, j := range s.jobs() {
			waited[j.Key] = true
			for i, id := range s.mail {
				if j.Spent && j.Conversation != "" && job.Names(&j, id) { // an erasure takes that away
					refunded[j.Conversation] = append(refunded[j.Conversation], customers[i])
				}
			}
		}
		early := s.kind == insistent && len(refunded) == 0 && steps < 60 // such a story erases only after a refund
		switch who := customers[s.rand.IntN(len(customers))]; {
		case len(erased) < 2 && s.rand.IntN(4) == 0 && !slices.Contains(erased, who) && !early:
			erased, erasures = append(erased, who), append(erasures, s.erase("chat:"+who))
		case len(customers) < 6 && s.rand.IntN(4) == 0:
			write()
		case steps > 10:
			s.index = jobstore.NewIndex(jobstore.Reader{Store: s.Conn}) // an old one lists erased jobs for a while
			s.supervise()
		}
		return len(erased) == 2 && !slices.ContainsFunc(erasures, func(done func() bool) bool { return !done() }) &&
			!slices.ContainsFunc(s.jobs(), func(j job.Record) bool { return job.Open(j) || len(job.Owed(j)) > 0 }) &&
			s.count(events.StreamMail, s.Subjects.Mail("dev", "*")) == 0 && !s.node().dead.Load()
	})
	for i, who := range customers {
		if n := orders.count(who); n > 1 {
			s.t.Errorf("%s has %d orders; erased: %q; turns: %v", who, n, erased, s.ran())
		}
		for c := s.completion(s.mail[i]); c.Next != ""; { // whoever follows the mail comes to an end
			c = s.completion(c.Next)
		}
	}
	if n := orders.count("c0") + orders.count("c1"); n > len(waited) {
		s.t.Errorf("%d jobs have made %d refunds", len(waited), n)
	}
	for _, who := range erased {
		s.wantGone("text of " + who)
	}
	for conversation, who := range refunded {
		if slices.ContainsFunc(who, func(who string) bool { return !slices.Contains(erased, who) }) {
			s.wantMarked(conversation)
		}
	}
}

// wantMarked fails unless another request for the refund of a conversation would be marked as made.
func (s *story) wantMarked(conversation string) {
	all, err := jobstore.NewIndex(jobstore.Reader{Store: s.Conn}).Summaries(s.t.Context())
	s.must(nil, err)
	again := &job.Summary{Call: tool.SameCall("shop__refund", asJSON(map[string]string{"For": conversation}))}
	if made, _, _ := job.NewApprovals(all).Like(again); len(made) == 0 {
		s.t.Errorf("a customer who is left in %s would get a second refund unmarked", conversation)
	}
}

// serve is the agent of playErasures. It orders for each mail, and takes its time. Some turns then ask for a refund,
// which is the same for all of a conversation, so that a model joins the job of an earlier turn.
func (s *story) serve(ctx context.Context, req runner.Request, calls runner.Calls) error {
	if req.Resume != nil {
		return nil
	}
	for _, e := range req.Events {
		call := fmt.Sprintf(`shop__order {"For":%q}`, strings.TrimPrefix(e.Sender, "chat:"))
		err := makeCall(ctx, calls, call)
		if err != nil && !errcode.Is(err, errcode.OnRecord) {
			return err
		}
	}
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(4500 * time.Millisecond):
	}
	s.mu.Lock()
	s.failures--
	fails := s.failures >= 0
	s.mu.Unlock()
	if fails {
		return errors.New("it failed after its calls")
	}
	if last := req.Events[len(req.Events)-1]; last.Sender != "chat:customer2" {
		return makeCall(ctx, calls, fmt.Sprintf(`shop__refund {"For":%q}`, last.Conversation))
	}
	return nil
}
