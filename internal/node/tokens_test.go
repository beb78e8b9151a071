package node_test

import (
	"path/filepath"
	"strings"
	"testing"

	"os"

	"github.com/seat-tenure/tenure/internal/node"
)

// TestBadTokens: a file of tokens that cannot be read, or has no end, is refused.
func TestBadTokens(t *testing.T) {
	path := filepath.Join(t.TempDir(), "tokens")
	if _, err := node.ReadTokens(path); err == nil || !strings.HasSuffix(err.Error(), "no such file or directory") {
		t.Errorf("a missing file: got %v", err)
	}
	if err := os.WriteFile(path, []byte(strings.Repeat("#\n", node.MaxTokensFile)), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := node.ReadTokens(path); err == nil || !strings.Contains(err.Error(), "is over") {
		t.Errorf("a long file: got %v", err)
	}
}
