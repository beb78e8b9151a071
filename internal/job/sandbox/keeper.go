package sandbox

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/lib/durable"
	"github.com/seat-tenure/tenure/internal/lib/platform"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// A keeper is a detached copy of this binary that supervises one launch of a local sandbox. It reads a launchPlan
// from stdin, prints the error of the start (or "") as a JSON string, and serves a Unix socket while the command
// runs. It stores the final status before it closes the socket, so a node that finds neither knows that the
// launch is lost.
//
// A keeper outlives upgrades of its node: keeperRequest and Status may only gain fields.
const keeperArg = "tenure-sandbox-keeper"

// Files of a sandbox. The command cannot enter controlDir if it runs as another user or is confined.
const (
	controlDir = "control"
	socketFile = "keeper.sock"
	refFile    = "launch.json"
	statusFile = "status.json"

	questionFile = "job-question" // in the command's temporary directory
	usageFile    = "job-usage"
)

// Every binary that can run a node can be a keeper, whatever its main does.
func init() {
	if len(os.Args) == 3 && os.Args[1] == keeperArg {
		os.Exit(keep(context.Background(), os.Args[2]))
	}
}

// launchPlan is all that a keeper needs. It holds secrets and is never stored.
type launchPlan struct {
	Ref      Ref
	Stdin    string
	Env      []string
	Secrets  []string
	Home     subprocess.Home
	User     *subprocess.User
	Confined *subprocess.Confinement
	Login    session.Loan
	Model    *modelproxy.Config
	Checkout *checkoutPlan
	Cache    string   // to keep while the command runs; "" for none
	Advice   []string // lines for the log of a command that fails

	PollWithin time.Duration // see Input
}

// keeperRequest is the one request of a connection.
type keeperRequest struct {
	TTL  time.Duration `json:"ttl,omitempty"`
	Stop bool          `json:"stop,omitempty"`
	Seal bool          `json:"seal,omitempty"` // the model proxy
	Part *budget.Part  `json:"part,omitempty"` // for the model proxy
	// Wait asks for no status: the connection closes once the final one is stored.
	Wait bool `json:"wait,omitempty"`
	// Sent is when the node asked. A request waits in the socket of a frozen keeper, and a retry may replace the launch meanwhile.
	Sent time.Time `json:"sent,omitzero"`
}

type keeper struct {
	launchPlan
	redactor
	stdout, stderr *tail
	refusals       *tail             // of the proxy
	model          *modelproxy.Proxy // nil without a model provider
	steps          *stepLog          // likewise
	releaseCache   func()            // nil without a cache
	endLoan        func() error
	end            context.CancelCauseFunc
	done           chan struct{} // closed when the status is stored

	mu       sync.Mutex
	deadline time.Time
	expiry   *time.Timer
}

// keep is the keeper's main. Its goroutines end with the process.
func keep(ctx context.Context, dir string) int {
	// A signal to all of the node's processes is not meant for jobs. Unlike ignoring, catching is not inherited.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE, syscall.SIGHUP, syscall.SIGINT, syscall.SIGTERM)
	k := &keeper{done: make(chan struct{})}
	ctx, k.end = context.WithCancelCause(ctx)
	defer k.end(nil)
	command, err := k.start(ctx, dir)
	if err != nil {
		_ = json.NewEncoder(os.Stdout).Encode(err.Error())
		return 1
	}
	_ = json.NewEncoder(os.Stdout).Encode("") // the job goes on if the node has died
	ended := k.wait(ctx, command)
	status := k.counted(k.sanitize(k.collect(dir, ended)))
	if k.releaseCache != nil { // before the node learns of the end
		k.releaseCache()
	}

	if durable.WriteJSON(filepath.Join(dir, statusFile), status) != nil {
		return 1
	}
	close(k.done)
	return 0
}

