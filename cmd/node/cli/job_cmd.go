package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

func (c *cli) jobCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "job",
		Short: "work that outlives its turn: sandboxes, questions, approvals and timers",
		Long: `A turn can suspend on a job: a command in a sandbox, a question to a person, a call that
needs approval, a timer, or questions to other seats. Whichever node holds the seat when the
job finishes resumes the agent.`,
		Example: "  tenure job ls --for ada\n  tenure job show ID\n  tenure job approve ID",
	}, append([]*cobra.Command{c.jobListCommand(), c.withSteps(c.jobShowCommand()), c.jobLogsCommand(), c.jobWaitCommand()}, c.jobDecisionCommands()...)...)
}

const (
	jobFields = `id handle kind state queued outcome end why to by decidedAt brief question answer title tool arguments requestedArgumentsText rule result exitCode reply next
  launch placed node owner epoch conversation eventIds created ended`
	jobMarks = ` marks { kind job text }`
	jobWaits = ` due questions { to question replyText failed }`
	jobForge = runFields + ` push { branch startCommit commit publishing pushed } ran retries checkpoint { savedAt skipped continuedFrom }`
	jobQuery = `query($id: ID!) { job(id: $id) { ` + jobFields + jobMarks + jobWaits + ` } }`
	// jobShowQuery makes the node read the record of turns, so commands that poll do not use it.
	jobShowQuery = `query($id: ID!) { job(id: $id) { ` + jobFields + jobMarks + jobWaits + jobForge + ` requester { sender channel user issuer } background { sender senderName message reason totals { used limit text } earlierCalls { at arguments outcome } moreEarlierCalls } } }`
	jobsQuery    = `query($handle: ID, $to: ID, $kind: JobKind, $states: [JobState!], $after: String) {
  jobs(handle: $handle, to: $to, kind: $kind, states: $states, first: 500, after: $after) {
    edges { node { ` + jobFields + jobMarks + jobWaits + runFields + ` } } pageInfo { hasNextPage endCursor }
  }
}`
	jobsBetweenQuery = `query($since: Time, $until: Time, $handle: ID, $to: ID, $kind: JobKind, $states: [JobState!], $after: String) {
  jobs: jobsBetween(since: $since, until: $until, handle: $handle, to: $to, kind: $kind, states: $states, first: 500, after: $after) {
    edges { node { ` + jobFields + jobMarks + jobWaits + runFields + ` } } pageInfo { hasNextPage endCursor }
  }
}`
)

// apiJob is a job that is written as JSON exactly as the node sent it, with its null fields.
type apiJob struct {
	model.Job
	Arguments json.RawMessage `json:"arguments"`
	Reply     json.RawMessage `json:"reply"`
	Epoch     string          `json:"epoch"`
	Ran       *string         `json:"ran"`
	raw       json.RawMessage
	// unfinished is why the work that went on after the job has no reply.
	unfinished error
}

func (j *apiJob) UnmarshalJSON(data []byte) error {
	type fields apiJob
	j.raw = slices.Clone(data)
	return json.Unmarshal(data, (*fields)(j))
}

func (j apiJob) MarshalJSON() ([]byte, error) { return j.raw, nil }

// subject says what the job is about.
func (j apiJob) subject() string {
	switch {
	case j.Kind == model.JobKindTimer:
		return "until " + utc(j.Due)
	case len(j.Questions) > 0:
		return describeQuestions(j.Questions)
	case j.Tool != nil:
		return *j.Tool + " " + string(j.Arguments)
	case j.Question != nil && j.State == model.JobStateWaiting:
		return *j.Question
	}
	return *cmp.Or(j.Brief, j.Question, new(none))
}

func (j apiJob) hasMark(text string) bool {
	return slices.ContainsFunc(j.Marks, func(m *model.JobMark) bool { return m.Text == text })
}

// flags names the kinds of the job's marks, to stand before its subject in a list.
func (j apiJob) flags() string {
	var kinds []string
	for _, m := range j.Marks {
		kinds = append(kinds, string(m.Kind))
	}
	if len(kinds) == 0 {
		return ""
	}
	return "[" + display.Text(strings.Join(slices.Compact(kinds), " ")) + "] "
}

func getJob(ctx context.Context, cl *client.Client, id string) (apiJob, error) {
	return queryJob(ctx, cl, jobQuery, id)
}

func queryJob(ctx context.Context, cl *client.Client, query, id string) (apiJob, error) {
	type answer struct{ Job *apiJob }
	variables := map[string]any{"id": strings.TrimSpace(id)}
	got, unseen, err := askPart[answer](ctx, cl, query, variables)
	if errors.Is(err, client.ErrTooOld) {
		got, unseen, err = askPart[answer](ctx, cl, withoutWaits(query), variables)
	}
	if err := cmp.Or(err, unseen); err != nil {
		return apiJob{}, err
	}
	if got.Job == nil {
		return apiJob{}, fmt.Errorf("there is no job %q; `tenure job ls --all` lists those that are kept (UNKNOWN_JOB)", id)
	}
	return *got.Job, nil
}

