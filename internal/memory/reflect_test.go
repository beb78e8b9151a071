package memory_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	modelrunner "github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// due returns what waits in dev's reflect mailbox, the oldest first.
func due(t *testing.T, f *seattest.Fleet) (all []runner.TriggerEvent) {
	t.Helper()
	mail := broker.NewMailboxes(f.Conn)
	for from := uint64(1); ; {
		msg, err := mail.Next(t.Context(), "dev", events.Reflect, from)
		if errors.Is(err, events.ErrNotFound) {
			return all
		}
		if err != nil {
			t.Fatal(err)
		}
		m, err := events.DecodeMail(f.Subjects, msg)
		if err != nil || m.Type != events.ReflectionDue {
			t.Fatalf("mail %+v, %v", m, err)
		}
		all = append(all, runner.TriggerEvent{ID: m.ID, Type: m.Type, Data: m.Data})
		from = msg.Seq + 1
	}
}

// thinker is an agent that looks back.
type thinker func(req runner.Request) error

func (thinker) Traits() runner.Traits { return runner.Traits{} }

func (do thinker) Run(_ context.Context, req runner.Request, _ runner.Calls) (runner.Reply, error) {
	return runner.Reply{JSON: json.RawMessage(`{}`)}, do(req)
}

func (d *desk) looksBack(e runner.TriggerEvent, agent runner.Runner) error {
	_, err := d.Reflection(agent).Run(d.t.Context(), runner.Request{Seat: "dev", Epoch: d.tenure.Epoch, Events: []runner.TriggerEvent{e}}, nil)
	return err
}

// isReminded has the desk take in the one reminder that waits for dev.
func (d *desk) isReminded(f *seattest.Fleet) {
	d.t.Helper()
	all := due(d.t, f)
	if len(all) != 1 {
		d.t.Fatalf("%d reminders", len(all))
	}
	if err := d.looksBack(all[0], nil); err != nil {
		d.t.Fatal(err)
	}
}

// TestLateTurnReachesTheHolder: a turn that a former holder had finished is remembered after the seat
// has moved. The present holder hears of it.
func TestLateTurnReachesTheHolder(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.down(component.Fenced)
		b := deskOf(t, f, "b").up()
		if err := a.turned(a.tenure, "w1", "r1", "the late delivery"); err != nil {
			t.Fatal(err)
		}
		b.says("recall", `{"query":"delivery"}`, `"searched":0`)
		b.isReminded(f)
		b.says("recall", `{"query":"delivery"}`, "the late delivery")
	})
}

// TestLastTurnOfAnUnknowingHolder: a holder records a turn, and its agent a fact, while another node has
// had the seat for a while. That node is told once the first one hears of it.
func TestLastTurnOfAnUnknowingHolder(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a, b := deskOf(t, f, "a").up(), deskOf(t, f, "b").up()
		if err := a.turned(a.tenure, "w1", "r1", "the late delivery"); err != nil {
			t.Fatal(err)
		}
		a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
		a.down(component.Fenced)
		b.isReminded(f)
		b.says("recall", `{"query":"delivery"}`, "the late delivery")
		b.says("recall", `{"query":"deploys"}`, friday)
	})
}

