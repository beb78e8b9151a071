package e2e_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const (
	pushRequest    = `^git POST .*/git-receive-pack$`
	pullRequest    = `^tenure POST .*/pulls$`
	commentRequest = `^tenure POST .*/comments$`
)

// The steps of publishing, in their order.
const (
	stepExited = iota + 1
	stepRecorded
	stepPushed
	stepOpened
	stepCommented
)

// A publishingKill ends the holder while it waits for the answer to a request.
type publishingKill struct {
	name, request string
	staged        bool // only while a node has unpacked a bundle
	arrives       bool
	step          int // the last one that is done by then
}

var publishingKills = []publishingKill{
	{name: "after the exit", request: `^git GET .*=git-upload-pack$`, step: stepExited},
	{name: "after the bundle is checked", request: `^tenure GET .*/timeline`, staged: true, step: stepExited},
	{name: "after the commit is recorded", request: `^git GET .*=git-receive-pack$`, step: stepRecorded},
	{name: "after the push", request: pushRequest, arrives: true, step: stepPushed},
	{name: "before the pull request", request: pullRequest, step: stepPushed},
	{name: "after the pull request", request: pullRequest, arrives: true, step: stepOpened},
	{name: "before the comment", request: commentRequest, step: stepOpened},
	{name: "after the comment", request: commentRequest, arrives: true, step: stepCommented},
}

// A gatedTask is an issue whose command waits at its gate.
type gatedTask struct {
	name  string
	issue int
	gate  *forgeTrap
}

// TestForgeSurvivesKillsAndAFreeze: 30 issues come in threes. One of each three meets a fault while it is published, and the
// other two while their commands run. The first three meet none.
func TestForgeSurvivesKillsAndAFreeze(t *testing.T) {
	f := newForgeFleet(t)
	f.start(f.company(), "--coordination-lease-ttl-seconds", "6")

	faults := []func(gatedTask){func(task gatedTask) { task.gate.pass() }}
	for _, kill := range publishingKills {
		faults = append(faults, func(task gatedTask) { f.killHolder(task, kill) })
	}
	var frozen string
	faults = append(faults, func(task gatedTask) { frozen = f.freezeHolder(task) })

	var tasks []gatedTask
	for _, fault := range faults {
		f.finish() // a node's restart must not hide a sandbox that an earlier task has left

		three := f.beginThree(len(tasks))
		fault(three[0])
		three[1].gate.pass()
		three[2].gate.pass()
		for _, task := range three {
			f.awaitReply(f.awaitPull(task.issue).Number, 1)
		}
		f.awaitIdle()
		tasks = append(tasks, three...)
	}

	f.awaitPolls()

	// A node that is frozen for lost_after misses the stops of its sandboxes. It sweeps when it starts, and then only every ten minutes.
	f.nodes[frozen].Kill()
	f.run(frozen, f.nodes[frozen].Cmd.Args[1:])

	f.finish()
	f.wantPulls(30)
	for _, task := range tasks {
		f.checkPublished(task)
	}
}

func (f *forgeFleet) beginThree(first int) (tasks []gatedTask) {
	for i := range 3 {
		task := gatedTask{name: fmt.Sprintf("task-%02d", first+i)}
		task.gate = f.trap("^"+task.name, nil)
		task.issue = f.label(task.name, fmt.Sprintf("run: echo %s >work; gate %[1]s; echo Did %[1]s.", task.name))
		tasks = append(tasks, task)
	}
	for _, task := range tasks {
		task.gate.await()
	}

	return tasks
}

func (f *forgeFleet) checkPublished(task gatedTask) {
	pull := f.awaitPull(task.issue)
	if pull.Title != task.name || pull.Body != fmt.Sprintf("Closes #%d\n\nDid %s.", task.issue, task.name) {
		f.t.Errorf("%s has the pull request %+v", task.name, pull)
	}
	f.wantFile(branchOfIssue(task.issue), "work", task.name+"\n")
	f.awaitReply(pull.Number, 1, "Did "+task.name, "Pushed ")

	if replies := f.replies(task.issue); len(replies) != 0 {
		f.t.Errorf("%s has replies on its issue: %q", task.name, replies)
	}
	if jobs := f.jobs(task.issue); len(jobs) != 1 {
		f.t.Errorf("%s has the jobs %+v, want one", task.name, jobs)
	}
}

