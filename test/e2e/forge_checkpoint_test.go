package e2e_test

import (
	"flag"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/sandbox/wrapper"
)

var checkpointLease = flag.String("checkpoint-lease", "10", "lease TTL in seconds of TestForgeContinuesFromCheckpoints, which logs how soon lost runs continue")

// resumableCommand makes a commit and an uncommitted file unless it finds them, and adds a line to ticks each second until its gate
// opens. All that it writes names its launch.
const resumableCommand = `task=$(grep -o 'task-[0-9]*' | head -n 1)
ask() { curl -sf -m 20 -d {} "$OPENAI_BASE_URL/responses" >/dev/null; }
ask
if [ -e committed ]; then
	git status --porcelain >found
else
	echo $JOB_LAUNCH >committed; git add committed; git commit -qm "Begin $task"
	echo $JOB_LAUNCH >uncommitted
fi
while echo $JOB_LAUNCH $(date +%s) >>ticks; do sleep 1; done >/dev/null 2>&1 </dev/null &
git -c http.userAgent="$task.$JOB_LAUNCH." ls-remote origin >/dev/null
kill $!
echo $JOB_LAUNCH >>finished; git add finished; git commit -qm "Finish $task"
ask
[ ! -e found ] || echo Continued.
git -c http.userAgent="$task.$JOB_LAUNCH.end" ls-remote origin >/dev/null
exit 0`

// lost_after keeps its default of many minutes, which the test does not wait for.
const resumableCompany = `company: {name: Acme}
providers: {openai: {url: "%s/v1", key: model-key}}
roles:
  - handle: dev
    runner: {sandbox: {}}
    concurrency: 12
    confine: bwrap
    network: none
    sandbox: {command: [sh, -c, %q], placement: any, checkpoint: 5s, model_provider: openai}
    repository: {url: "%s/team/shop", api: gitea, token: forge, label: agent, poll: 1s}
`

// A resumableFleet is a forgeFleet whose records the test reads from the broker.
type resumableFleet struct {
	*forgeFleet
	store broker.Store
	tasks []*resumableTask
}

type resumableTask struct {
	name  string
	issue int
	gates [2]*forgeTrap // of its first launch, and of a retry

	host        string
	saved, lost time.Time // its newest checkpoint before the fault, and the fault; zero if its host had none
}

// TestForgeContinuesFromCheckpoints: twelve issues come in fours. While the first four run, a host is killed together with its
// sandboxes. With the next, one is frozen and thawed, and with the last the holder is killed.
func TestForgeContinuesFromCheckpoints(t *testing.T) {
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip(err)
	}

	f := &resumableFleet{forgeFleet: newForgeFleet(t)}
	model := &countingModel{script: []string{"done"}}
	endpoint := httptest.NewServer(model)
	t.Cleanup(endpoint.Close)
	writeFile(t, f.secrets+"/model-key", proxiedKey)
	f.start(fmt.Sprintf(resumableCompany, endpoint.URL, resumableCommand, f.url), "--coordination-lease-ttl-seconds", *checkpointLease)
	f.connect()

	for _, fault := range []func([]*resumableTask){f.killHost, f.freezeHost, f.killHolder} {
		began := time.Now()
		four := f.beginFour()
		fault(four)
		for _, task := range four {
			f.awaitReply(f.awaitPull(task.issue).Number, 1, "Pushed ")
		}
		f.finish()
		t.Logf("these four issues took %.0f s", time.Since(began).Seconds())
	}

	f.awaitPolls()
	f.wantPulls(12)
	for _, task := range f.tasks {
		f.checkWork(task)
	}

	// Each node has come back, and no request was under way at a fault. So the charge is exact.
	want := model.answers.Load()
	f.await("all launches are charged", func() bool { return f.via.usage("dev").Input >= want*answerInput })
	if u := f.via.usage("dev"); u.Input != want*answerInput || u.Output != want*answerOutput {
		t.Errorf("charged %+v for %d answers", u, want)
	}

	f.await("no checkpoint is left", func() bool {
		left, err := f.store.Stream(events.StreamBlobs).Subjects(t.Context(), f.store.Subjects().Prefix()+".blobs.sessions.dev.*.*.*.>")
		return err == nil && len(left) == 0
	})
}

