package setup_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// TestInteropPrometheus has a real Prometheus scrape three servers and an added node from `tenure init`. Only the
// addresses in the shipped file are changed.
func TestInteropPrometheus(t *testing.T) {
	if os.Getenv("TENURE_PROMETHEUS") == "" {
		t.Skip("run by make interop ONLY=prometheus")
	}

	dir := t.TempDir()
	tenure, err := launcher.Build(t.Context(), dir)
	check(t, err)
	addrs, err := launcher.FreeAddrs(t.Context(), 11)
	check(t, err)
	apis := []string{addrs[0], addrs[3], addrs[6], addrs[9]}
	web := addrs[10]

	in := func(folder, program string, args ...string) *exec.Cmd {
		cmd := exec.Command(program, args...)
		cmd.Dir = filepath.Join(dir, folder)
		cmd.Env = append(os.Environ(), "HOME="+dir, "XDG_STATE_HOME="+dir)
		return cmd
	}

	for _, flag := range []string{fmt.Sprintf("--server=a=%s,b=%s,c=%s", apis[0], apis[1], apis[2]), "--add=d=" + apis[3]} {
		_, err := launcher.Output(in(".", tenure, "init", "fleet", flag))
		check(t, err)
	}

	const token = "a-token-that-is-only-for-prometheus"
	configurePrometheus(t, filepath.Join(dir, "fleet"), apis, token)
	launcher.Run(t, in("fleet", "prometheus", "--config.file=prometheus.yaml", "--web.listen-address="+web), launcher.WholeLog)

	ready := 0
	for _, ids := range [][]string{{"a", "b", "c"}, {"d"}} { // d needs the servers
		for _, id := range ids {
			check(t, os.WriteFile(filepath.Join(dir, "fleet", id, "tokens"), []byte("prometheus:"+token+" read\n"), 0o600))
			launcher.Run(t, in("fleet/"+id, tenure, "run", "--config", "node.yaml", "--company", "company.yaml"), launcher.WholeLog)
		}

		ready += len(ids)
		poll.Until(t, 2*time.Minute, time.Second, fmt.Sprint("Prometheus sees that these nodes are ready: ", ids), func() bool {
			got, err := launcher.Output(in(".", "promtool", "query", "instant", "http://"+web, "sum(tenure_node_ready)"))
			return err == nil && strings.Contains(got, fmt.Sprintf("=> %d @", ready))
		})
	}
}

// configurePrometheus puts the shipped files and the token into dir, which has the fleet's ca.pem.
func configurePrometheus(t *testing.T, dir string, apis []string, token string) {
	t.Helper()
	check(t, os.CopyFS(dir, os.DirFS("../../../examples/monitoring")))
	check(t, os.WriteFile(filepath.Join(dir, "tenure.token"), []byte(token+"\n"), 0o600))

	file := filepath.Join(dir, "prometheus.yaml")
	text, err := os.ReadFile(file)
	check(t, err)

	targets := regexp.MustCompile(`targets: \[.*\]`)
	if !targets.Match(text) {
		t.Fatal("prometheus.yaml has no list of targets to replace")
	}
	check(t, os.WriteFile(file, targets.ReplaceAllLiteral(text, []byte("targets: ["+strings.Join(apis, ", ")+"]")), 0o600))
}
