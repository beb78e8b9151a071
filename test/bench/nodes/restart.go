package nodes

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/seat-tenure/tenure/test/bench/measure"
)

// CompareRestarts restarts a node of each build in turn, with its own broker and data, and measures how long it takes
// until all seats run. The ratio says how many times as fast this build is.
func CompareRestarts(ctx context.Context, this, base string, rounds, seats int) ([]measure.Figure, error) {
	dir, err := os.MkdirTemp("", "tenure-bench-restart-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	doc, err := company(dir, seats, echoRunner)
	if err != nil {
		return nil, err
	}
	programs, times := map[string]string{thisBuild: this, baseBuild: base}, measure.Rates{}
	for round := range 1 + rounds { // the first creates the seats
		for _, build := range []string{thisBuild, baseBuild} {
			took, err := startAndStop(ctx, programs[build], filepath.Join(dir, build), doc, seats)
			if err != nil {
				return nil, fmt.Errorf("%s build: %w", build, err)
			}
			if round > 0 {
				times[build] = append(times[build], took.Seconds())
			}
		}
	}
	figures := times.Figures("builds/restart/", "s", measure.Contender{Name: thisBuild}, measure.Contender{Name: baseBuild})
	return append(figures, times.Ratio("builds/restart", baseBuild, thisBuild, notSlower)), nil
}

func startAndStop(ctx context.Context, program, dir, doc string, seats int) (time.Duration, error) {
	began := time.Now()
	n, err := start(ctx, program, dir, "--company", doc)
	if err != nil {
		return 0, err
	}
	defer n.Kill()
	took, err := n.established(ctx, began, seats)
	if err != nil {
		return 0, err
	}
	return took, n.stop()
}
