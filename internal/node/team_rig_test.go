package node_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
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

// leadsDoc takes further keys of the company, and of both leads.
const leadsDoc = `company: {name: Team%s}
roles:
  - {handle: ada, kind: human}
  - {handle: plain, runner: {exec: [plain]}%[2]s}
  - {handle: lead, runner: {exec: [lead], model_provider: openai}%[2]s}
  - {handle: r1, runner: {exec: [researcher]}}
  - {handle: r2, runner: {exec: [researcher]}}
  - {handle: r3, runner: {exec: [researcher]}}
`

// A team has two leads, whose mail lists their calls. lead has a journal, and replies with all results. plain makes one call, and
// replies with the event that resumes it. The researchers do what their question says.
type team struct {
	*frontDesk
	mu   sync.Mutex
	done []string // questions that were worked on, payments, and requests to the model
	runs int      // of the leads
}

func inTeam(t *testing.T, companyKeys, leadKeys string, test func(*testing.T, *team)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := &team{frontDesk: &frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t, doc: fmt.Sprintf(leadsDoc, companyKeys, leadKeys)}}
		d.start([]byte(d.doc))
		test(t, d)
		d.Advance(time.Second)
		history := strings.TrimPrefix(d.api("GET /events", "", `(?s)200 .*`)[0], "200 ")
		if report, err := audit.Check(strings.NewReader(history)); err != nil || !report.OK() {
			t.Errorf("the audit: %v %+v", err, report)
		}
	})
}

func (d *team) start(doc []byte) {
	pay := tool.New("bank__pay", "Pays.", true, func(_ context.Context, _ tool.Call, args refundReason) (any, error) {
		if d.note("pay " + args.Why); args.Why == "broken" {
			return nil, errors.New("the bank says no")
		}
		return json.RawMessage(`{"content":[{"type":"text","text":"paid"}]}`), nil
	})
	pay.Hints = json.RawMessage(`{}`)

	d.boots++
	d.node = boot(d.t, d.Fleet, fmt.Sprint("n", d.boots), doc, func(g *node.Given) {
		g.Runner = func(role company.Role) runner.Runner { return teamAgent{d, role.Runner.Exec.Journal} }
		g.Tools = []tool.Tool{pay}
	})
	d.Until(func() bool { return d.node.held() == 5 })
}

// restart kills the only node, and starts another after some time.
func (d *team) restart(after time.Duration) {
	d.node.twin.Kill()
	d.Advance(after)
	d.start(nil)
}

func (d *team) note(what string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.done = append(d.done, what)
}

// expectDone compares in any order.
func (d *team) expectDone(want ...string) {
	d.t.Helper()
	d.mu.Lock()
	defer d.mu.Unlock()
	if got := slices.Sorted(slices.Values(d.done)); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		d.t.Errorf("the agents have done %q, want %q", got, want)
	}
}

type teamAgent struct {
	*team
	journals bool
}

func (a teamAgent) Traits() runner.Traits {
	return runner.Traits{Resumes: a.journals, Journals: a.journals}
}

func (a teamAgent) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	var mail struct {
		Question string
		Calls    []string
	}
	_ = json.Unmarshal(req.Events[len(req.Events)-1].Data, &mail)
	if req.Resume != nil {
		return runner.Reply{JSON: req.Events[0].Data}, nil
	}
	if mail.Question != "" {
		return a.research(ctx, req, calls, mail.Question)
	}

	a.mu.Lock()
	a.runs++
	a.mu.Unlock()

	results := []any{}
	for _, step := range mail.Calls {
		name, args, _ := strings.Cut(strings.ReplaceAll(step, "NOW", strconv.Itoa(req.Attempt)), " ")
		switch name {
		case "think":
			if _, found := req.Journal.Replay(args); !found {
				a.note("think")
				size, _ := strconv.Atoi(args)
				req.Journal.Record(args, events.TurnStep{Kind: events.StepAnswer, Body: make([]byte, size)})
			}
		case "busy":
			_, _ = runner.Echo{Delay: 2 * time.Minute}.Run(ctx, req, calls)
		default:
			value, err := calls.Call(ctx, "", name, []byte(args))
			if err != nil {
				value, _ = json.Marshal("error: " + err.Error())
			}
			results = append(results, value)
		}
		if a.journals && calls.AwaitsJob() {
			return runner.Reply{}, nil
		}
	}
	reply, err := json.Marshal(results)

	return runner.Reply{JSON: reply}, err
}