func (k *keeper) start(ctx context.Context, dir string) (*subprocess.Child, error) {
	if err := json.NewDecoder(os.Stdin).Decode(&k.launchPlan); err != nil {
		return nil, err
	}
	k.redactor = newRedactor(k.Secrets)
	k.stdout, k.stderr, k.refusals = k.tail(MaxResult), k.tail(MaxLog), k.tail(MaxLog)
	listener, err := withSocket(dir, func(path string) (net.Listener, error) { return new(net.ListenConfig).Listen(ctx, "unix", path) })
	if err != nil {
		return nil, err
	}
	if k.Cache != "" {
		if k.releaseCache, err = useCache(k.Cache); err != nil {
			return nil, err
		}
	}
	if k.endLoan, err = k.Login.Watch(); err != nil {
		return nil, fmt.Errorf("lend it the login: %w", err)
	}

	spec := k.Ref.Spec
	program := subprocess.Program{
		Command: spec.Command, Dir: k.Home.Work, Env: k.Env, User: k.User, Confined: k.Confined, Limits: limits(spec),
		Stdout: k.stdout, Stderr: k.stderr,
		// The sandbox's id stands in for the data directory's, so a node's boot sweep spares these processes.
		Mark: subprocess.Mark{DataDir: k.Ref.ID, Incarnation: "keeper"}, Of: k.Ref.Seat, Epoch: uint64(k.Ref.Launch),
	}
	if err := k.addSetup(&program); err != nil {
		return nil, err
	}
	if err := k.connect(ctx, dir, &program); err != nil {
		return nil, err
	}
	command, err := program.Start()
	if err == nil {
		err = command.AwaitStart(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", spec.Command[0], err)
	}
	k.deadline = time.Now().Add(spec.LostAfter.Duration())
	k.expiry = time.AfterFunc(time.Until(k.deadline), func() {
		k.end(fmt.Errorf("no node polled the sandbox for %v, so it ended its command", spec.LostAfter.Duration()))
	})
	if timeout := spec.Timeout.Duration(); timeout > 0 { // also while no node runs
		time.AfterFunc(timeout, func() { k.end(fmt.Errorf("the command did not exit within %v", timeout)) })
	}
	go k.serve(listener)
	return command, nil
}

// wait feeds the command, and returns once it and all that it started have ended.
func (k *keeper) wait(ctx context.Context, command *subprocess.Child) Status {
	command.Write(ctx, []byte(k.Stdin))
	command.Hush()
	select {
	case <-command.Gone:
	case <-ctx.Done():
	}
	ended := context.Cause(ctx)
	_ = command.End(context.WithoutCancel(ctx), subprocess.Farewell{Polite: ended == nil, Soon: true}) // Stop looks for survivors
	if k.model != nil {
		k.model.Close(modelproxy.AnswerGrace)
		k.steps.close()
	}
	if err := k.endLoan(); err != nil {
		fmt.Fprintln(k.refusals, "tenure:", err)
	}

	exit := command.Exit()
	if exit.Code > 0 {
		for _, line := range k.advice(exit.Code, k.stdout.String(), k.stderr.String()) {
			fmt.Fprintln(k.refusals, "tenure:", line)
		}
	}

	s := Status{
		State: Exited, ExitCode: exit.Code, Stdout: k.stdout.String(), Stderr: k.withRefusals(k.stderr.String()),
		Question: k.readFile(questionFile), Usage: []byte(k.readFile(usageFile)),
	}
	switch {
	case ended != nil:
		s.State, s.Why = Missing, ended.Error()
	case exit.Lost:
		s.State, s.Why = Missing, "the process that supervised the command was killed"
	case exit.Signal != 0:
		s.ExitCode, s.Why = 128+int(exit.Signal), "the command ended with signal: "+exit.Signal.String()
	}
	if exit.Memory > 0 && !exit.Perhaps {
		s.Why = fmt.Sprintf("the command reached its memory limit of %d bytes", exit.Memory)
	}
	return s
}

// openFile opens a regular file that the command wrote. The keeper may have more rights than the command, so it follows no link.
func (k *keeper) openFile(name string) (*os.File, error) {
	f, err := os.OpenFile(filepath.Join(k.Home.Tmp, name), os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, errors.Join(fmt.Errorf("%s is not a regular file", name), err, f.Close())
	}

	return f, nil
}

// readFile returns the start of a file that the command wrote.
func (k *keeper) readFile(name string) string {
	f, err := k.openFile(name)
	if err != nil {
		return ""
	}
	defer f.Close()
	limit := MaxQuestion + 2*k.margin + 1
	data, _ := io.ReadAll(io.LimitReader(f, int64(limit)))
	text := k.hide(string(data))
	if len(data) == limit {
		text = text[:max(0, len(text)-k.margin)]
	}
	return text
}

func (k *keeper) serve(l net.Listener) {
	for {
		conn, err := l.Accept()
		if err != nil {
			k.end(err)
			return
		}
		go k.handle(conn)
	}
}

func (k *keeper) handle(conn net.Conn) {
	defer conn.Close()
	var req keeperRequest
	if json.NewDecoder(conn).Decode(&req) != nil {
		return
	}

	if req.Seal && k.model != nil {
		k.model.Seal()
	}
	if req.Part != nil && k.model != nil {
		k.model.Allow(*req.Part)
	}
	if req.Stop {
		k.end(errors.New("the sandbox was stopped"))
	}
	if req.Wait {
		<-k.done
		return
	}
	if k.model != nil && req.TTL > 0 { // a node that has just started asks without one
		waited := max(0, time.Since(req.Sent))
		k.model.AdmitFor(k.PollWithin - waited)
	}

	k.mu.Lock()
	if until := time.Now().Add(req.TTL); until.After(k.deadline) {
		k.deadline = until
		k.expiry.Reset(req.TTL)
	}
	k.mu.Unlock()
	// With the usage so far, because a launch that times out or is cancelled has no later status.
	s := Status{State: Running, Stderr: k.withRefusals(k.wholeLines(k.stderr.String())), Usage: []byte(k.readFile(usageFile))}
	_ = json.NewEncoder(conn).Encode(k.counted(k.sanitize(s)))
}

// askKeeper sends a request to the keeper that serves dir. running is false if there is none any more.
func askKeeper(ctx context.Context, dir string, req keeperRequest) (s Status, running bool, err error) {
	conn, err := dialKeeper(ctx, dir)
	if err == nil {
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })()
		if err = json.NewEncoder(conn).Encode(req); err == nil {
			err = json.NewDecoder(conn).Decode(&s)
		}
	}
	for _, gone := range []error{os.ErrNotExist, syscall.ECONNREFUSED, syscall.ECONNRESET, syscall.EPIPE, io.EOF, io.ErrUnexpectedEOF} {
		if errors.Is(err, gone) {
			return Status{}, false, nil
		}
	}
	if err != nil {
		return Status{}, false, fmt.Errorf("the sandbox's keeper does not answer: %w", err)
	}
	return s, true, nil
}

