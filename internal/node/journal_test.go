package node_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/node"
)

const journalDoc = `company: {name: Shop}
roles:
  - {handle: ada, kind: human}
  - {handle: support, supervisor: ada, memory: {scope: seat}, runner: {exec: [agent], model_provider: openai}}
`

// A journalDesk has a program that takes the steps which its mail lists, and replies with all that it has read. Nothing that it
// asks has the same answer twice.
type journalDesk struct {
	*frontDesk
	mu    sync.Mutex
	done  []string // what was really asked or made
	once  map[string]bool
	lines []string // its openings
}

func atJournalDesk(t *testing.T, test func(*testing.T, *journalDesk)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := &journalDesk{frontDesk: &frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t, doc: journalDoc}, once: map[string]bool{}}
		d.start("a")
		test(t, d)
		d.Advance(time.Second)
		history := strings.TrimPrefix(d.api("GET /events", "", `(?s)200 .*`)[0], "200 ")
		if report, err := audit.Check(strings.NewReader(history)); err != nil || !report.OK() {
			t.Errorf("the audit: %v %+v", err, report)
		}
	})
}

func (d *journalDesk) start(id string) {
	shop := func(name string, outside bool) tool.Tool {
		t := tool.New("shop__"+name, "Of the shop.", outside, func(context.Context, tool.Call, refundReason) (any, error) {
			return json.RawMessage(`{"content":[{"type":"text","text":"` + d.do(name) + `"}]}`), nil
		})
		t.Hints = json.RawMessage(`{}`)

		return t
	}
	d.node = boot(d.t, d.Fleet, id, []byte(d.doc), func(g *node.Given) {
		g.Runner = func(company.Role) runner.Runner { return d }
		g.Tools = []tool.Tool{shop("pay", true), shop("read", false)}
	})
	d.Until(func() bool { return d.node.held() == 1 })
}

func (d *journalDesk) do(what string) (result string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.done = append(d.done, what)

	return fmt.Sprint(what, len(d.done))
}

func (d *journalDesk) first(what string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	before := d.once[what]
	d.once[what] = true

	return !before
}

func (*journalDesk) Traits() runner.Traits { return runner.Traits{Resumes: true, Journals: true} }

func (d *journalDesk) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	var mail struct{ Text string }
	_ = json.Unmarshal(req.Events[0].Data, &mail)
	opening, _ := json.Marshal([]any{req.Opening(), req.Events})
	d.mu.Lock()
	d.lines = append(d.lines, string(opening))
	d.mu.Unlock()

	calls.ListedTools()
	var read []string
	call := func(name, why string) {
		value, err := calls.Call(ctx, "", name, fmt.Appendf(nil, `{"why":%q}`, why))
		if err != nil {
			read = append(read, "error")
			return
		}
		var result struct{ Content []struct{ Text string } }
		_ = json.Unmarshal(value, &result)
		for _, part := range result.Content {
			read = append(read, part.Text)
		}
	}
	for step := range strings.FieldsSeq(mail.Text) {
		if calls.Suspended() {
			break
		}
		switch verb, _, _ := strings.Cut(step, "#"); verb {
		case "ask", "clock":
			question := fmt.Sprint(read, map[string]any{"clock": time.Now()}[verb])
			s, found := req.Journal.Replay(question)
			if !found {
				req.Journal.Trust()
				s = events.TurnStep{Kind: events.StepAnswer, Text: d.do("ask")}
				s.Body = []byte(s.Text)
				req.Journal.Record(question, s)
			}
			read = append(read, string(s.Body))
		case "read", "missing":
			call("shop__"+verb, "")
		case "pay":
			call("shop__pay", strings.Join(read, " "))
		case "reworded":
			call("shop__pay", fmt.Sprint(req.Attempt == 1))
		case "same":
			call("shop__pay", "")
		case "note":
			_, _ = calls.Call(ctx, "", "remember", []byte(`{"text":"zelda likes apples"}`))
		case "fail":
			if d.first(step) {
				return runner.Reply{}, errors.New("an exception")
			}
		case "own": // a step whose function raises
			req.Journal.Replay("own")
		case "park":
			if d.first(step) {
				return runner.Reply{}, &runner.WaitError{Why: "no room", Limit: 1}
			}
		case "hang":
			if d.first(step) {
				<-ctx.Done()
				return runner.Reply{}, context.Cause(ctx)
			}
		}
	}

	return runner.Reply{JSON: fmt.Appendf(nil, "%q", strings.Join(read, " "))}, nil
}

