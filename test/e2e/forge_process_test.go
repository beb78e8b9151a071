package e2e_test

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
)

// TestForgeOpensPullRequests takes eleven issues, one at a time, on nodes with the default lease. It logs the time from the end
// of a command until Gitea has opened the pull request.
func TestForgeOpensPullRequests(t *testing.T) {
	f := newForgeFleet(t)
	f.start(f.company())

	const issues = 11
	var delays, inGitea []time.Duration
	for range issues {
		pushing := f.trap(pushRequest, nil)
		opening := f.trap(pullRequest, nil)
		issue := f.label("Note the time", "run: date +%s%N >ended")
		inGitea = append(inGitea, pushing.pass()+opening.pass())
		opened := time.Now()

		ended, err := strconv.ParseInt(strings.TrimSpace(f.file(branchOfIssue(issue), "ended")), 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		delays = append(delays, opened.Sub(time.Unix(0, ended)))
		f.awaitReply(f.awaitPull(issue).Number, 1, "Pushed "+f.head(issue)[:10]+" to")
	}

	f.finish()
	f.wantPulls(issues)
	t.Log("from the command's end to the pull request:", medianAndMaximum(delays))
	t.Log("of that, Gitea takes the push and opens it:", medianAndMaximum(inGitea))
}

func medianAndMaximum(all []time.Duration) string {
	slices.Sort(all)
	return fmt.Sprintf("median %.2f s, maximum %.2f s", all[len(all)/2].Seconds(), all[len(all)-1].Seconds())
}

// TestForgeContinuesOnOneBranch: a review, a person's commit and failed checks all add to one pull request, and the archive has
// each push.
func TestForgeContinuesOnOneBranch(t *testing.T) {
	f := newForgeFleet(t)
	key := filepath.Join(t.TempDir(), "archive.key")
	archive.GenerateKey(key)
	evidence := t.TempDir()
	f.start(f.company()+"archive: {}\n", "--archive-store", evidence, "--archive-key-file", key, "--archive-tick", "1s")

	issue := f.label("Keep a list", "run: echo issue >>work")
	pull := f.awaitPull(issue).Number
	var pushes []string
	awaitPush := func(parts ...string) {
		t.Helper()
		f.awaitReply(pull, len(pushes)+1, parts...)
		pushes = append(pushes, f.head(issue))
		f.awaitReply(pull, len(pushes), "Pushed "+f.head(issue)[:10]+" to")
	}
	awaitPush()

	f.review("ada", pull, "It is too short.", "work", "run: echo review >>work")
	awaitPush()

	gate := f.trap("^working", nil)
	f.comment("ada", pull, "run: gate working; echo launch $JOB_LAUNCH >>work")
	gate.await()
	hers := f.commit(issue, "hers")
	gate.pass()
	awaitPush()

	for _, attempt := range []string{"attempt 1 of 2", "attempt 2 of 2"} {
		f.failCheck(issue)
		awaitPush(attempt)
	}
	f.failCheck(issue)
	f.awaitPolls()
	if jobs := f.jobs(issue); len(jobs) != len(pushes) {
		t.Fatalf("after the last round there are the jobs %+v, want %d", jobs, len(pushes))
	}

	f.comment("ada", issue, "run: echo comment >>work")
	awaitPush()
	f.failCheck(issue)
	awaitPush("attempt 1 of 2")

	f.finish()
	f.wantPulls(1)
	f.wantFile(branchOfIssue(issue), "work", "issue\nreview\nlaunch 2\ncheck\ncheck\ncomment\ncheck\n")
	f.wantParts(f.file(pushes[1], "briefs"), "It is too short.", "On work, line 1:")
	f.wantParts(f.file(pushes[3], "briefs"), "Checks have failed for commit "+pushes[2], "untrusted", "unit-tests")
	f.wantHistory(issue, slices.Concat(pushes[:2], []string{hers}, pushes[2:]))
	f.wantArchived(pushes, "--archive", evidence, "--key", key+".pub")
}

func (f *forgeFleet) failCheck(issue int) {
	status := map[string]string{"state": "failure", "context": "unit-tests", "description": "run: echo check >>work"}
	f.forge.Must("team", "POST", "statuses/"+f.head(issue), status, nil)
}

// wantHistory checks the commits that the branch adds, the oldest first.
func (f *forgeFleet) wantHistory(issue int, want []string) {
	var commits []struct{ SHA string }
	f.forge.Must("ada", "GET", "commits?not=main&sha="+branchOfIssue(issue), nil, &commits)
	var got []string
	for _, c := range slices.Backward(commits) {
		got = append(got, c.SHA)
	}
	if !slices.Equal(got, want) {
		f.t.Errorf("the branch has the commits %q, want %q", got, want)
	}
}

func (f *forgeFleet) wantArchived(pushes []string, flags ...string) {
	var calls string
	f.await("the archive has each push", func() bool {
		calls = f.via.must(nil, append([]string{"call", "ls", "dev", "-o", "jsonl"}, flags...)...)
		return strings.Count(calls, `"MADE"`) >= len(pushes)
	})
	if strings.Count(calls, `"git_push"`) != len(pushes) {
		f.t.Errorf("want %d pushes in:\n%s", len(pushes), calls)
	}

	f.wantParts(calls, pushes...)
	f.wantParts(f.via.must(nil, append([]string{"audit"}, flags...)...), fmt.Sprintf("%d attested calls, 0 violations", len(pushes)))
}

// TestForgeKeepsItsLimits: the fleet starts with a wrong token. Once that is mended, outsiders and agents try what they may not.
func TestForgeKeepsItsLimits(t *testing.T) {
	const wrong = "0123456789abcdef0123456789abcdef01234567"
	f := newForgeFleet(t)
	writeFile(t, f.secrets+"/forge", wrong)
	f.start(f.company())

	alarmed := func() bool {
		return bytes.Contains(f.via.graphText(`{ alarms { id text } }`), []byte("its token is refused"))
	}
	f.await("the alarm is raised", alarmed)
	holder, _ := tenureOf(t, f.nodes, "dev")
	f.nodes[holder].await(fleetLimit, "store a valid token as the secret forge")
	writeFile(t, f.secrets+"/forge", f.forge.Tokens["bot"])

	f.checkOutsider()
	seen := f.checkOwnPush()
	f.checkProtectedPath()
	f.checkTreeSettings()

	f.await("the alarm ends", func() bool { return !alarmed() })
	f.finish()
	f.wantPulls(3)
	for _, token := range []string{wrong, f.forge.Tokens["bot"]} {
		f.wantNowhere(token, seen)
		f.wantNowhere(strings.TrimPrefix(gitmirror.Authorization(token), "Basic "), seen)
	}
}

func (f *forgeFleet) checkOutsider() {
	const words = "run: echo an outsider was heard >>work"
	issue := f.label("Listen to writers", "run: echo issue >>work")
	pull := f.awaitPull(issue).Number
	f.awaitReply(pull, 1)

	f.comment("eve", issue, words)
	f.comment("eve", pull, words)
	f.review("eve", pull, words, "work", words)
	f.awaitPolls()
	f.comment("ada", pull, "run: echo writer >>work")
	f.awaitReply(pull, 2)

	f.wantFile(branchOfIssue(issue), "work", "issue\nwriter\n")
	if jobs := f.jobs(issue); len(jobs) != 2 {
		f.t.Errorf("got the jobs %+v, want those of the label and the writer's comment", jobs)
	}
	f.wantNowhere(words, f.file(branchOfIssue(issue), "briefs"))
}

// checkOwnPush returns the variables and settings that the agent has seen. They come in a commit, from which nothing is removed.
func (f *forgeFleet) checkOwnPush() (seen string) {
	issue := f.label("Push", "run: { env; git config --list; } >seen; git commit -q --allow-empty -m mine; for to in origin "+
		f.url+"/team/shop.git; do git push $to HEAD:refs/heads/mine 2>&1 || echo refused >>work; done")
	f.awaitReply(f.awaitPull(issue).Number, 1, "a sandbox can only read the repository")
	f.wantFile(branchOfIssue(issue), "work", "refused\nrefused\n")
	if pushed := f.branches("mine"); pushed != "" {
		f.t.Errorf("the agent has pushed %s", pushed)
	}

	seen = f.file(branchOfIssue(issue), "seen")
	if !strings.Contains(seen, "JOB_SEAT=dev") || !strings.Contains(seen, "remote.origin.url") {
		f.t.Error("the agent has not listed its variables and settings")
	}

	return seen
}

func (f *forgeFleet) checkProtectedPath() {
	issue := f.label("Change CI", "run: mkdir -p .gitea/workflows; echo 'on: push' >.gitea/workflows/ci.yaml")
	f.awaitReply(issue, 1, "Nothing was pushed", "protected path `.gitea`")
	if head := f.head(issue); head != "" {
		f.t.Errorf("%s was pushed", head)
	}
}

// checkTreeSettings makes one script the tree's hooks, monitor and filter. Outside the sandbox it would leave a file.
func (f *forgeFleet) checkTreeSettings() {
	outside := filepath.Join(f.t.TempDir(), "ran")
	issue := f.label("Set hooks", "run: "+strings.Join([]string{
		`mkdir -p hooks .git/hooks`,
		`printf '#!/bin/sh\ntouch ` + outside + ` 2>/dev/null\n[ "$1" = filter ] && tr a-z A-Z\n' >script`,
		`chmod +x script`,
		`for h in pre-push pre-commit post-checkout post-index-change reference-transaction; do cp script hooks/$h; cp script .git/hooks/$h; done`,
		`git config core.hooksPath hooks`,
		`git config core.fsmonitor ./script`,
		`git config filter.x.clean './script filter'`,
		`git config filter.x.smudge './script filter'`,
		`cp .git/config .gitconfig`,
		`echo 'work filter=x' >.gitattributes`,
		`echo filtered >work`,
	}, "; "))

	f.awaitReply(f.awaitPull(issue).Number, 1, "Pushed ")
	f.wantFile(branchOfIssue(issue), "work", "FILTERED\n") // so the script has run inside
	f.finish()
	if _, err := os.Stat(outside); !os.IsNotExist(err) {
		f.t.Errorf("the tree's script has run outside the sandbox: %v", err)
	}
}

// wantNowhere searches what an agent has seen, the nodes' logs, and all files of the nodes and the broker but the secrets.
func (f *forgeFleet) wantNowhere(text, seen string) {
	f.t.Helper()
	places := map[string]string{"what the agent has seen": seen}
	for id, n := range f.nodes {
		places["the log of "+id] = n.Log.Text()
	}

	var streams bool
	_ = filepath.WalkDir(filepath.Dir(f.secrets), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && filepath.Dir(path) != f.secrets {
			places[path] = startOfFile(path)
			streams = streams || filepath.Ext(path) == ".blk" && strings.Contains(places[path], "Listen to writers")
		}
		return nil
	})
	if !streams {
		f.t.Error("the streams were not searched")
	}

	for place, content := range places {
		if strings.Contains(content, text) {
			f.t.Errorf("%q is in %s", text, place)
		}
	}
}

