package e2e_test

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const forgeLimit = 30 * time.Second

// obedientCommand adds its brief to the file briefs, and runs what follows the brief's last "run: ". There, `gate NAME` makes a
// request with NAME as its user agent, which a trap can hold back.
const obedientCommand = `gate() { git -c http.userAgent="$1" ls-remote origin >/dev/null; }
eval "$({ cat; echo; } | tee -a briefs | sed -n 's/.*run: //p' | tail -n 1)"`

const forgeCompany = `company: {name: Acme}
roles:
  - handle: dev
    runner: {sandbox: {}}
    concurrency: 30
    confine: bwrap
    network: none
    sandbox: {command: [sh, -c, %q], placement: any, lost_after: 30s}
    repository: {url: "%s/team/shop", api: gitea, token: forge, label: agent, poll: 1s, check_rounds: 2}
`

// A forgeFleet is three nodes whose seat dev works on the repository of a real Gitea.
type forgeFleet struct {
	*forgeProxy
	forge   *forgetest.Gitea
	secrets string
	nodes   map[string]*running
	via     *running // answers the test's commands
}

func newForgeFleet(t *testing.T) *forgeFleet {
	forge := forgetest.StartGitea(t)
	if err := subprocess.CanIsolateNetwork(); err != nil {
		t.Skip(err)
	}

	return &forgeFleet{
		forgeProxy: startForgeProxy(t, forge.URL), forge: forge,
		secrets: filepath.Dir(fileOf(t, "forge", forge.Tokens["bot"])), nodes: map[string]*running{},
	}
}

func (f *forgeFleet) company() string { return fmt.Sprintf(forgeCompany, obedientCommand, f.url) }

func (f *forgeFleet) start(company string, flags ...string) {
	url := externalBroker(f.t)
	file := fileOf(f.t, "company.yaml", company)
	flags = append(flags, "--seat-sandboxes", "2", "--secrets-dir", f.secrets)
	for _, id := range []string{"a", "b", "c"} {
		f.run(id, fleetNode(f.t, id, url, file, flags...))
	}
}

func (f *forgeFleet) run(id string, args []string) {
	f.via = startIsolating(f.t, args...)
	f.via.awaitReady()
	f.nodes[id] = f.via
}

// await asks seldom, because Gitea's answers are costly.
func (f *forgeFleet) await(what string, ok func() bool) {
	f.t.Helper()
	poll.UntilNil(f.t, fleettest.Patiently(forgeLimit), 300*time.Millisecond, what, func() error {
		if ok() {
			return nil
		}
		jobs, _, _ := f.via.tenure("job", "ls", "-o", "jsonl")
		return fmt.Errorf("the open jobs are:\n%s", jobs)
	})
}

// awaitPolls waits until the holder has had several chances to notice what has happened so far.
func (f *forgeFleet) awaitPolls() {
	for range 5 {
		f.trap(`^tenure GET .*/issues\?.*labels=`, nil).pass()
	}
}

type forgeJob struct {
	ID, Conversation, Node string
	EventIDs               []string
	Launch                 int
	Push                   struct {
		Commit             string
		Publishing, Pushed bool
	}
}

// jobs returns those of an issue, the newest first.
func (f *forgeFleet) jobs(issue int) []forgeJob {
	var list struct{ Jobs []forgeJob }
	f.via.must(&list, "job", "ls", "--all", "-o", "json")

	return slices.DeleteFunc(list.Jobs, func(j forgeJob) bool { return j.Conversation != fmt.Sprint("team/shop#", issue) })
}

func (f *forgeFleet) awaitIdle() {
	f.t.Helper()
	f.await("no job is open", func() bool { return f.via.must(nil, "job", "ls", "-o", "jsonl") == "" })
}

// finish checks that the fleet comes to rest, with a legal history.
func (f *forgeFleet) finish() {
	f.t.Helper()
	f.awaitIdle()
	for _, n := range f.nodes {
		if _, err := os.Stat(filepath.Join(n.dataDir(), "seats", "_sandboxes")); err == nil {
			awaitNoSandbox(f.t, n)
		}
	}
	f.via.must(nil, "audit")
}

func branchOfIssue(issue int) string { return fmt.Sprint("tenure/dev/", issue) }

