package hook_test

import (
	"context"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestReadyNoticesUnreadableSecrets(t *testing.T) {
	folder := t.TempDir()
	missing := filepath.Join(folder, "missing")
	bad := map[string]company.Hook{"a": {Secret: "bad"}}
	mixed := map[string]company.Hook{"a": {Secret: "bad"}, "b": {Secret: "good"}}
	chat := []company.Role{{Web: &company.WebChat{}}}

	for name, c := range map[string]struct {
		dir     string
		company company.Company
		want    int
	}{
		"no folder":              {missing, company.Company{Hooks: bad, Roles: chat}, 503},
		"no folder, none needed": {missing, company.Company{Roles: chat}, 200},
		"no route works":         {folder, company.Company{Hooks: bad}, 503},
		"slack":                  {folder, company.Company{Roles: []company.Role{{Slack: &company.SlackApp{SigningSecret: "bad"}}}}, 503},
		"chat with sign-in":      {folder, company.Company{Roles: []company.Role{{Web: &company.WebChat{Secret: "bad", RequireSignIn: true}}}}, 503},
		"another hook works":     {folder, company.Company{Hooks: mixed}, 200},
		"the chat works":         {folder, company.Company{Hooks: bad, Roles: chat}, 200},
		"links work":             {folder, company.Company{Hooks: bad, URL: "https://a.example", NoticesFrom: "a"}, 200},
		"a command":              {"", company.Company{Hooks: bad}, 200},
	} {
		receiver := hook.NewReceiver(hook.Deps{
			SecretsDir: c.dir, Log: slog.New(slog.DiscardHandler),
			Ready:   func() bool { return true },
			Company: func() (company.Company, bool) { return c.company, true },
			Secret: func(_ context.Context, name string) (string, error) {
				return "key", map[string]error{"bad": fs.ErrNotExist}[name]
			},
		})

		for _, path := range []string{"/ready", "/"} {
			w := httptest.NewRecorder()
			receiver.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
			if w.Code != c.want {
				t.Errorf("%s, at %s: got %d, want %d", name, path, w.Code, c.want)
			}
		}
	}
}

func TestReadyDoesNotHideRefusalsInTheLog(t *testing.T) {
	var log strings.Builder
	c := company.Company{Hooks: map[string]company.Hook{"a": {Secret: "bad"}}}
	receiver := hook.NewReceiver(hook.Deps{
		SecretsDir: t.TempDir(), Log: slog.New(slog.NewTextHandler(&log, nil)),
		Ready:   func() bool { return true },
		Company: func() (company.Company, bool) { return c, true },
		Count:   func(string, int) {},
		Secret:  func(context.Context, string) (string, error) { return "", fs.ErrNotExist },
	})

	for _, path := range []string{"/ready", "/ready", "/nowhere"} {
		receiver.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, path, nil))
	}
	if got := log.String(); strings.Count(got, "hook=/ready") != 1 || !strings.Contains(got, "status=404") {
		t.Errorf("got %s", got)
	}
}