func (d *journalDesk) write(id, sender, text string) {
	d.t.Helper()
	route := time.Now().Format("r150405") // a repeat may differ in these
	m := events.Mail{
		Handle: "support", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Conversation: cmp.Or(sender, "ann"),
		Sender: "email:" + cmp.Or(sender, "abe") + "@c.example", Data: fmt.Appendf(nil, `{"text":%q}`, text),
		SenderName: route, Actor: route, Subject: route, Attachments: []events.Attachment{{Name: route, Type: "text/plain", Bytes: -1, LeftOut: "too large"}},
	}
	if _, err := d.Op.Send(d.t.Context(), m); err != nil {
		d.t.Fatal(err)
	}
}

func (d *journalDesk) crash(next string) {
	d.Advance(2 * time.Second)
	d.node.twin.Kill()
	d.start(next)
}

func (d *journalDesk) completion(id string) (c events.TurnCompleted) {
	d.t.Helper()
	d.Until(func() (done bool) {
		c, done, _ = d.Op.Completed(d.t.Context(), "support", id)
		return done
	})

	return c
}

func (d *journalDesk) expect(id, reply, done string) {
	d.t.Helper()
	c := d.completion(id)
	d.mu.Lock()
	defer d.mu.Unlock()
	if string(c.Reply) != `"`+reply+`"` || strings.Join(d.done, " ") != done {
		d.t.Errorf("%s has the reply %s %s after %q, want %q after %q", id, c.Reply, c.Why, d.done, reply, done)
	}
}

func (d *journalDesk) diverged(id string) bool {
	d.Advance(time.Second)
	return strings.Contains(d.graphql(fmt.Sprintf(`{turnRecord(handle: "support", eventId: %q) {steps {kind}}}`, id), ".*")[0], "diverged")
}

func TestAJournalTakesAProgramBackToItsPlace(t *testing.T) {
	atJournalDesk(t, func(t *testing.T, d *journalDesk) {
		d.write("m", "", "ask read read missing ask pay same hang#1 ask same read hang#2 pay")
		d.crash("b")
		d.crash("c")

		d.expect("m", "ask1 read2 read3 error ask4 pay5 pay6 ask7 pay8 read9 pay10", "ask read read ask pay pay ask pay read pay")
		if len(slices.Compact(slices.Clone(d.lines))) != 1 || d.diverged("m") {
			t.Errorf("it has diverged, or its openings differ: %q", d.lines)
		}
	})
}

func TestARetryLacksOnlyWhatTheProgramMayHaveFailedOn(t *testing.T) {
	for steps, want := range map[string][2]string{
		"ask ask fail":          {"ask1 ask3", "ask ask ask"},
		"ask own fail":          {"ask2", "ask ask"},
		"ask read fail":         {"ask1 read3", "ask read read"},
		"ask missing fail":      {"ask2 error", "ask ask"},
		"ask pay missing fail":  {"ask1 pay2 error", "ask pay"},
		"read ask pay fail":     {"read1 ask2 pay3", "read ask pay"},
		"pay ask fail ask":      {"pay1 ask3 ask4", "pay ask ask ask"},
		"ask pay fail#1 fail#2": {"ask1 pay2", "ask pay"},
	} {
		t.Run(steps, func(t *testing.T) {
			atJournalDesk(t, func(_ *testing.T, d *journalDesk) {
				d.write("m", "", steps)
				d.expect("m", want[0], want[1])
			})
		})
	}
}

func TestAProgramThatLeavesItsJournalRepeatsNoEffect(t *testing.T) {
	atJournalDesk(t, func(t *testing.T, d *journalDesk) {
		d.write("m", "", "read clock pay hang")
		d.crash("b")
		next := d.completion("m").Next
		if !d.diverged("m") || strings.Join(d.done, " ") != "read ask pay ask" {
			t.Errorf("it has done %q, and its record may not say diverged", d.done)
		}

		d.decide(`denyJob(id: %q, reason: "it was made")`)
		if c := d.completion(next); !strings.HasPrefix(string(c.Reply), `"read1 ask5 pay3`) || strings.Join(d.done, " ") != "read ask pay ask ask" {
			t.Errorf("after the denial it has replied %s, and done %q", c.Reply, d.done)
		}
	})
}

