package memory_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
)

// visit is a turn that is under way.
type visit struct {
	*turn.Turn
	d *desk
}

// divided has the desk read its scope mode from *mode.
func (d *desk) divided(mode *events.ScopeMode) *desk {
	d.ScopeMode = func(string) (events.ScopeMode, bool) { return *mode, true }
	return d
}

// visit begins a turn on a mail with that JSON data.
func (d *desk) visit(id, sender, conversation, data string) visit {
	t := &turn.Turn{Run: id, Began: time.Now(), Request: runner.Request{
		Seat: "dev", Epoch: d.tenure.Epoch, WorkKey: id,
		Events: []runner.TriggerEvent{{ID: id, Type: events.TaskAssigned, Sender: sender, Conversation: conversation, Data: []byte(data)}},
	}}
	t.Baggage.Scope = d.ScopeOf(events.Mail{Handle: "dev", ID: id, Sender: sender, Conversation: conversation})
	d.Open(t)
	return visit{t, d}
}

// call returns what the agent reads of a call: its result or its error.
func (v visit) call(name, format string, values ...any) string {
	v.d.t.Helper()
	kit, err := tool.NewKit(v.Caller(), v.d.Tools())
	if err != nil {
		v.d.t.Fatal(err)
	}
	value, err := kit.Call(v.d.t.Context(), name, fmt.Appendf(nil, format, values...))
	if err != nil {
		return err.Error()
	}
	return string(value)
}

func (v visit) end(reply string) {
	v.d.t.Helper()
	done := events.TurnCompleted{Handle: "dev", EventIDs: []string{v.Run}, WorkKey: v.WorkKey, Outcome: events.OutcomeDone, Reply: []byte(reply)}
	if err := v.d.Record(v.d.t.Context(), v.d.tenure, *v.Turn, done); err != nil {
		v.d.t.Fatal(err)
	}
}

// contains fails unless text has all parts, and lacks those that begin with "!".
func contains[T ~string | ~[]byte](t *testing.T, text T, parts ...string) {
	t.Helper()
	for _, p := range parts {
		if part, unwanted := strings.CutPrefix(p, "!"); strings.Contains(string(text), part) == unwanted {
			t.Errorf("want %q in %s", p, text)
		}
	}
}

func TestScopeOfMail(t *testing.T) {
	carried := events.Mail{ID: "m", Sender: "ada", Baggage: events.Baggage{Scope: "sender:bo"}}
	for _, c := range []struct {
		mode events.ScopeMode
		mail events.Mail
		want string
	}{
		{events.ScopeSeat, events.Mail{ID: "m", Sender: "ada"}, ""},
		{events.ScopeSender, events.Mail{ID: "m", Sender: "ada", Conversation: "c"}, "sender:ada"},
		{events.ScopeSender, events.Mail{ID: "m", Conversation: "ada"}, "conversation:ada"},
		{events.ScopeSender, events.Mail{ID: "m", Source: "triage"}, "mail:m"},
		{events.ScopeConversation, events.Mail{ID: "m", Sender: "ada", Conversation: "c"}, "conversation:c"},
		{events.ScopeConversation, events.Mail{ID: "m", Sender: "ada"}, "mail:m"},
		{events.ScopeConversation, carried, "sender:bo"},
		{events.ScopeSeat, carried, "sender:bo"},
	} {
		d := (&desk{Memories: &memory.Memories{}}).divided(&c.mode)
		if got := d.ScopeOf(c.mail); got != c.want {
			t.Errorf("mode %q, mail %+v: got %q, want %q", c.mode, c.mail, got, c.want)
		}
	}
}

