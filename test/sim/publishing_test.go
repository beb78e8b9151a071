package sim_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
)

const (
	publishingIssues = 8
	publishingFor    = 3 * time.Minute // while work and faults come
)

// hardPublishings are the cases that ten seeds must reach.
var hardPublishings = []string{
	"lost push", "late push", "lost answer to push", "rejected push", "late bundle",
	"lost POST pulls", "late POST pulls", "lost answer to POST pulls",
	"lost POST comments", "late POST comments", "lost answer to POST comments",
	"killed holder", "frozen holder", "killed host", "publishing that changed hands", "publishing that was redone", "cancel of a publishing",
	"proposal after a question", "stop of a launch",
}

// TestSeedsPushOnlyRecordedCommits: a seat works on issues and other tasks, while requests to the forge and their answers are lost
// or late, holders and hosts die or freeze, and people commit, cancel and stop work. No commit is lost, no stopped work is pushed,
// and no pull request or comment is doubled.
func TestSeedsPushOnlyRecordedCommits(t *testing.T) {
	playPlacers(t, []string{"push", "pull request", "proposal"}, hardPublishings, func(t *testing.T, fleet *placers) []string {
		w := newPublishers(t, fleet)
		w.planProposals()
		w.planStops()

		return w.play()
	})
}

func issueBranch(i *forgetest.Issue) string { return fmt.Sprint("tenure/s0/", i.Number) }

// play runs the fleet to its end, and returns what went wrong.
func (w *publishers) play() []string {
	for _, id := range "abcd" {
		w.join(string(id))
	}
	w.f.Advance(w.f.TTL)

	w.plan()
	w.until(time.Now().Add(publishingFor))
	w.healed.Store(true)
	w.until(time.Now().Add(2 * time.Minute)) // by then each incident is over, and each late push has arrived
	for began := time.Now(); len(w.jobs(owes)) > 0 && time.Since(began) < workWithin; {
		w.decide(false)
		w.f.Advance(time.Second)
	}

	for _, j := range w.jobs(owes) {
		w.fault("%v after all was well again, a job is not over: %+v", workWithin, j)
	}

	w.judgeForge()
	w.judgeProposals()
	w.judgeStopped()

	return w.verdict()
}

// plan gives each issue its label, a later comment, and perhaps a person's commit.
func (w *publishers) plan() {
	for n := range publishingIssues {
		i := w.hub.Add(forgetest.Issue{By: "ada", Title: "A bug", Body: "Fix it."})
		w.issues = append(w.issues, i)

		draw := drawFor(w.script.Seed, "issue", n)
		soon := func() time.Duration { return time.Duration(draw.Int64N(int64(publishingFor / 3))) }
		w.after(soon(), func() { w.hub.SetLabel(i, "ada") })
		w.after(publishingFor/3+soon(), func() { w.hub.Comment(i, "ada", "Add a test.") })
		if n%2 == 0 {
			w.after(3*soon(), func() { w.commit("refs/heads/" + issueBranch(i)) })
		}
	}

	for at := publishingTick; at < publishingFor; at += publishingTick {
		w.after(at, w.meddle)
	}
}

// meddle strikes the process that waits for it. It also cancels some jobs that publish, and strikes the hosts of others.
func (w *publishers) meddle() {
	draw := drawFor(w.script.Seed, "meddle", time.Now().UnixMilli())
	select {
	case p := <-w.strikes:
		w.strike(p, draw)
	default:
	}

	if time.Now().Second()%5 == 0 {
		w.decide(false)
	}

	for _, j := range w.jobs(func(j job.Record) bool { return j.Push.Due }) {
		if draw.IntN(150) == 0 {
			w.ask("cancel", operation.DecideJob{ID: j.ID(), Verb: "cancel", Admin: true})
		} else if !j.Push.Pushed && draw.IntN(40) == 0 {
			w.strike(w.nodes[j.Sandbox.Node], draw)
		}
	}
}

func owes(j job.Record) bool { return job.Open(j) || len(job.Owed(j)) > 0 }

// jobs returns the newest records that match.
func (w *publishers) jobs(match func(job.Record) bool) []job.Record {
	w.launches.mu.Lock()
	defer w.launches.mu.Unlock()
	all := slices.SortedFunc(maps.Values(w.launches.jobs), func(a, b job.Record) int { return a.Created.Compare(b.Created) })

	return slices.DeleteFunc(all, func(j job.Record) bool { return !match(j) })
}

func commitsOf(p events.JobPush) events.JobPush {
	return events.JobPush{Ref: p.Ref, Old: p.Old, New: p.New}
}

// judgeRecord takes in a job's record before the judge of launches does.
func (w *publishers) judgeRecord(j job.Record) {
	w.judgeStop(j)
	w.pushes.Store(commitsOf(j.Push), true)
	if j.Push.Pushed && !mirrortest.Contains(w.remote.Head(j.Push.Ref), j.Push.New) {
		w.fault("%s claims a push that its branch lacks: %+v", j.ID(), j.Push)
	}

	for _, before := range w.jobs(func(before job.Record) bool { return before.Key == j.Key && before.Push.Due }) {
		switch {
		case j.End == events.JobCancelled:
			w.launches.saw("cancel of a publishing")
		case j.Queued:
			w.launches.saw("publishing that was redone")
		case j.Epoch != before.Epoch:
			w.launches.saw("publishing that changed hands")
		}
	}
}

// judgePush takes in a push that leaves a node.
func (w *publishers) judgePush(p events.JobPush) {
	w.launches.saw("push")
	w.pushed(p)
	w.judgeStoppedPush(p)
	if _, recorded := w.pushes.Load(commitsOf(p)); !recorded {
		w.fault("a push was not recorded: %+v", p)
	}
}

// judgeForge checks what the forge has in the end.
func (w *publishers) judgeForge() {
	for commit, ref := range w.kept.Range {
		if head := w.remote.Head(ref.(string)); !mirrortest.Contains(head, commit.(string)) {
			w.fault("%s is at %s, and has lost %s", ref, head, commit)
		}
	}

	for _, i := range w.issues {
		jobs := w.jobs(func(j job.Record) bool { return j.Conversation == fmt.Sprint("team/shop#", i.Number) })
		pulls, comments := w.postsOn(i)
		if len(jobs) == 0 || pulls > 1 || len(comments) != len(jobs) {
			w.fault("issue %d has %d jobs, %d pull requests, and the comments %q", i.Number, len(jobs), pulls, comments)
		}

		for _, j := range jobs {
			if j.End != events.JobCompleted || !j.Push.Pushed {
				continue
			}
			told := strings.Count(strings.Join(comments, ""), "Pushed "+j.Push.New+" to")
			if told != 1 || pulls == 0 || j.Push.PullRequest == "" {
				w.fault("%d comments and %d pull requests tell of %+v: %s", told, pulls, j.Push, j.Why)
			}
		}
	}
}

// postsOn returns what the seat has posted for an issue.
func (w *publishers) postsOn(issue *forgetest.Issue) (pulls int, comments []string) {
	w.hub.Do(func() {
		for _, i := range w.hub.Issues {
			if i.Branch == issueBranch(issue) {
				w.launches.saw("pull request")
				pulls++
			} else if i != issue {
				continue
			}

			for _, c := range i.Comments {
				if c.By == "bot" {
					comments = append(comments, c.Text)
				}
			}
		}
	})

	return pulls, comments
}
