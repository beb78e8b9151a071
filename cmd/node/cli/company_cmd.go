package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) companyCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "company",
		Short: "the company file: who works there, and how it changes",
		Long: `The company file says which seats there are, which nodes may run each of them, and
what the seat's agent is. Each version that you apply becomes a revision in the log, from
which every node reads it.`,
		Example: "  tenure company validate company.yaml\n  tenure company diff company.yaml\n  tenure company apply company.yaml --reason 'a second writer'",
	}, c.companyValidateCommand(), c.companyDiffCommand(), c.companyApplyCommand(), c.companyShowCommand(), c.companyRevisionsCommand(),
		companySchemaCommand(), c.companyImportCommand())
}

// readDocument reads a company file, or stdin for "-".
func readDocument(cmd *cobra.Command, path string) (name string, doc []byte, err error) {
	return readWhole(cmd, "company file", path, company.MaxDocument)
}

// judged is a document's problems as they are printed.
type judged struct {
	File     string           `json:"file"`
	Company  string           `json:"company,omitempty"`
	Seats    int              `json:"seats"`
	Humans   int              `json:"humans"`
	Problems []*model.Problem `json:"problems"`
	Warnings []*model.Problem `json:"warnings,omitempty"`
}

const problemFields = `path line column message fix`

// sayProblem is file:line:column: path: message; fix.
func sayProblem(p *model.Problem, file string) string {
	shown := company.Problem{Source: display.Text(file), Path: display.Text(p.Path), Message: display.Text(p.Message)}
	if p.Line != nil && p.Column != nil {
		shown.Line, shown.Column = *p.Line, *p.Column
	}
	if p.Fix != nil {
		shown.Fix = display.Text(*p.Fix)
	}
	return shown.String()
}

// problemsOf puts what is wrong with a document into the API's form; nil when
// err is about something else.
func problemsOf(err error) []*model.Problem {
	var out []*model.Problem
	for _, p := range roster.ProblemsOf(err) {
		one := &model.Problem{Path: p.Path, Message: p.Message}
		if p.Line > 0 {
			one.Line, one.Column = &p.Line, &p.Column
		}
		if p.Fix != "" {
			one.Fix = &p.Fix
		}
		out = append(out, one)
	}
	return out
}

// printWarnings prints a document's warnings and returns them.
func printWarnings(cmd *cobra.Command, file string, doc []byte) []*model.Problem {
	warnings := problemsOf(company.Warnings(file, doc))
	for _, w := range warnings {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", sayProblem(w, file))
	}
	return warnings
}

// badDocument is how a command ends that was given one with problems.
func badDocument(file string, problems []*model.Problem) error {
	lines := make([]string, len(problems))
	for i, p := range problems {
		lines[i] = sayProblem(p, file)
	}
	return &exitcode.Error{Code: exitcode.BadConfig, Err: errors.New(strings.Join(lines, "\n"))}
}

func (c *cli) companyValidateCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "validate FILE",
		Short: "check a company file, without a node",
		Long: `Reads a company file (- is stdin) and lists everything that is wrong with it, with
line and column and what to write instead. No node is asked. Exit code 0 when it
is fine, 78 when it is not.`,
		Example: "  tenure company validate company.yaml\n  cat company.yaml | tenure company validate - -o json",
		Args:    oneArg("company file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			name, doc, err := readDocument(cmd, args[0])
			if err != nil {
				return err
			}
			acme, _, wrong := roster.Pack(name, doc)
			agents := len(acme.AgentSeats())
			j := judged{File: name, Company: acme.Name, Seats: agents, Humans: len(acme.Roles) - agents, Problems: []*model.Problem{}}
			if problems := problemsOf(wrong); problems != nil {
				j = judged{File: name, Problems: problems}
			} else if wrong != nil {
				return wrong
			}
			j.Warnings = printWarnings(cmd, name, doc)
			out := c.output(cmd)
			switch {
			case out.format != formatText:
				err = out.json(j)
			case len(j.Problems) == 0:
				err = out.table(nil, [][]string{{"company", display.Text(j.Company)}, {"seats", fmt.Sprint(j.Seats)}, {"humans", fmt.Sprint(j.Humans)}})
			}
			if err == nil && len(j.Problems) > 0 {
				err = badDocument(name, j.Problems)
			}
			return err
		},
	}
}