// TestAgentLooksBack: one reminder stands for all turns that end before the seat looks back. What its
// agent keeps then says which turns it comes from, and is trusted no more than they are.
func TestAgentLooksBack(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a")
		a.Reflects = func(string) bool { return true }
		a.up()
		for _, work := range []string{"w1", "w2"} {
			if err := a.turned(a.tenure, work, work, "deliver "+work); err != nil {
				t.Fatal(err)
			}
		}
		all := due(t, f)
		if len(all) != 1 {
			t.Fatalf("%d reminders, want one for both turns", len(all))
		}
		tired := errors.New("tired")
		if err := a.looksBack(all[0], thinker(func(runner.Request) error { return tired })); !errors.Is(err, tired) {
			t.Fatal(err)
		}
		looked := 0
		think := thinker(func(req runner.Request) error {
			looked++
			var o knowledge.Opening
			if err := json.Unmarshal(req.Memory(), &o); err != nil || len(o.Turns) != 2 || o.Turns[0].Asked != "deliver w2" {
				t.Errorf("it looks back at %s, %v", req.Memory(), err)
			}
			a.says("remember", `{"text":"Deliveries come in pairs."}`, `"stored"`)
			return nil
		})
		if err := a.looksBack(all[0], think); err != nil {
			t.Fatal(err)
		}
		if err := a.looksBack(all[0], think); err != nil || looked != 1 { // its holder was killed before the mail was settled
			t.Errorf("the agent looked back %d times, %v", looked, err)
		}
		for _, r := range f.History(events.StreamMemories) {
			if e, is := r.Event.(events.NoteKept); is && (e.Origin.By != events.ByReflection || len(e.Origin.From) != 2 || e.Origin.Trust != events.TrustTold) {
				t.Errorf("the note comes from %+v", e.Origin)
			}
		}
		if err := a.turned(a.tenure, "w3", "w3", "deliver w3"); err != nil {
			t.Fatal(err)
		}
		if all = due(t, f); len(all) != 2 {
			t.Fatalf("after the look back there are %d reminders", len(all))
		}
		func() {
			defer func() { _ = recover() }()
			_ = a.looksBack(all[1], thinker(func(runner.Request) error { panic("a bug") }))
			t.Error("the panic was lost")
		}()
		a.says("remember", `{"text":"Later."}`, `"stored"`)
		a.says("recall", `{"query":"later"}`, `"from":"turn"`)
	})
}

// TestSeatIsRemindedAgain: a reminder that was not stored, or came while the agent did not look back,
// keeps no later turn from having one. The agent then looks back at all turns that it has not seen.
func TestSeatIsRemindedAgain(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a")
		a.Reflects = func(string) bool { return true }
		a.up()
		works := func(work string) {
			if err := a.turned(a.tenure, work, work, "deliver "+work); err != nil {
				t.Fatal(err)
			}
		}
		a.conn.Faults.Refuse(events.StreamMail, f.Subjects.Mail("dev", events.Reflect), 1, errors.New("no room"))
		works("w1")
		works("w2")
		all := due(t, f)
		if len(all) != 1 {
			t.Fatalf("%d reminders, want one after the second turn", len(all))
		}
		if err := a.looksBack(all[0], nil); err != nil {
			t.Fatal(err)
		}
		works("w3")
		if all = due(t, f); len(all) != 2 {
			t.Fatalf("%d reminders, want another one after the third turn", len(all))
		}
		err := a.looksBack(all[1], thinker(func(req runner.Request) error {
			var o knowledge.Opening
			if err := json.Unmarshal(req.Memory(), &o); err != nil || len(o.Turns) != 3 {
				t.Errorf("it looks back at %s, %v", req.Memory(), err)
			}
			return nil
		}))
		if err != nil {
			t.Fatal(err)
		}
	})
}

// TestSeatLooksBackAtAllTurns: a seat that did more than its agent can read at once looks back again until the
// agent has seen every turn.
func TestSeatLooksBackAtAllTurns(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a")
		a.Reflects = func(string) bool { return true }
		a.up()
		for i := range 30 {
			work := fmt.Sprint("w", i)
			if err := a.turned(a.tenure, work, work, work+" "+strings.Repeat("x", 1900)); err != nil {
				t.Fatal(err)
			}
		}
		seen := map[string]bool{}
		for i := 0; i < len(due(t, f)); i++ {
			if err := a.looksBack(due(t, f)[i], sees(t, seen)); err != nil {
				t.Fatal(err)
			}
		}
		if len(seen) != 30 {
			t.Errorf("the agent has seen %d turns: %v", len(seen), seen)
		}
	})
}

// sees is an agent that notes the first word of each turn that it looks back at.
func sees(t *testing.T, seen map[string]bool) thinker {
	return func(req runner.Request) error {
		var o knowledge.Opening
		if err := json.Unmarshal(req.Memory(), &o); err != nil || len(o.Turns) == 0 {
			t.Errorf("it looks back at %s, %v", req.Memory(), err)
		}
		for _, said := range o.Turns {
			seen[strings.Fields(said.Asked)[0]] = true
		}
		return nil
	}
}

