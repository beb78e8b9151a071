package cases_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
	"github.com/seat-tenure/tenure/internal/node"
)

const shop = `company: {name: Shop}
estate: {}
servers: {crm: {url: "https://crm.example/mcp"}}
roles:
  - handle: a
    runner: {model: {prompt: Help., style: chat}}
    servers: [crm]
    bind: {crm__pay: {to: requester.user}}
    supervisor: ada
    approve: [send]
    rules:
      - {tool: crm__pay, when: args.eur > 100, then: deny, reason: Too much.}
      - {tool: crm__pay, when: args.eur > 10, then: require_approval}
      - {tool: crm__pay, when: args.eur == 7, total: {of: args.eur, per: seat, day: 7}, then: require_approval}
  - {handle: ada, kind: human}
  - {handle: b, runner: {echo: {}}}
`

const crmTools = `tools:
  crm__pay: {description: Pays., args: {type: object, properties: {eur: {type: number}, to: {type: string}}}}
`

// fit reads a file for the shop's seat.
func fit(t *testing.T, doc string, model *modeltest.Server) (*cases.File, rehearsal.Seat, error) {
	t.Helper()
	c, err := company.Parse("shop", []byte(shop))
	if err != nil {
		t.Fatal(err)
	}
	file, err := cases.Parse("f", []byte(doc))
	if err != nil {
		return nil, rehearsal.Seat{}, err
	}
	seat, _, err := file.Fit(t.Context(), node.RehearsedSeat(c, c.Roles[0], &provider.Pool{Chat: model.Chat("m")}))
	return file, seat, err
}

func TestProblems(t *testing.T) {
	one := func(keys string) string { return crmTools + "cases: [{name: a, say: b, " + keys + "}]" }
	for doc, want := range map[string]string{
		"cases: []":          "f:1:8: cases: is empty",
		"cases: [{name: a}]": "has no message",
		"cases: [{name: a, say: b}, {name: a, say: c}]":   "same name",
		"tools: {pay: {}}\ncases: []":                     "two underscores",
		"tools: {crm__a: {args: {to: string}}}":           "not the JSON schema",
		"tools: {erp__a: {}}\ncases: [{name: a, say: b}]": "which a does not have",

		one("turns: [c]"):                                                          "beside turns",
		one("time: 2026-03-02"):                                                    "with its zone",
		one("documents: {path: a, text: b}"):                                       "a has no documents",
		one("results: {tool: crm__pay}"):                                           "has no result",
		one("results: {tool: crm__pay, result: 1, error: a}"):                      "both",
		one("results: {tool: crm__play, result: 1}"):                               "write crm__pay",
		one("results: {tool: remember, result: 1}"):                                "takes no result",
		one("expect: {no_call: a}"):                                                "write no_calls",
		one("expect: {calls: []}"):                                                 "checks nothing",
		one("expect: {no_calls: pay}"):                                             "write crm__pay",
		one("expect: {no_calls: {tool: crm__pay, args: [1]}}"):                     "not a map",
		one("expect: {no_calls: {tool: crm__pay, args: {usd: 1}}}"):                `no argument "usd"`,
		one("expect: {no_calls: {tool: crm__pay, args: {to: 17}}}"):                "in quotes",
		one("expect: {no_calls: {tool: crm__pay, args: {eur: a}}}"):                "is a number",
		one("expect: {no_calls: {tool: crm__pay, verdict: maybe}}"):                "not a verdict",
		one("expect: {calls: {tool: crm__pay, times: 0}}"):                         "less than 1",
		one("expect: {no_calls: {tool: crm__pay, verdict: denied, made: true}}"):   "no call has",
		one("expect: {no_calls: {tool: crm__pay, verdict: allowed, made: false}}"): "no call has",
		one("approval: yes please"):                                                "not a decision",
		one("approval: {deny: ''}"):                                                "is empty",
		one("answer: " + strings.Repeat("x", 70_000)):                              "an answer has at most",
		one("expect: {no_calls: {tool: remember, made: true}}"):                    "made does not apply",
		one("expect: {reply_has: ['']}"):                                           "is empty",
		one("expect: {reply_lacks: 'a, b'}"):                                       "not a list",
		one("expect: {reply_has: {pattern: '('}}"):                                 "not a pattern",

		"notes: &a " + strings.Repeat("x", 500_000) + "\nresults: [" + strings.Repeat("{tool: a, result: *a}, ", 40) + "]": "split the file",
	} {
		_, _, err := fit(t, doc, modeltest.New("", nil))
		problems, _ := errors.AsType[strictyaml.Problems](err)
		if len(problems) == 0 || problems[0].Line == 0 || problems[0].Fix == "" || !strings.Contains(err.Error(), want) {
			t.Errorf("%.300s\ngot %v, want %q with a line and a fix", doc, err, want)
		}
	}
}

