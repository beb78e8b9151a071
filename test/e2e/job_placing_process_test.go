package e2e_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// countingCommand notes its launch, and how many commands run on its node. It runs while the file gate exists.
const countingCommand = `read -r task; cd "$1"; : >"$NODE.$$"
n=0; for file in "$NODE".*; do kill -0 "${file#*.}" && n=$((n+1)); done
echo "$task $JOB_LAUNCH $NODE $n" >>starts
while [ -e gate ]; do sleep 0.2; done
rm "$NODE.$$"; printf '%s on %s' "$task" "$NODE"`

const spreadCompany = `company: {name: Acme}
callbacks:
  app: {url: %q, secret: app}
roles:
  - handle: dev
    runner: {sandbox: {}}
    concurrency: 30
    sandbox: {command: [sh, -c, %q, command, %q], placement: any, retries: 2, lost_after: 20s}
`

// countedStart is what countingCommand notes.
type countedStart struct {
	task, node      string
	launch, running int
}

func countedStarts(t *testing.T, dir string) (starts []countedStart) {
	t.Helper()
	for line := range strings.Lines(read(t, dir+"/starts")) {
		var s countedStart
		if _, err := fmt.Sscan(line, &s.task, &s.launch, &s.node, &s.running); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		starts = append(starts, s)
	}

	return starts
}

// mostAtOnce returns by node how many commands have run there at the same time.
func mostAtOnce(starts []countedStart) map[string]int {
	most := map[string]int{}
	for _, s := range starts {
		most[s.node] = max(most[s.node], s.running)
	}

	return most
}

// taskReplies is a callback that keeps the posts. It drops a repeat with the same webhook-id, as the manual asks.
type taskReplies struct {
	mu    sync.Mutex
	posts map[string]string
}

func (r *taskReplies) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	var post struct {
		Conversation string
		Reply        struct{ Outcome, Text string }
	}
	if err := json.NewDecoder(req.Body).Decode(&post); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.posts[req.Header.Get("Webhook-Id")] = fmt.Sprintf("%s is %s: %s", post.Conversation, post.Reply.Outcome, post.Reply.Text)
}

func (r *taskReplies) sorted() []string {
	r.mu.Lock()
	defer r.mu.Unlock()

	return slices.Sorted(maps.Values(r.posts))
}

// TestSandboxesSpreadAndSurviveKills: four nodes with two slots each take 30 tasks of one role. While all slots are in use,
// the holder and another host are killed, and a fifth node joins.
func TestSandboxesSpreadAndSurviveKills(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits until the sandboxes of killed nodes count as lost; make ci-full ONLY=e2e runs it")
	}
	t.Parallel()

	const tasks = 30
	dir := t.TempDir()
	writeFile(t, dir+"/gate", "")
	writeFile(t, dir+"/starts", "")
	replies := &taskReplies{posts: map[string]string{}}
	app := httptest.NewServer(replies)
	t.Cleanup(app.Close)

	url := externalBroker(t)
	company := fileOf(t, "company.yaml", fmt.Sprintf(spreadCompany, app.URL, countingCommand, dir))
	flags := append([]string{"--seat-sandboxes", "2", "--secrets-dir", filepath.Dir(fileOf(t, "app", triggerSecret))}, shortLease...)
	nodes := map[string]*running{}
	join := func(id string) {
		nodes[id] = launchIn(t, "", []string{unisolated, "NODE=" + id}, fleetNode(t, id, url, company, flags...)...)
		nodes[id].awaitAPI(startLimit)
		nodes[id].awaitReady()
	}
	awaitFull := func(id string) {
		fleettest.Eventually(t, fleetLimit, "two commands run on "+id, func() bool { return mostAtOnce(countedStarts(t, dir))[id] >= 2 })
	}

	for _, id := range "abcd" {
		join(string(id))
	}
	for i := range tasks {
		task := fmt.Sprintf("task-%02d", i)
		nodes["d"].must(nil, "send", "dev", "--id", task, "--conversation", task, "--reply-to", "callback:app", "--data", `{"text":"`+task+`"}`)
	}
	for id := range nodes {
		awaitFull(id)
	}

	holder, _ := tenureOf(t, nodes, "dev")
	host := strings.Replace("abcd", holder, "", 1)[:1]
	for _, id := range []string{holder, host} {
		nodes[id].Kill()
		delete(nodes, id)
	}
	join("e")
	awaitFull("e")

	os.Remove(dir + "/gate")
	fleettest.Eventually(t, 3*time.Minute, "each task has a reply, and no job is open", func() bool {
		return len(replies.sorted()) >= tasks && nodes["e"].must(nil, "job", "ls", "-o", "jsonl") == ""
	})
	for _, n := range nodes {
		awaitNoSandbox(t, n)
	}
	nodes["e"].must(nil, "audit")
	checkSpread(t, countedStarts(t, dir), replies.sorted(), holder, host)
}

// checkSpread checks the slots, that no launch has started twice, and that each task has the reply of its last launch.
func checkSpread(t *testing.T, starts []countedStart, replies []string, killed ...string) {
	t.Helper()
	if most := mostAtOnce(starts); fmt.Sprint(most) != "map[a:2 b:2 c:2 d:2 e:2]" {
		t.Errorf("the most commands at once were %v, want two on each of five nodes", most)
	}

	last := map[string]countedStart{}
	for _, s := range starts {
		if s.launch <= last[s.task].launch {
			t.Errorf("%+v started after %+v", s, last[s.task])
		}
		last[s.task] = s
	}

	var want []string
	for _, task := range slices.Sorted(maps.Keys(last)) {
		want = append(want, fmt.Sprintf("%s is done: %[1]s on %s", task, last[task].node))
		if slices.Contains(killed, last[task].node) {
			t.Errorf("%+v was not retried after its node was killed", last[task])
		}
	}
	if !slices.Equal(replies, want) {
		t.Errorf("got the replies\n%s\nwant\n%s", strings.Join(replies, "\n"), strings.Join(want, "\n"))
	}
}
