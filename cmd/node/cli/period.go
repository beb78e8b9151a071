package cli

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

// period is the flags --since and --until of a list. It includes the first time, and excludes the second.
type period struct{ since, until pastTime }

// add adds the flags. what completes "only ... at this time or later".
func (p *period) add(cmd *cobra.Command, what string) {
	cmd.Flags().Var(&p.since, "since", "only "+what+" at this time or later: a time, or how long ago (5m)")
	cmd.Flags().Var(&p.until, "until", "only "+what+" before this time")
}

func (p *period) given() bool { return p.since.at != nil || p.until.at != nil }

func (p *period) startsAfter(t time.Time) bool { return p.since.at != nil && t.Before(*p.since.at) }

func (p *period) endsBy(t time.Time) bool { return p.until.at != nil && !t.Before(*p.until.at) }

func (p *period) check() error {
	if p.since.at != nil && p.until.at != nil && !p.since.at.Before(*p.until.at) {
		return exitcode.Usagef("--until (%s) is not after --since (%s); write a later time, with its date", wallTime(p.until.at), wallTime(p.since.at))
	}
	return nil
}

// into adds the times that were given to a query's variables.
func (p *period) into(variables map[string]any) {
	if p.since.at != nil {
		variables["since"] = p.since.String()
	}
	if p.until.at != nil {
		variables["until"] = p.until.String()
	}
}

// warnOfExpiry says that a period reaches back further than the record of turns. begin is the list's recordsBegin.
func warnOfExpiry(cmd *cobra.Command, begin *time.Time) {
	if begin != nil {
		warn(cmd, "the record of turns begins at "+wallTime(begin)+"; if there is an archive, `tenure call ls --archive` lists earlier calls")
	}
}

// pastTime is a flag that names a time.
type pastTime struct{ at *time.Time }

func (t *pastTime) String() string {
	if t.at == nil {
		return ""
	}
	return t.at.UTC().Format(time.RFC3339Nano)
}

// Set implements pflag.Value.
func (t *pastTime) Set(s string) error {
	at, err := units.PastTime(s, time.Now())
	if err == nil {
		t.at = &at
	}
	return err
}

// Type names the flag's value in help.
func (*pastTime) Type() string { return "time" }
