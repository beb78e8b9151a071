// Package forgetest has forges for tests: a real Gitea on loopback, and a GitHub in memory.
//
// Both have the private repository team/shop with the label Label. team owns it, ada and bot may write, and eve may only read.
package forgetest

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// Label exists in the repository from the start.
const Label = "agent"

const nobody = 65534

const giteaSettings = `RUN_MODE = prod
WORK_PATH = %[1]s
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = %[2]d
ROOT_URL = http://127.0.0.1:%[2]d/
OFFLINE_MODE = true
DISABLE_SSH = true
[database]
DB_TYPE = sqlite3
PATH = %[1]s/gitea.db
SQLITE_JOURNAL_MODE = WAL
SQLITE_TIMEOUT = 20000
[security]
INSTALL_LOCK = true
[picture]
DISABLE_GRAVATAR = true
ENABLE_FEDERATED_AVATAR = false
[cron.update_checker]
ENABLED = false
[actions]
ENABLED = false
[indexer]
ISSUE_INDEXER_TYPE = db
[webhook]
ALLOWED_HOST_LIST = loopback
[log]
LEVEL = Warn
`

// Gitea is a running Gitea.
type Gitea struct {
	URL        string            // such as http://127.0.0.1:3000
	Repository string            // the web address of team/shop, whose default branch is main
	Tokens     map[string]string // by user
	LabelID    int64             // of Label

	tb           testing.TB
	program, dir string
}

// StartGitea starts the program that $GITEA names until the test ends, or skips the test. settings are more lines of app.ini.
func StartGitea(tb testing.TB, settings ...string) *Gitea {
	tb.Helper()
	g := &Gitea{tb: tb, program: os.Getenv("GITEA"), Tokens: map[string]string{}}
	if g.program == "" {
		tb.Skip("set GITEA to Gitea's program, or run `make interop ONLY=forges`")
	}
	g.configure(settings)

	g.Admin("migrate")
	for _, user := range []string{"team", "ada", "bot", "eve"} {
		scopes := "all"
		if user == "bot" {
			scopes = "write:repository,write:issue,read:user"
		}
		out := g.Admin("admin", "user", "create", "--username", user, "--email", user+"@team.example", "--password", rand.Text(),
			"--admin=false", "--must-change-password=false", "--access-token", "--access-token-scopes", scopes)
		g.Tokens[user] = regexp.MustCompile(`\b[0-9a-f]{40}\b`).FindString(out)
	}
	g.serve()

	g.Must("team", "POST", "/user/repos", map[string]any{"name": "shop", "private": true, "auto_init": true, "default_branch": "main"}, nil)
	for user, right := range map[string]string{"ada": "write", "bot": "write", "eve": "read"} {
		g.Must("team", "PUT", "collaborators/"+user, map[string]any{"permission": right}, nil)
	}
	var label struct{ ID int64 }
	g.Must("team", "POST", "labels", map[string]any{"name": Label, "color": "#00aabb"}, &label)
	g.LabelID = label.ID

	return g
}

func (g *Gitea) check(err error) {
	g.tb.Helper()
	if err != nil {
		g.tb.Fatal(err)
	}
}

func (g *Gitea) configure(settings []string) {
	listener, err := new(net.ListenConfig).Listen(g.tb.Context(), "tcp", "127.0.0.1:0")
	g.check(err)
	defer listener.Close()
	g.URL = "http://" + listener.Addr().String()
	g.Repository = g.URL + "/team/shop"

	g.dir, err = os.MkdirTemp("", "gitea-") // another user cannot enter the test's own folder
	g.check(err)
	g.tb.Cleanup(func() { _ = os.RemoveAll(g.dir) })

	file := filepath.Join(g.dir, "app.ini")
	text := fmt.Sprintf(giteaSettings, g.dir, listener.Addr().(*net.TCPAddr).Port) + strings.Join(settings, "\n")
	g.check(os.WriteFile(file, []byte(text), 0o600))
	if os.Geteuid() == 0 {
		g.check(os.Chown(g.dir, nobody, nobody))
		g.check(os.Chown(file, nobody, nobody))

		// The program may be in root's home, which that user cannot enter.
		reachable := filepath.Join(g.dir, "gitea")
		g.check(exec.CommandContext(g.tb.Context(), "install", "-m", "755", g.program, reachable).Run())
		g.program = reachable
	}
}

func (g *Gitea) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, g.program, append([]string{"--config", filepath.Join(g.dir, "app.ini")}, args...)...)
	cmd.Dir = g.dir
	cmd.WaitDelay = time.Second
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + g.dir, "USER=" + os.Getenv("USER")}
	if os.Geteuid() == 0 { // Gitea refuses to run as root
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		cmd.Env = append(cmd.Env, "USER=nobody")
	}

	return cmd
}

// Admin runs a command of Gitea's program, and returns its output.
func (g *Gitea) Admin(args ...string) string {
	g.tb.Helper()
	out, err := g.command(g.tb.Context(), args...).CombinedOutput()
	if err != nil {
		g.tb.Fatalf("gitea %s: %v\n%s", args[0], err, out)
	}
	return string(out)
}

func (g *Gitea) serve() {
	ctx, stop := context.WithCancel(context.WithoutCancel(g.tb.Context()))
	g.tb.Cleanup(stop)
	var log bytes.Buffer
	cmd := g.command(ctx, "web")
	cmd.Stdout = &log
	cmd.Stderr = &log
	g.check(cmd.Start())

	g.tb.Cleanup(func() {
		stop()
		_ = cmd.Wait() // it was killed
		if g.tb.Failed() {
			g.tb.Logf("the end of Gitea's log:\n%s", log.Bytes()[max(0, log.Len()-2000):])
		}
	})
	poll.UntilNil(g.tb, 2*time.Minute, 100*time.Millisecond, "Gitea answers", func() error { return g.API("team", "GET", "/version", nil, nil) })
}

// API makes a request as a user, and decodes the answer unless into is nil. A path without a leading slash is below the
// repository. A status from 300 on is an error.
func (g *Gitea) API(user, method, path string, body, into any) error {
	if !strings.HasPrefix(path, "/") {
		path = "/repos/team/shop/" + path
	}
	var content bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&content).Encode(body); err != nil {
			return err
		}
	}

	r, err := http.NewRequestWithContext(context.WithoutCancel(g.tb.Context()), method, g.URL+"/api/v1"+path, &content)
	if err != nil {
		return err
	}
	r.Close = true
	r.Header.Set("Authorization", "Bearer "+g.Tokens[user])
	r.Header.Set("Content-Type", "application/json")

	response, err := (&http.Client{Timeout: time.Minute}).Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("%s %s: %s: %s", method, path, response.Status, answer)
	}
	if err != nil || into == nil {
		return err
	}

	return json.Unmarshal(answer, into)
}

// Must is API, and fails the test after an error.
func (g *Gitea) Must(user, method, path string, body, into any) {
	g.tb.Helper()
	g.check(g.API(user, method, path, body, into))
}

// Git runs git in a folder as a user, and returns its output.
func (g *Gitea) Git(user, dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(g.tb.Context(), "git", append([]string{"-c", "user.name=" + user, "-c", "user.email=" + user + "@team.example"}, args...)...)
	cmd.Dir = dir
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1", "GIT_CONFIG_GLOBAL=" + os.DevNull, "GIT_TERMINAL_PROMPT=0",
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=http." + g.URL + "/.extraHeader",
		"GIT_CONFIG_VALUE_0=Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte("x-access-token:"+g.Tokens[user])),
	}
	out, err := cmd.CombinedOutput()

	return strings.TrimSpace(string(out)), err
}