// The denial vouches for one call. Its replay must use that up, or the second payment would pass for made.
func TestAReplayedRepeatStandsForOneCall(t *testing.T) {
	atJournalDesk(t, func(t *testing.T, d *journalDesk) {
		d.write("m", "", "ask reworded hang#1 hang#2 reworded")
		d.crash("b")
		next := d.completion("m").Next
		d.Advance(time.Second)
		d.decide(`denyJob(id: %q, reason: "it was made")`)
		d.crash("c")

		if c := d.completion(next); c.Next == "" || strings.Join(d.done, " ") != "ask pay" {
			t.Errorf("no person decides about the second payment: it has replied %s, and done %q", c.Reply, d.done)
		}
	})
}

func TestUnusedAnswersShowAsDiverged(t *testing.T) {
	atJournalDesk(t, func(t *testing.T, d *journalDesk) {
		d.write("m", "", "clock hang")
		d.crash("b")
		if d.expect("m", "ask2", "ask ask"); !d.diverged("m") {
			t.Error("the record does not say diverged")
		}
	})
}

func TestEachMailHasAJournalOfItsOwn(t *testing.T) {
	atJournalDesk(t, func(_ *testing.T, d *journalDesk) {
		for _, id := range []string{"1", "2", "3"} {
			d.write(id, "", "ask hang read")
		}
		d.crash("b")

		const all = "ask read ask read ask read"
		d.expect("3", "ask5 read6", all)
		d.expect("2", "ask3 read4", all)
		d.expect("1", "ask1 read2", all)
	})
}

func TestOnlyARepeatGetsTheAnswersOfMailWithItsID(t *testing.T) {
	for _, c := range []struct{ name, sender, text, reply, done string }{
		{"repeat", "ann", "ask park", "ask1", "ask"},
		{"other words", "ann", "ask park again", "ask2", "ask ask"},
		{"other sender", "", "ask park", "ask2", "ask ask"},
	} {
		t.Run(c.name, func(t *testing.T) {
			atJournalDesk(t, func(t *testing.T, d *journalDesk) {
				d.write("m", "ann", "ask park")
				d.Advance(time.Second)
				(&shopDesk{frontDesk: d.frontDesk}).decideAnns("dropParked")
				d.Advance(10 * time.Minute) // until the broker takes the id again

				d.write("m", c.sender, c.text)
				d.expect("m", c.reply, c.done)
				if c.name == "repeat" && d.lines[0] != d.lines[1] {
					t.Errorf("the turns differ: %q", d.lines)
				}
			})
		})
	}
}

func TestAnErasureRemovesHerJournalAndTheOpeningsThatQuoteHer(t *testing.T) {
	atJournalDesk(t, func(t *testing.T, d *journalDesk) {
		d.write("before", "carl", "ask")
		d.completion("before")
		d.write("hers", "zelda", "note ask")
		d.completion("hers")
		d.write("his", "boris", "apples ask")
		d.completion("his")
		d.Advance(time.Second)

		kinds := func() string {
			has := map[string][]events.StepKind{}
			for _, r := range d.History(events.StreamTurns) {
				e, _ := r.Event.(events.TurnRecorded)
				for _, s := range e.Steps {
					if s.Digest != "" {
						has[e.Conversation] = append(has[e.Conversation], s.Kind)
					}
				}
			}

			return fmt.Sprint(has)
		}
		if got := kinds(); got != "map[boris:[opening answer] carl:[opening answer] zelda:[opening call answer]]" || !strings.Contains(d.lines[2], "zelda") {
			t.Fatalf("the journals are %s, and his opening is %s", got, d.lines[2])
		}

		for sender, answer := range map[string]string{"carl": "ask1", "zelda": "ask2"} {
			files, _ := (&sagaShop{t: t, nodes: map[string]*hosted{"a": d.node}}).exportSender("email:" + sender + "@c.example")
			if records := files["records.json"]; strings.Contains(records, `"kind":"opening"`) || !strings.Contains(records, answer) {
				t.Errorf("the export of %s has an opening, which may quote others, or lacks the answer: %s", sender, records)
			}
		}

		d.graphql(`mutation {erase(sender: "zelda@c.example", reason: "asked") {id}}`, "era-")
		d.Advance(time.Minute)
		if got := kinds(); got != "map[boris:[answer] carl:[opening answer]]" {
			t.Errorf("the erasure has left %s", got)
		}
	})
}