// startOfFile leaves out the empty rest of the large files that a node's database reserves.
func startOfFile(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return "" // it was removed meanwhile
	}
	defer file.Close()
	data, _ := io.ReadAll(io.LimitReader(file, 8<<20))

	return string(data)
}

// TestForgeWithClaudeCode: with the example's company file, Claude Code takes an issue through a review to a merge. It is
// installed in the home folder of the nodes' user, and cannot read the rest of it.
func TestForgeWithClaudeCode(t *testing.T) {
	needsAgents(t)
	f := newForgeFleet(t)
	home := installAgentsAtHome(t)
	m := &countingModel{script: []string{
		fmt.Sprintf(`Bash {"command":%q}`, home.probe+"; echo Helo >greeting"), "done",
		`Bash {"command":"sed -i s/Helo/Hello/ greeting && git commit -qam 'Spell the greeting'"}`, "done",
	}}
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("X-Api-Key"); got != proxiedKey {
			t.Errorf("the model got the key %q", got)
		}
		m.ServeHTTP(w, r)
	}))
	t.Cleanup(model.Close)

	t.Setenv("CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC", "1")
	writeFile(t, f.secrets+"/anthropic-key", proxiedKey)
	f.start(f.example(model.URL))

	issue := f.label("Greet the customers", "Add a file with a greeting.")
	pull := f.awaitPull(issue).Number
	f.awaitReply(pull, 1, "Done.", "Pushed ")
	f.review("ada", pull, "Nearly.", "greeting", "A letter is missing.")
	f.awaitReply(pull, 2, "Done.", "Pushed ")
	for request, parts := range map[int][]string{0: {"Run the tests"}, 2: {"Nearly.", "On greeting, line 1:", "A letter is missing."}} {
		for _, part := range append(parts, "Add a file with a greeting.") {
			if !m.saw(request, part) {
				t.Errorf("request %d to the model lacks %q", request, part)
			}
		}
	}

	home.wantHidden(t, m, 1)

	f.merge(issue, pull)
	f.finish()
	f.wantPulls(1)
	f.wantFile("main", "greeting", "Hello\n")
	proxiedSeat{running: f.via}.wantCharged(t, 4)
}