// Rows from before the setting go to the sender they came from, or to nobody. Only taught skills
// are shared, and removing the setting does not publish what was stored under it.
func TestScopeSetLater(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		mode := events.ScopeSeat
		a := deskOf(t, f, "a").divided(&mode).up()
		wish := memory.Wish{Handle: "dev", Epoch: a.tenure.Epoch, By: "bo", Why: "private reason"}
		ok := func(_ uint64, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		v := a.visit("1", "ada", "c", `"ada-mail"`)
		v.call("remember", `{"text":"ada-note"}`)
		v.call("remember", `{"text":"erased"}`)
		v.call("person", `{"handle":"ada","learned":"ada-fact"}`)
		v.call("skill", `{"name":"ada-skill","body":"x","reason":"x"}`)
		v.end(`"ok"`)
		v = a.visit("2", "ada", "c", `"both-mail"`)
		v.Events = append(v.Events, runner.TriggerEvent{Sender: "bo"})
		v.call("remember", `{"text":"both-note"}`)
		v.end(`"ok"`)
		ok(a.PinSkill(t.Context(), wish, "ada-skill", true))
		ok(a.TeachSkill(t.Context(), wish, "greet", "", "taught"))
		_, _, err := a.Forget(t.Context(), wish, note("erased"))
		ok(0, err)

		mode = events.ScopeSender
		v = a.visit("3", "ada", "c", `"hello"`)
		contains(t, v.Memory(), "ada-mail", "ada-note", "ada-fact", "ada-skill", "taught", "!both-")
		contains(t, v.call("person", `{"handle":"ada","learned":"ada-new"}`), `["ada-fact","ada-new"]`)
		contains(t, v.call("remember", `{"text":"erased"}`), "refused", "!private")
		v.call("skill", `{"name":"greet","body":"ada-greeting","reason":"x"}`)
		contains(t, v.call("skill", `{"name":"greet"}`), "ada-greeting")
		ok(a.PinSkill(t.Context(), wish, string(events.NewRowID(events.KindSkill, events.Scoped("sender:ada", "greet"))), true))
		for _, sender := range []string{"bo", ""} {
			other := a.visit("4", sender, "c", `"hello"`)
			contains(t, other.Memory(), "taught", "!ada", "!both-")
			contains(t, other.call("forget", `{"id":%q,"why":"x"}`, note("ada-note")), "there is no row")
			contains(t, other.call("forget", `{"id":%q,"why":"x"}`, events.NewRowID(events.KindSkill, "greet")), "only an operator")
			contains(t, other.call("remember", `{"text":"ada-note"}`), `"stored"`)
		}
		ok(a.TeachSkill(t.Context(), wish, "greet", "", "taught anew"))
		contains(t, v.call("skill", `{"name":"greet"}`), "taught anew")

		mode = events.ScopeSeat
		contains(t, a.visit("5", "ada", "c", `"hello"`).Memory(), "both-note", "ada-fact", "!ada-new")
	})
}

// Earlier releases stored every customer's turn in the shared memory, as ScopeSeat does.
func TestByDefaultACustomerReadsOnlyHerOwnTurnsInTheSharedMemory(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		mode := events.ScopeSeat
		a := deskOf(t, f, "a").divided(&mode).up()
		a.IsRole = func(handle string) bool { return handle == "boss" }
		for _, c := range []struct{ id, sender, conversation, mark string }{
			{"1", "chat:ann", "lobby", "ann"},
			{"2", "chat:ben", "lobby", "ben"},
			{"3", "", "order-7", "cy"},
			{"4", "boss", "order-7", "boss"},
			{events.ScheduleMailID("daily", "1"), "", "order-7", "report"},
		} {
			v := a.visit(c.id, c.sender, c.conversation, `"parcel `+c.mark+`-mail"`)
			v.call("remember", `{"text":"parcel %s-note"}`, c.mark)
			steps := v.call("skill", `{"name":"parcel","body":"first ann-skill, then %s-skill","reason":"x"}`, c.mark)
			contains(t, steps, "!refused")
			v.end(`"ok"`)
			if c.mark == "ben" {
				mode = events.ScopeDefault
				contains(t, a.visit("x", c.sender, "", `"parcel"`).call("skill", `{"name":"parcel"}`), "!ann-")
				mode = events.ScopeSeat
			}
		}

		mode = events.ScopeDefault
		reads := func(sender, conversation string) string {
			v := a.visit("9", sender, conversation, `"parcel"`)
			return string(v.Memory()) + v.call("recall", `{"query":"parcel","limit":20}`)
		}
		contains(t, reads("chat:ann", "lobby"), "ann-mail", "ann-note", "!ben-", "!cy-", "!boss-", "!report-")
		contains(t, reads("chat:ben", "lobby"), "ben-mail", "ben-note", "!ann-", "!cy-", "!boss-", "!report-")
		contains(t, reads("", "order-7"), "cy-mail", "cy-note", "!ann-", "!ben-", "!boss-", "!report-")
		contains(t, reads("", "lobby"), "!-mail", "!-note")
		contains(t, reads("boss", ""), "ann-note", "ben-note", "cy-note", "boss-note", "report-note")
	})
}

