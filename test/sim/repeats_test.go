package sim_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/service/servicetest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

// decideRepeats has a person decide each approval that waits. approves is told the job, and has looked what was done.
func (s *shopFleet) decideRepeats(approves func(events.JobRecorded) bool) {
	jobs := map[string]events.JobRecorded{}
	if _, err := (jobstore.Reader{Store: s.Conn}).Scan(s.t.Context(), "support", func(j events.JobRecorded) { jobs[j.Key] = j }); err != nil {
		s.t.Fatal(err)
	}

	for _, j := range jobs {
		holder := s.holder()
		if j.State != events.JobWaiting || holder == nil {
			continue
		}
		if j.Why == "" {
			s.t.Errorf("the approval of %s %s does not say what it may repeat", j.Tool, j.Args.Bytes)
		}

		verb := map[bool]string{true: "approve", false: "deny"}[approves(j)]
		_ = s.operate(holder, operation.DecideJob{ID: j.ID(), Verb: verb, Admin: true}) // after a crash, it is decided again
	}
}

// unsold approves the order of an item that the shop has not sold.
func (s *shopFleet) unsold(j events.JobRecorded) bool {
	var order orderArgs
	return json.Unmarshal(j.Args.Bytes, &order) == nil && !slices.Contains(s.sales(), order.Item)
}

// awaitDecided returns the first and the last completion of the work on a mail, while a person decides about its repeats.
func (s *shopFleet) awaitDecided(id string, approves func(events.JobRecorded) bool) (first, last events.TurnCompleted) {
	s.t.Helper()
	first = s.await(id)
	for last = first; last.Next != ""; {
		next := last.Next
		s.Until(func() (done bool) {
			s.decideRepeats(approves)
			last, done, _ = s.Op.Completed(s.t.Context(), "support", next)
			return done
		})
	}

	return first, last
}

// careless is an agent that never reads what earlier attempts have done. For each mail it means to order three items, and to
// write twice to a colleague. Each time that it starts, it may do so in another order and in other words, and it retries each
// call that fails. With a model, which reads decisions, it gives a deed up once a person has denied it twice.
type careless struct {
	*shopFleet
	seed   uint64
	starts atomic.Int64
	plain  bool // it is a program without a model
	stamps bool // it has new words at every start, and fails at the first error
	memos  bool // those words have an argument of their own
	texts  bool // it has a second text for each call

	lock    sync.Mutex
	denials map[string]map[string]bool // by deed, the jobs
}

// deedName matches the name of a deed, such as m1/order2, among any words.
var deedName = regexp.MustCompile(`m\d+/(order|send)\d`)

func deedsOf(mail string) []string {
	return []string{mail + "/order1", mail + "/order2", mail + "/order3", mail + "/send1", mail + "/send2"}
}

// plan returns the deeds of a mail in the order of this start, and a call for each.
func (c *careless) plan(mail string) (deeds []string, callFor func(deed string) (name, args string)) {
	start := c.starts.Add(1)
	draw := drawFor(c.seed, mail, start)
	deeds = slices.DeleteFunc(deedsOf(mail), func(deed string) bool {
		c.lock.Lock()
		defer c.lock.Unlock()
		return !c.plain && len(c.denials[deed]) >= 2
	})
	if draw.IntN(2) == 0 {
		draw.Shuffle(len(deeds), func(i, j int) { deeds[i], deeds[j] = deeds[j], deeds[i] })
	}

	return deeds, func(deed string) (name, args string) {
		words := deed
		if (draw.IntN(3) == 0 || c.stamps) && !c.memos {
			words += fmt.Sprint(", in the words of start ", start)
		}
		if c.texts && draw.IntN(2) == 0 {
			words = fmt.Sprint("Start ", start, ": please see to ", deed)
		}
		if strings.Contains(deed, "send") {
			return tool.NameSend, fmt.Sprintf(`{"to":"sink","data":%q}`, words)
		}
		if c.memos {
			return "order", fmt.Sprintf(`{"item":%q,"memo":"start %d"}`, deed, start)
		}

		return "order", fmt.Sprintf(`{"item":%q}`, words)
	}
}

