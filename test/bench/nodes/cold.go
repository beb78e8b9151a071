package nodes

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/seat-tenure/tenure/test/bench/brokers"
	"github.com/seat-tenure/tenure/test/bench/measure"
)

// ColdStart starts so many nodes at once, without any data, and measures the processor time until all seats run and are
// spread evenly. The time on the clock would mostly show how many nodes share this machine's cores.
//
// The broker runs in this process, so its figure includes the few requests that watch the start.
func ColdStart(ctx context.Context, program string, count, seats int) ([]measure.Figure, error) {
	dir, err := os.MkdirTemp("", "tenure-bench-cold-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	doc, err := company(dir, seats, echoRunner)
	if err != nil {
		return nil, err
	}
	servers, err := brokers.Start(ctx, 1, true)
	if err != nil {
		return nil, err
	}
	defer servers.Close()

	before, err := processorTime(os.Getpid())
	if err != nil {
		return nil, err
	}

	var fleet []*node
	for i := range count {
		id := fmt.Sprint("node-", i+1)
		n, err := start(ctx, program, filepath.Join(dir, id), append(externalFlags(servers), "--node-id", id, "--company", doc)...)
		if err != nil {
			return nil, err
		}
		defer n.Kill()
		fleet = append(fleet, n)
	}
	if err := awaitShares(ctx, fleet, seats); err != nil {
		return nil, err
	}

	after, err := processorTime(os.Getpid())
	if err != nil {
		return nil, err
	}
	times := measure.Rates{}
	for _, n := range fleet {
		used, err := processorTime(n.Cmd.Process.Pid)
		if err != nil {
			return nil, err
		}
		times["node"] = append(times["node"], used)
	}

	prefix := fmt.Sprintf("cold/%d-nodes/%d-seats/", count, seats)
	broker := measure.Figure{Name: prefix + "broker", Unit: "s", Value: measure.Round(after - before)}

	return append(times.Figures(prefix, "s", measure.Contender{Name: "node"}), broker), nil
}

// externalFlags connect a node to the benchmark's broker.
func externalFlags(servers *brokers.Fleet) []string {
	return []string{"--stream-type", "external", "--stream-urls", servers.URL(), "--stream-prefix", brokers.Prefix, "--coordination-type", "embedded-kv"}
}

// awaitShares waits until the views of all nodes show that the seats run, and that no node has more than its share.
// A node that is ready before the others takes more, so handing those seats over is part of the start.
func awaitShares(ctx context.Context, fleet []*node, seats int) error {
	share := (seats + len(fleet) - 1) / len(fleet)

	for _, n := range fleet {
		// This query reads no seats, so the waiting adds little to the node's time.
		err := n.Ready(ctx, upWithin, 10*lookEvery, func() bool {
			answer, err := ask[struct {
				Fleet struct{ Nodes []struct{ SeatsHeld int } }
			}](ctx, n, `{fleet{nodes{seatsHeld}}}`, nil)
			if err != nil {
				return false
			}

			var held, most int
			for _, other := range answer.Fleet.Nodes {
				held += other.SeatsHeld
				most = max(most, other.SeatsHeld)
			}

			return held >= seats && most <= share+1
		})
		if err != nil {
			return fmt.Errorf("the seats are not spread: %w", err)
		}
		if _, err := n.established(ctx, time.Now(), seats); err != nil {
			return err
		}
	}

	return nil
}
