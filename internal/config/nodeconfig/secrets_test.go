package nodeconfig_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

func TestASecretsCommandOverridesTheFolderOfTheNodeFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "node.yaml")
	if err := os.WriteFile(file, []byte("secrets: {dir: secrets}"), 0o600); err != nil {
		t.Fatal(err)
	}

	flag := map[string]string{"secrets-command": "lookup"}
	if c, _, err := nodeconfig.Load(file, nil, flag); err != nil || c.Secrets.Dir != "" {
		t.Errorf("with the flag: got %+v, %v", c.Secrets, err)
	}
	if c, _, err := nodeconfig.Load(file, []string{"TENURE_SECRETS__COMMAND=lookup"}, nil); err != nil || c.Secrets.Dir != "" {
		t.Errorf("with the variable: got %+v, %v", c.Secrets, err)
	}
	if c, _, err := nodeconfig.Load(file, nil, map[string]string{"secrets-command": ""}); err != nil || c.Secrets.Dir != "secrets" {
		t.Errorf("with an empty flag: got %+v, %v", c.Secrets, err)
	}
	if _, _, err := nodeconfig.Load(file, []string{"TENURE_SECRETS__DIR=keys"}, flag); err == nil {
		t.Error("a command was accepted together with a variable's folder")
	}
}
