package program_test

import (
	"context"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// TestLimits: a program that needs more than its role allows ends, and the error says so. Where the machine
// cannot hold it to a limit, it does not start.
func TestLimits(t *testing.T) {
	t.Parallel()
	user, folder := anotherUser(t, "54325")
	grouped := subprocess.CanLimit()
	const (
		greedy = `read -r turn; dd if=/dev/zero of=/dev/null bs=100M count=1 || exit 4; echo '{"type":"done","reply":1}'`
		many   = `read -r turn; for i in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do sleep 1000 & done; echo '{"type":"done","reply":1}'`
		shows  = `read -r turn; cat /sys/fs/cgroup$(cut -d: -f3- /proc/self/cgroup)/cpu.max >&2; exit 4`
	)
	for name, test := range map[string]struct {
		script  string
		limits  subprocess.Limits
		own     bool   // it has a user of its own
		in, out string // the error within a control group, and without; "" for none
	}{
		"enough":       {greedy, subprocess.Limits{Memory: 1000e6}, false, "", ""},
		"memory":       {greedy, subprocess.Limits{Memory: 40e6}, false, "needed more memory than the 40 MB", "exited with 4; run it by hand with a turn line on its stdin; its role allows each of its processes 40 MB"},
		"processes":    {many, subprocess.Limits{Processes: 10}, false, "fork", "cannot limit cpu and processes"},
		"another user": {many, subprocess.Limits{Processes: 10}, true, "fork", "cannot limit cpu and processes"},
		"cpu":          {shows, subprocess.Limits{CPU: 1.5}, false, "its last words: 150000 100000", "cannot limit cpu and processes"},
	} {
		t.Run(name, func(t *testing.T) {
			e, _ := execOf(t)
			e.Program, e.Limits, e.Folder = []string{"sh", "-c", test.script}, test.limits, folder
			if test.own {
				e.Env = func(context.Context) (program.Env, error) { return program.Env{User: user}, nil }
			}
			want := test.in
			if grouped != nil {
				want = test.out
			}
			if _, err := e.Run(t.Context(), runnertest.Request(), nil); (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
				t.Errorf("got %v, want %q", err, want)
			}
		})
	}
}