// awaitStep waits until the job and the forge show that publishing has come exactly this far.
func (f *forgeFleet) awaitStep(issue, step int) {
	f.await(fmt.Sprintf("issue %d is at step %d", issue, step), func() bool {
		var j forgeJob
		f.via.must(&j, "job", "show", f.jobs(issue)[0].ID, "-o", "json")
		var pull forgePull
		opened := f.forge.API("ada", "GET", "pulls/main/"+branchOfIssue(issue), nil, &pull) == nil
		done := []bool{j.Push.Publishing || opened, j.Push.Commit != "" || opened, f.head(issue) != "", opened, opened && len(f.replies(pull.Number)) > 0}

		return !slices.Contains(done[:step], false) && !slices.Contains(done[step:], true)
	})
}

func (f *forgeFleet) killHolder(task gatedTask, kill publishingKill) {
	holder, _ := tenureOf(f.t, f.nodes, "dev")
	unpacked := filepath.Join(f.nodes[holder].dataDir(), "seats", "_repositories", "staged-*", "pack", "*.idx")
	if kill.staged {
		f.awaitPolls() // the poller makes the same request while an issue is new
	}
	trap := f.trap(kill.request, func() bool {
		packs, _ := filepath.Glob(unpacked)
		return !kill.staged || len(packs) > 0
	})

	task.gate.pass()
	trap.await()
	if kill.arrives {
		if answer := trap.deliver(); answer.Code > http.StatusCreated {
			f.t.Fatalf("%s: Gitea answered %d: %s", kill.name, answer.Code, answer.Body)
		}
	}
	f.awaitStep(task.issue, kill.step)

	holder, epoch := tenureOf(f.t, f.nodes, "dev")
	f.t.Logf("killing %s, the holder at epoch %d, %s; the sandbox was on %q", holder, epoch, kill.name, f.jobs(task.issue)[0].Node)
	f.nodes[holder].Kill()
	trap.answer <- nil

	// A node that came back at once would take its seat back, and still have its clone.
	f.awaitSuccessor(epoch)
	f.run(holder, f.nodes[holder].Cmd.Args[1:])
}

func (f *forgeFleet) awaitSuccessor(epoch uint64) {
	fleettest.Eventually(f.t, fleetLimit, "another node holds the seat", func() bool {
		successor, now := tenureOf(f.t, f.nodes, "dev")
		f.via = f.nodes[successor]
		return now > epoch
	})
}

// freezeHolder lets a holder's push arrive after its successor has finished, and a person has added a commit.
// It returns the node that was frozen.
func (f *forgeFleet) freezeHolder(task gatedTask) string {
	push := f.trap(pushRequest, nil)
	task.gate.pass()
	push.await()
	f.awaitStep(task.issue, stepRecorded)

	holder, epoch := tenureOf(f.t, f.nodes, "dev")
	f.t.Logf("freezing %s, the holder at epoch %d; the sandbox is on %q", holder, epoch, f.jobs(task.issue)[0].Node)
	frozen := f.nodes[holder]
	frozen.Signal(syscall.SIGSTOP)
	defer frozen.Signal(syscall.SIGCONT)
	f.awaitSuccessor(epoch)
	f.awaitReply(f.awaitPull(task.issue).Number, 1)

	hers := f.commit(task.issue, "hers")
	answer := push.deliver()
	f.wantParts(answer.Body.String(), "ng refs/heads/"+branchOfIssue(task.issue))
	push.answer <- answer

	frozen.Signal(syscall.SIGCONT)
	frozen.await(fleetLimit, fmt.Sprintf(`msg=seat_detached .*seat=dev epoch=%d\b`, epoch))
	f.awaitPolls()
	if head := f.head(task.issue); head != hers {
		f.t.Errorf("after the late push the branch is at %s, want the person's commit %s", head, hers)
	}

	return holder
}

// TestForgeTakesThirtyAtOnce: the holder dies for good, and with it the sandboxes that it hosts.
func TestForgeTakesThirtyAtOnce(t *testing.T) {
	f := newForgeFleet(t)
	var issues []int
	for n := range 30 {
		issues = append(issues, f.label(fmt.Sprint("Task ", n), fmt.Sprintf("run: printf %d >number", n)))
	}

	f.start(f.company(), "--coordination-lease-ttl-seconds", "6")
	f.awaitPull(issues[5])
	holder, epoch := tenureOf(t, f.nodes, "dev")
	f.nodes[holder].Kill()
	f.awaitSuccessor(epoch)
	delete(f.nodes, holder)

	for n, issue := range issues {
		f.awaitReply(f.awaitPull(issue).Number, 1, "Pushed")
		f.wantFile(branchOfIssue(issue), "number", fmt.Sprint(n))
	}

	f.finish()
	f.wantPulls(len(issues))
}
