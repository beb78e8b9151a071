package subprocess

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// drainLimit is how long the last output of an ended program is waited for. Its
// pipes close with its last process, unless it gave them to a stranger.
const drainLimit = time.Second

// End ends the program in the way that the first call asks for, and everything
// it started, and waits for the goroutines. Nil means that nothing is left.
func (c *Child) End(ctx context.Context, how Farewell) error {
	c.endOnce.Do(func() { c.endErr = c.endNow(ctx, how) })
	return c.endErr
}

func (c *Child) endNow(ctx context.Context, how Farewell) error {
	defer c.run.expected.Store(false)
	defer c.disconnect()
	close(c.quit)
	if !how.Polite {
		c.disconnect() // it may have lost its seat, so it gets no network for what it does when its input ends
	}
	c.closeStdin(how)
	c.exit = ExitStatus{Code: -1}
	if how.Polite && c.awaitExit(ctx) {
		c.exit.Own = true
	} else {
		c.disconnect() // also if it has outstayed a polite farewell
		what := byte(orderTerminate)
		if how.Soon {
			what = orderStop
		}
		send(c.pipes.control, newOrder(what, 0)) // awaitEnd ends what a keeper leaves that does not get it
	}
	// Once begun, the end is completed even if ctx ends.
	err := c.awaitEnd(context.WithoutCancel(ctx))
	c.leaveGroup()
	drained := time.Now().Add(drainLimit)
	_ = c.pipes.stdout.SetReadDeadline(drained)
	_ = c.pipes.stderr.SetReadDeadline(drained)
	<-c.reading
	<-c.logging
	_ = c.pipes.status.SetReadDeadline(drained) // for a keeper that stays
	<-c.gone
	c.memory.removeKeeper(c.pipes.control)
	closeAll([]*os.File{c.pipes.stdout, c.pipes.stderr, c.pipes.control, c.pipes.status})
	return err
}

// leaveGroup notes whether the program ran out of memory, and removes its control group.
func (c *Child) leaveGroup() {
	if c.group == "" { // then the kernel does not tell
		if c.exit.Own && !c.exit.Good() {
			c.exit.Memory, c.exit.Perhaps = c.limits.Memory, true
		}
		return
	}
	if outOfMemory(c.group) {
		c.exit.Memory = c.limits.Memory
	}
	_ = os.Remove(c.group) // it stays while something resists, until the node's next start
}

// closeStdin says the last word, if there is one, and closes stdin. A program
// that does not read misses it.
func (c *Child) closeStdin(how Farewell) {
	_ = c.pipes.stdin.SetWriteDeadline(time.Now().Add(lastWrite))
	if how.Last != nil && !c.quiet {
		c.out <- how.Last
	}
	c.Hush()
	<-c.writing
}

// Hush says that stdin has no more lines.
func (c *Child) Hush() {
	if !c.quiet {
		close(c.hushed)
		c.quiet = true
	}
}

// awaitExit gives a program that has answered, or that says nothing any more,
// its time to exit, until ctx ends. It reports false when it did not.
func (c *Child) awaitExit(ctx context.Context) bool {
	late := time.NewTimer(politeGrace)
	defer late.Stop()
	select {
	case c.exit = <-c.exited:
		return true
	case <-late.C:
		c.log.Warn("runner_program_lingered", "after", politeGrace)
		return false
	case <-ctx.Done():
		return false
	case <-c.gone:
	}
	// The keeper is gone; its last report may still be there to read.
	select {
	case c.exit = <-c.exited:
		return true
	default:
		c.exit.Lost = true
		return false
	}
}

// awaitEnd waits until nothing of the run is left. Where something resists, or the
// keeper does not say, the run stays remembered, and its keeper stays where it is: it
// ends when the last of them has.
func (c *Child) awaitEnd(ctx context.Context) error {
	late := time.NewTimer(termGrace + KillLimit + endSlack)
	defer late.Stop()
	limit := sweepLimit
	select {
	case <-c.gone:
		if c.clean {
			c.memory.forget(c.run)
			return nil
		}
	case <-c.resists:
		limit = 0 // the keeper has tried for long enough
	case <-late.C:
	}
	c.releaseKeeper(false)
	_, err := c.memory.end(ctx, limit, c.run)
	if err != nil {
		c.leave.Store(true)
	}
	return err
}

// watch reads the keeper's reports and then releases or reaps it.
func (c *Child) watch() {
	defer close(c.gone)
	told := false // started has its value
	for s := bufio.NewScanner(c.pipes.status); s.Scan(); {
		word, rest, _ := strings.Cut(s.Text(), " ")
		number, _ := strconv.Atoi(rest)
		switch word {
		case statusUp:
			var program process
			_, _ = fmt.Sscan(rest, &program.pid, &program.start)
			if err := c.memory.began(c.run, program); err != nil {
				c.log.Warn("runner_program_not_remembered", "err", err, "do", "make room in the data directory: a node that starts after this one was killed may miss what its programs left")
			}
			told = true
			c.started <- nil
		case statusFailed:
			told = true
			c.started <- errors.New(rest)
			c.clean = true // there was nothing to end
		case statusExit:
			c.exited <- ExitStatus{Code: number}
		case statusSignal:
			c.exited <- ExitStatus{Code: -1, Signal: syscall.Signal(number)}
		case statusClean:
			c.clean = true
		case statusAlive:
			close(c.resists)
		}
	}
	switch {
	case c.releaseKeeper(c.clean):
	case c.leave.Load():
		c.memory.unwaited(c.run, c.keeper.cmd.Process)
	default:
		if c.keeper.cmd.Wait() != nil && !c.clean { // its report will never come, and the node should know that
			c.memory.witness.Load().kill()
		}
	}
	if !told {
		c.started <- errors.New("this binary does not act as a keeper: its main must call child.KeepIfAsked first")
	}
}