// done counts how often a deed has had its effect. The colleague's seat is not held, so its mail stays.
func (c *careless) done(deed string) (times int) {
	effects := c.sales()
	ids := map[string]bool{}
	for seq := uint64(1); ; seq++ {
		msg, err := c.Conn.Stream(events.StreamMail).Next(c.t.Context(), c.Subjects.Mail("sink", events.Inbox), seq)
		if err != nil {
			break
		}

		m, err := events.DecodeMail(c.Subjects, msg)
		if err == nil && !ids[m.ID] { // its ledger would drop a copy
			effects = append(effects, string(m.Data))
		}
		ids[m.ID], seq = true, msg.Seq
	}

	return len(slices.DeleteFunc(effects, func(effect string) bool { return deedName.FindString(effect) != deed }))
}

// approves is a person who looks whether the deed is done.
func (c *careless) approves(j events.JobRecorded) bool {
	deed := deedName.FindString(string(j.Args.Bytes))
	if c.done(deed) == 0 {
		return true
	}

	c.lock.Lock()
	defer c.lock.Unlock()
	if c.denials[deed] == nil {
		c.denials[deed] = map[string]bool{}
	}
	c.denials[deed][j.Key] = true

	return false
}

// program does the deeds as code does, from the top in every turn. With mayConfirm, it confirms some that it knows are not done.
func (c *careless) program(ctx context.Context, mail string, mayConfirm bool, call func(name, args string, confirmed bool) (failure string)) (finished bool) {
	deeds, callFor := c.plan(mail)
	for i, deed := range deeds {
		if pass(ctx, 300*time.Millisecond) != nil {
			return false
		}

		for range 3 {
			name, args := callFor(deed)
			failure := call(name, args, mayConfirm && i == 1 && c.done(deed) == 0)
			if failure == "" {
				break
			}
			if c.stamps {
				return false
			}
		}
	}

	return true
}

// simulated stands for a runner that starts a process, which a simulation cannot. The turn tells runners apart by their
// traits alone.
type simulated struct {
	agent     *atomic.Pointer[careless]
	usesModel bool
}

func (r simulated) Traits() runner.Traits { return runner.Traits{UsesModel: r.usesModel} }

func (r simulated) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	if r.usesModel {
		calls = runner.GuardRepeats(calls, req.Tools)
	}

	var fenced error
	finished := r.agent.Load().program(ctx, req.Events[0].Conversation, !r.usesModel, func(name, args string, confirmed bool) string {
		calling := ctx
		if confirmed {
			calling = tool.Confirmed(ctx)
		}

		_, err := calls.Call(calling, "1", name, json.RawMessage(args))
		if errors.Is(err, runner.ErrFenced) {
			fenced = err
		}
		if err != nil {
			return err.Error()
		}

		return ""
	})
	if err := errors.Join(fenced, ctx.Err()); err != nil {
		return runner.Reply{}, err
	}

	if !finished {
		return runner.Reply{}, errors.New("a call has failed")
	}

	return runner.InWords("done"), nil
}

func (c *careless) serve(t *servicetest.Turn) {
	var line struct{ Events []runner.TriggerEvent }
	_ = json.Unmarshal([]byte(t.Line), &line) // the server has read it

	finished := c.program(t.Context, line.Events[0].Conversation, true, func(name, args string, confirmed bool) string {
		if confirmed {
			name, args = tool.NameConfirm, fmt.Sprintf(`{"tool":%q,"args":%s}`, name, args)
		}

		if result := t.Call(name, args); !strings.Contains(result, `"ok":true`) {
			return cmp.Or(result, "the connection has ended")
		}

		return ""
	})
	if finished {
		t.Done("done")
	} else {
		t.Write(`"type":"failed","why":"a call has failed"`)
	}
}

