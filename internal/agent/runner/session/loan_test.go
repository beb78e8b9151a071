package session_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner/session"
)

var renewals = map[string]struct{ login, other, want string }{
	"Claude Code":        {`{"o":{"expiresAt":1},"x":1}`, `{"o":{"expiresAt":2},"x":2,"y":2}`, `{"o":{"expiresAt":2},"x":1}`},
	"Codex":              {`{"last_refresh":"2027-01-01T10:00:00Z"}`, `{"last_refresh":"2027-01-01T10:00:00.5Z"}`, `{"last_refresh":"2027-01-01T10:00:00.5Z"}`},
	"each set by itself": {`{"m":{"a":{"expiresAt":1},"b":{"expiresAt":5}}}`, `{"m":{"a":{"expiresAt":2},"b":{"expiresAt":4}}}`, `{"m":{"a":{"expiresAt":2},"b":{"expiresAt":5}}}`},
	"as old":             {`{"expiresAt":1,"t":"a"}`, `{"expiresAt":1,"t":"b"}`, ""},
	"cleared":            {`{"o":{"expiresAt":1}}`, `{"o":{"expiresAt":0}}`, ""},
	"removed":            {`{"o":{"expiresAt":1}}`, `{}`, ""},
	"half written":       {`{"o":{"expiresAt":1}}`, `{"o":{"expiresAt":2`, ""},
	"logged out":         {`{}`, `{"o":{"expiresAt":2}}`, ""},
	"a key instead":      {`{"last_refresh":"2027-01-01T10:00:00Z"}`, `{"OPENAI_API_KEY":"k"}`, ""},
}

func TestOnlyNewerTokensAreTaken(t *testing.T) {
	for name, c := range renewals {
		got, changed := session.Renewed([]byte(c.login), []byte(c.other))
		if changed != (c.want != "") || (changed && string(got) != c.want) {
			t.Errorf("%s: got %s (changed: %t), want %q", name, got, changed, c.want)
		}
	}
}

func FuzzRenewed(f *testing.F) {
	for _, c := range renewals {
		f.Add([]byte(c.login), []byte(c.other))
	}
	f.Fuzz(func(t *testing.T, login, other []byte) {
		got, changed := session.Renewed(login, other)
		_, again := session.Renewed(got, other)
		sound := string(got) == string(login) || (changed && json.Valid(got))
		if again || !sound {
			t.Errorf("got %s (changed: %t, and again: %t)", got, changed, again)
		}
	})
}

func loginOf(expires string) string { return `{"o":{"expiresAt":` + expires + `}}` }

// lendTo makes a state folder with the loan of the login in home, and returns the agent's file.
func lendTo(t *testing.T, home string) (lent string, stop func() error) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux isolates programs")
	}

	dir := t.TempDir()
	env := []string{"HOME=" + home}
	_, err := session.Codex.Scratch(dir, env, nil)
	must(t, err)
	loan, _ := session.Codex.Lend(session.ScratchState(dir), env, nil, func(path string) string { return path })
	stop, err = loan.Watch()
	must(t, err)

	return session.ScratchState(dir) + "/auth.json", stop
}

// renew replaces a login as the agents do.
func renew(t *testing.T, path, login string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must(t, os.WriteFile(path+".tmp", []byte(login), 0o600))
	must(t, os.Rename(path+".tmp", path))
}

func wantLogin(t *testing.T, want string, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if got, _ := os.ReadFile(path); strings.TrimSpace(string(got)) != want {
			t.Errorf("%s has %q, want %q", path, got, want)
		}
	}
}

func TestARenewalReachesAllWhoUseTheLogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		home := t.TempDir()
		users := home + "/.codex/auth.json"
		renew(t, users, loginOf("1.00000"))
		a, stopA := lendTo(t, home)
		b, stopB := lendTo(t, home)

		for _, step := range []struct{ by, writes, want string }{{a, "2", "2"}, {b, "0", "2"}, {users, "9", "9"}, {users, "3", "3"}} {
			renew(t, step.by, loginOf(step.writes))
			synctest.Sleep(time.Second)
			wantLogin(t, loginOf(step.want), users, a, b)
		}

		renew(t, a, loginOf("4")) // just before it ends
		must(t, stopA())
		wantLogin(t, loginOf("4"), users)
		wantLogin(t, "", a)

		must(t, os.Remove(users))
		renew(t, b, loginOf("5"))
		must(t, stopB())
		wantLogin(t, "", users)
	})
}

func TestALoanFollowsNoLinkThatIsPutInItsWay(t *testing.T) {
	home, other := t.TempDir(), t.TempDir()
	renew(t, home+"/.codex/auth.json", loginOf("1"))
	renew(t, other+"/auth.json", loginOf("2"))
	lent, stop := lendTo(t, home)

	must(t, os.Rename(home+"/.codex", home+"/aside"))
	must(t, os.Symlink(other, home+"/.codex"))
	renew(t, lent, loginOf("3"))
	if err := stop(); err == nil {
		t.Error("it does not report the loss")
	}
	wantLogin(t, loginOf("2"), other+"/auth.json")
}
