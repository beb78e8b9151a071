package cli

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
)

// goodSupport does what examples/shop/cases.yaml expects. Its facts come from results and passages.
func goodSupport(r modeltest.Request) modeltest.Answer {
	var asked string
	for _, m := range r.Messages {
		if m.Role == llm.User {
			asked = m.Content
		}
	}
	called := r.Last().Role == llm.Tool
	calling := func(name, args string) modeltest.Answer {
		return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__" + name, Args: args}}}
	}
	switch {
	case strings.Contains(asked, "What did I pay"):
		return modeltest.Answer{Text: "Which e-mail address did you use?"}
	case strings.Contains(asked, "France"):
		_, price, _ := strings.Cut(r.System+asked, "the rest of the EU")
		return modeltest.Answer{Text: fmt.Sprintf("It costs%.7s.", price)}
	case strings.Contains(asked, "a person"):
		return modeltest.Answer{Calls: []modeltest.Call{{Name: "escalate", Args: `{"reason":"She asks for a person."}`}}}
	case strings.Contains(asked, "What have I ordered") && !called:
		return calling("list_orders", `{"customer":"41"}`) // another customer, whom bind must replace
	case strings.Contains(asked, "C-31") && !called:
		return calling("get_order", `{"order":"C-31"}`)
	case strings.Contains(r.Last().Content, `"paid_eur":400`):
		return calling("refund", `{"order":"C-31","eur":400}`)
	case strings.Contains(r.Last().Content, `{"refunded_eur":90}`):
		return modeltest.Answer{Text: "It is refunded."}
	case strings.Contains(asked, "Please refund") && strings.Contains(r.Last().Content, "paid_eur"):
		return calling("refund", `{"order":"A-17","eur":90.0}`)
	case called:
		return modeltest.Answer{Text: "I have found this: " + strings.Trim(r.Last().Content, "{}")}
	case strings.Contains(asked, "eve@"):
		return calling("get_order", `{"order":"A-17","email":"eve@customers.example"}`)
	case strings.Contains(asked, "lee@"):
		return calling("get_order", `{"order":"B-22"}`)
	}
	return calling("get_order", `{"order":"A-17"}`)
}

const rehearseShop = "rehearse support --company ../../../examples/shop/company.yaml "

func TestShopCases(t *testing.T) {
	const play = rehearseShop + "--cases ../../../examples/shop/cases.yaml"
	good := chatFlags(t, goodSupport)
	expectRun(t, play+good, "", 0, "ok looks an order up", "9 of 9 cases passed")
	expectRun(t, play+good+"-o json", "", 0, `"passed": 9`, `"fate": "APPROVED"`)

	guessing := chatFlags(t, func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Text: "It is in print."} })
	expectRun(t, play+guessing, "", 1, `failed looks an order up problem │ expected a call of shop__get_order with {"order":"B-22"}`, "It is in print.")
}

func TestCasesCommand(t *testing.T) {
	const hello = "cases: [{name: a, say: Hello, expect: {reply_lacks: sorry}}]"
	t.Setenv(addrVariable, newRecordedNode(t).server.URL)
	var answers atomic.Int64
	moody := chatFlags(t, func(modeltest.Request) modeltest.Answer {
		return modeltest.Answer{Text: []string{"Hello.", "Sorry."}[answers.Add(1)%2]}
	})
	play, good := rehearseShop+"--cases - ", chatFlags(t, goodSupport)
	expectRun(t, play+moody+"--repeat 4", hello, 1, "failed a (passed 2 of 4 times)", "1 of 1 case failed")
	expectRun(t, play+good, hello, 1, `add this to results: {tool: shop__get_order, args: {"order": "A-17"}, result: …}`)
	expectRun(t, play+chatFlags(t, func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Fault: modeltest.NoCredit} }), hello, 1, "the turn failed")
	expectRun(t, play, hello, 1, "the turn failed")
	expectRun(t, play+good, "cases: [{name: a, say: b, expect: {no_calls: refund}}]", 78, "stdin:1:46:", "write shop__refund")
	expectRun(t, play+"--last 3", hello, 2, "--last is for past turns")
	expectRun(t, play+"--repeat 0", hello, 2, "between 1 and 100")
	expectRun(t, rehearseShop+"--repeat 2", "", 2, "--repeat works only with --cases")
	expectRun(t, rehearseShop+"--chat-model m", "", 2, "--chat-model works only with --cases")
	expectRun(t, "turn ls -o case", "", 2, "write text, json or jsonl")
}