const applyMutation = `mutation($document: String!, $expected: Int, $dry: Boolean, $reason: String!) {
  applyCompany(document: $document, expectedRevision: $expected, dryRun: $dry, reason: $reason) {
    ` + applyFields + ` } }`

const applyFields = `revision unchanged before added removed moved changed renamed problems { ` + problemFields + ` } review { ` + reviewFields + ` }`

type applyResult struct {
	model.ApplyResult
	Warnings unselected `json:"warnings,omitzero"`
}

// applyCompany asks for an apply, or with dry for what it would do.
func applyCompany(ctx context.Context, cl *client.Client, doc []byte, expected int, dry bool, reason string) (applyResult, error) {
	variables := map[string]any{"document": string(doc), "dry": dry, "reason": reason}
	if expected >= 0 {
		variables["expected"] = expected
	}
	got, err := ask[struct{ ApplyCompany applyResult }](ctx, cl, applyMutation, variables)
	var lost *client.LostError
	if errors.As(err, &lost) && !dry {
		err = fmt.Errorf("%w; the document may have been applied: apply it again; if it was, this changes nothing", err)
	}
	return got.ApplyCompany, err
}

// renaming says what a document of another name does; "" when it renames nothing.
// The old name is left out where it cannot be read.
func renaming(ctx context.Context, cl *client.Client, r applyResult, name string) string {
	if !r.Renamed {
		return ""
	}
	was := "the company"
	type named struct{ Company *struct{ Name string } }
	before, err := ask[named](ctx, cl, `query($revision: Int) { company(revision: $revision) { name } }`, map[string]any{"revision": r.Before})
	if err == nil && before.Company != nil {
		was = "company " + display.Text(before.Company.Name)
	}
	return was + " becomes " + display.Text(name) + ": every agent gets a new id"
}

// changes prints what an apply did, or would do.
func (o output) changes(r applyResult, renamed string) error {
	if o.format != formatText {
		return o.json(r)
	}
	before := none
	if r.Before != nil {
		before = fmt.Sprint(*r.Before)
	}
	rows := [][]string{{"against revision", before}}
	for _, part := range []struct {
		name    string
		handles []string
	}{{"added", r.Added}, {"removed", r.Removed}, {"moved", r.Moved}, {"changed", r.Changed}} {
		rows = append(rows, []string{part.name, list(part.handles)})
	}
	if renamed != "" {
		rows = append(rows, []string{"RENAMED", renamed})
	}
	switch {
	case r.Unchanged:
		rows = [][]string{{"unchanged", "the document is in force already"}, {"revision", known(r.Revision)}}
	case r.Revision != nil:
		rows = append([][]string{{"revision", known(r.Revision)}}, rows...)
	}
	return o.table(nil, rows)
}

func (c *cli) companyDiffCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "diff FILE",
		Short: "what a company file would change",
		Long: `Compares a company file (- is stdin) with the revision in force, and changes nothing. MOVED
lists the seats whose placement changes. CHANGED lists the seats that get a new title, or
whose turns will run differently. A role that passes from an agent to a person is listed as
REMOVED.

The settings that change follow, with their old and new values. A role that is added or
removed has several settings on each line, and a long value that roles share is printed once.
Values that may hold a credential are hidden.

The command makes the same checks as "tenure company apply", but only warns of a seat that
would or could stop, and does not wait for a holder.`,
		Example: "  tenure company diff company.yaml\n  tenure company diff company.yaml -o json | jq .removed",
		Args:    oneArg("company file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.applyFile(cmd, args[0], int(noRevision), &applyFlags{act: act{dryRun: true}, force: true})
		},
	}
}

type applyFlags struct {
	act
	force bool // a seat that would stop is a warning, and no error
}

