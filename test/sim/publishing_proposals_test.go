package sim_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

const publishingTasks = 5

// planProposals sends the seat tasks without an issue.
func (w *publishers) planProposals() {
	for n := range publishingTasks {
		id := fmt.Sprint("task-", n)
		w.tasks = append(w.tasks, id)
		w.after(w.f.TTL+time.Duration(drawFor(w.script.Seed, "task", n).Int64N(int64(publishingFor/2))), func() {
			w.store(events.Mail{Handle: "s0", Mailbox: events.Inbox, ID: id, Conversation: id, Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`"Update."`)})
		})
	}
}

// meddleWithProposals may close or retarget the newest pull request, before the seat has heard that it was opened.
func (w *publishers) meddleWithProposals() {
	w.hub.Do(func() {
		switch pull := w.hub.Issues[len(w.hub.Issues)-1]; {
		case !strings.Contains(pull.Branch, "/job-"):
		case w.chance(3):
			pull.Closed = true
		case w.chance(2):
			pull.Base = "release"
		}
	})
}

// judgeProposals checks that each task has at most one pull request, and one if it has ended well with a branch.
func (w *publishers) judgeProposals() {
	for _, task := range w.tasks {
		jobs := w.jobs(func(j job.Record) bool { return j.Conversation == task })
		if len(jobs) != 1 {
			w.fault("%s has %d jobs", task, len(jobs))
			continue
		}

		j := jobs[0]
		branch := job.ProposalBranch("s0", j.ID())
		var pulls []*forgetest.Issue
		w.hub.Do(func() {
			pulls = slices.DeleteFunc(slices.Clone(w.hub.Issues), func(i *forgetest.Issue) bool { return i.Branch != branch })
		})

		hasBranch := w.remote.Head("refs/heads/"+branch) != ""
		named := strings.Contains(string(w.lastCompletion("s0", task).Reply), `"pull_request":"https://`)
		switch succeeded := j.End == events.JobCompleted && j.Outcome == events.JobDone; {
		case len(pulls) > 1, len(pulls) == 1 && (!hasBranch || len(pulls[0].Comments) > 0):
			w.fault("%s has %d pull requests, and the first is %+v", task, len(pulls), pulls[0])
		case succeeded && (named != (len(pulls) == 1) || named != (j.Push.Pushed || j.Push.Old != "")):
			w.fault("%s has %d pull requests for %+v: %s", task, len(pulls), j.Push, j.Why)
		case named:
			w.launches.saw("proposal")
			if len(j.Exchanges) > 0 {
				w.launches.saw("proposal after a question")
			}
		}
	}
}
