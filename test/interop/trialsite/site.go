// Package trialsite gives a trial a folder, and runs commands and real nodes in it as an operator would.
package trialsite

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// Pause is the time between two checks of a wait.
const Pause = 250 * time.Millisecond

// A Site is the folder in which a trial's commands run. Its methods fail the test on an error, so they belong to the
// test's goroutine.
type Site struct {
	T     *testing.T
	Dir   string
	Began time.Time

	program string
	limit   time.Duration
	env     []string
}

// New returns an empty site whose nodes run the program. The limit is for each wait, and env for each command.
func New(t *testing.T, program string, limit time.Duration, env ...string) Site {
	t.Helper()
	return Site{T: t, Dir: t.TempDir(), Began: time.Now(), program: program, limit: limit, env: env}
}

// Check ends the test if there is an error.
func (s Site) Check(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Fatal(err)
	}
}

// Path returns the path of a file in the site.
func (s Site) Path(name string) string { return filepath.Join(s.Dir, name) }

// Write writes a private file, and makes its folder if needed.
func (s Site) Write(name, text string) {
	s.T.Helper()
	s.Check(os.MkdirAll(filepath.Dir(s.Path(name)), 0o700))
	s.Check(os.WriteFile(s.Path(name), []byte(text), 0o600))
}

// Until waits until the check passes, and logs when it did.
func (s Site) Until(what string, check func() error) {
	s.T.Helper()
	poll.UntilNil(s.T, s.limit, Pause, what, check)
	s.T.Logf("%5.1f s: %s", time.Since(s.Began).Seconds(), what)
}

// FreeAddrs returns n unused addresses on loopback.
func (s Site) FreeAddrs(n int) []string {
	s.T.Helper()
	addrs, err := launcher.FreeAddrs(s.T.Context(), n)
	s.Check(err)
	return addrs
}

// Command returns a command that gets none of the caller's settings, proxies or credentials.
func (s Site) Command(name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(s.T.Context(), name, args...)
	cmd.Dir = s.Dir
	cmd.Env = append([]string{"HOME=" + s.Dir, "TMPDIR=" + s.Dir}, s.env...)
	return cmd
}
