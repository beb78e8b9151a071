//go:build tenure_portable

package subprocess_test

import (
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// TestPortableEndsOrphans: however a program ends, an orphan of it that ignores SIGTERM and has a process group of its
// own ends too, although no subreaper has adopted it.
func TestPortableEndsOrphans(t *testing.T) {
	const script = `(set -m; trap '' TERM; sleep 600 </dev/null &>/dev/null & echo $!) | tac; read -r`
	for _, how := range []string{"exit", "end", "lease", "sweep"} {
		t.Run(how, func(t *testing.T) {
			var lapsed atomic.Bool
			started := &subprocess.Started{Lasts: func(string) (time.Duration, bool) { return 50 * time.Millisecond, lapsed.Load() }}
			mark := subprocess.Mark{DataDir: strings.ReplaceAll(t.TempDir(), "/", "-"), Incarnation: "n:1", Started: started}
			c, err := subprocess.Program{Command: []string{"bash", "-c", script}, Of: "seat", Mark: mark}.Start()
			if err != nil {
				t.Fatal(err)
			}
			defer c.End(t.Context(), subprocess.Farewell{})
			path := "/proc/" + strings.TrimSpace(string(<-c.Lines)) + "/status"
			runs := func() bool {
				status, err := os.ReadFile(path)
				return err == nil && !strings.Contains(string(status), "(zombie)") && !strings.Contains(string(status), "(dead)")
			}
			if !runs() {
				t.Fatal("the orphan did not start")
			}
			switch how {
			case "exit":
				c.Hush()
			case "end":
				err = c.End(t.Context(), subprocess.Farewell{})
			case "lease":
				lapsed.Store(true)
				started.Renewed()
			case "sweep":
				_, err = subprocess.SweepLeftovers(t.Context(), &subprocess.Started{}, mark.DataDir)
			}
			if <-c.Gone; err != nil || !c.Clean() || runs() {
				t.Errorf("got %v; clean: %v; the orphan runs: %v", err, c.Clean(), runs())
			}
		})
	}
}

func TestPortableRefusesIsolation(t *testing.T) {
	for _, p := range []subprocess.Program{{User: &subprocess.User{}}, {Limits: subprocess.Limits{Memory: 1 << 30}}, {Confined: &subprocess.Confinement{}}} {
		p.Command = []string{"true"}
		if _, err := p.Start(); err == nil || !strings.Contains(err.Error(), " Linux") || p.Check() == nil {
			t.Errorf("%+v: got %v", p, err)
		}
	}
}
