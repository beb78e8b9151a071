package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/seat-tenure/tenure/internal/lib/units"
)

// durationFlag makes one of pflag's duration flags accept whatever package units does.
type durationFlag struct{ pflag.Value }

func (f durationFlag) Set(s string) error {
	d, err := units.Duration(s)
	if err != nil {
		return err
	}
	return f.Value.Set(d.String())
}

// wrapDurationFlags wraps the duration flags of cmd and of all commands below it.
func wrapDurationFlags(cmd *cobra.Command) {
	wrap := func(f *pflag.Flag) {
		if f.Value.Type() != "duration" {
			return
		}
		f.Value = durationFlag{f.Value}
		if f.DefValue == "0s" {
			f.DefValue = "0" // which help leaves out for any type
		}
	}
	cmd.Flags().VisitAll(wrap)
	cmd.PersistentFlags().VisitAll(wrap)
	for _, sub := range cmd.Commands() {
		wrapDurationFlags(sub)
	}
}
