package graph_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/mail/flags"
)

// rehearseAs sends a mutation to an API whose holder answers with these states in turn, and returns what that was asked.
func rehearseAs(t *testing.T, role, arguments string, states ...rehearsal.State) (answer string, asked []rehearsal.Request) {
	_, deps := withRevisions(t, role)
	deps.Rehearsals = func(context.Context, string) (func(context.Context, rehearsal.Request) (rehearsal.Report, error), error) {
		return func(_ context.Context, q rehearsal.Request) (rehearsal.Report, error) {
			asked = append(asked, q)
			return rehearsal.Report{State: states[min(len(asked), len(states))-1]}, nil
		}, nil
	}
	answer = post(graph.New(deps), request(`mutation {rehearseTurn(handle: "support" eventId: "m" id: "x" `+arguments+`) {state}}`, nil)).Raw
	return answer, asked
}

// withoutHolder returns an API that can plan rehearsals, and runs none.
func withoutHolder(t *testing.T, role string) graph.Deps {
	_, deps := withRevisions(t, role)
	deps.Rehearsals = func(context.Context, string) (func(context.Context, rehearsal.Request) (rehearsal.Report, error), error) {
		return nil, context.Canceled
	}
	return deps
}

func TestWhoMayRehearseWhichDraft(t *testing.T) {
	drafts := map[string]string{"none": "", "prompt": `draft: {prompt: "new"}`, "company": `draft: {company: "roles: []"}`}
	for role, allowed := range map[string]string{
		"admin": "none prompt company", "operate": "none prompt", "decide": "none prompt", "read": "", "send": "", "operate seats=hidden": "",
	} {
		for name, draft := range drafts {
			got, asked := rehearseAs(t, role, draft, rehearsal.Done)
			if may := strings.Contains(allowed, name); may != (len(asked) > 0) || may == strings.Contains(got, "FORBIDDEN") {
				t.Errorf("%s with the draft %s: %s", role, name, got)
			}
		}
	}
}

func TestOnlyEditorsRehearseAnotherSeatsPrompt(t *testing.T) {
	for _, role := range []string{"operate", "decide"} {
		deps := withoutHolder(t, role)
		got := post(graph.New(deps), request(`{rehearsalPlan(handle: "hidden" draft: {prompt: "new"}) {parallel}}`, nil)).Raw
		if !strings.Contains(got, "FORBIDDEN") {
			t.Errorf("%s: %s", role, got)
		}
	}
}

func TestWhoRehearsesASeatThatSheDoesNotEdit(t *testing.T) {
	const (
		plan    = `{rehearsalPlan(handle: "hidden") {parallel}}`
		turn    = `mutation {rehearseTurn(handle: "hidden" eventId: "m" id: "x") {state}}`
		message = `mutation {rehearseMessage(handle: "hidden" text: "Hi" id: "x") {state}}`
		apply   = `mutation {applyPrompt(handle: "hidden" prompt: "new" reason: "r") {revision}}`
	)
	for _, c := range []struct {
		role, want string
		queries    []string
	}{
		{"decide", "prompt_editors", []string{plan, turn, message}},
		{"read", "prompt_editors", []string{plan}},
		{"read", "needs a token with the role", []string{turn, message, apply}},
		{"operate seats=support", "is limited to the seats", []string{plan, turn, message, apply}},
	} {
		for _, query := range c.queries {
			if got := post(graph.New(withoutHolder(t, c.role)), request(query, nil)); got.code() != "FORBIDDEN" || !strings.Contains(got.Raw, c.want) {
				t.Errorf("%s asks %s: %s", c.role, query, got.Raw)
			}
		}
	}
}

// The resolver checks the seat too. Here it would only say that this API cannot rehearse, so each refusal is the rule's.
func TestAPlanIsRefusedBeforeItsResolverRuns(t *testing.T) {
	for _, c := range []struct{ role, handle, want string }{
		{"decide seats=support", "support", "only running nodes"},
		{"operate seats=support", "hidden", "is limited to the seats"},
		{"operate seats=gone", "gone", "the company has no seat"},
		{"send seats=support", "support", "FORBIDDEN"},
	} {
		_, deps := withRevisions(t, c.role)
		got := post(graph.New(deps), request(`{rehearsalPlan(handle: "`+c.handle+`") {parallel}}`, nil)).Raw
		if !strings.Contains(got, c.want) {
			t.Errorf("%s asks for %s: %s", c.role, c.handle, got)
		}
	}
}

