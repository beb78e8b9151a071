// Package nodes measures whole nodes: processes of the product as it is built,
// beside a broker in this process, asked from outside through their API and
// through the log.
package nodes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

// Build builds the program into dir, with the product's own modules: who calls this may
// belong to another one.
func Build(ctx context.Context, dir string) (program string, err error) {
	return launcher.Build(ctx, dir)
}

// node is one process.
type node struct {
	*launcher.Process
	api   *client.Client
	dir   string // its data, where its token is
	began time.Time
}

// company is a company of that many seats.
func company(dir string, seats int, runner string) (string, error) {
	var b strings.Builder
	b.WriteString("company: {name: Acme}\nroles:\n")
	for i := range seats {
		fmt.Fprintf(&b, "  - {handle: %s, title: Clerk, kind: agent, runner: %s}\n", Seat(i), runner)
	}
	path := filepath.Join(dir, "company.yaml")
	return path, os.WriteFile(path, []byte(b.String()), 0o600)
}

// Seat is the handle of the i-th seat.
func Seat(i int) string { return fmt.Sprintf("s%05d", i) }

// start runs the program with these flags besides those every node here has.
func start(ctx context.Context, program, dataDir string, flags ...string) (*node, error) {
	addrs, err := launcher.FreeAddrs(ctx, 1)
	if err != nil {
		return nil, err
	}
	api, err := client.New(addrs[0], time.Minute)
	if err != nil {
		return nil, err
	}
	args := append([]string{"run", "--data-dir", dataDir, "--api-listen", addrs[0], "--logging-level", "warn"}, flags...)
	p, err := launcher.Start(exec.CommandContext(ctx, program, args...))
	if err != nil {
		return nil, err
	}
	return &node{Process: p, api: api, dir: dataDir, began: time.Now()}, nil
}

// stop tells the process to stop and waits until it has.
func (n *node) stop() error {
	if err := n.Stop(syscall.SIGTERM, upWithin); !n.Ended() {
		return err
	}
	return n.Err()
}

// rss is how much memory of the process is resident, in bytes.
func (n *node) rss() (int, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.Cmd.Process.Pid))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(text)) {
		if value, is := strings.CutPrefix(line, "VmRSS:"); is {
			kb, err := strconv.Atoi(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(value), "kB")))
			return kb << 10, err
		}
	}
	return 0, errors.New("the kernel does not say how much memory the node has")
}

// ask asks the API, with the token that the node keeps in its data directory.
func ask[T any](ctx context.Context, n *node, query string, variables map[string]any) (answer T, err error) {
	if n.api.Token == "" { // it may have none yet
		token, err := os.ReadFile(filepath.Join(n.dir, "token"))
		if err != nil {
			return answer, err
		}
		n.api.Token = strings.TrimSpace(string(token))
	}
	return client.Ask[T](ctx, n.api, query, variables)
}

// pause waits that long, or until ctx ends.
func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

const (
	lookEvery    = 50 * time.Millisecond
	upWithin     = 10 * time.Minute
	peerUpWithin = 2 * time.Minute
)

// established waits until that many seats admit turns, and returns how long that
// took since began. The node tells of no edge from outside: it is asked.
func (n *node) established(ctx context.Context, began time.Time, seats int) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, upWithin)
	defer cancel()
	held := 0
	var asked error
	err := n.Ready(ctx, upWithin, lookEvery*time.Duration(1+seats/1000), func() bool { // the query may read every seat
		answer, err := ask[struct {
			Fleet struct{ HeldCount int }
			Seats struct{ Edges []struct{} }
		}](ctx, n, `{fleet{heldCount} seats(filter:{state:ESTABLISHING},first:1){edges{cursor}}}`, nil)
		held, asked = answer.Fleet.HeldCount, err
		return err == nil && held >= seats && len(answer.Seats.Edges) == 0
	})
	if err != nil {
		return 0, fmt.Errorf("%d of %d seats run after %v: %w", held, seats, time.Since(began), errors.Join(err, asked))
	}
	return time.Since(began), nil
}
