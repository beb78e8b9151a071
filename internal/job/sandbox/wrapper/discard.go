package wrapper

import (
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
)

// watch runs a command whose work is not to be pushed, and returns its exit code. It leaves a ChangedFile unless it finds that the
// command has changed nothing.
func (p Plan) watch(cmd *exec.Cmd) int {
	// A signal to all of the sandbox's processes is the command's to handle. Unlike ignoring, catching is not inherited.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM)

	// After a question, the checkout may be older than the plan's commit.
	p.Start = newGit(p).run("rev-parse", "--verify", "HEAD")
	_ = p.mark(ChangedFile) // now, since the command may fill the disk or get the wrapper killed

	cmd.Stdin = os.Stdin
	exit := run(cmd, os.Stdout, os.Stderr)

	marker := filepath.Join(p.Tmp, ChangedFile)
	if !p.isChanged() {
		_ = os.Remove(marker)
	} else if !exists(marker) {
		_ = p.mark(ChangedFile)
	}

	return exit
}

// isChanged reports whether the checkout has commits, a stash or uncommitted changes of the command, or is beyond telling.
func (p Plan) isChanged() (changed bool) {
	err := p.withCollector(func(c *collector) {
		c.isolate()
		committed := c.readBases([]string{c.run("rev-parse", "--verify", "HEAD^{commit}")})
		_, _, files := c.writeTrees(parseIndex(c.list("ls-files", "-z", "-v", "--stage")))
		c.forgetPrepared()

		hasCommits := len(c.revisions([]string{"-1", "--branches", "--reflog", "HEAD"}, c.foreign...)) > 0
		changed = hasCommits || !maps.Equal(files, committed) || len(c.submodules) > 0
	})

	return err != nil || changed
}
