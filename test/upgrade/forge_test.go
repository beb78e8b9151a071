package upgrade_test

import (
	"fmt"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

// gatedCommand adds a file to its clone once the forge's gate is open. It is confined, so the forge is all that it can ask.
const gatedCommand = `until git -c http.userAgent=gate ls-remote origin >/dev/null 2>&1; do sleep 1; done; echo mended >roof; echo finished`

// forge is a mock of GitHub's API with a real git repository, on loopback.
type forge struct {
	site
	hub    *forgetest.GitHub
	url    string
	issues map[string]*forgetest.Issue // by title

	gateOpen atomic.Bool
	refused  atomic.Int64 // requests at the closed gate
}

func newForge(t *testing.T) *forge {
	f := &forge{site: site{t, t.TempDir()}, hub: forgetest.NewGitHub(t), issues: map[string]*forgetest.Issue{}}
	must(t, f.dir, "sh", "-ec", `git init -q -b main first
		git -C first -c user.name=ada -c user.email=ada@example.org commit -q --allow-empty -m first
		git clone -q --bare -c uploadpack.allowFilter=true -c http.receivepack=true first team/shop.git`)

	git, err := exec.LookPath("git")
	if err != nil {
		t.Fatal(err)
	}
	backend := &cgi.Handler{Path: git, Args: []string{"http-backend"}, Env: []string{"GIT_PROJECT_ROOT=" + f.dir, "GIT_HTTP_EXPORT_ALL=1"}}

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasPrefix(r.URL.Path, "/api/"):
			f.hub.ServeHTTP(w, r)
		case r.UserAgent() == "gate" && !f.gateOpen.Load():
			f.refused.Add(1)
			w.WriteHeader(http.StatusServiceUnavailable)
		default:
			backend.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	f.url = server.URL + "/team/shop"

	return f
}

// label opens a labelled issue, and waits until its command stands at the closed gate.
func (f *forge) label(title string) {
	f.gateOpen.Store(false)
	before := f.refused.Load()

	f.issues[title] = f.hub.Add(forgetest.Issue{By: "ada", Title: title, Body: "The roof leaks."})
	f.hub.SetLabel(f.issues[title], "ada")
	eventually(f.t, "the command for the issue runs", func() bool { return f.refused.Load() > before })
}

// wantProposed waits for the reply to an issue, and checks that the command's work is on the issue's branch.
func (f *forge) wantProposed(title string) {
	eventually(f.t, "the pull request has a reply", func() bool { return slices.Contains(f.replies(), title) })

	file := fmt.Sprintf("tenure/dev/%d:roof", f.issues[title].Number)
	if got := must(f.t, f.dir, "git", "-C", "team/shop.git", "show", file); got != "mended\n" {
		f.t.Errorf("%s has %q", file, got)
	}
}

// replies has the title of a pull request for each comment on it that has the command's output.
func (f *forge) replies() (titles []string) {
	f.hub.Do(func() {
		for _, issue := range f.hub.Issues {
			for _, comment := range issue.Comments {
				if issue.Branch != "" && strings.Contains(comment.Text, "finished") {
					titles = append(titles, issue.Title)
				}
			}
		}
	})

	return titles
}
