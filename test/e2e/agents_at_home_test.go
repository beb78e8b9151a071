package e2e_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
)

// agentsAtHome is what sandbox.read needs for the agents of installAgentsAtHome.
const agentsAtHome = "~/.npm-global/lib/node_modules"

const homeMarker = "marker-of-the-home-folder"

// An agentsHome is the home folder of a test's nodes.
type agentsHome struct {
	probe string // a shell command that prints a private file from there, if it can
}

// installAgentsAtHome gives the nodes that start next a home folder with a private file, and with Claude Code and Codex
// where npm puts them under a prefix.
func installAgentsAtHome(t *testing.T) agentsHome {
	installed := filepath.Join(needsAgents(t), "node_modules")
	home := isolationtest.Dir(t)
	modules := home + strings.TrimPrefix(agentsAtHome, "~")
	files := map[string]string{".ssh/id_ed25519": homeMarker, ".npm-global/lib/node_modules/": ""}
	for _, name := range []string{"claude", "codex"} {
		target, err := os.Readlink(installed + "/.bin/" + name)
		if err != nil {
			t.Fatal(err)
		}
		files[".npm-global/bin/"+name] = "-> ../lib/node_modules/" + strings.TrimPrefix(target, "../")
	}
	isolationtest.Write(t, home, files)

	// The packages are large, so they are copied only if hard links do not work.
	packages := []string{installed + "/@anthropic-ai", installed + "/@openai", modules}
	if exec.Command("cp", append([]string{"-al"}, packages...)...).Run() != nil {
		if out, err := exec.Command("cp", append([]string{"-a"}, packages...)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}

	releasedBuild(t) // while Go still finds its caches in the real home folder
	t.Setenv("HOME", home)
	t.Setenv("PATH", home+"/.npm-global/bin:"+os.Getenv("PATH"))

	return agentsHome{probe: "cat " + home + "/.ssh/id_ed25519; echo home has $(ls -A " + home + ") only"}
}

// wantHidden checks what a request has told the model of the probe.
func (agentsHome) wantHidden(t *testing.T, m *countingModel, request int) {
	t.Helper()
	if m.saw(request, homeMarker) || !m.saw(request, "home has .npm-global only") {
		t.Error("the agent can read the home folder, or has not tried")
	}
}