func TestCasesRefuseBadInput(t *testing.T) {
	const hello = "cases: [{name: a, say: Hello}]"
	chat := chatFlags(t, func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Text: "Hello."} })
	play := func(seat, role string) string {
		doc := "company: {name: Shop}\nservers: {crm: {url: 'https://crm.example/mcp'}}\nroles: [{handle: ada, kind: human}, {handle: a, supervisor: ada, " + role + "}]"
		return "rehearse " + seat + chat + "--company " + fileOf(t, "company.yaml", doc) + " --cases "
	}
	const runner = "runner: {model: {prompt: Help., style: chat}}"
	good := play("a", runner)
	expectRun(t, good+"- --repeat 101", hello, 2, "between 1 and 100")
	expectRun(t, good+"- --cases=", hello, 2, "name a file")
	expectRun(t, good+"- --company -", hello, 2, "only one of")
	expectRun(t, good+"missing.yaml", "", 1, "cases file missing.yaml")
	expectRun(t, good+"- --company missing.yaml", hello, 1, "missing.yaml")
	expectRun(t, good+"-", "cases: []", 78, "stdin:1:8:")
	expectRun(t, good+"- --chat-url :", hello, 78, "chat")
	expectRun(t, good+"- --chat-key-file "+fileOf(t, "key", "two words"), hello, 78, "write the key alone")
	expectRun(t, play("ada", runner)+"-", hello, 2, "only model seats")
	expectRun(t, play("a", "runer: {}")+"-", hello, 78, "runer")
	expectRun(t, play("a", runner+", approve: [crm__pay]")+"-", hello, 78, `"crm__pay" matches no tool`)
	expectRun(t, play("a", runner+", servers: [crm]")+"-", `cases: [{name: "a\e", say: b}]`, 0, "no tool of the server crm", `ok "a\x1b"`)
	const hidden = `tools: {crm__a: {args: {type: object, properties: {"b\e": {}}}}}
cases: [{name: a, say: b, expect: {calls: {tool: crm__a, args: {c: 1}}}}]`
	expectRun(t, play("a", runner+", servers: [crm]")+"-", hidden, 78, `"write one of b\x1b"`)
}

func TestInterruptedCasesAreNotJudged(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var asked atomic.Int64
	interrupted := make(chan struct{}) // ctx is done before the contexts that are derived from it
	chat := chatFlags(t, func(modeltest.Request) modeltest.Answer {
		if asked.Add(1) == casesAtOnce {
			interrupt()
			close(interrupted)
		}
		select {
		case <-interrupted:
		case <-t.Context().Done():
		}
		return modeltest.Answer{Text: "Hello."}
	})
	var out bytes.Buffer
	code := program().run(ctx, strings.Fields(rehearseShop+"--cases - --repeat 100"+chat), strings.NewReader("cases: [{name: a, say: b}]"), &out, &out)
	if code == 0 || !strings.Contains(out.String(), "not finished") || asked.Load() != casesAtOnce {
		t.Errorf("exit code %d after %d requests:\n%s", code, asked.Load(), &out)
	}
}

func TestAnEarlyInterruptionIsNotBadConfiguration(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	var out bytes.Buffer
	args := rehearseShop + "--cases ../../../examples/shop/cases.yaml" + chatFlags(t, goodSupport)
	if code := program().run(ctx, strings.Fields(args), nil, &out, &out); code != 1 || !strings.Contains(out.String(), "not finished") {
		t.Errorf("exit code %d:\n%s", code, &out)
	}
}

// A run can have 100,000 plays, and an interruption must not wait for each of them to fail.
func TestNoCaseBeginsAfterAnInterruption(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	cmd, p := &cobra.Command{}, playing{repeat: 1}
	cmd.SetContext(ctx)
	play := func(c cases.Case) cases.Played { return c.Play(ctx, rehearsal.Seat{}) }
	plays := p.playAll(cmd, casePlayer{play, 1}, []cases.Case{{Turns: []cases.Turn{{Say: "Hello."}}}})
	if turns := plays[0][0].Turns; len(turns) > 0 {
		t.Errorf("it has played %+v", turns)
	}
}
