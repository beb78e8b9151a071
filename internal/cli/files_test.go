package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/seat-tenure/tenure/process/fleettest"
)

// fileOf makes a file with that text, in a folder of its own.
func fileOf(t *testing.T, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), name)
	writeFile(t, path, text)
	return path
}

// echoFile writes a company of n seats that echo to a file.
func echoFile(t *testing.T, n int) (path string) {
	t.Helper()
	return fileOf(t, "company.yaml", string(fleettest.Echoes(n, "")))
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}