func dialKeeper(ctx context.Context, dir string) (net.Conn, error) {
	return withSocket(dir, func(path string) (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "unix", path) })
}

// keeperRuns reports whether the keeper that serves dir may still have a command.
func keeperRuns(ctx context.Context, dir string) bool {
	if _, err := os.Stat(filepath.Join(dir, statusFile)); err == nil {
		return false
	}

	conn, err := dialKeeper(ctx, dir)
	if err == nil {
		_ = conn.Close()
	}

	return !errors.Is(err, os.ErrNotExist) && !errors.Is(err, syscall.ECONNREFUSED)
}

// withSocket calls use with a path to the socket in dir that fits the kernel's limit of 108 bytes.
func withSocket[T any](dir string, use func(path string) (T, error)) (result T, err error) {
	if platform.Portable {
		if dir, err = filepath.Abs(dir); err != nil {
			return result, err
		}
		link := "/tmp/tenure-" + rand.Text() // TMPDIR may be too long itself
		if err := os.Symlink(dir, link); err != nil {
			return result, err
		}
		defer os.Remove(link)
		return use(filepath.Join(link, socketFile))
	}
	f, err := os.Open(dir)
	if err != nil {
		return result, err
	}
	defer f.Close()
	return use(fmt.Sprintf("/proc/self/fd/%d/%s", f.Fd(), socketFile))
}

// loadJSON leaves v as it is if the file does not exist.
func loadJSON(path string, v any) error {
	data, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(data, v)
}
