package chaos_test

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
)

// apiLimit is how long a node may take to answer: one that is stopped or cut off does not.
const apiLimit = 8 * time.Second

// connect makes the client that talks to the node.
func (n *node) connect() (err error) {
	if n.api, err = client.New(n.url(), apiLimit); err == nil {
		n.api.Token = token
	}
	return err
}

// seats asks for every seat.
func (n *node) seats(ctx context.Context) (client.Page[client.Seat], error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	return n.api.SeatPage(ctx, nil, seats+1, nil) // with the one that every second revision adds
}

// nothingWaits says which seat still has mail. Mail that nobody acknowledged may be among
// it, and its turn must not begin when the log is exported already.
func (n *node) nothingWaits(ctx context.Context) error {
	query := &strings.Builder{}
	for i := range seats {
		fmt.Fprintf(query, "s%d: waitingMail(handle: %q, first: 1) { edges { cursor } } ", i, seatName(i))
	}
	out, err := client.Ask[map[string]struct{ Edges []struct{ Cursor string } }](ctx, n.api, "{ "+query.String()+"}", nil)
	for i := range seats {
		if err == nil && len(out[fmt.Sprintf("s%d", i)].Edges) > 0 {
			err = fmt.Errorf("mail waits for %s", seatName(i))
		}
	}
	return err
}

// ready says whether the node answers that it is.
func (n *node) ready(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	return n.api.Ready(ctx)
}

// tenureCLI runs a command of the program against a node, as a person would.
func (w *world) tenureCLI(ctx context.Context, n *node, limit time.Duration, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	full := append([]string{"--addr", n.url(), "--token-file", w.token()}, args...)
	out, err := exec.CommandContext(ctx, w.tenure, full...).CombinedOutput()
	if err != nil {
		return string(out), fmt.Errorf("tenure %s: %w: %s", strings.Join(args, " "), err, bytes.TrimSpace(out))
	}
	return string(out), nil
}