func (a teamAgent) research(ctx context.Context, req runner.Request, calls runner.Calls, question string) (runner.Reply, error) {
	verb, number, _ := strings.Cut(question, " ")
	n, _ := strconv.Atoi(number)
	reply := req.Seat + " on " + question

	switch verb {
	case "slow":
		if _, err := (runner.Echo{Delay: time.Duration(n) * time.Second}).Run(ctx, req, calls); err != nil {
			return runner.Reply{}, err
		}
	case "long":
		reply = strings.Repeat("é", n/2)
	case "break":
		panic("the researcher breaks")
	case "fan":
		others := slices.DeleteFunc([]string{"r1", "r2", "r3"}, func(seat string) bool { return seat == req.Seat })
		_, _ = calls.Call(ctx, "", tool.NameAskAll, []byte(questionArgs(others[0]+" fan", others[1]+" fan")))
	}
	a.note(req.Seat + " " + question)

	return runner.Reply{JSON: fmt.Appendf(nil, "%q", reply)}, nil
}

// questionArgs returns the arguments of ask_all. Each question begins with its seat.
func questionArgs(questions ...string) string {
	var args tool.AskAllArgs
	for _, q := range questions {
		to, text, _ := strings.Cut(q, " ")
		args.Questions = append(args.Questions, tool.Question{To: to, Question: text})
	}
	text, _ := json.Marshal(args)

	return string(text)
}

func askAll(questions ...string) string { return "ask_all " + questionArgs(questions...) }

func within(seconds int, call string) string {
	return fmt.Sprintf(`%s,"within":%d}`, strings.TrimSuffix(call, "}"), seconds)
}

// order sends a lead mail in a conversation of its own.
func (d *team) order(lead, id string, calls ...string) {
	d.t.Helper()
	data, _ := json.Marshal(map[string]any{"calls": calls})
	m := events.Mail{
		Handle: lead, Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Conversation: id,
		Sender: "email:" + id + "@c.example", Data: data,
	}
	if _, err := d.Op.Send(d.t.Context(), m); err != nil {
		d.t.Fatal(err)
	}
	d.Advance(time.Second)
}

// result returns the outcome and the reply that end the work on a mail, or "" while it goes on.
func (d *team) result(lead, id string) string {
	for {
		c, done, _ := d.Op.Completed(d.t.Context(), lead, id)
		switch {
		case !done:
			return ""
		case c.Next == "":
			return fmt.Sprint(c.Outcome, " ", string(c.Reply))
		}
		id = c.Next
	}
}

// expect waits for the result, in which * stands for any text.
func (d *team) expect(lead, id, want string) (result string) {
	d.t.Helper()
	d.Until(func() bool {
		result = d.result(lead, id)
		return result != ""
	})
	if !regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(want), `\*`, ".*") + "$").MatchString(result) {
		d.t.Errorf("%s has ended as\n%.2000s, want\n%s", id, result, want)
	}

	return result
}

func (d *team) expectOpen(lead, id string) {
	d.t.Helper()
	if result := d.result(lead, id); result != "" {
		d.t.Fatalf("%s has ended too early: %s", id, result)
	}
}

// openJobs returns the kinds and states of the jobs that have not ended.
func (d *team) openJobs() string {
	d.t.Helper()
	listed := d.graphql(`{jobs(states: [WAITING, READY, RESUMING, STUCK]) {edges {node {kind state}}}}`, ".*")[0]

	return strings.Join(regexp.MustCompile(`[A-Z]{2,}`).FindAllString(listed, -1), " ")
}

func (d *team) expectJobs(want string) {
	d.t.Helper()
	d.Advance(time.Second)
	if got := d.openJobs(); got != want {
		d.t.Fatalf("the open jobs are %q, want %q", got, want)
	}
}
