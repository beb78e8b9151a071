package nodes

import (
	"context"
	"fmt"
	"os/exec"

	"github.com/seat-tenure/tenure/test/bench/measure"
)

const (
	versionRuns = 51
	versionGoal = 20 // ms
)

// Version measures the processor time of `tenure version`, which is what every command spends before it does its work.
func Version(ctx context.Context, program string) ([]measure.Figure, error) {
	times, err := timeVersions(ctx, map[string]string{"version": program})
	if err != nil {
		return nil, err
	}

	figures := times.Figures("start/", "ms", measure.Contender{Name: "version"})
	figures[0].Goal, figures[0].AtMost = versionGoal, true

	return figures, nil
}

// CompareVersions is Version for two builds in turn. The ratio says how many times as fast this build is.
func CompareVersions(ctx context.Context, this, base string) ([]measure.Figure, error) {
	times, err := timeVersions(ctx, map[string]string{thisBuild: this, baseBuild: base})
	if err != nil {
		return nil, err
	}
	figures := times.Figures("builds/version/", "ms", measure.Contender{Name: thisBuild}, measure.Contender{Name: baseBuild})

	return append(figures, times.Ratio("builds/version", baseBuild, thisBuild, notSlower)), nil
}

// timeVersions returns milliseconds of processor time, by the names of the programs.
func timeVersions(ctx context.Context, programs map[string]string) (measure.Rates, error) {
	times := measure.Rates{}
	for range versionRuns {
		for name, program := range programs {
			cmd := exec.CommandContext(ctx, program, "version")
			if err := cmd.Run(); err != nil {
				return nil, fmt.Errorf("%s: %w", cmd, err)
			}

			used := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
			times[name] = append(times[name], 1000*used.Seconds())
		}
	}

	return times, nil
}