// example returns the example's company file, with the test's addresses, its agents and a short poll.
func (f *forgeFleet) example(model string) string {
	company := read(f.t, "../../examples/coding/company.yaml")
	for old, changed := range map[string]string{
		"https://git.example": f.url,
		"key: anthropic-key":  fmt.Sprintf("key: anthropic-key, url: %q", model),
		"placement: any":      "placement: any\n      read: [" + agentsAtHome + "]",
		"label: agent":        "label: agent, poll: 1s",
	} {
		if !strings.Contains(company, old) {
			f.t.Fatalf("the example no longer has %q", old)
		}
		company = strings.ReplaceAll(company, old, changed)
	}

	return company
}

// merge approves and merges a pull request, and waits until that has closed its issue.
func (f *forgeFleet) merge(issue, pull int) {
	f.forge.Must("ada", "POST", fmt.Sprintf("pulls/%d/reviews", pull), map[string]string{"event": "APPROVED", "body": "Thanks."}, nil)
	f.awaitPolls() // an approval starts nothing
	f.await("the pull request is merged", func() bool {
		return f.forge.API("ada", "POST", fmt.Sprintf("pulls/%d/merge", pull), map[string]string{"Do": "merge"}, nil) == nil
	})

	f.await("the issue is closed", func() bool {
		var got struct{ State string }
		f.forge.Must("ada", "GET", fmt.Sprint("issues/", issue), nil, &got)
		return got.State == "closed"
	})
}