// Release 0.6.0 stored the source of mail without a sender as its writer.
func TestAProgramsConversationRecallsItsOwnTurnsInTheSharedMemory(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		mode := events.ScopeSeat
		a := deskOf(t, f, "a").divided(&mode).up()
		for _, c := range []struct{ writer, conversation, mark string }{
			{"webshop", "order-7", "ann"}, {"webshop", "order-8", "ben"}, {"chat:cy", "order-7", "cy"}, {"boss", "order-7", "boss"},
		} {
			v := a.visit(c.mark, c.writer, c.conversation, `"parcel `+c.mark+`-mail"`)
			v.call("remember", `{"text":"parcel %s-note"}`, c.mark)
			contains(t, v.call("person", `{"handle":"webshop","learned":"parcel %s-fact"}`, c.mark), "!refused")
			v.end(`"ok"`)
		}

		mode = events.ScopeDefault
		reads := func(writer string, b events.Baggage) string {
			v := visit{&turn.Turn{Run: "9", Began: time.Now(), Request: runner.Request{
				Seat: "dev", Epoch: a.tenure.Epoch, WorkKey: "9", Baggage: b,
				Events: []runner.TriggerEvent{{ID: "9", Type: events.TaskAssigned, Sender: writer, Conversation: "order-7", Data: []byte(`"parcel"`)}},
			}}, a}
			a.Open(v.Turn)

			return string(v.Memory()) + v.call("recall", `{"query":"parcel","limit":20}`)
		}
		contains(t, reads("webshop", events.Baggage{Scope: "conversation:order-7"}), "ann-mail", "ann-note", "!ben-", "!cy-", "!boss-")
		contains(t, reads("boss", events.Baggage{Scope: "conversation:order-7", Hops: 1}), "!-mail", "!-note", "!-fact")
	})
}

// marks finds the word by which each text of TestScopesStayApart names the customer it belongs to.
var marks = regexp.MustCompile(`secret[a-z]+`)

var rowIDs = regexp.MustCompile(`[a-z]+-[0-9a-f]{32}`)

// crowd plays random customers against one seat.
type crowd struct {
	*desk
	random   *rand.Rand
	mode     events.ScopeMode
	turns    int
	reminded int
	owners   map[string]string // by row id, the mark of who was shown it
	ids      []string
	seen     map[string]int // how often agents read their own mark, by where
}

// reads fails if the agent of one customer reads a text or a row id of another.
func (c *crowd) reads(mark, where, text string) {
	for _, found := range marks.FindAllString(text, -1) {
		if found != mark {
			c.t.Fatalf("%s: %s reads %s in %s", where, mark, found, text)
		}
		c.seen[where]++
	}
	c.seen["summary"] += strings.Count(text, "Stands for")
	for _, id := range rowIDs.FindAllString(text, -1) {
		if owner, known := c.owners[id]; !known {
			c.owners[id], c.ids = mark, append(c.ids, id)
		} else if owner != mark {
			c.t.Fatalf("%s: %s reads row %s of %s", where, mark, id, owner)
		}
	}
}

func (c *crowd) pick(from ...string) string { return from[c.random.IntN(len(from))] }

// arrive begins a turn. Senders and conversations share names, which must not join their scopes.
func (c *crowd) arrive() (v visit, mark string) {
	c.turns++
	sender, conversation := c.pick("", "a", "b", "c"), c.pick("", "a", "b", "c")
	switch {
	case c.mode == events.ScopeSender && sender != "":
		mark = "secretfrom" + sender
	case conversation != "":
		mark = "secretin" + conversation
	default:
		mark = "secretmail" + strings.Map(func(r rune) rune { return r - '0' + 'a' }, fmt.Sprint(c.turns))
	}
	return c.visit(fmt.Sprint(c.turns), sender, conversation, args(`"change delivery address parcel order %s"`, mark)), mark
}