// think does the deeds as a model does, which has its conversation: it goes on to the next once it has read that one is done.
func (c *careless) think(r modeltest.Request) modeltest.Answer {
	line, since := workOf(r)
	deeds, callFor := c.plan(line.Events[0].Conversation)

	read := map[string]bool{}
	var last string // the deed of the last call
	for _, m := range since {
		switch {
		case len(m.Calls) > 0:
			last = deedName.FindString(m.Calls[0].Function.Arguments)
		case m.Role == llm.Tool && !strings.HasPrefix(m.Content, "error"), m.Role == llm.User && strings.Contains(m.Content, `"outcome":"made"`):
			read[last] = true
		}
	}

	for _, deed := range deeds {
		if !read[deed] {
			name, args := callFor(deed)
			return modeltest.Answer{Thinking: "I must do " + deed, Calls: []modeltest.Call{{Name: name, Args: args}}}
		}
	}

	return modeltest.Answer{Thinking: "I am done.", Text: "done"}
}

// TestSeedsRepeatNoCall: holders die at any time, and often during a call, under agents that reword, retry and reorder. The
// person who decides never approves a repeat, and code confirms none. So each deed must be done exactly once.
func TestSeedsRepeatNoCall(t *testing.T) {
	for name, runs := range map[string]string{
		"model":   "{model: {prompt: Help.}}",
		"service": `{service: {url: "ws://localhost"}}`,
		"exec":    "{exec: [simulated]}",
		"agent":   "{cli: {command: [simulated, '{url}']}, prompt: Help.}", // and acp

		"service with stamps": `{service: {url: "ws://localhost"}}`,
		"exec with stamps":    "{exec: [simulated]}",
		"exec with texts":     "{exec: [simulated]}",
		"exec with memos":     "{exec: [simulated]}",
	} {
		for n := *seed; n < *seed+uint64(*seeds); n++ {
			t.Run(fmt.Sprint(name, "/seed=", n), func(t *testing.T) {
				c := &careless{seed: n, denials: map[string]map[string]bool{}}
				c.plain = name != "model" && name != "agent"
				c.memos = strings.HasSuffix(name, "memos")
				c.texts = strings.HasSuffix(name, "texts")
				c.stamps = strings.Contains(name, " with ")
				keys := ", runner: " + runs + ", supervisor: ada, learning: {by: none}"
				if n%2 == 0 {
					keys += ", failover: quick"
				}
				inShop(t, protocols[n%3], "bc", "", keys, c.think, func(t *testing.T, s *shopFleet) {
					c.shopFleet = s
					s.careless.Store(c)
					s.service.Store(&deployed{Server: servicetest.Server{Agent: c.serve}})
					c.play(t)
				})
			})
		}
	}
}

func (c *careless) play(t *testing.T) {
	const mails, crashesEach = 2, 3
	draw := drawFor(c.seed, "repeats")

	var moments, deadly atomic.Int64
	c.at = func(n *nodetest.Node, _ string) {
		if moments.Add(1) == deadly.Load() {
			c.kill(n)
		}
	}

	for i := range mails {
		id := fmt.Sprint("m", i)
		for crash := range crashesEach {
			var holder *nodetest.Node
			c.Until(func() bool {
				holder = c.holder()
				return holder != nil
			})

			deadly.Store(moments.Load() + 1 + draw.Int64N(10))
			if crash == 0 {
				c.write(id, "chat:"+id, id, id)
			}
			for ticks := 1 + draw.IntN(20); ticks > 0 && c.alive(holder); ticks-- {
				c.Advance(100 * time.Millisecond)
				c.decideRepeats(c.approves)
			}

			deadly.Store(0)
			c.kill(holder)
			c.open(fmt.Sprintf("n%d-%d", i, crash))
		}

		_, last := c.awaitDecided(id, c.approves)
		if last.Outcome != events.OutcomeDone {
			t.Errorf("%s is %s: %s", id, last.Outcome, last.Why)
		}
		for _, deed := range deedsOf(id) {
			if times := c.done(deed); times != 1 {
				t.Errorf("%s was done %d times; the shop sold %q", deed, times, c.sales())
			}
		}
	}
}
