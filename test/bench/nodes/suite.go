package nodes

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/test/bench/measure"
)

// A Suite is a Comparison as a command: it has flags, builds the program, and prints and saves the figures.
type Suite struct {
	Comparison
	Goals map[string]measure.Figure // by the end of a figure's name
	// WithoutRestate says that the systems are compared only with each other, so -out does not need -restate.
	WithoutRestate bool

	restate, program, base, profiles, only, out string
	short                                       bool
}

// Flags defines the suite's flags. The values of Rounds, Slot and Warm become their flags' defaults.
func (s *Suite) Flags(f *flag.FlagSet) {
	f.StringVar(&s.restate, "restate", "", "absolute path of node_modules with Restate's server and SDK; empty leaves Restate out")
	f.StringVar(&s.program, "tenure", "", "absolute path of the program to measure; empty builds the checkout")
	f.StringVar(&s.base, "base", "", "also measure the build of this commit, or the program at this absolute path, in the same rounds")
	f.StringVar(&s.profiles, "profile", "", "folder for CPU and heap profiles of each node, from the last round")
	f.IntVar(&s.Servers, "servers", 0, "1 or 3; 0 for both")
	f.StringVar(&s.only, "only", "", fmt.Sprintf("workloads to run, by comma, of %v; all when empty", s.Workloads))
	f.IntVar(&s.Rounds, "rounds", s.Rounds, "how often each system is started and measured")
	f.DurationVar(&s.Slot, "slot", s.Slot, "how long a workload is measured")
	f.DurationVar(&s.Warm, "warm", s.Warm, "how long it runs before that")
	f.StringVar(&s.out, "out", "", "file to write the figures to, as JSON; those that are not measured stay in it")
	f.BoolVar(&s.short, "short", false, "one brief round: whether it runs, not how fast")
}

// Compare measures the systems on one server and on three. restate is "" if Restate is to be left out.
func (s *Suite) Compare(ctx context.Context, contenders func(program, profiles, restate string) []System) error {
	if s.out != "" && s.restate == "" && !s.WithoutRestate {
		return errors.New("-out keeps comparisons only; add -restate")
	}
	return s.run(ctx, func(c Comparison, report *measure.Report) error {
		systems := func() []System {
			all := contenders(s.program, s.profiles, s.restate)
			if s.base == "" {
				return all
			}
			base := contenders(s.base, "", "")[0]
			base.Name = baseBuild
			return append(all, base)
		}

		if version, err := Command(ctx, "node", "--version").Output(); err == nil {
			report.Machine.Modules["node"] = strings.TrimSpace(string(version))
		} else if s.restate != "" {
			return fmt.Errorf("the handlers need Node.js: %w", err)
		}
		for _, c.Servers = range []int{1, 3} {
			if s.Servers != 0 && s.Servers != c.Servers {
				continue
			}
			figures, err := c.Run(ctx, systems()...)
			if err == nil {
				err = s.keep(report, figures)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// Single is Compare for a measurement of Tenure alone.
func (s *Suite) Single(ctx context.Context, take func(c Comparison, program, profiles string) ([]measure.Figure, error)) error {
	return s.run(ctx, func(c Comparison, report *measure.Report) error {
		figures, err := take(c, s.program, s.profiles)
		if err != nil {
			return err
		}
		return s.keep(report, figures)
	})
}

// run builds the program, unless one is given, and calls take.
func (s *Suite) run(ctx context.Context, take func(Comparison, *measure.Report) error) error {
	c, err := s.chosen()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "tenure-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	switch {
	case s.profiles != "":
		if s.profiles, err = filepath.Abs(s.profiles); err == nil {
			s.program, err = BuildProfiled(ctx, dir, s.profiles)
		}
	case s.program == "":
		s.program, err = Build(ctx, dir)
	}
	if err == nil && s.base != "" && !filepath.IsAbs(s.base) {
		s.base, err = BuildBase(ctx, dir, s.base)
	}
	if err != nil {
		return err
	}
	report := measure.Begin()
	if before, err := measure.Load(s.out); err == nil {
		report.Figures = before.Figures
	}
	return take(c, &report)
}

// keep gives figures their goals, prints them, and saves the report.
func (s *Suite) keep(report *measure.Report, figures []measure.Figure) error {
	for i, f := range figures {
		for end, goal := range s.Goals {
			if strings.HasSuffix(f.Name, end) {
				figures[i].Goal, figures[i].AtMost = goal.Goal, goal.AtMost
			}
		}
	}
	fmt.Fprint(os.Stdout, measure.Text(figures))
	report.Add(figures...)
	if s.out == "" {
		return nil
	}
	return report.Save(s.out)
}

// chosen checks the flags.
func (s *Suite) chosen() (Comparison, error) {
	c := s.Comparison
	if s.short {
		c.Rounds, c.Warm, c.Slot = 1, time.Second, 3*time.Second
	}
	if s.only != "" {
		chosen := strings.Split(s.only, ",")
		c.Workloads = slices.DeleteFunc(slices.Clone(s.Workloads), func(w Workload) bool { return !slices.Contains(chosen, w.String()) })
		if len(c.Workloads) != len(chosen) {
			return c, fmt.Errorf("-only %s: choose from %v", s.only, s.Workloads)
		}
	}
	switch {
	case !slices.Contains([]int{0, 1, 3}, c.Servers):
		return c, errors.New("-servers: write 1 or 3")
	case c.Rounds < 1 || c.Slot <= 0:
		return c, errors.New("-rounds and -slot must be above zero")
	case s.profiles != "" && s.program != "":
		return c, errors.New("-profile needs a build of its own; leave -tenure out")
	case s.out != "" && s.profiles != "":
		return c, errors.New("-out keeps no figures that were taken with a profile; leave -profile out")
	}
	return c, nil
}