// label opens a labelled issue, and returns its number.
func (f *forgeFleet) label(title, body string) int {
	var issue struct{ Number int }
	f.forge.Must("ada", "POST", "issues", map[string]any{"title": title, "body": body, "labels": []int64{f.forge.LabelID}}, &issue)

	return issue.Number
}

func (f *forgeFleet) comment(user string, on int, body string) {
	f.forge.Must(user, "POST", fmt.Sprintf("issues/%d/comments", on), map[string]string{"body": body}, nil)
}

// review requests changes, with a comment on the first line of a file.
func (f *forgeFleet) review(user string, pull int, body, file, onLine string) {
	f.forge.Must(user, "POST", fmt.Sprintf("pulls/%d/reviews", pull), map[string]any{
		"event": "REQUEST_CHANGES", "body": body, "comments": []any{map[string]any{"path": file, "new_position": 1, "body": onLine}},
	}, nil)
}

// commit adds a person's file to the branch of an issue, and returns the new head.
func (f *forgeFleet) commit(issue int, file string) string {
	var made struct{ Commit struct{ SHA string } }
	content := base64.StdEncoding.EncodeToString([]byte("by ada\n"))
	f.forge.Must("ada", "POST", "contents/"+file, map[string]string{"branch": branchOfIssue(issue), "content": content}, &made)

	return made.Commit.SHA
}

// head returns "" if the issue has no branch.
func (f *forgeFleet) head(issue int) string {
	head, _, _ := strings.Cut(f.branches(branchOfIssue(issue)), "\t")
	return head
}

func (f *forgeFleet) branches(pattern string) string {
	out, err := f.forge.Git("ada", "", "ls-remote", "--heads", f.forge.Repository, pattern)
	if err != nil {
		f.t.Fatal(err, out)
	}
	return out
}

func (f *forgeFleet) file(ref, name string) string {
	f.t.Helper()
	var file struct{ Content []byte }
	f.forge.Must("ada", "GET", "contents/"+name+"?ref="+ref, nil, &file)

	return string(file.Content)
}

func (f *forgeFleet) wantFile(ref, name, want string) {
	f.t.Helper()
	if got := f.file(ref, name); got != want {
		f.t.Errorf("%s of %s has %q, want %q", name, ref, got, want)
	}
}

type forgePull struct {
	Number      int
	Title, Body string
}

func (f *forgeFleet) awaitPull(issue int) (pull forgePull) {
	f.t.Helper()
	f.await(fmt.Sprint("there is a pull request for issue ", issue), func() bool {
		return f.forge.API("ada", "GET", "pulls/main/"+branchOfIssue(issue), nil, &pull) == nil
	})
	return pull
}

func (f *forgeFleet) wantPulls(want int) {
	f.t.Helper()
	var pulls []forgePull
	f.forge.Must("ada", "GET", "issues?type=pulls&state=all&limit=50", nil, &pulls)
	if len(pulls) != want {
		f.t.Errorf("got %d pull requests, want %d: %+v", len(pulls), want, pulls)
	}
}

// replies returns the bot's comments on an issue or a pull request.
func (f *forgeFleet) replies(on int) (replies []string) {
	var comments []struct {
		Body string
		User struct{ Login string }
	}
	f.forge.Must("ada", "GET", fmt.Sprintf("issues/%d/comments", on), nil, &comments)
	for _, c := range comments {
		if c.User.Login == "bot" {
			replies = append(replies, c.Body)
		}
	}

	return replies
}

// awaitReply waits for the bot's nth comment, which must be its last and have the given parts.
func (f *forgeFleet) awaitReply(on, nth int, parts ...string) {
	f.t.Helper()
	var replies []string
	f.await(fmt.Sprintf("#%d has reply %d", on, nth), func() bool {
		replies = f.replies(on)
		return len(replies) >= nth
	})
	if len(replies) != nth {
		f.t.Fatalf("#%d has the replies %q, want %d", on, replies, nth)
	}
	f.wantParts(replies[nth-1], parts...)
}

func (f *forgeFleet) wantParts(text string, parts ...string) {
	f.t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			f.t.Errorf("%q is not in:\n%s", part, text)
		}
	}
}