func (f *resumableFleet) connect() {
	args := f.via.Cmd.Args
	url := args[slices.Index(args, "--stream-urls")+1]
	conn, err := broker.Connect(f.t.Context(), broker.ConnectConfig{Name: "test", URLs: []string{url}, Log: slogDiscard()})
	if err != nil {
		f.t.Fatal(err)
	}

	store, err := broker.Open(f.t.Context(), conn, broker.Config{Prefix: "crewlet", Replicas: 1, LeaseTTL: time.Second, MustExist: true})
	if err != nil {
		f.t.Fatal(err)
	}

	f.store = store
	f.t.Cleanup(func() { _ = store.Close() })
}

func (f *resumableFleet) record(task *resumableTask) (newest job.Record) {
	_, err := jobstore.Reader{Store: f.store}.Scan(f.t.Context(), "dev", func(j job.Record) {
		if j.Conversation == fmt.Sprint("team/shop#", task.issue) {
			newest = j
		}
	})
	if err != nil {
		f.t.Fatal(err)
	}

	return newest
}

// beginFour returns once four commands wait at their gates, and each has a checkpoint with its two files.
func (f *resumableFleet) beginFour() []*resumableTask {
	for range 4 {
		task := &resumableTask{name: fmt.Sprint("task-", len(f.tasks))}
		task.gates = [2]*forgeTrap{f.trap("^"+task.name+`\.1\. `, nil), f.trap("^"+task.name+`\.2\. `, nil)}
		task.issue = f.label(task.name, "Do "+task.name)
		f.tasks = append(f.tasks, task)
	}

	four := f.tasks[len(f.tasks)-4:]
	for _, task := range four {
		task.gates[0].await()
		task.host = f.record(task).Sandbox.Node
	}

	written := time.Now().Add(2 * time.Second) // a checkpoint takes a moment
	for _, task := range four {
		f.await(task.name+" has a checkpoint", func() bool { return f.record(task).Checkpoint.Saved.After(written) })
	}

	return four
}

// otherHost returns a node that has a sandbox, and does not hold the seat.
func (f *resumableFleet) otherHost(tasks []*resumableTask) string {
	holder, _ := tenureOf(f.t, f.nodes, "dev")
	f.via = f.nodes[holder]

	return tasks[slices.IndexFunc(tasks, func(task *resumableTask) bool { return task.host != holder })].host
}

// freeze stops a node and its sandboxes. It returns their processes, the node first, and the tasks that they work on.
func (f *resumableFleet) freeze(node string, tasks []*resumableTask) (pids []int, lost []*resumableTask) {
	for _, task := range tasks {
		if task.host == node {
			task.saved = f.record(task).Checkpoint.Saved
			lost = append(lost, task)
		}
	}
	if len(lost) == 0 {
		f.t.Fatalf("%s has no sandbox", node)
	}

	pids = []int{f.nodes[node].Cmd.Process.Pid}
	for stopped := 0; stopped < len(pids); { // parents first, so that none starts a process unseen
		signalAll(pids[stopped:], syscall.SIGSTOP)
		stopped = len(pids)
		pids = append(pids, childrenOutside(pids)...)
	}

	for _, task := range lost {
		task.lost = time.Now()
	}

	return pids, lost
}

// childrenOutside returns the children of some processes that are not among those.
func childrenOutside(parents []int) (children []int) {
	files, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, file := range files {
		data, _ := os.ReadFile(file)
		fields := strings.Fields(string(data[strings.LastIndexByte(string(data), ')')+1:]))
		if len(fields) < 2 {
			continue
		}

		pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(file)))
		parent, _ := strconv.Atoi(fields[1])
		if slices.Contains(parents, parent) && !slices.Contains(parents, pid) {
			children = append(children, pid)
		}
	}

	return children
}

func signalAll(pids []int, signal syscall.Signal) {
	for _, pid := range pids {
		_ = syscall.Kill(pid, signal) // it may have ended
	}
}

// awaitRetries waits until each lost task runs elsewhere, and says that it has continued.
func (f *resumableFleet) awaitRetries(lost []*resumableTask) {
	for _, task := range lost {
		task.gates[1].await()
		f.t.Logf("%s runs again %.0f s after the loss of %s", task.name, time.Since(task.lost).Seconds(), task.host)

		var j job.Record
		f.await(task.name+" says that it has continued", func() bool {
			j = f.record(task)
			return !j.Checkpoint.Continued.IsZero() || j.Checkpoint.Afresh != ""
		})
		if j.Sandbox.Node == task.host || j.Checkpoint.Continued.Before(task.saved) {
			f.t.Fatalf("%s runs on %s with %+v, after a checkpoint at %v", task.name, j.Sandbox.Node, j.Checkpoint, task.saved)
		}
	}
}