func TestLiveReadsNeedAnOperator(t *testing.T) {
	for role, want := range map[string]string{"decide": "FORBIDDEN", "operate": "DONE"} {
		if got, _ := rehearseAs(t, role, "liveReads: true", rehearsal.Done); !strings.Contains(got, want) {
			t.Errorf("%s: %s", role, got)
		}
	}
}

func TestADraftInAVariableHasExactlyOneKey(t *testing.T) {
	for _, draft := range []map[string]any{{}, {"prompt": nil}, {"company": nil}, {"prompt": "a", "company": "b"}} {
		deps := withoutHolder(t, "admin")
		query := request(`query($d: Draft) {rehearsalPlan(handle: "support" draft: $d) {parallel}}`, map[string]any{"d": draft})
		if got := post(graph.New(deps), query).Raw; !strings.Contains(got, "BAD_REQUEST") {
			t.Errorf("%v: %s", draft, got)
		}
	}
}

func TestOnlyTheFirstQuestionToTheHolderHasTheDraft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got, asked := rehearseAs(t, "admin", "", rehearsal.Running, rehearsal.Running, rehearsal.Done)
		if !strings.Contains(got, "DONE") || len(asked) != 3 || asked[0].Work == nil || asked[2].Work != nil || asked[2].Key != asked[0].Key {
			t.Errorf("%s after %+v", got, asked)
		}
		for _, state := range []rehearsal.State{rehearsal.Running, rehearsal.NotBegun} {
			began := time.Now()
			got, asked := rehearseAs(t, "admin", "", state)
			if took := time.Since(began); !strings.Contains(got, "RUNNING") || took < 100*time.Millisecond || len(asked) > 30 {
				t.Errorf("while the holder says %q: %s after %v and %d questions", state, got, took, len(asked))
			}
		}
	})
}

func TestBadDraftsAreRefused(t *testing.T) {
	for _, draft := range []string{`{prompt: " "}`, `{company: ""}`, fmt.Sprintf(`{prompt: %q}`, strings.Repeat("<", 50<<10)), `{prompt: null}`, `{prompt: "a", company: "b"}`} {
		if got, asked := rehearseAs(t, "admin", "draft: "+draft, rehearsal.Done); len(asked) > 0 || !strings.Contains(got, `"errors"`) || strings.Contains(got, "INTERNAL") {
			t.Errorf("%.40s: %.300s", draft, got)
		}
	}
}

func TestASilentHolderIsReportedBeforeAClientGivesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, deps := withRevisions(t, "admin")
		deps.Rehearsals = func(context.Context, string) (func(context.Context, rehearsal.Request) (rehearsal.Report, error), error) {
			return func(ctx context.Context, _ rehearsal.Request) (rehearsal.Report, error) {
				<-ctx.Done()
				return rehearsal.Report{}, ctx.Err()
			}, nil
		}
		began := time.Now()
		got := post(graph.New(deps), request(`mutation {rehearseTurn(handle: "support" eventId: "m" id: "x") {state}}`, nil)).Raw
		if !strings.Contains(got, "HOLDER_UNAVAILABLE") || time.Since(began) > 15*time.Second {
			t.Errorf("after %v: %s", time.Since(began), got)
		}
	})
}

// atModelDesk is atDesk with a model on the seat ada, whose holder ends each rehearsal at once and names its key.
func atModelDesk(t *testing.T, name string, test func(*desk)) {
	atDesk(t, name, "admin", func(d *desk) {
		c, err := company.Parse("", []byte("company: {name: Acme}\nroles: [{handle: ada, runner: {model: {prompt: Help.}}}, {handle: bob, runner: {echo: {}}}]"))
		if err != nil {
			d.t.Fatal(err)
		}
		d.w.company = &c
		d.deps.Rehearsals = func(context.Context, string) (func(context.Context, rehearsal.Request) (rehearsal.Report, error), error) {
			return func(_ context.Context, q rehearsal.Request) (rehearsal.Report, error) {
				return rehearsal.Report{State: rehearsal.Done, Why: q.Key}, nil
			}, nil
		}
		test(d)
	})
}

func planOf(arguments string) string {
	return `{rehearsalPlan(handle: "ada" ` + arguments + `) {problems {message} turns {eventId}}}`
}

