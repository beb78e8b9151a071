package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node"
)

const (
	maxRepeat   = 100
	casesAtOnce = 4 // few enough for a provider's lowest rate limit, and for a local server's queue
)

// pastTurnFlags are those of rehearse that mean nothing with --cases.
var pastTurnFlags = []string{"last", "conversation", "flagged", "live-reads", "dry-run", "addr", "token-file", "timeout"}

// playing is one run of rehearse on a file of cases.
type playing struct {
	file   string
	repeat int
	flags  *pflag.FlagSet // those that mean something only with --cases
}

func (p *playing) addFlags(flags *pflag.FlagSet) {
	p.flags = pflag.NewFlagSet("cases", pflag.ContinueOnError)
	p.flags.StringVar(&p.file, "cases", "", "play the conversations of this `file`, or - for stdin; --company defaults to "+usualCompany)
	p.flags.IntVar(&p.repeat, "repeat", 1, "with --cases, play each case this many times, and show how often it passes")
	addModelFlags(p.flags)
	flags.AddFlagSet(p.flags)
}

// addModelFlags adds the flags of a node, and shows those that say how to reach a model. The others are taken, so that a
// node's command line can be copied.
func addModelFlags(flags *pflag.FlagSet) {
	nodeconfig.AddFlags(flags)
	for _, path := range nodeconfig.Paths() {
		flags.Lookup(nodeconfig.FlagName(path)).Hidden = !strings.HasPrefix(path, "secrets.") && !strings.HasPrefix(path, "chat.")
	}
}

// chosen reports whether cases are to be played, and refuses the flags of the other mode.
func (p *playing) chosen(flags *pflag.FlagSet) (is bool, err error) {
	is = flags.Changed("cases")
	flags.Visit(func(f *pflag.Flag) {
		switch {
		case is && slices.Contains(pastTurnFlags, f.Name):
			err = exitcode.Usagef("--%s is for past turns on a fleet, and --cases uses none; leave one of them out", f.Name)
		case !is && p.flags.Lookup(f.Name) != nil:
			err = exitcode.Usagef("--%s works only with --cases FILE", f.Name)
		}
	})
	return is, err
}

func (p *playing) run(c *cli, cmd *cobra.Command, r rehearsing) error {
	switch {
	case p.repeat < 1 || p.repeat > maxRepeat:
		return exitcode.Usagef("--repeat: %d is not between 1 and %d", p.repeat, maxRepeat)
	case p.file == "":
		return exitcode.Usagef("--cases: name a file, or - for stdin")
	case p.file == "-" && r.file == "-":
		return exitcode.Usagef("only one of --cases and --company can come from stdin")
	}
	seat, err := offlineSeat(cmd, cmp.Or(r.file, usualCompany), r.handle)
	if err != nil {
		return err
	}
	name, doc, err := readWhole(cmd, "cases file", p.file, cases.MaxFile)
	if err != nil {
		return err
	}
	file, err := cases.Parse(name, doc)
	if err != nil {
		return badDocument(name, problemsOf(err))
	}
	play, err := playerOf(cmd, seat, file)
	switch {
	case errors.As(err, new(strictyaml.Problems)):
		return badDocument(name, problemsOf(err))
	case err != nil: // Fit waits for nothing, so an interruption does not make it fail
		return &exitcode.Error{Code: exitcode.BadConfig, Err: err}
	}
	plays := p.playAll(cmd, play, file.Cases)
	if err := context.Cause(cmd.Context()); err != nil {
		return fmt.Errorf("the cases were not finished: %w", err)
	}
	report := newCasesReport(r.handle, file.Cases, plays)
	err = report.write(c.output(cmd), r.full)
	if report.Failed > 0 { // even if nobody reads the report, as behind head
		return fmt.Errorf("%d of %s failed", report.Failed, display.Count(len(report.Cases), "case"))
	}
	return err
}

// A casePlayer plays the cases of one file against one seat.
type casePlayer struct {
	play   func(cases.Case) cases.Played
	atOnce int
}

// playerOf checks a file against a seat.
func playerOf(cmd *cobra.Command, seat rehearsal.Seat, file *cases.File) (casePlayer, error) {
	if seat.Role.Runner.Exec.Proxied() {
		program := node.RehearsedProgram(seat.Company, seat.Role)
		play := func(c cases.Case) cases.Played { return c.Record.Play(cmd.Context(), program) }

		return casePlayer{play, 1}, file.FitProgram(seat.Role.Handle) // the runs share a working directory
	}

	seat, warnings, unfit := file.Fit(cmd.Context(), seat) // the warnings hold in either case
	for _, warning := range warnings {
		warn(cmd, display.Text(warning))
	}

	return casePlayer{func(c cases.Case) cases.Played { return c.Play(cmd.Context(), seat) }, casesAtOnce}, unfit
}

// offlineSeat returns a seat of a company file, whose model is asked from this machine. That of a program has no model.
func offlineSeat(cmd *cobra.Command, path, handle string) (seat rehearsal.Seat, _ error) {
	name, doc, err := readDocument(cmd, path)
	if err != nil {
		return seat, err
	}
	draft, err := company.Parse(name, doc)
	if err != nil {
		return seat, badDocument(name, problemsOf(err))
	}
	role, known := draft.Role(handle)
	if role.Runner.Exec.Proxied() {
		return rehearsal.Seat{Company: draft, Role: role}, nil
	}
	switch _, err := rehearsal.ModelRole(draft, handle); {
	case err != nil && known:
		return seat, exitcode.Usagef("%w; with --cases, so can a program that has runner.model_provider", err)
	case err != nil:
		return seat, exitcode.Usagef("%w", err)
	}
	cfg, _, err := configFromFlags(cmd.Flags())
	if err != nil {
		return seat, err
	}
	pool, err := node.OpenProviders(cfg)
	if err != nil {
		return seat, err
	}
	return node.RehearsedSeat(draft, role, pool), nil
}

// playAll returns the plays of each case.
func (p *playing) playAll(cmd *cobra.Command, player casePlayer, all []cases.Case) [][]cases.Played {
	step, done := countProgress(cmd.ErrOrStderr(), "playing cases", len(all)*p.repeat)
	defer done()
	plays := make([][]cases.Played, len(all))
	var group errgroup.Group
	group.SetLimit(player.atOnce)
	for i, c := range all {
		plays[i] = make([]cases.Played, p.repeat)
		for n := 0; n < p.repeat && cmd.Context().Err() == nil; n++ {
			group.Go(func() error {
				defer step()
				plays[i][n] = player.play(c)
				return nil
			})
		}
	}
	_ = group.Wait() // what goes wrong in a play is one of its failures
	return plays
}
