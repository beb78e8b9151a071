package node_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/runners"
	"github.com/seat-tenure/tenure/internal/node"
)

// greeter is a kind of runner that the product does not have.
type greeter struct{ Word string }

func (greeter) Traits() runner.Traits { return runner.Traits{} }

func (g greeter) Run(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
	reply, err := json.Marshal(g.Word)
	return runner.Reply{JSON: reply}, err
}

func init() {
	runners.Add(runners.Traits{Name: "greeter", Key: "greet", Model: true, Tokens: true, Parse: func(value json.RawMessage) (any, error) {
		var g greeter
		if json.Unmarshal(value, &g.Word) != nil {
			return nil, errors.New("is not a word")
		}
		return g, nil
	}})
	node.AddRunner("greet", func(_ *node.Node, role company.Role) runner.Runner { return role.Runner.Settings().(greeter) })
}

// TestNewKindOfRunner: a row, a parser and a constructor are all that a kind needs. The rest follows from its traits.
func TestNewKindOfRunner(t *testing.T) {
	t.Parallel()
	doc := func(keys string) []byte {
		return []byte("company: {name: Acme}\nroles: [{handle: door, " + keys + "}]")
	}
	for keys, want := range map[string]string{
		"runner: {greet: [a]}":                           "is not a word",
		"runner: {greet: hi, echo: {}}":                  "echo and greet",
		"runner: {greet: hi}, dir: /srv":                 "is only for programs",
		"runner: {greet: hi, acts_outside: true}":        "is only for programs",
		"runner: {greet: hi}, approve: [send]":           "calls no tools",
		"runner: {greet: hi}, budget: {usd: {day: 100}}": "has no price",
	} {
		if _, err := company.Parse("", doc(keys)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a := boot(t, f, "a", doc("runner: {greet: hello}"), func(g *node.Given) { g.Runner = nil })
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		mailTo(t, f, "door", "e1")
		f.Advance(10 * time.Second)
		if got := turnReplies(f); got != `"hello"` {
			t.Errorf("the seat replied %s", got)
		}
	})
}

func TestEveryKindOfRunnerIsConstructed(t *testing.T) {
	t.Parallel()
	kinds := map[string]string{
		"exec: [a]": "program.Exec", "agent: codex, prompt: p": "program.CLI", "cli: {command: [a]}, prompt: p": "program.CLI",
		"acp: [a], prompt: p": "program.ACP", `service: {url: "ws://localhost"}`: "program.Service",
		"model: {prompt: p}": "model.Model", "echo: {}": "runner.Echo", "greet: hi": "node_test.greeter",
		"sandbox: {}}, sandbox: {command: [a]": "jobhost.Runner",
	}
	if len(kinds) != len(runners.Keys()) {
		t.Errorf("the table has the keys %q: add a case for each", runners.Keys())
	}
	synctest.Test(t, func(t *testing.T) {
		a := boot(t, newFleet(t), "a", []byte("company: {name: Acme}\nroles: []"), func(g *node.Given) { g.Runner = nil })
		for keys, want := range kinds {
			c, err := company.Parse("", []byte("company: {name: Acme}\nroles: [{handle: a, runner: {"+keys+"}}]"))
			if err != nil {
				t.Fatal(err)
			}
			made := a.Runner(c.Roles[0])
			usesModel := made.Traits().UsesModel
			if got := fmt.Sprintf("%T", made); got != want || (want != "node_test.greeter" && usesModel != c.Roles[0].Runner.Traits().Model) {
				t.Errorf("%s: got %s, which uses a model: %v; want %s", keys, got, usesModel, want)
			}
		}
	})
}