func TestBadRehearsalsAreRefused(t *testing.T) {
	message := func(text string, earlier ...string) string {
		return fmt.Sprintf(`mutation {rehearseMessage(handle: "ada" id: "x" text: %q earlier: [%s]) {state}}`, text, strings.Join(earlier, " "))
	}
	turn := func(handle, mail, id string) string {
		return fmt.Sprintf(`mutation {rehearseTurn(handle: %q eventId: %q id: %q) {state}}`, handle, mail, id)
	}
	const exchange = `{text: "a" reply: "b"} `
	long := strings.Repeat("<", 50<<10) // six times that as JSON
	atModelDesk(t, "arguments", func(d *desk) {
		for query, want := range map[string]string{
			message(" "):                                "write a message of 1 to 65536 bytes",
			message(strings.Repeat("x", 64<<10+1)):      "write a message of 1 to 65536 bytes",
			message("Hi", strings.Repeat(exchange, 50)): "DONE",
			message("Hi", strings.Repeat(exchange, 51)): "at most 50 exchanges",
			message(long):                               "the limit is 245760",
			turn("ada", "", "x"):                        "eventId: 0 bytes",
			turn("ada", "m", strings.Repeat("x", 257)):  "id: 257 bytes",
			turn("nobody", "m", "x"):                    "has no seat",
			planOf(`draft: {prompt: "` + long + `"}`):   "the limit is 245760",
			planOf("last: 0"):                           "from 1 to 1000",
			planOf("last: 1001"):                        "from 1 to 1000",
			planOf(`conversation: " c"`):                "remove the spaces",
			planOf(`draft: {company: "roles: 1"}`):      `"problems":\[{"message".*"turns":\[\]`,
			planOf("flagged: true"):                     "does not have the flags",
			`{rehearsalPlan(handle: "bob") {parallel}}`: `"errors".*not a model`,
		} {
			d.want(query, want)
		}
	})
	atModelDesk(t, "a replay", func(d *desk) {
		d.deps.Records = nil
		d.want(planOf(""), "UNAVAILABLE")
		d.deps.Rehearsals = nil
		d.want(turn("ada", "m", "x"), "only running nodes")
	})
}

func TestNobodyFetchesTheReportOfAnotherRehearsal(t *testing.T) {
	atModelDesk(t, "keys", func(d *desk) {
		keys := map[string]bool{}
		for _, c := range [][4]string{{"ann", "ada", "m", "x"}, {"uma", "ada", "m", "x"}, {"ann", "bob", "m", "x"}, {"ann", "ada", "n", "x"}, {"ann", "ada", "m", "y"}} {
			d.deps.Tokens = tokens(d.t, c[0]+":"+annsToken+" admin")
			key := d.want(fmt.Sprintf(`mutation {rehearseTurn(handle: %q eventId: %q id: %q) {why}}`, c[1], c[2], c[3]), `"why":"(.+)"`)
			if keys[key] {
				d.t.Errorf("%q has the key of another", c)
			}
			keys[key] = true
		}
	})
}

// countedJobs counts the jobs that are read.
type countedJobs struct {
	*deskJobs
	reads int
}

func (c *countedJobs) Get(ctx context.Context, handle, id string) (job.Record, error) {
	c.reads++
	return c.deskJobs.Get(ctx, handle, id)
}

// flagResult adds a job that the turn on a mail has asked for, and a bad mark on the reply to its result.
func (d *desk) flagResult(key, asking string) (_ *job.Record, result string) {
	j := &job.Record{Key: events.RowKey(asking), Mail: []events.JobMail{{EventIDs: []string{asking}}}}
	d.jobs.all = append(d.jobs.all, j)
	mark := flags.Flag{Reply: flags.Reply{Seat: "ada", Conversation: key, Mail: job.FinishedID(j.ID())}, Kind: flags.Bad, At: start}
	if err := d.deps.Flags.Set(d.t.Context(), mark, func(context.Context) (bool, error) { return true, nil }); err != nil {
		d.t.Fatal(err)
	}
	return j, mark.Mail
}

