package subprocess

import (
	"context"
	"encoding/gob"
	"net"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/internal/lib/platform"
)

const (
	// maxIdleKeepers bounds the keepers that wait for a program.
	maxIdleKeepers = 64
	// keeperIdleTimeout is how long they wait at least. One stays beyond it, for a node with little mail.
	keeperIdleTimeout = 30 * time.Second
	// poolOwner marks reusable keepers, so that a successor's sweep finds them. No seat has this name.
	poolOwner = ":keepers"
)

// keeperProcess is the node's handle of a keeper.
type keeperProcess struct {
	cmd       *exec.Cmd
	process   process
	conn      *net.UnixConn // once it is closed, the keeper exits with its program
	launches  *gob.Encoder
	idleSince time.Time
}

// connectedPair returns a connection, and its other end for a new process.
func connectedPair() (*net.UnixConn, *os.File, error) {
	fds, err := socketPair()
	if err != nil {
		return nil, nil, err
	}
	ours, theirs := os.NewFile(uintptr(fds[0]), "child"), os.NewFile(uintptr(fds[1]), "node")
	defer ours.Close()
	conn, err := net.FileConn(ours)
	if err != nil {
		_ = theirs.Close()
		return nil, nil, err
	}
	return conn.(*net.UnixConn), theirs, nil
}

// startKeeper starts a keeper that has no program yet. title is shown in the process list.
func startKeeper(env, title []string) (*keeperProcess, error) {
	conn, theirs, err := connectedPair()
	if err != nil {
		return nil, err
	}
	defer theirs.Close()
	// argv[0] makes it a keeper; /proc/self/exe is this very binary, also after a
	// newer one was put in its place.
	cmd := &exec.Cmd{
		Path: platform.Executable("/proc/self/exe"), Args: append([]string{keeperName}, title...), Env: env,
		ExtraFiles: []*os.File{keeperSocket - 3: theirs}, SysProcAttr: &syscall.SysProcAttr{Setsid: true},
	}
	if err := cmd.Start(); err != nil {
		_ = conn.Close()
		return nil, err
	}
	p, _ := readProcess(cmd.Process.Pid)
	return &keeperProcess{cmd: cmd, process: p, conn: conn, launches: gob.NewEncoder(conn)}, nil
}

// launch hands the keeper a program and its pipes. After an error the program has not started.
func (k *keeperProcess) launch(t terms, pipes []*os.File, w *Witness) (err error) {
	fds := make([]int, len(pipes))
	for i, f := range pipes {
		fds[i] = int(f.Fd())
	}
	if w != nil {
		t.Witnessed = w.announce()
		fds = append(fds, w.fd)
		defer func() {
			if err != nil {
				report(w.fd, reportEnd, t.Witnessed)
			}
		}()
	}
	_ = k.conn.SetWriteDeadline(time.Now().Add(StartLimit))
	if _, _, err := k.conn.WriteMsgUnix([]byte{0}, unix.UnixRights(fds...), nil); err != nil {
		return err
	}
	return k.launches.Encode(t)
}

// discard ends a keeper that has no program.
func (k *keeperProcess) discard() {
	_ = k.conn.Close()
	_ = k.cmd.Process.Kill()
	_ = k.cmd.Wait()
}

// keeperPool has the keepers that have proven their last program gone.
type keeperPool struct {
	mu   sync.Mutex
	open bool
	idle []*keeperProcess // longest idle first
}

// ReuseKeepers lets a keeper serve one program after another until ctx ends, which saves starting this binary for each.
func (s *Started) ReuseKeepers(ctx context.Context) error {
	tick := time.NewTicker(keeperIdleTimeout)
	defer tick.Stop()
	for {
		open := ctx.Err() == nil
		for _, k := range s.pool.expire(open) {
			k.discard()
		}
		if !open {
			return context.Cause(ctx)
		}
		select {
		case <-ctx.Done():
		case <-tick.C:
		}
	}
}

// expire opens or closes the pool, and removes the keepers that it no longer needs.
func (p *keeperPool) expire(open bool) (expired []*keeperProcess) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.open = open
	for i, k := range p.idle {
		if !open || i < len(p.idle)-1 && time.Since(k.idleSince) >= keeperIdleTimeout {
			expired = append(expired, k)
		}
	}
	p.idle = slices.Delete(p.idle, 0, len(expired))
	return expired
}

// get returns an idle keeper or a new one. It returns nil if the pool is closed or none starts.
func (p *keeperPool) get(m Mark) (k *keeperProcess) {
	p.mu.Lock()
	open := p.open
	if n := len(p.idle); n > 0 {
		k, p.idle = p.idle[n-1], p.idle[:n-1]
	}
	p.mu.Unlock()
	if k != nil {
		_ = k.cmd.Process.Signal(unix.SIGCONT) // it may have been stopped meanwhile
	} else if open {
		mark, _ := m.forRun(poolOwner, 0) // Start has checked m
		k, _ = startKeeper(append(childEnv(os.Environ(), mark), "GOMAXPROCS=1"), []string{"for", m.Incarnation})
	}
	return k
}

func (p *keeperPool) put(k *keeperProcess) {
	p.mu.Lock()
	room := p.open && len(p.idle) < maxIdleKeepers
	if room {
		k.idleSince, p.idle = time.Now(), append(p.idle, k)
	}
	p.mu.Unlock()
	if !room {
		k.discard()
	}
}

// assignKeeper finds the program a keeper, and has that start it.
func (c *Child) assignKeeper(m Mark, t terms, pipes []*os.File) (err error) {
	w := c.memory.witness.Load()
	if c.keeper = c.memory.pool.get(m); c.keeper != nil {
		// This keeper lacks the run's mark, so only the file tells a successor whose processes are below it.
		if c.memory.begin(c.run, c.keeper.process) == nil && c.keeper.launch(t, pipes, w) == nil {
			c.reusable.Store(true)
			return nil
		}
		c.memory.forget(c.run)
		c.keeper.discard()
	}
	if c.keeper, err = startKeeper(t.Env, append([]string{t.Path}, t.Args...)); err != nil {
		return err
	}
	defer c.keeper.conn.Close()
	_ = c.memory.begin(c.run, c.keeper.process) // watch reports either failure
	_ = c.keeper.launch(t, pipes, w)
	return nil
}

// releaseKeeper returns the keeper to the pool if nothing of the program is left, and otherwise makes it exit once that
// is so. Only the first call counts. It reports whether the pool took the keeper over.
func (c *Child) releaseKeeper(clean bool) bool {
	if !c.reusable.Swap(false) {
		return false
	}
	if !clean {
		_ = c.keeper.conn.Close()
		return false
	}
	c.memory.forget(c.run) // first, or the keeper's next program would count as part of this run
	c.memory.pool.put(c.keeper)
	return true
}