func (c *cli) companyApplyCommand() *cobra.Command {
	var a applyFlags
	expected := noRevision
	cmd := &cobra.Command{
		Use:   "apply FILE",
		Short: "make a company file the newest revision",
		Long: `Makes a company file (- is stdin) the company's newest revision. If the file has
problems, the command lists all of them, changes nothing, and ends with exit code 78.

The command prints each setting that changes. It warns if the file undoes somebody's edit,
or if a shorter retention would delete records. It also asks the nodes whether they could
run the changed seats, and says what it could not check. If a running seat would stop, it
changes nothing and ends with exit code 78, unless you give --force. --dry-run ends with
the same code.

A change that could stop a running seat also needs --force if it cannot be checked. During
a failover, the command first waits up to 55 seconds for the seat's next holder. A new or
changed MCP server is never tried, so a new rule, binding or approval for its tools needs
--force.

If two people apply at once, one wins; the other is refused and told which revision is
in force. --expected-revision names the revision that you edited ("tenure company
revisions" lists them). If another revision is in force by now, the file is refused.

Nodes apply the new revision by themselves. They claim new seats, give up removed ones, and
move seats whose placement has changed. The mail of removed seats is kept for the grace
period. A running turn ends with the old runner.`,
		Example: "  tenure company apply company.yaml --reason 'a second writer'\n  tenure company apply company.yaml --dry-run\n  tenure company apply company.yaml --expected-revision 7 --reason 'a second writer'",
		Args:    oneArg("company file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := a.check(); err != nil {
				return err
			}
			return c.applyFile(cmd, args[0], int(expected), &a)
		},
	}

	a.add(cmd)
	cmd.Flags().BoolVar(&a.force, "force", false, "apply the file even if it would or could stop a running seat")
	cmd.Flags().Var(&expected, "expected-revision", "refuse unless this revision is in force; 0: no revision yet (default the one in force now)")
	return cmd
}

func (c *cli) applyFile(cmd *cobra.Command, path string, expected int, a *applyFlags) error {
	name, doc, err := readDocument(cmd, path)
	if err != nil {
		return err
	}
	// Judged here first: what no node would take is not sent anywhere.
	next, _, err := roster.Pack(name, doc)
	if err != nil {
		if problems := problemsOf(err); problems != nil {
			return badDocument(name, problems)
		}
		return err
	}
	printWarnings(cmd, name, doc)
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}

	until := time.Now().Add(reviewWait)
	dryRun := func(ctx context.Context) (applyResult, error) {
		return applyCompany(ctx, cl, doc, expected, true, lookOnly)
	}
	would, err := dryRun(cmd.Context())
	if err == nil && !a.force {
		would, err = awaitReview(cmd.Context(), cmd.ErrOrStderr(), until, would, dryRun)
	}
	if err != nil {
		return err
	}
	if len(would.Problems) > 0 {
		return badDocument(name, would.Problems)
	}

	d := draft{name: name, doc: doc, would: would, renamed: renaming(cmd.Context(), cl, would, next.Name)}
	refused := would.refusal(a.force)
	if a.dryRun || would.Unchanged || refused != nil {
		return cmp.Or(d.show(cmd, c.output(cmd), would, a.force), refused)
	}

	asks := !a.yes && path != "-" && c.attended(cmd) // with "-", stdin is taken

	return c.applyDraft(cmd, cl, a, d, asks)
}

// applyDraft applies a file over the revision that it was reviewed against, or not at all. If asks is set, it first shows the
// review to the person at the terminal, and asks for a yes.
func (c *cli) applyDraft(cmd *cobra.Command, cl *client.Client, a *applyFlags, d draft, asks bool) error {
	if asks {
		if err := d.show(cmd, output{format: formatText, w: cmd.ErrOrStderr()}, d.would, a.force); err != nil {
			return err
		}
		if err := c.confirm(cmd, &a.act, d.question()); err != nil {
			return err
		}
	}

	over := 0
	if d.would.Before != nil {
		over = *d.would.Before
	}
	got, err := applyCompany(cmd.Context(), cl, d.doc, over, false, a.reason)
	if err != nil {
		return err
	}
	if len(got.Problems) > 0 {
		return badDocument(d.name, got.Problems)
	}

	got.Review = d.would.Review
	if asks { // the person has read the review
		return c.output(cmd).changes(got, d.renamed)
	}

	return d.show(cmd, c.output(cmd), got, a.force)
}