func TestAPlanOfFlaggedTurns(t *testing.T) {
	turns := func(ids ...string) string {
		return `"turns":\[{"eventId":"` + strings.Join(ids, `"},{"eventId":"`) + `"}\]`
	}
	atModelDesk(t, "the turn that asked for the job", func(d *desk) {
		d.keepFlags()
		j, result := d.flagResult("c", "asks")
		plan := planOf("flagged: true")
		d.want(plan, turns(result, "asks"))
		j.Mail[0].EventIDs = nil
		d.want(plan, turns(result))
		d.jobs.gone = j.ID()
		d.want(plan, turns(result))
		d.jobs.getErr = events.ErrUnavailable
		d.want(plan, "UNAVAILABLE")
		d.deps.Jobs = nil
		d.want(plan, turns(result))
		d.records.err = events.ErrUnavailable
		d.want(plan, "UNAVAILABLE")
	})
	atModelDesk(t, "one visitor does not take every place", func(d *desk) {
		d.keepFlags()
		_, ofKim := d.flagResult("kim", "k")
		d.flagResult("greedy", "g1")
		_, newest := d.flagResult("greedy", "g2")
		d.deps.Jobs = nil
		d.want(planOf("flagged: true last: 2"), turns(newest, ofKim))
	})
	atModelDesk(t, "few jobs are read", func(d *desk) {
		d.keepFlags()
		_, ofC := d.flagResult("c", "in-c")
		d.flagResult("d", "in-d")
		j, newest := d.flagResult("e", "in-e")
		for arguments, want := range map[string]string{"last: 1": turns(newest), `conversation: "c"`: turns(ofC, "in-c")} {
			jobs := &countedJobs{deskJobs: d.jobs}
			d.deps.Jobs = jobs
			d.want(planOf("flagged: true "+arguments), want)
			if jobs.reads != 1 {
				d.t.Errorf("%s: %d jobs were read", arguments, jobs.reads)
			}
		}
		jobs := &countedJobs{deskJobs: d.jobs}
		d.deps.Jobs, j.Mail[0].EventIDs = jobs, []string{newest} // a chain without an end
		d.want(planOf("flagged: true last: 1"), turns(newest))
		if jobs.reads != 8 {
			d.t.Errorf("%d jobs of one piece of work were read", jobs.reads)
		}
	})
}

func TestWhatRehearsalsPromptsAndFlagsCost(t *testing.T) {
	for _, c := range []struct {
		operation, field string
		times            int
	}{
		{"query", `rehearsalPlan(handle: "ada") {parallel}`, 6},
		{"query", `editablePrompts {handle}`, 21},
		{"query", `editablePrompts {prompt}`, 6},
		{"query", `flaggedConversations(first: 1) {edges {cursor}}`, 3},
		{"query", `findConversations(first: 100) {edges {node {` + repeated("f%d: flags {kind} ", 100) + `}}}`, 1},
		{"mutation", `applyPrompt(handle: "ada" prompt: "p" reason: "r") {revision}`, 6},
		{"mutation", `rehearseTurn(handle: "ada" eventId: "m" id: "x") {state}`, 100},
		{"mutation", `rehearseMessage(handle: "ada" text: "Hi" id: "x") {state}`, 100},
	} {
		if got := ask(t, newWorld(), c.operation+" {"+repeated("a%d: "+c.field+" ", c.times)+"}", nil); !strings.Contains(got.Raw, "points") {
			t.Errorf("%d times %.60s: %.200s", c.times, c.field, got.Raw)
		}
	}
}

func TestWhoMayRehearseAsAUser(t *testing.T) {
	holder := func(context.Context, rehearsal.Request) (rehearsal.Report, error) {
		return rehearsal.Report{State: rehearsal.Done, After: &rehearsal.Run{}}, nil
	}
	for _, c := range []struct{ role, arguments, want string }{
		{"decide", `user: "53"`, "FORBIDDEN"}, // although she edits the prompt
		{"read", `user: "53"`, "FORBIDDEN"},
		{"operate seats=hidden", `user: "53"`, "FORBIDDEN"},
		{"operate", `user: "53" liveReads: true`, "FORBIDDEN"},
		{"operate", `user: "53"`, "DONE"},
		{"admin", `user: "53" liveReads: true`, "DONE"},
		{"admin", `user: ""`, "BAD_REQUEST"},
		{"admin", `user: "` + strings.Repeat("/", 43) + `"`, "BAD_REQUEST"}, // 129 bytes when escaped
	} {
		_, deps := withRevisions(t, c.role)
		deps.Rehearsals = func(context.Context, string) (func(context.Context, rehearsal.Request) (rehearsal.Report, error), error) {
			return holder, nil
		}
		query := `mutation {rehearseUserMessage(handle: "support" text: "Hi" id: "x" ` + c.arguments + `) {state approximate}}`
		if got := post(graph.New(deps), request(query, nil)).Raw; !strings.Contains(got, c.want) {
			t.Errorf("%s with %s: %s", c.role, c.arguments, got)
		}
	}
}
