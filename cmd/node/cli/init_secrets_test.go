package cli_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/config/secret"
)

// initWithSecret writes three servers and a further node into "fleet", for a company that needs the secret "forge".
func initWithSecret(t *testing.T) {
	t.Chdir(t.TempDir())
	privateFile(t, "team.yaml", "company: {name: Acme}\nroles: [{handle: dev, runner: {exec: [sh]}, secrets: {a: forge}}]")

	for _, command := range []string{
		"init fleet --company team.yaml --server a=127.0.0.1:9100 --server b=127.0.0.1:9200 --server c=127.0.0.1:9300",
		"init fleet --add d=127.0.0.1:9400",
	} {
		if code, _, errs := runTenure(t, strings.Fields(command)...); code != 0 {
			t.Fatalf("%s: exit %d: %s", command, code, errs)
		}
	}
}

func TestSecretsWhereInitSaysAreReadAndHidden(t *testing.T) {
	initWithSecret(t)
	privateFile(t, "fleet/a/secrets/forge", "token")
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", "mkdir etc && cp -rp fleet/a/* etc/").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	for _, dir := range []string{"fleet/a", "etc"} {
		t.Run(dir, func(t *testing.T) {
			t.Chdir(dir)
			c, _, err := nodeconfig.Load("node.yaml", nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := secret.Vault(c.Secrets).Get(t.Context(), "forge"); err != nil || got != "token" {
				t.Errorf("got %q, %v", got, err)
			}

			here, _ := os.Getwd()
			here, _ = filepath.EvalSymlinks(here)
			if hidden := isolation.Hidden(c); !slices.Contains(hidden, here+"/secrets") {
				t.Errorf("the folder is not among %q", hidden)
			}
		})
	}
}

// Released scripts append their own section to the node file that init has written.
func TestAnAppendedSectionOfSecretsReplacesThatOfInit(t *testing.T) {
	initWithSecret(t)

	for section, want := range map[string]nodeconfig.SecretsSection{
		"":                               {Dir: "secrets"},
		"secrets: {dir: secrets}\n":      {Dir: "secrets"},
		"secrets:\n  dir: /run/keys\n":   {Dir: "/run/keys"},
		"secrets: {command: [lookup]}\n": {Command: []string{"lookup"}},
	} {
		for _, node := range []string{"a", "d"} {
			written, err := os.ReadFile("fleet/" + node + "/node.yaml")
			if err != nil {
				t.Fatal(err)
			}

			c, _, err := nodeconfig.Load(privateFile(t, "node.yaml", string(written)+section), nil, nil)
			if err != nil || c.Secrets.Dir != want.Dir || !slices.Equal(c.Secrets.Command, want.Command) {
				t.Errorf("%s with %q: got %+v, %v", node, section, c.Secrets, err)
			}
		}
	}
}
