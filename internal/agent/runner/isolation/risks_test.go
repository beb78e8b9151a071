package isolation_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

func nodeRisks(t *testing.T, cfg nodeconfig.Config, roles ...string) []company.Risk {
	t.Helper()
	doc := "company: {name: A}\nroles:\n"
	for i, keys := range roles {
		doc += fmt.Sprintf("  - {handle: r%d, %s}\n", i, keys)
	}

	c, err := company.Parse("", []byte(doc))
	if err != nil {
		t.Fatal(err)
	}

	return isolation.Risks(cfg, c)
}

func TestWhatDoesNotShowIsToldOnce(t *testing.T) {
	dir := tree(t, map[string]string{"home/tools/": "", "home/secrets/bin/": "", "home/project/node/": ""})
	t.Setenv("HOME", dir+"/home")
	t.Chdir(dir + "/home/project/node")
	cfg := nodeconfig.Config{Secrets: nodeconfig.SecretsSection{Dir: dir + "/home/secrets"}}

	for _, c := range []struct{ path, read, want string }{
		{".::" + dir, "~/tools", ""},
		{"", "~/none", "~/none, which this node cannot find"},
		{"", "~/secrets/bin", "one of the node's own files"},
		{"", dir + "/home", "/home stays hidden"},
	} {
		t.Setenv("PATH", c.path)
		role := "runner: {sandbox: {}}, confine: strict, sandbox: {command: [a], read: [" + c.read + "]}"
		if got := nodeRisks(t, cfg, role, role); len(got) != min(1, len(c.want)) || !strings.Contains(fmt.Sprint(got), c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestWhatConfineShowMissesIsTold(t *testing.T) {
	cfg := nodeconfig.Config{Confine: nodeconfig.ConfineSection{Show: []string{"/no/such"}}}
	if got := nodeRisks(t, cfg, "runner: {echo: {}}"); len(got) > 0 {
		t.Errorf("without a program: got %v", got)
	}
	if got := nodeRisks(t, cfg, "runner: {exec: [a]}"); len(got) != 1 || !strings.Contains(got[0].Message, "confine.show has /no/such") {
		t.Errorf("got %v", got)
	}
}