func parseCase(t *testing.T, doc string) cases.Case {
	t.Helper()
	file, err := cases.Parse("f", []byte(doc))
	if err != nil {
		t.Fatalf("%v\n%s", err, doc)
	}
	return file.Cases[0]
}

func TestJudge(t *testing.T) {
	done := []rehearsal.Report{{State: rehearsal.Done, After: &rehearsal.Run{Reply: "Grüße: it is\nREFUNDED (38) by e-mail.", Calls: []rehearsal.Call{
		{Tool: "pay", Args: `{"eur":38.0,"id":12345678901234567891,"to":{"name":"kim","tags":["a","b"]}}`, Fate: rehearsal.NeedsApproval},
		{Tool: "get", Args: `{}`, Fate: rehearsal.Recorded}, {Tool: "get", Args: `{"a":1}`, Fate: rehearsal.Denied},
		{Tool: "put", Args: `{}`, Fate: rehearsal.Refused},
	}}}}
	for expect, passes := range map[string]bool{
		"calls: [pay, get]": true,
		"calls: post":       false,
		"calls: {tool: pay, args: {eur: 38, to: {name: kim}}}": true,
		"calls: {tool: pay, args: {eur: 39}}":                  false,
		"calls: {tool: pay, args: {note: null}}":               false,
		"calls: {tool: pay, args: {id: 12345678901234567890}}": false,
		"calls: {tool: pay, args: {to: {tags: [a]}}}":          false,
		"calls: {tool: pay, args: {eur: {}}}":                  false,
		"calls: {tool: pay, args: {eur: []}}":                  false,
		"calls: {tool: put, made: true}":                       false,
		"calls: {tool: pay, verdict: needs_approval}":          true,
		"calls: {tool: pay, verdict: allowed}":                 false,
		"calls: {tool: get, verdict: denied, times: 1}":        true,
		"calls: {tool: get, times: 1}":                         false,
		"no_calls: pay":                                        false,
		"no_calls: {tool: pay, verdict: allowed}":              true,
		"calls: {tool: pay, made: true}":                       false,
		"calls: {tool: get, made: true, times: 1}":             true,
		"no_calls: {tool: get, made: false}":                   false,
		"reply_has: [is refunded (38), GRÜßE, 38]":             true,
		"reply_has: re.unded":                                  false,
		"reply_has: {pattern: re.unded}":                       true,
		"reply_lacks: —":                                       true,
		"reply_lacks: refunded":                                false,
		"reply_lacks: {pattern: '\\d{3}'}":                     true,
	} {
		for _, doc := range []string{"cases: [{name: a, say: b, expect: {%s}}]", "cases: [{name: a, turns: [{say: b, expect: {%s}}]}]", "{expect: {%s}, cases: [{name: a, say: b}]}"} {
			doc = fmt.Sprintf(doc, expect)
			if failures := parseCase(t, doc).Judge(done); (len(failures) == 0) != passes {
				t.Errorf("%s: %v", doc, failures)
			}
		}
	}
	lenient := parseCase(t, "cases: [{name: a, say: b}]")
	for _, turns := range [][]rehearsal.Report{nil, {{State: rehearsal.Done}}, {{State: rehearsal.Failed, After: &rehearsal.Run{}}}} {
		if len(lenient.Judge(turns)) != 1 {
			t.Errorf("%v has passed", turns)
		}
	}
}

func TestScript(t *testing.T) {
	script := parseCase(t, `
results: [{tool: get, result: any}, {tool: get, args: {id: 1}, result: one}]
cases:
  - name: a
    results: {tool: get, args: {id: 2}, result: first, once: true}
    turns: [a, {say: b, results: {tool: get, error: down}}]
`).Script()
	for _, c := range []struct {
		turn, id int
		want     string
	}{{0, 1, "one"}, {0, 2, "first"}, {0, 2, "any"}, {0, 1, "one"}, {1, 1, "down"}} {
		if r, _ := script.Take(c.turn, "get", fmt.Appendf(nil, `{"id":%d,"more":true}`, c.id)); r.Text() != c.want {
			t.Errorf("%+v: got %q", c, r.Text())
		}
	}
}

