package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

// A teamProject is one repository of examples/coding/team.yaml.
type teamProject struct {
	name, base string
	files      map[string]string // none is a .gitignore, so all that setup leaves behind could be pushed
	lock       string            // the command that writes its lock file
	test       string
	download   string // the extension of its package's file
}

const servingTest = `import greeting, http.server, threading, urllib.request
server = http.server.HTTPServer(("127.0.0.1", 0), http.server.SimpleHTTPRequestHandler)
threading.Thread(target=server.serve_forever, daemon=True).start()
assert greeting.TEXT == "hello" and urllib.request.urlopen(f"http://localhost:{server.server_port}/").status == 200
`

var teamProjects = []teamProject{
	{name: "api", base: "main", lock: "go mod tidy", test: "go run .", download: ".zip", files: map[string]string{
		"go.mod":  "module api\n\ngo 1.21\n\nrequire packages.example/greeting v1.0.0\n",
		"main.go": "package main\n\nimport \"packages.example/greeting\"\n\nfunc main() { println(greeting.Text) }\n",
	}},
	{name: "web", base: "develop", lock: "npm install --package-lock-only", test: "npm test", download: ".tgz", files: map[string]string{
		"package.json": `{"name": "web", "dependencies": {"greeting": "1.0.0"}, "scripts": {"test": "node test.js"}}`,
		"test.js":      "require('assert').equal(require('greeting'), 'hello')\n",
	}},
	{name: "reports", base: "main", lock: "true", test: ".venv/bin/python -B serving.py", download: ".whl", files: map[string]string{
		"requirements.txt": "greeting==1.0.0\n",
		"serving.py":       servingTest,
	}},
}

// TestForgeForATeam runs the company file of docs/howto/team.md on three nodes, with real go, npm and pip. A script plays the agent.
func TestForgeForATeam(t *testing.T) {
	f := newForgeFleet(t)
	packages := startRegistry(t)
	for _, p := range teamProjects {
		f.addProject(p, packages)
	}
	writeFile(t, f.secrets+"/anthropic-key", proxiedKey)
	f.start(f.teamExample(packages))

	for _, p := range teamProjects {
		packages.take(p.download)
		f.workOn(p)

		nodes := f.nodesOf(p.name)
		if got := packages.take(p.download); got != len(nodes) {
			t.Errorf("%s has downloaded its package %d times in four runs on %v, want once on each node", p.name, got, nodes)
		}
	}

	f.via.must(nil, "schedule", "run", "web", "nightly")
	var pulls []teamPull
	f.await("the nightly task has a pull request", func() bool {
		f.forge.Must("ada", "GET", "/repos/team/web/pulls?sort=newest", nil, &pulls)
		return len(pulls) == 2
	})
	if !slices.ContainsFunc(pulls, func(p teamPull) bool {
		return strings.HasPrefix(p.Head.Ref, "tenure/web/job-") && p.Base.Ref == "develop"
	}) {
		t.Errorf("none of %+v is a proposal for develop", pulls)
	}

	f.finish()
}

type teamPull struct {
	Number     int
	Body       string
	Head, Base struct{ Ref string }
}

func (f *forgeFleet) addProject(p teamProject, packages *registry) {
	at := "/repos/team/" + p.name
	f.forge.Must("team", "POST", "/user/repos", map[string]any{"name": p.name, "private": true, "auto_init": true, "default_branch": "main"}, nil)
	f.forge.Must("team", "POST", at+"/labels", map[string]any{"name": forgetest.Label, "color": "#00aabb"}, nil)
	for _, user := range []string{"ada", "bot"} {
		f.forge.Must("team", "PUT", at+"/collaborators/"+user, map[string]any{"permission": "write"}, nil)
	}

	dir := f.t.TempDir()
	git := func(args ...string) {
		if out, err := f.forge.Git("ada", dir, args...); err != nil {
			f.t.Fatal(err, out)
		}
	}
	git("clone", f.forge.URL+"/team/"+p.name, ".")
	for name, content := range p.files {
		writeFile(f.t, filepath.Join(dir, name), content)
	}

	lock := exec.CommandContext(f.t.Context(), "sh", "-c", p.lock)
	lock.Dir = dir
	lock.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + f.t.TempDir(), "GOFLAGS=-modcacherw", "GOSUMDB=off", "GOPROXY=" + packages.url + "/go",
		"npm_config_registry=" + packages.url + "/npm/", "npm_config_audit=false", "npm_config_update_notifier=false",
	}
	if out, err := lock.CombinedOutput(); err != nil {
		f.t.Fatalf("%s: %v: %s", p.lock, err, out)
	}

	git("add", "--all")
	git("commit", "-m", "Begin")
	git("push", "origin", "HEAD:refs/heads/"+p.base)
}

