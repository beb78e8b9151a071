package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/mail/explain"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

const explainTurnQuery = `query($handle: ID!, $id: ID!) {
  explainTurn(handle: $handle, eventId: $id) {
    mail { handle id sender actor source conversation sent text }
    turns {
      handle eventId parent usd outcome why job { id kind tool state outcome to by decidedAt queued due }
      attempts {
        node epoch movedFrom moveReason began revision version models outcome error diverged ownToolUses
        calls { tool arguments outcome error approved approvedBy requested approval { job by at revision access changed } }
      }
    }
    cost { tokens unpricedTokens usd complete }
    answer { outcome text to delivery why }
    gaps
  }
}`

func (c *cli) turnExplainCommand() *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "explain HANDLE MAIL_ID",
		Short: "who asked, what ran, who approved, what it cost, and where the answer went",
		Long: `Follows the work that a mail belongs to across seats, jobs and moves, and says what is no
longer on record. Of work that has not ended, it says what it waits for, and until when.
Each turn is indented below the one that caused it, and has its own cost. At most 50 turns
are listed, and the total covers the others too. With --file, the answer comes from an export
and needs no node.`,
		Example: "  tenure turn explain writer order-4711\n  tenure turn explain writer order-4711 --file history.jsonl -o json",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return exitcode.Usagef("write the seat's handle and the mail's id; `tenure turn ls` lists both")
			}
			if err := events.ValidHandle(args[0]); err != nil {
				return exitcode.Usagef("%w", err)
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.nodeOrExport(cmd, file, func(ctx context.Context, cl *client.Client) error {
				return c.explainTurn(ctx, cmd, cl, args[0], args[1])
			})
		},
	}
	cmd.Flags().StringVarP(&file, "file", "f", "", "answer from this export, - for stdin, instead of a live node")
	return cmd
}

func (c *cli) explainTurn(ctx context.Context, cmd *cobra.Command, cl *client.Client, handle, id string) error {
	type answer struct{ ExplainTurn *explain.TurnExplanation }
	variables := map[string]any{"handle": handle, "id": id}
	got, unseen, err := askPart[answer](ctx, cl, explainTurnQuery, variables)
	if errors.Is(err, client.ErrTooOld) { // a node of the release before journals and timers
		older := strings.NewReplacer(" diverged", "", " parent usd", "", " due", "").Replace(explainTurnQuery)
		got, unseen, err = askPart[answer](ctx, cl, older, variables)
	}
	if err = cmp.Or(err, unseen); err != nil {
		return err
	}
	x := got.ExplainTurn
	var wait *outcome.Wait
	if x == nil || x.Answer.Outcome == nil {
		wait = askWait(ctx, cl, handle, id, true)
	}
	switch {
	case x == nil && wait != nil:
		return fmt.Errorf("%s has no record of a turn on the mail %s. %s", handle, display.Text(id), waitLine(*wait))
	case x == nil:
		return fmt.Errorf("%s has no record of the mail %s: no turn has left one yet, or its records have expired or were erased; `tenure turn ls %[1]s` lists the records", handle, display.Text(id))
	}

	out := c.output(cmd)
	if out.format != formatText {
		return out.json(struct {
			*explain.TurnExplanation
			Waiting *outcome.Wait `json:"waiting,omitempty"`
		}{x, wait})
	}
	rows := explanationRows(*x)
	if wait != nil {
		rows = append(rows, []string{"waiting", waitLine(*wait)})
	}

	return out.table(nil, rows)
}

// maxIndent keeps a long exchange between seats on the screen.
const maxIndent = 8

func explanationRows(x explain.TurnExplanation) [][]string {
	rows := [][]string{{"asked", askedBy(x.Mail)}}
	if x.Mail.Text != nil {
		rows = append(rows, []string{"mail", quoted(*x.Mail.Text)})
	}
	for i, depth := range depths(x.Turns) {
		own := turnRows(x.Turns[i])
		if usd := x.Turns[i].USD; usd != nil && *usd > 0 && len(x.Turns) > 1 {
			own = append(own, []string{"  cost", exactDollars(*usd)})
		}
		for _, row := range own {
			rows = append(rows, []string{row[0], strings.Repeat("  ", min(depth, maxIndent)) + row[1]})
		}
	}
	rows = append(rows, []string{"cost", explainedCost(x.Cost)}, []string{"answer", explainedAnswer(x.Answer)})
	for _, gap := range x.Gaps {
		rows = append(rows, []string{"unknown", display.Text(gap)})
	}
	return rows
}

