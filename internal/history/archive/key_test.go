package archive_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/archivetest"
)

func TestGenerateKey(t *testing.T) {
	file := filepath.Join(t.TempDir(), "archive.key")
	public := must(archive.GenerateKey(file))
	if _, err := archive.GenerateKey(file); !errors.Is(err, fs.ErrExist) {
		t.Errorf("a second key in the same file: got %v, want ErrExist", err)
	}
	if mode := must(os.Stat(file)).Mode().Perm(); mode != 0o600 {
		t.Errorf("the private key has the mode %v", mode)
	}
	if got := must(archive.LoadKey(file)).Public(); got != public || string(must(os.ReadFile(file+".pub"))) != public+"\n" {
		t.Errorf("the files do not have the key %s", public)
	}

	// Old segments need the public key even after the private one is gone.
	check(t, os.Remove(file))
	_, err := archive.GenerateKey(file)
	if _, left := os.Stat(file); !errors.Is(err, fs.ErrExist) || left == nil {
		t.Errorf("beside an old public key: got %v, want ErrExist and no new file", err)
	}
}

func TestTrustedKeysAsPeopleWriteThem(t *testing.T) {
	s := newSample(t)
	keys := strings.NewReplacer("KEY", s.key.Public(), "OLD", archivetest.Key(t).Public())
	for _, text := range []string{"KEY", "\ufeffOLD\r\n\ufeffKEY\r\n", "# ours\n\n \tKEY # since May\nOLD\n", "OLD\rKEY\r", "KEY\nKEY\n"} {
		trusted, err := archive.ParseTrusted([]byte(keys.Replace(text)))
		if err == nil {
			_, err = archive.Load(t.Context(), s.store, trusted, "first", 1)
		}
		if err != nil {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestBadKeyFilesAreExplainedAndNotQuoted(t *testing.T) {
	private, public, err := archive.NewKey()
	check(t, err)
	secret := private[len(private)-30 : len(private)-10]

	for _, c := range []struct{ text, asPrivate, asTrusted string }{
		{"# nothing\n", "exactly one", "no public key"},
		{public + "\n" + private, "exactly one", "line 2 is a private key"},
		{private[:len(private)-4], "not a private key", "is a private key"},
		{private[1:], "not a private key", "line 1 is not a public key"},
		{"\xff\xfeP\x00", "UTF-16", "UTF-16"},
		{strings.Repeat("\n", 2<<20), "too large", "too large"},
	} {
		file := filepath.Join(t.TempDir(), "key")
		check(t, os.WriteFile(file, []byte(c.text), 0o600))
		expect := func(err error, want string) {
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), secret) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
		_, err := archive.LoadKey(file)
		expect(err, c.asPrivate)
		_, err = archive.LoadTrusted(file)
		expect(err, c.asTrusted)
	}

	if _, err := archive.ParseKey([]byte(public)); err == nil || !strings.Contains(err.Error(), "cannot sign") {
		t.Errorf("a public key as the private one: got %v", err)
	}
}

func FuzzKeys(f *testing.F) {
	private, public, err := archive.NewKey()
	check(f, err)
	f.Add([]byte(private + "\r\n"))
	f.Add([]byte("# ours\n" + public))
	f.Fuzz(func(t *testing.T, text []byte) {
		_, asPrivate := archive.ParseKey(text)
		if _, asTrusted := archive.ParseTrusted(text); asPrivate == nil && asTrusted == nil {
			t.Error("a private key was accepted as a public one")
		}
	})
}
