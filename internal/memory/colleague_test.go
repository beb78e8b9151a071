package memory_test

import (
	"regexp"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
)

// asked begins a turn on a colleague's mail that carries a scope. All such mail shares a sender and a conversation.
func (d *desk) asked(id, scope, text string) visit {
	t := &turn.Turn{Run: id, Began: time.Now(), Request: runner.Request{
		Seat: "dev", Epoch: d.tenure.Epoch, WorkKey: id,
		Events: []runner.TriggerEvent{{ID: id, Type: events.A2ARequest, Sender: "support", Conversation: "c", Data: []byte(args("%q", text))}},
	}}
	t.Baggage.Scope = d.ScopeOf(events.Mail{Handle: "dev", ID: id, Baggage: events.Baggage{Scope: scope}})
	d.Open(t)
	return visit{t, d}
}

// learnsOf has the seat keep a turn, a note, a fact and a skill that all name who.
func (d *desk) learnsOf(who, scope string) {
	v := d.asked(who, scope, "invoice "+who+"-mail")
	v.call("remember", `{"text":"invoice %s-note"}`, who)
	v.call("person", `{"handle":"support","learned":"%s-fact"}`, who)
	v.call("skill", `{"name":"%s-skill","body":"x","reason":"x"}`, who)
	v.end(`"ok"`)
}

func TestASeatWithoutAScopeKeepsThatOfItsMail(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a")
		a.Reflects = func(string) bool { return true }
		a.up()
		if _, err := a.TeachSkill(t.Context(), memory.Wish{Handle: "dev", Epoch: a.tenure.Epoch, By: "op", Why: "x"}, "greet", "", "taught"); err != nil {
			t.Fatal(err)
		}
		scopes := map[string]string{"old": "", "kim": "sender:kim", "lee": "conversation:lee"}
		for who, scope := range scopes {
			a.learnsOf(who, scope)
		}
		others := func(who string) (unwanted []string) {
			for other := range scopes {
				if other != who {
					unwanted = append(unwanted, "!"+other+"-")
				}
			}
			return unwanted
		}
		for who, scope := range scopes {
			v := a.asked("again", scope, "invoice")
			contains(t, v.Memory(), append(others(who), "taught", who+"-mail", who+"-note", who+"-fact", who+"-skill")...)
			contains(t, v.call("recall", `{"query":"invoice"}`), append(others(who), who+"-note")...)
			if got, turns := v.Recollection.Scope(), v.Recollection.Episodes(); got != scope || len(turns) != 1 {
				t.Errorf("%s: its history and session have the scope %q, and %d turns", who, got, len(turns))
			}
		}
		reflections := 0
		for ; reflections < len(due(t, f)); reflections++ {
			err := a.looksBack(due(t, f)[reflections], thinker(func(req runner.Request) error {
				contains(t, req.Memory(), others(regexp.MustCompile(`(\w+)-mail`).FindStringSubmatch(string(req.Memory()))[1])...)
				return nil
			}))
			if err != nil {
				t.Fatal(err)
			}
		}
		if reflections != len(scopes) {
			t.Errorf("%d reflections on %d scopes", reflections, len(scopes))
		}
	})
}

func TestASeatThatSharesOnPurposeIgnoresTheScopeOfItsMail(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a")
		a.ScopeMode = func(string) (events.ScopeMode, bool) { return events.ScopeSeat, true }
		a.up().learnsOf("kim", "sender:kim")
		contains(t, a.asked("2", "sender:lee", "invoice").Memory(), "kim-mail", "kim-note", "kim-fact", "kim-skill")
	})
}

func TestATurnOfARemovedRoleKeepsTheScopeOfItsMail(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a")
		a.ScopeMode = func(string) (events.ScopeMode, bool) { return events.ScopeSeat, false }
		a.up().learnsOf("kim", "sender:kim")
		contains(t, a.asked("2", "sender:lee", "invoice").Memory(), "!kim-")
	})
}