func openGates(tasks []*resumableTask) {
	for _, task := range tasks {
		if task.lost.IsZero() {
			task.gates[0].pass()
		} else {
			task.gates[1].pass()
		}
	}
}

func (f *resumableFleet) killHost(tasks []*resumableTask) { f.killMachine(f.otherHost(tasks), tasks) }

func (f *resumableFleet) killHolder(tasks []*resumableTask) {
	holder, _ := tenureOf(f.t, f.nodes, "dev")
	f.via = f.nodes[f.otherHost(tasks)]
	f.killMachine(holder, tasks)
}

func (f *resumableFleet) killMachine(node string, tasks []*resumableTask) {
	pids, lost := f.freeze(node, tasks)
	signalAll(pids[1:], syscall.SIGKILL)
	f.nodes[node].Kill()

	f.awaitRetries(lost)
	openGates(tasks)
	f.run(node, f.nodes[node].Cmd.Args[1:])
}

// freezeHost lets the lost launches finish their work while their retries run. Their node is thawed last, or it would stop them.
func (f *resumableFleet) freezeHost(tasks []*resumableTask) {
	node := f.otherHost(tasks)
	pids, lost := f.freeze(node, tasks)
	defer signalAll(pids, syscall.SIGCONT)
	f.awaitRetries(lost)

	signalAll(pids[1:], syscall.SIGCONT)
	for _, task := range lost {
		end := f.trap("^"+task.name+`\.1\.end `, nil)
		task.gates[0].pass()
		end.pass()
	}
	f.await("the lost launches have bundles", func() bool {
		bundles, _ := filepath.Glob(filepath.Join(f.nodes[node].dataDir(), "seats", "_sandboxes", "*", "control", wrapper.BundleFile))
		return len(bundles) == len(lost)
	})

	signalAll(pids[:1], syscall.SIGCONT)
	awaitNoSandbox(f.t, f.nodes[node])
	for _, task := range lost {
		if head := f.head(task.issue); head != "" {
			f.t.Errorf("the lost launch of %s was pushed as %s", task.name, head)
		}
	}

	openGates(tasks)
}

func (f *resumableFleet) checkWork(task *resumableTask) {
	branch := branchOfIssue(task.issue)
	f.wantFile(branch, "committed", "1\n")
	f.wantFile(branch, "uncommitted", "1\n")
	if task.lost.IsZero() {
		f.wantFile(branch, "finished", "1\n")
		return
	}

	f.wantFile(branch, "finished", "2\n")
	f.wantFile(branch, "found", "?? found\n?? ticks\n?? uncommitted\n")
	f.awaitReply(f.awaitPull(task.issue).Number, 1, "Continued.")

	var last int64
	for line := range strings.Lines(f.file(branch, "ticks")) {
		_, _ = fmt.Sscanf(line, "1 %d", &last) // the other lines are the retry's
	}
	if last < task.saved.Add(-5*time.Second).Unix() || last > task.lost.Unix() {
		f.t.Errorf("%s has work of its first launch until %v; that was saved at %v, and lost at %v", task.name, time.Unix(last, 0), task.saved, task.lost)
	}
}

// TestForgeKeepsTheWorkOfAFailedRun: one run commits and exits with 1. The next adds a commit, and fails in a conflict with the
// base branch, which has moved. The third changes nothing, and pushes both commits.
func TestForgeKeepsTheWorkOfAFailedRun(t *testing.T) {
	f := newForgeFleet(t)
	f.start(f.company())

	const commit = `git add -A; git commit -qm Work; echo "made $(git rev-parse HEAD)"; `
	issue := f.label("Keep a list", "run: echo first >work; "+commit+"exit 1")
	f.awaitReply(issue, 1, "exited with code 1", "kept for seven days")

	f.forge.Must("team", "POST", "contents/work", map[string]string{"branch": "main", "content": "dGhlaXJzCg=="}, nil)
	f.comment("ada", issue, "run: echo second >>work; "+commit+"git merge -q origin/main")
	f.awaitReply(issue, 2, "exited with code 1", "kept for seven days", "CONFLICT")

	var made []string
	for _, reply := range f.replies(issue) {
		_, rest, _ := strings.Cut(reply, "made ")
		made = append(made, rest[:min(len(rest), 40)])
	}

	f.comment("ada", issue, "run: git checkout -q briefs")
	f.awaitReply(f.awaitPull(issue).Number, 1, "Pushed ", "went on from the work that was saved")
	f.finish()
	f.wantFile(branchOfIssue(issue), "work", "first\nsecond\n")
	f.wantHistory(issue, made)
}