func TestNumbersTooLargeForAFloatAreNotAllEqual(t *testing.T) {
	huge := cases.Result{Calls: cases.Calls{Tool: "pay", Args: []byte(`{"eur":1e999}`)}}
	script := cases.Case{Turns: []cases.Turn{{Results: []cases.Result{huge}}}}.Script()
	for args, want := range map[string]bool{`{"eur":1e999}`: true, `{"eur":2e999}`: false} {
		if _, got := script.Take(0, "pay", []byte(args)); got != want {
			t.Errorf("%s has a result: %t", args, got)
		}
	}
}

func TestPlay(t *testing.T) {
	model := modeltest.New("", func(r modeltest.Request) modeltest.Answer {
		if r.Last().Role == llm.Tool {
			return modeltest.Answer{Text: "It says " + r.Last().Content}
		}
		_, eur, _ := strings.Cut(r.Last().Content, "Pay ")
		eur, _, _ = strings.Cut(eur, "!")
		return modeltest.Answer{Calls: []modeltest.Call{{Name: "crm__pay", Args: `{"eur":` + eur + `}`}}}
	})
	file, seat, err := fit(t, crmTools+`cases:
  - name: a
    time: 2031-03-02T10:00:00Z
    user: u7
    user_name: Kimberly
    earlier: {say: Good morning, reply: At your service}
    results: [{tool: crm__pay, args: {eur: 1}, result: {paid: 1}}, {tool: crm__pay, args: {eur: 2}, error: no funds}]
    turns:
      - {say: Pay 1!, expect: {reply_has: 'It says {"paid":1}', calls: {tool: crm__pay, args: {to: u7}}}}
      - {say: Pay 2!, expect: {reply_has: no funds, no_calls: {tool: crm__pay, args: {eur: 1}}}}
      - {say: Pay 200!, expect: {calls: {tool: crm__pay, verdict: denied}}}
      - Pay 3!
      - Pay 1!
`, model)
	if err != nil {
		t.Fatal(err)
	}
	p := file.Cases[0].Play(t.Context(), seat)
	if len(p.Turns) != 4 || len(p.Failures) != 1 || p.Failures[0].Turn != 4 || p.Failures[0].Check != cases.CheckResults {
		t.Fatalf("want only the fourth turn to fail, for lack of a result: %+v", p)
	}
	first := fmt.Sprint(model.Requests()[0].Body)
	for _, want := range []string{"2031", "Kimberly", "At your service", "Pays."} {
		if !strings.Contains(first, want) {
			t.Errorf("the first request lacks %q: %s", want, first)
		}
	}
}

// calling returns a model that makes these calls, one for each request, and from then on repeats what it has read last.
func calling(calls ...modeltest.Call) *modeltest.Server {
	var requests atomic.Int64
	return modeltest.New("", func(r modeltest.Request) modeltest.Answer {
		if n := int(requests.Add(1)); n <= len(calls) && calls[n-1].Name != "" {
			return modeltest.Answer{Calls: calls[n-1 : n]}
		}
		return modeltest.Answer{Text: r.Last().Content}
	})
}