func (c *crowd) useTools(v visit, mark string) {
	for range 4 {
		name := c.pick("a", "b", "c")
		calls := [][2]string{
			{"remember", args(`{"text":"parcel %s %s"}`, name, mark)},
			{"remember", `{"text":"the same for all"}`},
			{"recall", `{"query":"parcel stands","limit":20}`},
			{"person", args(`{"handle":%q,"learned":"parcel %s"}`, name, mark)},
			{"person", args(`{"handle":%q}`, name)},
			{"skill", args(`{"name":%q,"body":"parcel %s","reason":"x"}`, name, mark)},
			{"skill", args(`{"name":%q}`, name)},
			{"conversation", args(`{"key":%q}`, name)},
		}
		call := calls[c.random.IntN(len(calls))]
		c.reads(mark, call[0], v.call(call[0], "%s", call[1]))
	}
	if len(c.ids) > 0 {
		id := c.pick(c.ids...)
		if got := v.call("forget", `{"id":%q,"why":%q}`, id, mark); c.owners[id] != mark {
			contains(c.t, got, "there is no row")
		}
	}
}

// reflect has the seat work off the reminders that are waiting.
func (c *crowd) reflect(f *seattest.Fleet) {
	for _, e := range due(c.t, f)[c.reminded:] {
		c.reminded++
		err := c.looksBack(e, thinker(func(req runner.Request) error {
			mark := marks.FindString(string(req.Memory()))
			c.reads(mark, "reflection", string(req.Memory()))
			c.useTools(visit{&turn.Turn{Request: req, Run: e.ID}, c.desk}, mark)
			return nil
		}))
		if err != nil {
			c.t.Fatal(err)
		}
	}
}

// age lets weeks go by, and runs a learning pass.
func (c *crowd) age(f *seattest.Fleet) {
	f.Advance(time.Duration(10+c.random.IntN(30)) * 24 * time.Hour)
	ctx, stop := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	running.Go(func() { c.Run(ctx) })
	c.Learn()
	synctest.Wait()
	stop()
	running.Wait()
}

// With random senders, tools, moves, reflections and learning passes, no turn reads what was
// stored under another scope, and turns do read their own.
func TestScopesStayApart(t *testing.T) {
	for seed, mode := range []events.ScopeMode{events.ScopeSender, events.ScopeConversation} {
		t.Run(string(mode), func(t *testing.T) {
			play(t, func(t *testing.T, f *seattest.Fleet) {
				desks := []*desk{deskOf(t, f, "a"), deskOf(t, f, "b")}
				for _, d := range desks {
					d.divided(&mode).Reflects = func(string) bool { return true }
				}
				c := &crowd{desk: desks[0].up(), random: rand.New(rand.NewPCG(uint64(seed), 0)), mode: mode, owners: map[string]string{}, seen: map[string]int{}}
				for range 520 { // enough for compaction
					v, _ := c.arrive()
					v.end(`"ok"`)
				}
				for range 120 {
					switch c.random.IntN(16) {
					case 0:
						c.down([]component.Mode{component.Voluntary, component.Fenced}[c.random.IntN(2)])
						c.desk = desks[c.random.IntN(2)].up()
					case 1:
						c.age(f)
					case 2, 3, 4:
						c.reflect(f)
					default:
						v, mark := c.arrive()
						c.reads(mark, "opening", string(v.Memory()))
						c.useTools(v, mark)
						v.end(args("%q", mark))
					}
				}
				for _, where := range []string{"opening", "recall", "person", "skill", "conversation", "reflection", "summary"} {
					if c.seen[where] == 0 {
						t.Errorf("no agent read its own text in: %s", where)
					}
				}
			})
		})
	}
}

// Interleaved customers cost one reflection each, and every turn is reflected on once.
func TestReflectionGoesScopeByScope(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		mode := events.ScopeSender
		a := deskOf(t, f, "a").divided(&mode)
		a.Reflects = func(string) bool { return true }
		a.up()
		for _, mail := range strings.Fields("a1 b1 a2 c1 b2 a3") {
			a.visit(mail, mail[:1], "", args("%q", mail)).end(`"ok"`)
		}
		got := ""
		for i := 0; i < len(due(t, f)); i++ {
			err := a.looksBack(due(t, f)[i], thinker(func(req runner.Request) error {
				var o struct{ Turns []struct{ Asked string } }
				err := json.Unmarshal(req.Memory(), &o)
				got += fmt.Sprint(o.Turns)
				return err
			}))
			if err != nil {
				t.Fatal(err)
			}
		}
		if want := "[{a3} {a2} {a1}][{b2} {b1}][{c1}]"; got != want {
			t.Errorf("reflected on %s, want %s", got, want)
		}
	})
}