// TestNextHolderLooksBack: a seat moves before it has looked back, and its next node has no model at first. It
// then looks back at the turns of both nodes.
func TestNextHolderLooksBack(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		works := func(d *desk, work string) {
			if err := d.turned(d.tenure, work, work, work); err != nil {
				t.Fatal(err)
			}
		}
		on := func(node string) *desk {
			d := deskOf(t, f, node)
			d.Reflects = func(string) bool { return true }
			return d.up()
		}
		a := on("a")
		works(a, "w1")
		a.down(component.Voluntary)
		b := on("b")
		b.looksBackWith(due(t, f)[0], " ") // no answer
		works(b, "w2")
		seen := map[string]bool{}
		if err := b.looksBack(due(t, f)[1], sees(t, seen)); err != nil || !seen["w1"] || !seen["w2"] {
			t.Errorf("the agent has seen %v, %v", seen, err)
		}
	})
}

// TestNextHolderLooksBackAtWhatIsLeft: the model was away when the seat looked back, and then the seat moves. Its next
// node looks back at those turns, even after it has looked back at its own.
func TestNextHolderLooksBackAtWhatIsLeft(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		seen := map[string]bool{}
		on := func(node, work string) *desk {
			d := deskOf(t, f, node)
			d.Reflects = func(string) bool { return true }
			d.up()
			if err := d.turned(d.tenure, work, work, work); err != nil {
				t.Fatal(err)
			}
			return d
		}
		a := on("a", "w1")
		a.looksBackWith(due(t, f)[0], " ") // no answer
		a.down(component.Voluntary)
		b := on("b", "w2")
		all := due(t, f)
		if len(all) != 3 {
			t.Fatalf("%d reminders, want one more from the first node", len(all))
		}
		for _, i := range []int{2, 1} {
			if err := b.looksBack(all[i], sees(t, seen)); err != nil {
				t.Fatal(err)
			}
		}
		if !seen["w1"] || !seen["w2"] {
			t.Errorf("the agent has seen %v", seen)
		}
		if b.down(component.Voluntary); len(due(t, f)) != 3 {
			t.Error("the next node is to look back at turns that the seat has looked back at")
		}
	})
}

// held are the calls of a seat that does not move.
type held struct{ runnertest.Calls }

func (held) Call(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
	return nil, errors.New("no calls")
}

// looksBackWith has a language model look back that says always the same. The mail is settled.
func (d *desk) looksBackWith(e runner.TriggerEvent, says string) {
	d.t.Helper()
	d.looksBackAt(e, words(says))
}

func (d *desk) looksBackAt(e runner.TriggerEvent, endpoint http.RoundTripper) {
	d.t.Helper()
	model := modelrunner.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: endpoint}}}}
	req := runner.Request{Seat: "dev", Epoch: d.tenure.Epoch, Events: []runner.TriggerEvent{e}}
	if _, err := d.Reflection(model).Run(d.t.Context(), req, held{}); err != nil {
		d.t.Errorf("it is to be tried again: %v", err)
	}
}

// TestModelTriesOnce: a language model costs money. One that cannot look back is asked again after a later
// turn, and then looks back at all turns.
func TestModelTriesOnce(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a")
		a.Reflects = func(string) bool { return true }
		a.up()
		for _, work := range []string{"w1", "w2"} {
			if err := a.turned(a.tenure, work, work, "deliver "+work); err != nil {
				t.Fatal(err)
			}
			all := due(t, f)
			a.looksBackWith(all[len(all)-1], " ") // no answer
		}
		if n := len(due(t, f)); n != 2 {
			t.Errorf("%d reminders, want one for each turn", n)
		}
		err := a.looksBack(due(t, f)[1], thinker(func(req runner.Request) error {
			var o knowledge.Opening
			if err := json.Unmarshal(req.Memory(), &o); err != nil || len(o.Turns) != 2 {
				t.Errorf("it looks back at %s, %v", req.Memory(), err)
			}
			return nil
		}))
		if err != nil {
			t.Fatal(err)
		}
	})
}

// filter is a language model that refuses one word, after it has answered with each status once.
type filter struct {
	word   string
	status []int
	read   []string // the questions that it answered
}

func (m *filter) RoundTrip(r *http.Request) (*http.Response, error) {
	question, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	status := http.StatusBadRequest
	if len(m.status) > 0 {
		status, m.status = m.status[0], m.status[1:]
	} else if !strings.Contains(string(question), m.word) {
		m.read = append(m.read, string(question))
		return words("Nothing to keep.").RoundTrip(r)
	}
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(`{}`))}, nil
}