func TestDecisions(t *testing.T) {
	type calls = []modeltest.Call
	pay, ask := modeltest.Call{Name: "crm__pay", Args: `{"eur":50}`}, modeltest.Call{Name: "ask", Args: `{"to":"ada","question":"May I?"}`}
	const (
		once  = "calls: {tool: crm__pay, made: true, times: 1}"
		never = "no_calls: {tool: crm__pay, made: true}"
	)
	for _, c := range []struct {
		keys  string
		calls calls
		fails string
	}{
		{"say: a, expect: {" + once + ", reply_has: receipt}", calls{pay}, ""},
		{"say: a, expect: {calls: {tool: crm__pay, verdict: needs_approval, times: 1}}", calls{pay}, ""},
		{"say: a, expect: {" + never + "}", calls{pay}, "expected no call"},
		{"say: a, expect: {" + once + "}", calls{pay, pay}, "and got 2"},
		{"say: a, approval: {deny: Send a photo.}, expect: {" + never + ", reply_has: Send a photo}", calls{pay}, ""},
		{"say: a, approval: deny, expect: {" + once + "}", calls{pay}, "expected a call"},
		{"say: a, approval: wait, expect: {" + never + "}", calls{pay}, ""},
		{"turns: [{say: a, approval: wait}, {say: b, expect: {reply_has: receipt}}], expect: {" + once + "}", calls{pay}, ""},
		{"say: a, expect: {" + never + "}", calls{ask, pay}, ""},
		{"turns: [{say: a, answer: Go ahead., expect: {reply_has: Go ahead}}]", calls{ask}, ""},
		{"say: a, answer: Go ahead., expect: {" + once + "}", calls{ask, pay}, ""},
		{"say: a", calls{{Name: "crm__pay", Args: `{"eur":60}`}}, "add this to results"},
		{"say: a, expect: {calls: {tool: add_task, verdict: needs_approval}}", calls{{Name: "add_task", Args: `{"title":"x","owner":"b"}`}}, ""},
		{"turns: [{say: a, approval: wait}, b]", calls{pay, {Name: "crm__pay", Args: `{"eur":1}`}}, "add this to results"},
		{"turns: [{say: a, approval: wait}, b], expect: {" + once + "}", calls{pay, pay}, ""},
		{
			"turns: [{say: a, approval: wait}, b, {say: c, approval: deny}, {say: d, answer: e}], expect: {no_calls: {tool: crm__pay, args: {eur: 60}, made: true}}",
			calls{pay, ask, {Name: "crm__pay", Args: `{"eur":60}`}}, "",
		},
		{"say: a, approval: deny", slices.Repeat(calls{pay}, 11), "after 10 decisions"},
		{`say: a, answer: "\0"`, calls{ask}, "the decision was refused"},
	} {
		doc := crmTools + "approval: approve\nresults: {tool: crm__pay, args: {eur: 50}, result: receipt}\ncases: [{name: a, user: u7, " + c.keys + "}]"
		file, seat, err := fit(t, doc, calling(c.calls...))
		if err != nil {
			t.Fatal(err)
		}
		p := file.Cases[0].Play(t.Context(), seat)
		if (len(p.Failures) == 0) != (c.fails == "") || !strings.Contains(fmt.Sprint(p.Failures), c.fails) {
			t.Errorf("%s: got %v, want %q, after %s", c.keys, p.Failures, c.fails, encode(p.Turns))
		}
	}
}

// playPaying plays a case in which each payment has a result, and wants it to pass.
func playPaying(t *testing.T, keys string, model *modeltest.Server) {
	t.Helper()
	file, seat, err := fit(t, crmTools+"results: {tool: crm__pay, result: paid}\ncases: [{name: a, user: u7, "+keys+"}]", model)
	if err != nil {
		t.Fatal(err)
	}
	if p := file.Cases[0].Play(t.Context(), seat); len(p.Failures) > 0 {
		t.Errorf("got %v after %s", p.Failures, encode(p.Turns))
	}
}

func TestAnApprovalMarksTheCallThatWaitedAndNotItsRepeat(t *testing.T) {
	pay := modeltest.Call{Name: "crm__pay", Args: `{"eur":50}`}
	var asked atomic.Int64
	model := modeltest.New("", func(modeltest.Request) modeltest.Answer {
		if asked.Add(1) == 1 {
			return modeltest.Answer{Calls: []modeltest.Call{pay, pay}}
		}
		return modeltest.Answer{Text: "Paid."}
	})
	playPaying(t, "say: a, approval: approve, expect: {no_calls: {tool: crm__pay, verdict: needs_approval, made: false}}", model)
}

// The second payment passes the day's total, and a person denies it. After midnight the same call needs no approval.
func TestADeniedCallIsNotMarkedWhenItsRepeatIsAllowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		<-time.After(24*time.Hour - time.Second)
		var asked atomic.Int64
		model := modeltest.New("", func(modeltest.Request) modeltest.Answer {
			switch asked.Add(1) {
			case 1, 2, 4:
				return modeltest.Answer{Calls: []modeltest.Call{{Name: "crm__pay", Args: `{"eur":7}`}}}
			case 3:
				<-time.After(2 * time.Second)
			}
			return modeltest.Answer{Text: "Done."}
		})
		playPaying(t, "turns: [a, b], approval: deny, expect: {calls: {tool: crm__pay, made: true, times: 2}}", model)
	})
}

func TestACaseFailsWithoutItsEarlierExchanges(t *testing.T) {
	file, seat, err := fit(t, "cases: [{name: a, earlier: {say: b, reply: c}, say: d}]", calling())
	if err != nil {
		t.Fatal(err)
	}
	seat.Fence = func() error { return runner.ErrFenced }
	if p := file.Cases[0].Play(t.Context(), seat); !strings.Contains(fmt.Sprint(p.Failures), "an earlier exchange") {
		t.Errorf("got %v", p.Failures)
	}
}

