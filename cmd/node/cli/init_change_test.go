package cli_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/cmd/node/cli/clitest"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

func TestInitSaysWhatToDoNext(t *testing.T) {
	initWithSecret(t)

	for _, c := range []struct {
		flags string
		code  int
		says  string
	}{
		{"--renew", 0, "wrote fleet/d/node.pem"},
		{"--renew --node c=127.0.0.3", 0, "https://127.0.0.3:9300"},
		{"--add e=e --replica", 0, "Add a fifth"},
		{"--add f=f --replica", 0, "tenure server resize 5"},
		{"--remove f", 0, "does not change the running fleet"},
		{"--remove f", 0, "removed already"},
		{"--rotate-secret", 0, "step 1 of 3"},
		{"--rotate-secret", 0, "Programs that send mail"},
		{"--rotate-secret -o json", 0, `"step": 3`},
		{"--node a", 2, "needs --renew"},
		{"--renew --node=", 2, "--node is empty"},
		{"--remove=", 2, "no node"},
		{"--replica", 2, "needs --add"},
		{"--renew=false", 2, "not empty"},
		{"--renew --rotate-secret", 2, "[renew rotate-secret]"},
		{"--remove a --company x", 2, "[company remove]"},
		{"--add g=g --replica --replace a", 2, "[replace replica]"},
	} {
		code, out, errs := runTenure(t, strings.Fields("init fleet "+c.flags)...)
		if code != c.code || !strings.Contains(out+errs, c.says) {
			t.Errorf("%s: exit %d: %s%s", c.flags, code, out, errs)
		}

		node, _, err := nodeconfig.Load("fleet/a/node.yaml", nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		_, used := node.Stream.Cluster.Secret()
		for _, secret := range []string{used, node.Stream.Cluster.NextSecret, node.Stream.Cluster.OldSecret} {
			if secret != "" && strings.Contains(out+errs, secret) {
				t.Errorf("%s printed a secret", c.flags)
			}
		}
	}
}

func TestConfigCheckNoticesTheCertificateOfAnOldAddress(t *testing.T) {
	initWithSecret(t)
	old := clitest.ReadFile(t, "fleet/c/node.pem")
	runTenure(t, "init", "fleet", "--renew", "--node", "c=127.0.0.3")
	runTenure(t, "init", "fleet", "--renew", "--node", "a=127.0.0.4")
	runTenure(t, "init", "fleet", "--renew", "--node", "b=127.0.0.5")
	t.Chdir("fleet/c")

	for _, wantWarning := range []bool{false, true} {
		code, out, errs := runTenure(t, "config", "check", "--config", "node.yaml")
		if code != 0 || strings.Contains(out, "is for no host") != wantWarning {
			t.Errorf("exit %d: %s%s", code, out, errs)
		}
		clitest.WriteFile(t, "node.pem", old)
	}
}