// teamExample returns the example's company file, with the test's addresses, its agent and a short poll.
func (f *forgeFleet) teamExample(packages *registry) string {
	const agent = `eval "$(sed -n 's/.*run: //p' | tail -n 1)"`

	company := read(f.t, "../../examples/coding/team.yaml")
	for _, change := range [][2]string{
		{"https://git.example", f.url},
		{"https://packages.example", packages.url},
		{"[packages.example]", fmt.Sprintf("[%q]", strings.TrimPrefix(packages.url, "http://"))},
		{"key: anthropic-key", fmt.Sprintf("key: anthropic-key, url: %q", packages.url)}, // the script asks no model
		{`[claude, -p, --allowedTools, "Bash,Edit,Write"]`, fmt.Sprintf("[sh, -c, %q]", agent)},
		{"label: agent", "label: agent\n      poll: 1s"},
		{"Update the dependencies that have a patch release.", `"run: npm test >&2 && echo 1 >updated && echo Updated."`},
		{"env:", "env:\n        PIP_TRUSTED_HOST: 127.0.0.1"}, // without TLS, pip would cache nothing
		{"env:", "env:\n        PIP_DISABLE_PIP_VERSION_CHECK: 1\n        npm_config_update_notifier: false\n        npm_config_audit: false"},
		{"placement: any", "placement: any\n      read: [" + f.toolchains() + "]"},
	} {
		if !strings.Contains(company, change[0]) {
			f.t.Fatalf("the example no longer has %q", change[0])
		}
		company = strings.ReplaceAll(company, change[0], change[1])
	}

	return company
}

// toolchains lists where Go, Node.js and Python are, in case that is in the home folder.
func (f *forgeFleet) toolchains() string {
	const find = `go env GOROOT; node -p 'path.resolve(process.execPath, "../..")'; python3 -c 'import sys; print(sys.base_prefix)'; echo "${PYENV_ROOT:-$HOME/.pyenv}"`

	out, err := exec.CommandContext(f.t.Context(), "sh", "-ec", find).Output()
	if err != nil {
		f.t.Fatal(err)
	}

	return strings.Join(strings.Fields(string(out)), ", ")
}

// workOn takes one issue through four runs, so that some node has two. The last is stopped.
func (f *forgeFleet) workOn(p teamProject) {
	const issue, pull = 1, 2

	at := "/repos/team/" + p.name
	say := func(words string) {
		f.forge.Must("ada", "POST", fmt.Sprintf("%s/issues/%d/comments", at, pull), map[string]string{"body": words}, nil)
	}
	await := func(on int, part string) {
		f.t.Helper()
		f.await(fmt.Sprintf("the bot has written %q on %s#%d", part, p.name, on), func() bool {
			var comments []struct {
				Body string
				User struct{ Login string }
			}
			_ = f.forge.API("ada", "GET", fmt.Sprintf("%s/issues/%d/comments", at, on), nil, &comments) // it may not exist yet

			for _, c := range comments {
				if c.User.Login == "bot" && strings.Contains(strings.ToLower(c.Body), part) {
					return true
				}
			}
			return false
		})
	}
	task := func(round int) string {
		return fmt.Sprintf("run: %s >&2 && echo %d >work && echo Round %[2]d passes.", p.test, round)
	}

	f.forge.Must("ada", "POST", at+"/issues", map[string]any{"title": "Greet", "body": task(1)}, nil)
	f.forge.Must("ada", "POST", at+"/issues/1/labels", map[string]any{"labels": []string{forgetest.Label}}, nil)
	await(pull, "round 1 passes")
	await(issue, "finished")

	say("LGTM, thanks!")
	for range 3 { // or it could share the next comment's job
		f.trap(`^tenure GET .*/`+p.name+`/issues\?.*labels=`, nil).pass()
	}

	for round := 2; round <= 3; round++ {
		say("@bot " + task(round))
		await(pull, fmt.Sprintf("round %d passes", round))
	}

	held := f.trap("^waiting ", nil)
	say("@bot run: echo 4 >work; git -c http.userAgent=waiting ls-remote origin; sleep 3600")
	held.pass()
	say("@bot stop")
	await(pull, "stopped")

	var opened teamPull
	var changed []struct{ Filename string }
	f.forge.Must("ada", "GET", fmt.Sprintf("%s/pulls/%d", at, pull), nil, &opened)
	f.forge.Must("ada", "GET", fmt.Sprintf("%s/pulls/%d/files", at, pull), nil, &changed)
	f.wantParts(opened.Body, "Closes #1", "Round 1 passes.")
	if opened.Base.Ref != p.base || len(changed) != 1 || changed[0].Filename != "work" {
		f.t.Errorf("the pull request of %s changes %v in %s, want only work in %s", p.name, changed, opened.Base.Ref, p.base)
	}
}

// nodesOf lists the nodes that have run a seat's four jobs.
func (f *forgeFleet) nodesOf(seat string) (nodes []string) {
	var list struct{ Jobs []forgeJob }
	f.via.must(&list, "job", "ls", "--all", "-o", "json")

	for _, j := range list.Jobs {
		if j.Conversation == "team/"+seat+"#1" {
			nodes = append(nodes, j.Node)
		}
	}
	if len(nodes) != 4 {
		f.t.Errorf("%s has had %d jobs, want 4: small talk and a stop start none", seat, len(nodes))
	}
	slices.Sort(nodes)

	return slices.Compact(nodes)
}
