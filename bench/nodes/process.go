// Package nodes measures whole nodes: processes of the product as it is built,
// beside a broker in this process, asked from outside through their API and
// through the log.
package nodes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
)

// Build builds the program into dir, with the product's own modules: who calls this may
// belong to another one.
func Build(ctx context.Context, dir string) (program string, err error) { return build(ctx, dir) }

func sourceDir(ctx context.Context) (string, error) {
	source, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/seat-tenure/tenure").Output()
	if err != nil {
		return "", fmt.Errorf("find the program's source: %w", err)
	}
	return strings.TrimSpace(string(source)), nil
}

func build(ctx context.Context, dir string, flags ...string) (program string, err error) {
	program = filepath.Join(dir, "tenure")
	cmd := exec.CommandContext(ctx, "go", slices.Concat([]string{"build", "-buildvcs=false", "-o", program}, flags, []string{"./cmd/node"})...)
	if cmd.Dir, err = sourceDir(ctx); err != nil {
		return "", err
	}
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the program: %w\n%s", err, out)
	}
	return program, nil
}

// node is one process.
type node struct {
	cmd  *exec.Cmd
	api  *client.Client
	dir  string // its data, where its token is
	errs bytes.Buffer
	done chan struct{} // closed when it has ended
	end  error         // how; set before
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

func freeAddr(ctx context.Context) (string, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return l.Addr().String(), l.Close()
}

// start runs the program with these flags besides those every node here has.
func start(ctx context.Context, program, dataDir string, flags ...string) (*node, error) {
	addr, err := freeAddr(ctx)
	if err != nil {
		return nil, err
	}
	api, err := client.New(addr, time.Minute)
	if err != nil {
		return nil, err
	}
	n := &node{api: api, dir: dataDir, done: make(chan struct{})}
	args := append([]string{"run", "--data-dir", dataDir, "--api-listen", addr, "--logging-level", "warn"}, flags...)
	n.cmd = exec.CommandContext(ctx, program, args...)
	n.cmd.Stderr = &n.errs
	if err := n.cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		defer close(n.done)
		n.end = n.cmd.Wait()
	}()
	return n, nil
}

// stop tells the process to stop and waits until it has.
func (n *node) stop() error {
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	return n.ended()
}

// kill ends the process as a power cut would.
func (n *node) kill() {
	_ = n.cmd.Process.Kill()
	_ = n.ended()
}

func (n *node) ended() error {
	<-n.done
	if n.end != nil {
		return fmt.Errorf("the node ended: %w\n%s", n.end, n.errs.String())
	}
	return nil
}

// rss is how much memory of the process is resident, in bytes.
func (n *node) rss() (int, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.cmd.Process.Pid))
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
	lookEvery = 50 * time.Millisecond
	upWithin  = 10 * time.Minute
)

// established waits until that many seats admit turns, and returns how long that
// took since began. The node tells of no edge from outside: it is asked.
func (n *node) established(ctx context.Context, began time.Time, seats int) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, upWithin)
	defer cancel()
	for {
		answer, err := ask[struct {
			Fleet struct{ HeldCount int }
			Seats struct{ Edges []struct{} }
		}](ctx, n, `{fleet{heldCount} seats(filter:{state:ESTABLISHING},first:1){edges{cursor}}}`, nil)
		if err == nil && answer.Fleet.HeldCount >= seats && len(answer.Seats.Edges) == 0 {
			return time.Since(began), nil
		}
		select {
		case <-n.done:
			return 0, fmt.Errorf("the node ended early: %w", n.ended())
		default:
		}
		if pause(ctx, lookEvery*time.Duration(1+seats/1000)) != nil { // the query may read every seat
			return 0, fmt.Errorf("%d of %d seats run after %v (%w)", answer.Fleet.HeldCount, seats, time.Since(began), err)
		}
	}
}
