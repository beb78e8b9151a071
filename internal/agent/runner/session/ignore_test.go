package session_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/session"
)

func TestIgnoresWhatGitDoes(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("needs git")
	}
	pieces := []string{"a", "b", "a", "b", "*", "?", "/", "/", "**/", "/**", ".c", "[ab]", "[!a]", "[a-c]", "[[:upper:]]", `\#`, `\ `, " ", "[", "#"}
	names := []string{"b", "ab", "B", "a.c", "#", "a ", "a/b", "a/a/b", "a/a/a.c", "a/ab", "ba/b", "ba/a/b"}
	r, dir := rand.New(rand.NewPCG(1, 2)), t.TempDir()
	var rules []string
	for i := range 150 {
		var text string
		for range 1 + r.IntN(3) {
			text += []string{"", "", "!"}[r.IntN(3)]
			for range 1 + r.IntN(3) {
				text += pieces[r.IntN(len(pieces))]
			}
			text += []string{"\n", "\r\n"}[r.IntN(2)]
		}
		text = regexp.MustCompile(`([^/!\n])\*\*+`).ReplaceAllString(text, "$1*") // there git differs from its manual
		rules = append(rules, text)
		for _, name := range append(names, ".gitignore") {
			file := filepath.Join(dir, fmt.Sprint(i), name)
			must(t, os.MkdirAll(filepath.Dir(file), 0o700))
			must(t, os.WriteFile(file, []byte(text), 0o600))
		}
	}
	git := exec.Command("sh", "-c", "git init -q && git -c core.ignoreCase=false ls-files -z --others --exclude-per-directory=.gitignore")
	git.Dir, git.Env = dir, []string{"PATH=" + os.Getenv("PATH")}
	out, err := git.Output()
	must(t, err)
	listed := strings.Split(string(out), "\x00")
	for i, text := range rules {
		for _, name := range names {
			ignored := false
			for at := name; at != "."; at = path.Dir(at) {
				ignored = ignored || session.Ignores(text, at, at != name)
			}
			if ignored == slices.Contains(listed, fmt.Sprint(i, "/", name)) {
				t.Errorf("%q ignores %q: %v, unlike in git", text, name, ignored)
			}
		}
	}
}

func FuzzIgnore(f *testing.F) {
	f.Add("*.log\n!/a/**/[!b-c]\\ \n[", "a/x.log")
	f.Fuzz(func(t *testing.T, rules, name string) {
		if session.Ignores(rules+"\n!**", name, false) && name != "" {
			t.Errorf("%q ignores %q, although the last line takes everything back", rules, name)
		}
	})
}
