package statedir_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/statedir"
)

// TestToken: a token is found at each name of the node's address for as long as the node
// lives, by nobody but its user, and whatever lay there before.
func TestToken(t *testing.T) {
	state := t.TempDir()
	t.Setenv("XDG_STATE_HOME", state)
	found := func(host, port, want, wantAt string) {
		t.Helper()
		if token, at := statedir.Token(host, port); token != want || at != wantAt {
			t.Errorf("%s %s: got %q at %q, want %q at %q", host, port, token, at, want, wantAt)
		}
	}
	folder := filepath.Join(state, "tenure", "tokens")
	path := filepath.Join(folder, "127.0.0.1:8420")
	found("127.0.0.1", "8420", "", "")

	// Somebody's secret, to which a link leads.
	secret := filepath.Join(t.TempDir(), "secret")
	for _, err := range []error{os.MkdirAll(folder, 0o700), os.WriteFile(secret, []byte("hunter2"), 0o600), os.Symlink(secret, path)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	found("127.0.0.1", "8420", "", "")

	left, err := statedir.LeaveToken("127.0.0.1:8420", "of-v4")
	if err != nil {
		t.Fatal(err)
	}
	other, err := statedir.LeaveToken("[::1]:8421", "of-v6")
	if err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(secret); err != nil || string(text) != "hunter2" {
		t.Errorf("what the link led to was written: %s, %v", text, err)
	}
	if info, err := os.Lstat(path); err != nil || info.Mode() != 0o600 {
		t.Errorf("got %v, %v; want a file of mode 0600", info.Mode(), err)
	}
	found("127.0.0.1", "8420", "of-v4", "127.0.0.1:8420")
	found("localhost", "8420", "of-v4", "127.0.0.1:8420")
	found("localhost", "8421", "of-v6", "[::1]:8421")
	found("::1", "8420", "", "")
	found("127.0.0.1", "8421", "", "")
	found("node-1.acme.example", "8420", "", "")

	if err := left.Close(); err != nil {
		t.Error(err)
	}
	if _, err := os.Lstat(path); !os.IsNotExist(err) {
		t.Errorf("the file of a node that has ended: %v", err)
	}
	// As a node leaves it that was killed: somebody else may listen there by now.
	if err := os.WriteFile(path, []byte("of-v4\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	found("127.0.0.1", "8420", "", "")
	if err := other.Close(); err != nil {
		t.Error(err)
	}
}

// TestPath: where a user has no folder of his own, nothing is put anywhere.
func TestPath(t *testing.T) {
	for _, tc := range []struct{ state, home, want string }{
		{"/state", "/home/ann", "/state/tenure/dev"},
		{"", "/home/ann", "/home/ann/.local/state/tenure/dev"},
		{"state", "/home/ann", "/home/ann/.local/state/tenure/dev"},
		{"", "", ""},
	} {
		t.Setenv("XDG_STATE_HOME", tc.state)
		t.Setenv("HOME", tc.home)
		if got, err := statedir.Path("dev"); got != tc.want || (err != nil) != (tc.want == "") {
			t.Errorf("%+v: got %q, %v", tc, got, err)
		}
	}
	if _, err := statedir.LeaveToken("127.0.0.1:8420", "x"); err == nil {
		t.Error("a token was left nowhere")
	}
}
