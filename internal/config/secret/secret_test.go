package secret_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/secret"
)

const value = "correct-horse-battery"

// TestVault proves what each vault gives, and that an error names the secret and the cure, never the value.
func TestVault(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string, mode os.FileMode) {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
	}
	write("github", value+"\n", 0o600)
	write("two-lines", "a\nb\r\n", 0o400)
	write("open", value, 0o640)
	write("empty", "\n", 0o600)
	write("long", strings.Repeat(value, secret.MaxSize/10), 0o600)
	write("binary", value+"\x00", 0o600)
	if err := syscall.Mkfifo(filepath.Join(dir, "pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	files := secret.Vault{Dir: dir}
	sh := func(script string) secret.Vault { return secret.Vault{Command: []string{"sh", "-c", script, "vault"}} }
	for _, test := range []struct {
		vault      secret.Vault
		name       string
		want, fail string
	}{
		{files, "github", value, ""},
		{files, "two-lines", "a\nb", ""},
		{files, "open", "", "chmod 600"},
		{files, "empty", "", "it is empty"},
		{files, "long", "", "it is over 65536 bytes"},
		{files, "binary", "", "zero byte"},
		{files, "pipe", "", "is not a file"},
		{files, "absent", "", "write its value into " + filepath.Join(dir, "absent")},
		{files, "../github", "", "not a secret's name"},
		{files, ".", "", "not a secret's name"},
		{sh(`echo "` + value + ` $1"`), "github", value + " github", ""},
		{sh("echo " + value + " >&2; echo " + value + "; exit 3"), "github", "", "exit status 3; run it by hand"},
		{sh("yes " + value), "github", "", "it is over 65536 bytes"},
		{secret.Vault{Command: []string{"no-such-program"}}, "github", "", "not found"},
		{secret.Vault{}, "github", "", "write secrets.dir or secrets.command"},
	} {
		got, err := test.vault.Get(t.Context(), test.name)
		if test.fail == "" {
			if got != test.want || err != nil {
				t.Errorf("%s: got %q %v, want %q", test.name, got, err, test.want)
			}
			continue
		}
		if got != "" || err == nil || !strings.Contains(err.Error(), test.fail) || !strings.Contains(err.Error(), `secret "`+test.name+`"`) {
			t.Errorf("%s: got %q %v, want an error with %q", test.name, got, err, test.fail)
		}
		if err != nil && strings.Contains(strings.ReplaceAll(err.Error(), strings.Join(test.vault.Command, " "), ""), value) {
			t.Errorf("%s: the error has the value: %v", test.name, err)
		}
	}
}
