package secret_test

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/secret"
)

func TestHideCredentialsWithinASecret(t *testing.T) {
	for _, c := range []struct{ value, hidden, kept string }{
		{"postgres://reporting:hunter2hunter2@db.internal:5432/shop", "hunter2hunter2", "reporting db.internal postgres"},
		{"redis://:hunter2hunter2@cache", "hunter2hunter2", ""},
		{"amqp://app:p%40ss%2Fword+1@mq", "p%40ss%2Fword+1 p@ss/word+1", ""},
		{"mongodb://app:p@ss/word#1@a:1,b:2/shop", "p@ss/word#1", ""},
		{"app:hunter2hunter2@tcp(db:3306)/shop", "hunter2hunter2", ""},
		{"https://ghp_0123456789abcdefghij@example.org/a.git", "ghp_0123456789abcdefghij", "example.org"},
		{"https://example.org/v1?region=frankfurt&api_key=hunter2%2Bhunter2&x=1", "hunter2+hunter2", "frankfurt"},
		{"Server=database1;Password=hunter2hunter2;Encrypt=true", "hunter2hunter2", "database1"},
		{"host=db password='hunter2hunter2'", "hunter2hunter2", ""},
		{`{"project": "accounting", "client_secret": "hunter2\/hunter2"}`, "hunter2/hunter2", "accounting"},
		{"Bearer hunter2hunter2", "hunter2hunter2", ""},
		{"Basic YXBwOmh1bnRlcjJodW50ZXIy", "YXBwOmh1bnRlcjJodW50ZXIy hunter2hunter2", ""},
		{"YXBwOmh1bnRlcjJodW50ZXIy", "hunter2hunter2", ""},
		{"a2V5XzAxMjM0NTY3ODlhYmNkZWZnaGlqOlg=", "key_0123456789abcdefghij", ""},
		{"postgres://postgres:password@localhost/shop", "", "postgres password"},
	} {
		hide := secret.Hide(c.value)
		for text := range strings.FieldsSeq(c.hidden) {
			if got := hide("refused " + text + "."); got != "refused [secret]." {
				t.Errorf("%s: got %q", c.value, got)
			}
		}
		if got := hide(c.kept); got != c.kept {
			t.Errorf("%s: %q became %q", c.value, c.kept, got)
		}
	}
}

// FuzzHideURLPassword: whatever password net/url puts into a URL is hidden when it is printed alone.
func FuzzHideURLPassword(f *testing.F) {
	f.Add("@:/ %é+")
	f.Fuzz(func(t *testing.T, end string) {
		password := "hunter2-" + end
		u := url.URL{Scheme: "postgres", User: url.UserPassword("app", password), Host: "db"}
		if got := secret.Hide(u.String())(password); strings.Contains(got, password) {
			t.Errorf("%s: got %q", &u, got)
		}
	})
}

func TestFilesAsEditorsSaveThem(t *testing.T) {
	vault, full := secret.Vault{Dir: t.TempDir()}, strings.Repeat("x", secret.MaxSize)
	for text, want := range map[string]string{ // "" is refused
		"\ufeffkey\r\n": "key", "key \n": "key", "key\t\n  \n": "key", "key\u00a0": "key", "a \n b\n": "a \n b", "\xffkey ": "\xffkey ",
		"\ufeff \n": "", "\ufeff" + full + " \r\n": full, "\ufeff" + full + "x": "", full + strings.Repeat(" ", 2000) + "x": "",
	} {
		if err := os.WriteFile(filepath.Join(vault.Dir, "key"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := vault.Get(t.Context(), "key"); got != want || (err != nil) != (want == "") {
			t.Errorf("%.20q of %d bytes: got %.20q, %v", text, len(text), got, err)
		}
	}
	if got, err := (secret.Vault{Command: []string{"sh", "-c", `echo "key "`}}).Get(t.Context(), "key"); got != "key " {
		t.Errorf("from a command: got %q, %v", got, err)
	}
}