func (c *cli) jobListCommand() *cobra.Command {
	var seat, to string
	var all bool
	var within period
	open := []string{"RUNNING", "WAITING", "READY", "RESUMING", "STUCK"}
	kind := word{words: []string{"SANDBOX", "QUESTION", "APPROVAL", "CONVERSATION", "TIMER", "QUESTIONS"}}
	state := word{words: append(open, "ENDED")}
	cmd := withoutArgs(&cobra.Command{
		Use:   "ls",
		Short: "list open jobs, newest first",
		Long: `Lists the jobs that have not ended. With --all, it also lists each seat's newest 100 ended
jobs of the last seven days. FOR is the person who decides. If it shows -, any operator may
decide. ABOUT begins with the job's warnings, such as [SAME_CALL_WAITS]; "tenure job show"
explains them.

A TIMER waits for a time, and QUESTIONS for the answers of other seats. Neither needs a person.

If a job is queued, or its role has sandbox.placement, NODE says where each sandbox runs, or
why the job waits. A queued job has the state RUNNING.

For a job on an issue, ABOUT has the issue's number and title, and PR its pull request. COST is
what all launches have used; ~ marks a figure that is not exact, as while the command runs.
Mail that waits for its seat's concurrency has no job yet. After the table, a line on stderr
counts it for each seat with a running sandbox.

--since and --until select by a job's creation time, and imply --all. For the approvals of jobs
that are no longer kept, use "tenure call ls --since".`,
		Example: "  tenure job ls\n  tenure job ls --for ada --state waiting\n  tenure job ls --seat dev --all -o json\n  tenure job ls --since 2h",
		RunE: c.connected(func(cmd *cobra.Command, cl *client.Client, _ []string) error {
			if err := cmp.Or(validName(cmp.Or(seat, "any")), validName(cmp.Or(to, "any")), within.check()); err != nil {
				return err
			}
			variables := map[string]any{}
			for name, value := range map[string]string{"handle": seat, "to": to, "kind": kind.value} {
				if value != "" {
					variables[name] = value
				}
			}
			if state.value != "" {
				variables["states"] = []string{state.value}
			} else if !all && !within.given() {
				variables["states"] = open
			}
			if within.given() {
				warn(cmd, "a seat keeps only its newest 100 ended jobs, for seven days; `tenure call ls --since` has older approvals")
				within.into(variables)
				return c.listJobs(cmd, cl, jobsBetweenQuery, variables)
			}

			return c.listJobs(cmd, cl, jobsQuery, variables)
		}),
	})

	flags := cmd.Flags()
	flags.StringVar(&seat, "seat", "", "only the jobs of this seat")
	flags.StringVar(&to, "for", "", "only the jobs that this person decides, also as a deputy")
	flags.Var(&kind, "kind", "only jobs of this kind: "+kind.choices())
	flags.Var(&state, "state", "only jobs in this state: "+state.choices())
	flags.BoolVar(&all, "all", false, "include ended jobs")
	within.add(cmd, "jobs that were created")

	complete(cmd, "kind", kind.words)
	complete(cmd, "state", state.words)
	return cmd
}

func (c *cli) listJobs(cmd *cobra.Command, cl *client.Client, query string, variables map[string]any) error {
	jobs := []apiJob{}
	for more := true; more; {
		got, err := ask[struct{ Jobs client.Page[apiJob] }](cmd.Context(), cl, query, variables)
		if errors.Is(err, client.ErrTooOld) {
			got, err = ask[struct{ Jobs client.Page[apiJob] }](cmd.Context(), cl, withoutWaits(query), variables)
		}
		if err != nil {
			return err
		}
		jobs = append(jobs, got.Jobs.Nodes()...)
		more, variables["after"] = got.Jobs.PageInfo.HasNextPage, got.Jobs.PageInfo.EndCursor
	}

	out := c.output(cmd)
	err := withRuns(withNodes(listing[apiJob]{
		whole: map[string]any{"jobs": jobs}, items: jobs,
		header: []string{"ID", "SEAT", "KIND", "STATE", "OUTCOME", "FOR", "CREATED", "ABOUT"},
		row: func(j apiJob) []string {
			outcome := given(j.Outcome)
			if j.End != nil && *j.End != model.JobEndCompleted {
				outcome = given(j.End)
			}
			return []string{display.Text(j.ID), display.Text(j.Handle), string(j.Kind), string(j.State), outcome, given(j.To), ago(&j.Created, c.now()), j.flags() + j.about()}
		},
	})).write(out)
	if err == nil && out.format == formatText {
		warnOfQueuedMail(cmd, cl, jobs, variables["handle"])
	}

	return err
}