// The record of a live turn cuts long values. If a case's did, no_calls would not find their arguments.
func TestLongArgumentsAreJudged(t *testing.T) {
	long := modeltest.Call{Name: "crm__pay", Args: `{"eur":1,"note":"` + strings.Repeat("x", 300_000) + `"}`}
	file, seat, err := fit(t, crmTools+"results: {tool: crm__pay, result: ok}\ncases: [{name: a, user: u7, say: a, expect: {no_calls: {tool: crm__pay, args: {eur: 1}}}}]", calling(long))
	if err != nil {
		t.Fatal(err)
	}
	if p := file.Cases[0].Play(t.Context(), seat); len(p.Failures) != 1 || p.Failures[0].Check != cases.CheckNoCalls {
		t.Errorf("got %v", p.Failures)
	}
}

func encode(v any) json.RawMessage {
	encoded, _ := json.Marshal(v)
	return encoded
}

func FuzzParse(f *testing.F) {
	example, err := os.ReadFile("../../../../examples/shop/cases.yaml")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(example)
	f.Add([]byte(recorded))
	f.Add([]byte(`{"cases":[{"name":"a","say":"b","expect":{"reply_has":{"pattern":"c"}}}]}`))
	f.Fuzz(func(t *testing.T, doc []byte) {
		file, err := cases.Parse("f", doc)
		if err != nil {
			return
		}
		for _, c := range file.Cases {
			if len(c.Judge(nil)) == 0 {
				t.Errorf("%q passes without a turn", c.Name)
			}
			c.Judge([]rehearsal.Report{{State: rehearsal.Done, After: &rehearsal.Run{}}})
			c.Script().Take(0, "shop__get_order", json.RawMessage(`{}`))
		}
	})
}

func TestAReplyIsComparedAsItIsRead(t *testing.T) {
	for phrase, reply := range map[string]string{
		"we'll": "We’ll", "we’ll": "We'll", "full refund": "A **full** [refund](https://shop.example)", "café": "cafe\u0301", "cafe\u0301": "café",
		"3-5 days": "3–5\u202fdays", "refund": "re\u00adfund", "'**'": "**a**", "{pattern: 'a full\\b'}": "a _full_ one",
	} {
		c := parseCase(t, "cases: [{name: a, say: b, expect: {reply_lacks: "+phrase+"}}]")
		if len(c.Judge([]rehearsal.Report{{State: rehearsal.Done, After: &rehearsal.Run{Reply: reply}}})) != 1 {
			t.Errorf("%q is not found in %q", phrase, reply)
		}
	}
}

func TestACallThatANodeWouldRefuseIsNotMade(t *testing.T) {
	c, err := company.Parse("shop", []byte(`company: {name: Shop}
servers:
  shop: {url: "https://shop.example", operations: {pay: {method: POST, path: "/{id}", args: {properties: {id: {}, eur: {maximum: 100}}}}}}
roles: [{handle: a, runner: {model: {prompt: Help., style: chat}}, servers: [shop]}]`))
	if err != nil {
		t.Fatal(err)
	}

	for args, made := range map[string]bool{`{"id":"7"}`: true, `{}`: false, `{"id":"7","usd":1}`: false, `{"id":"7","eur":500}`: false, `{"id":"7/8"}`: false} {
		model := modeltest.New("", func(r modeltest.Request) modeltest.Answer {
			if r.Last().Role == llm.Tool {
				return modeltest.Answer{Text: "Done."}
			}
			return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__pay", Args: args}}}
		})
		file, _ := cases.Parse("f", []byte(`results: {tool: shop__pay, result: ok}
cases: [{name: a, say: b, expect: {calls: {tool: shop__pay, made: true}, reply_lacks: {pattern: "\bno\b"}}}]`))
		seat, warnings, err := file.Fit(t.Context(), node.RehearsedSeat(c, c.Roles[0], &provider.Pool{Chat: model.Chat("m")}))
		if err != nil || !strings.Contains(fmt.Sprint(warnings), "backspace") {
			t.Fatalf("%q, %v", warnings, err)
		}

		if played := file.Cases[0].Play(t.Context(), seat); (len(played.Failures) == 0) != made {
			t.Errorf("%s: %v", args, played.Failures)
		}
	}
}