// depths returns how far each turn is indented. A seat that goes on with its own work stays where it was.
func depths(turns []explain.ExplainedTurn) []int {
	depths := make([]int, len(turns))
	for i, t := range turns {
		parent := slices.IndexFunc(turns[:i], func(p explain.ExplainedTurn) bool { return t.Parent != nil && p.EventID == *t.Parent })
		if parent < 0 {
			continue
		}
		depths[i] = depths[parent]
		if turns[parent].Handle != t.Handle {
			depths[i]++
		}
	}

	return depths
}

// quoted shows the beginning of somebody's words, on one line and apart from ours.
func quoted(s string) string {
	return strconv.Quote(shorten.FitRunes(strings.Join(strings.Fields(s), " "), 100))
}

// phrases are the parts of one line.
type phrases []string

// add adds a phrase about a name, unless there is none. A name with a space could pass for further phrases, so it is quoted.
func (p *phrases) add(format string, name *string) {
	if name == nil {
		return
	}
	shown := display.Text(*name)
	if strings.Contains(*name, " ") {
		shown = strconv.Quote(*name)
	}
	*p = append(*p, fmt.Sprintf(format, shown))
}

// quote adds a phrase about a text, unless there is none.
func (p *phrases) quote(format string, text *string) {
	if text != nil {
		*p = append(*p, fmt.Sprintf(format, quoted(*text)))
	}
}

func (p phrases) String() string { return strings.Join(p, ", ") }

func askedBy(m explain.ExplainedMail) string {
	var p phrases
	p.add("by %s", m.Sender)
	p.add("from %s", m.Source)
	p.add("with the token %s", m.Actor)
	if len(p) == 0 {
		p = append(p, "by somebody who is not on record")
	}
	p.add("in the conversation %s", m.Conversation)
	if m.Sent != nil {
		p = append(p, "at "+wallTime(m.Sent))
	}
	return p.String()
}

func turnRows(t explain.ExplainedTurn) (rows [][]string) {
	seat := display.Text(t.Handle)
	ended := phrases{display.Text(*cmp.Or(t.Outcome, new("no end is on record")))}
	ended.quote("%s", t.Why)
	if len(t.Attempts) == 0 {
		if t.Outcome == nil {
			ended = phrases{"no turn is on record: the mail waits, or its records are gone"}
		}
		rows = append(rows, []string{"turn", seat + ": " + ended.String()})
	}
	for i, a := range t.Attempts {
		if a.MovedFrom != nil {
			to := "to " + known(a.Node)
			if a.Node != nil && *a.Node == *a.MovedFrom {
				to = "and back"
			}
			rows = append(rows, []string{"moved", fmt.Sprintf("%s from %s %s (%s)", seat, known(a.MovedFrom), to, known(a.MoveReason))})
		}
		how := ended
		if i < len(t.Attempts)-1 || t.Outcome == nil {
			how = phrases{display.Text(*cmp.Or(a.Outcome, new("no end is on record")))}
			how.quote("%s", a.Error)
		}
		rows = append(rows, []string{"turn", ranOn(seat, a) + ": " + how.String()})
		if a.Diverged != nil {
			rows = append(rows, []string{"  diverged", display.Text(*a.Diverged)})
		}
		for _, call := range a.Calls {
			rows = append(rows, []string{"  call", explainedCall(call)})
		}
		if a.OwnToolUses > 0 {
			rows = append(rows, []string{"  call", "its own tools, " + display.Count(a.OwnToolUses, "time")})
		}
	}
	if t.Job != nil {
		rows = append(rows, []string{"  job", explainedJob(*t.Job)})
	}
	return rows
}

func ranOn(seat string, a explain.ExplainedAttempt) string {
	p := phrases{seat + " on " + known(a.Node), fmt.Sprint("epoch ", a.Epoch), "revision " + known(a.Revision)}
	p.add("version %s", a.Version)
	for _, model := range a.Models {
		p.add("model %s", &model)
	}
	return p.String()
}

// explainedCall puts the arguments last, since an outsider may have chosen them.
func explainedCall(c explain.ExplainedCall) string {
	var p phrases
	p.add("%s", &c.Tool)
	p[0] += ": " + display.Text(c.Outcome)
	if p.add("approved by %s", c.ApprovedBy); c.Approved && c.ApprovedBy == nil {
		p = append(p, "approved by somebody who is no longer on record")
	}
	if c.Approval != nil {
		p = append(p, explainedApproval(*c.Approval, c.Requested != nil)...)
	}

	p.quote("%s", c.Error)
	if c.Arguments != nil {
		p = append(p, "with "+brief(*c.Arguments))
	}
	if c.Requested != nil {
		p = append(p, "changed from "+brief(*c.Requested))
	}
	return p.String()
}