func (c *cli) jobShowCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "show ID",
		Short: "show one job",
		Long: `Shows a job in full. For an approval, the arguments are exactly those with which the call
is made; "requested" has the agent's, if the approver changed them. "rule" is the rule that
asked for the approval. While it waits, it also shows who wrote the mail that led to it, that
mail, and the agent's reason. Senders choose their own names.

For a sandbox, "node" is where it runs. A job that is "queued" has no node yet, and "why"
says what it waits for. A job on an issue has its branch and commits, and is "publishing"
from the end of its command until its work is in the pull request. "cost", "tokens" and "ran"
cover all its launches, and "retries" counts those that had to be repeated.

"due" is when a timer fires, or when questions to other seats stop waiting. Each "asked" is one
of those questions, followed by its reply or by why it has none.`,
		Example: "  tenure job show ID\n  tenure job show ID -o json | jq -r .result",
		Args:    oneArg("job id"),
		RunE: c.connected(func(cmd *cobra.Command, cl *client.Client, args []string) error {
			j, err := queryJob(cmd.Context(), cl, jobShowQuery, args[0])
			if err != nil {
				return err
			}
			return c.output(cmd).job(j)
		}),
	}
}

// job prints the fields of a job that apply to it.
func (o output) job(j apiJob) error {
	if o.format != formatText {
		return o.json(j)
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(j.raw, &fields); err != nil {
		return err
	}
	var rows [][]string
	add := func(name, text string) {
		for line := range strings.Lines(text) {
			rows, name = append(rows, []string{name, printableLine(line)}), ""
		}
	}
	for name := range strings.FieldsSeq(jobFields) {
		var text string // stays empty for null
		if json.Unmarshal(fields[name], &text) != nil {
			text = string(fields[name])
		}
		unset := (name == "queued" || name == "placed") && text == "false"
		if name == "why" && j.hasMark(text) || unset {
			continue
		}
		add(strings.TrimSuffix(name, "ArgumentsText"), text) // "requested" keeps the column narrow
	}

	addRepository(add, j.Job)
	addRun(add, j)
	addWait(add, j.Job)
	if r := j.Requester; r != nil {
		add("requester", describeRequester(*r))
	}
	if b := j.Background; b != nil {
		empty := new("")
		add("sender", *cmp.Or(b.Sender, empty))
		add("senderName", *cmp.Or(b.SenderName, empty))
		add("message", *cmp.Or(b.Message, empty))
		add("reason", *cmp.Or(b.Reason, empty))
		if j.Kind == model.JobKindApproval {
			addSoFar(add, b)
		}
	}
	for _, m := range j.Marks {
		rows = append(rows, []string{"mark", printableLine(m.Text)})
	}
	return o.table(nil, rows)
}

// addRepository adds the rows of a job that works on an issue.
func addRepository(add func(name, value string), j model.Job) {
	add("issue", *cmp.Or(j.IssueURL, new("")))
	add("issueTitle", *cmp.Or(j.IssueTitle, new("")))
	add("pullRequest", *cmp.Or(j.PullRequestURL, new("")))
	p := j.Push
	if p == nil {
		return
	}

	add("branch", p.Branch)
	add("startCommit", p.StartCommit)
	switch {
	case p.Commit == nil:
	case p.Pushed:
		add("commit", *p.Commit+" (pushed)")
	default:
		add("commit", *p.Commit+" (push not confirmed)")
	}
	if p.Publishing {
		add("publishing", "true")
	}
}

// describeRequester quotes each value, since senders and sites choose them.
func describeRequester(r model.Requester) string {
	parts := []string{"not verified"}
	if r.User != nil && r.Issuer != nil {
		parts[0] = fmt.Sprintf("user %q, verified by %q", *r.User, *r.Issuer)
	}
	if r.Channel != nil {
		parts = append(parts, fmt.Sprintf("channel %q", *r.Channel))
	}
	if r.Sender != nil {
		parts = append(parts, fmt.Sprintf("sender %q", *r.Sender))
	}
	return strings.Join(parts, ", ")
}

// printableLine keeps a line of a job's text from controlling the terminal.
func printableLine(line string) string {
	return display.Text(strings.ReplaceAll(strings.TrimRight(line, "\r\n"), "\t", "    "))
}

// addSoFar adds the rows by which an approver notices an amount that was split.
func addSoFar(add func(name, value string), b *model.JobBackground) {
	if b.Totals == nil {
		add("total", unknown)
	}
	for _, total := range b.Totals {
		add("total", total.Text)
	}

	switch {
	case b.EarlierCalls == nil:
		add("earlier", "the list of this conversation's calls is not available")
	case b.MoreEarlierCalls:
		add("earlier", "this list may be incomplete")
	}
	for _, call := range b.EarlierCalls {
		add("earlier", utc(&call.At)+" "+call.Outcome+" "+*cmp.Or(call.Arguments, new("")))
	}
}