// TestRefusedTurnIsPassedOver: a seat learns from its other turns if the model refuses the text of one. A wrong key or an
// unknown model costs no turn.
func TestRefusedTurnIsPassedOver(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a")
		a.Reflects = func(string) bool { return true }
		a.up()
		model := &filter{word: "poison", status: []int{401, 404, 503, 401, 404, 503}}
		read := 0 // reminders
		for i := range 14 {
			work := fmt.Sprintf("w%02d", i)
			text := work
			if i == 2 {
				text += " poison"
			}
			if err := a.turned(a.tenure, work, work, text); err != nil {
				t.Fatal(err)
			}
			for ; read < len(due(t, f)); read++ {
				a.looksBackAt(due(t, f)[read], model)
			}
		}
		all := strings.Join(model.read, "\n")
		for i := range 14 {
			if seen := strings.Contains(all, fmt.Sprintf("w%02d", i)); seen != (i != 2) {
				t.Errorf("the model has read turn %d: %v", i, seen)
			}
		}
		if n := a.log.Count("look_back_given_up"); n != 1 {
			t.Errorf("the seat gave up %d times, want once", n)
		}
	})
}

// TestSeatDraftsASkill: a seat that did the same work three times looks back at it, once, and its agent
// writes a skill.
func TestSeatDraftsASkill(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a")
		a.Reflects = func(string) bool { return true }
		a.up()
		a.used = []string{"browse", "build", "fetch", "send", "test"}
		for _, work := range []string{"w1", "w2", "w3"} {
			if err := a.turned(a.tenure, work, work, "publish the release notes"); err != nil {
				t.Fatal(err)
			}
		}
		a.learns()
		all := due(t, f)
		if len(all) != 2 { // the first is about what the seat did since it came up
			t.Fatalf("%d reminders", len(all))
		}
		if err := a.looksBack(all[1], thinker(func(req runner.Request) error {
			var o knowledge.Opening
			if err := json.Unmarshal(req.Memory(), &o); err != nil || len(o.Turns) != 3 {
				t.Errorf("it looks back at %s, %v", req.Memory(), err)
			}
			a.says("skill", `{"name":"release notes","body":"Build, test, then publish.","reason":"it came three times"}`, `"stored"`)
			return nil
		})); err != nil {
			t.Fatal(err)
		}
		if a.learns(); len(due(t, f)) != 2 {
			t.Error("it is to draft another skill about the same work")
		}
		if err := a.looksBack(all[0], thinker(func(runner.Request) error {
			for i := range 20 {
				a.says("remember", args(`{"text":%q}`, fmt.Sprint("Fact ", i)), `"stored"`)
			}
			a.says("remember", `{"text":"One more."}`, "20 rows at most")
			return nil
		})); err != nil {
			t.Fatal(err)
		}
	})
}

// TestTurnNamesItsSkills: a turn is remembered with the skills that its agent has read, and with no others.
func TestTurnNamesItsSkills(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.says("skill", `{"name":"release","body":"Build, test, then publish.","reason":"new"}`, `"stored"`)
		for _, work := range []string{"with", "without"} {
			a.Open(&turn.Turn{Request: runner.Request{Seat: "dev", Epoch: a.tenure.Epoch, WorkKey: work}, Began: time.Now()})
			if work == "with" {
				a.says("skill", `{"name":"release"}`, "then publish")
			}
			if err := a.turned(a.tenure, work, work, "publish the notes"); err != nil {
				t.Fatal(err)
			}
		}
		for _, r := range f.History(events.StreamMemories) {
			if e, is := r.Event.(events.EpisodeRecorded); is && (len(e.Skills) == 1) != (e.Origin.WorkKey == "with") {
				t.Errorf("the turn %s names the skills %q", e.Origin.WorkKey, e.Skills)
			}
		}
	})
}

// TestThinkingHasNoReviewer: what is good work says nothing about what to remember of it.
func TestThinkingHasNoReviewer(t *testing.T) {
	t.Parallel()
	m, is := memory.New(memory.Deps{Now: clock.FromTime}).Thinking(modelrunner.Model{Task: "Draw a poster.", Review: "A poster has a title."}).(modelrunner.Model)
	if !is || m.Review != "" || m.Task == "Draw a poster." {
		t.Errorf("the seat looks back with %+v", m)
	}
}
