package nodes

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/test/bench/brokers"
	"github.com/seat-tenure/tenure/test/bench/measure"
)

// The two builds that are compared.
const (
	thisBuild = "this"
	baseBuild = "base"
)

// notSlower is how much of the base's speed this build has to reach: less than a tenth is
// within what two runs of one build differ by.
const notSlower = 0.9

// BuildBase builds the program as it was at that commit into dir.
func BuildBase(ctx context.Context, dir, commit string) (program string, err error) {
	source := filepath.Join(dir, "source")
	if err := os.MkdirAll(source, 0o700); err != nil {
		return "", err
	}
	script := `git archive "$1" | tar -x -C "$2" && cd "$2" && CGO_ENABLED=0 GOWORK=off go build -buildvcs=false -o "$3" ./cmd/node`
	program = filepath.Join(dir, "tenure-base")
	if out, err := exec.CommandContext(ctx, "sh", "-c", script, "sh", commit, source, program).CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w\n%s", commit, err, out)
	}
	return program, nil
}

// speeds are what one trial of a build came to; more is better.
type speeds struct{ claims, mail, moves float64 }

// Compare measures two builds in turn: the seats that a starting node claims in a second,
// the turns of mail, and how soon seats run again that a drained node hands over. The order
// changes with each round.
func Compare(ctx context.Context, this, base string, rounds, seats, mails int) ([]measure.Figure, error) {
	programs := map[string]string{thisBuild: this, baseBuild: base}
	claims, mail, moves := measure.Rates{}, measure.Rates{}, measure.Rates{}
	order := []string{baseBuild, thisBuild}
	for range rounds {
		order[0], order[1] = order[1], order[0]
		for _, build := range order {
			s, err := trial(ctx, programs[build], seats, mails)
			if err != nil {
				return nil, fmt.Errorf("%s build: %w", build, err)
			}
			claims[build] = append(claims[build], s.claims)
			mail[build] = append(mail[build], s.mail)
			moves[build] = append(moves[build], s.moves)
		}
	}
	return []measure.Figure{
		claims.Ratio("builds/claims", thisBuild, baseBuild, notSlower),
		mail.Ratio("builds/mail", thisBuild, baseBuild, notSlower),
		moves.Ratio("builds/moves", thisBuild, baseBuild, notSlower),
	}, nil
}

// trial runs one node with a company of that many seats, then a second one that takes them
// over when the first is drained.
func trial(ctx context.Context, program string, seats, count int) (s speeds, err error) {
	dir, err := os.MkdirTemp("", "tenure-bench-build-")
	if err != nil {
		return s, err
	}
	defer os.RemoveAll(dir)
	fleet, err := brokers.Start(ctx, 1, true)
	if err != nil {
		return s, err
	}
	defer fleet.Close()
	doc, err := company(dir, seats, echoRunner)
	if err != nil {
		return s, err
	}
	flags := externalFlags(fleet)
	began := time.Now()
	a, err := start(ctx, program, filepath.Join(dir, "a"), append(flags, "--node-id", "a", "--company", doc)...)
	if err != nil {
		return s, err
	}
	defer a.Kill()
	took, err := a.established(ctx, began, seats)
	if err != nil {
		return s, err
	}
	s.claims = float64(seats) / took.Seconds()
	figures, err := mails(ctx, fleet, count, seats)
	if err != nil {
		return s, err
	}
	s.mail = figures[len(figures)-1].Value // turns a second
	b, err := start(ctx, program, filepath.Join(dir, "b"), append(flags, "--node-id", "b")...)
	if err != nil {
		return s, err
	}
	defer b.Kill()
	dark, err := drained(ctx, fleet, a, seats)
	s.moves = 1 / dark.Seconds()
	return s, err
}

// drained drains node a once the other node is up, and returns for how long a seat was dark
// then, in the middle.
func drained(ctx context.Context, fleet *brokers.Fleet, a *node, seats int) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, upWithin)
	defer cancel()
	err := poll.For(ctx, upWithin, lookEvery, func() error {
		answer, err := ask[struct {
			Fleet struct{ Nodes []struct{ ID string } }
		}](ctx, a, `{fleet{nodes{id}}}`, nil)
		if err == nil && len(answer.Fleet.Nodes) != 2 {
			return fmt.Errorf("the fleet has %d nodes", len(answer.Fleet.Nodes))
		}
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("the second node did not come: %w", err)
	}
	if _, err := a.api.Operate(ctx, "drainNode", map[string]any{"id": "a", "reason": "benchmark"}); err != nil {
		return 0, err
	}
	store, err := fleet.Store(ctx)
	if err != nil {
		return 0, err
	}
	dark := make([]time.Duration, 0, seats)
	err = broker.NewSource(store).Follow(ctx, events.StreamFleet, 1, func(batch []events.Recorded, _ bool) error {
		for _, r := range batch {
			if e, is := r.Event.(events.HandoffCompleted); is {
				dark = append(dark, e.DarkFor.Duration())
			}
		}
		if len(dark) >= seats {
			return errMoved
		}
		return nil
	})
	if len(dark) < seats {
		return 0, fmt.Errorf("%d of %d seats were handed over: %w", len(dark), seats, err)
	}
	return max(measure.Percentile(dark, 50), time.Millisecond), nil
}

// errMoved ends the reading of the log.
var errMoved = fmt.Errorf("all seats have moved")
