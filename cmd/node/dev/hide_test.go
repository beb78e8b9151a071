package dev_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/cmd/node/dev"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

func TestConfineHideReachesEveryNode(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("HOME", "/home/ada")
	t.Setenv("TENURE_CONFINE__HIDE", "/from/env")

	for flag, want := range map[string]struct{ alone, inFleet []string }{
		"":             {[]string{"/from/env"}, []string{"/from/env"}},
		"~/.ssh, keys": {[]string{"/home/ada/.ssh", "keys"}, []string{"/home/ada/.ssh", dir + "/keys"}},
	} {
		alone, texts, err := dev.Hiding(t.Context(), dir, flag)
		if err != nil || len(texts) != 3 || !slices.Equal(alone.Confine.Hide, want.alone) {
			t.Fatalf("one node hides %q, %v; want %q", alone.Confine.Hide, err, want.alone)
		}

		file := filepath.Join(dir, "node.yaml")
		for i, text := range texts {
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			cfg, _, err := nodeconfig.Load(file, dev.FleetEnviron([]string{"TENURE_CONFINE__HIDE=/from/env"}), nil)
			if err != nil || !slices.Equal(cfg.Confine.Hide, want.inFleet) {
				t.Errorf("node %d hides %q, %v; want %q", i+1, cfg.Confine.Hide, err, want.inFleet)
			}
		}
	}
}