// explainedApproval follows the approver's name. changeShown says that the line has the agent's arguments too.
func explainedApproval(a explain.Approval, changeShown bool) (p phrases) {
	if a.At != nil {
		p = append(p, "at "+wallTime(a.At))
	}
	if a.Revision != nil {
		p.add("with the role %s in revision "+known(a.Revision), a.Access)
	}
	if a.Changed && !changeShown {
		p = append(p, "after changing the arguments")
	}
	return p
}

func explainedJob(j explain.ExplainedJob) string {
	var p phrases
	p.add("%s", &j.ID)
	p.add("%s", j.Kind)
	if j.Tool != nil {
		p[len(p)-1] += " of " + display.Text(*j.Tool)
	}
	if j.Queued {
		return p.String() + ": queued; `tenure job show` says why"
	}

	var how phrases
	how.add("%s", cmp.Or(j.Outcome, j.State, new("unknown")))
	by := "decided by %s"
	if j.Kind != nil && *j.Kind == string(events.JobConversation) {
		by = "taken by %s"
	}
	how.add(by, j.By)

	if j.DecidedAt != nil {
		how = append(how, "at "+wallTime(j.DecidedAt))
	}
	if j.State != nil && *j.State == string(events.JobWaiting) {
		how[0] += " " + awaited(j)
	}
	if j.State != nil && *j.State == string(events.JobStuck) {
		return p.String() + ": " + how.String() + "; it is stuck, and `tenure job show` says why"
	}

	return p.String() + ": " + how.String()
}

// awaited says what a job waits for, as text to put after the word "waiting".
func awaited(j explain.ExplainedJob) string {
	switch kind := events.JobKind(*cmp.Or(j.Kind, new(""))); {
	case kind == events.JobTimer:
		return "until " + wallTime(j.Due)
	case kind == events.JobQuestions && j.Due != nil:
		return "for the answers, at most until " + wallTime(j.Due)
	case kind == events.JobQuestions:
		return "for the answers"
	}

	return "for " + display.Text(*cmp.Or(j.To, new("an operator")))
}

func exactDollars(usd float64) string { return "$" + strconv.FormatFloat(usd, 'f', -1, 64) }

func explainedCost(c explain.ExplainedCost) string {
	var p phrases
	if c.Tokens > 0 {
		p = append(p, display.Count(uint64(c.Tokens), "token"))
	}
	if c.USD > 0 {
		p = append(p, exactDollars(c.USD))
	}
	if c.UnpricedTokens > 0 {
		p = append(p, fmt.Sprintf("no price for %d of the tokens", c.UnpricedTokens))
	}
	switch {
	case len(p) == 0 && c.Complete:
		return "none was reported"
	case len(p) == 0:
		return "unknown"
	case c.Complete:
		return p.String()
	}

	return p.String() + "; some usage is missing or estimated"
}

func explainedAnswer(a explain.ExplainedAnswer) string {
	if a.To != nil {
		address, _, _ := strings.Cut(*a.To, " ") // one of e-mail goes on with its thread
		a.To = &address
	}
	var p phrases
	switch {
	case a.Outcome == nil:
		p = append(p, "none is on record yet")
		p.add("to be posted to %s", a.To)
		return p.String()
	case *a.Outcome != string(events.OutcomeDone):
		p.add("none: the work's outcome is %s", a.Outcome)
	case a.Delivery != nil && *a.Delivery == explain.Silent:
		return "none: the agent chose to send nothing"
	case a.Text == nil:
		p = append(p, "no reply is on record")
	default:
		p.quote("%s", a.Text)
	}
	switch delivery := *cmp.Or(a.Delivery, new("")); {
	case delivery == explain.Posted && *a.Outcome != string(events.OutcomeDone):
		p.add("an apology was posted to %s", a.To)
	case delivery == explain.Posted:
		p.add("posted to %s", a.To)
	case delivery == explain.PostFailed:
		p.add("not posted to %s", a.To)
		p.quote("%s", a.Why)
	case a.To != nil:
		p.add("not known to have reached %s", a.To)
	default:
		p = append(p, "no post is on record")
	}
	return p.String()
}
