package finder

import (
	"strings"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// post reads a step of a post, whose address may name the customer. Most posts have the id of the mail that they answer.
// The notices of a job have their own, and a refusal has that of a message that was never stored.
func (t *Trace) post(p events.ReplyBody) {
	t.Mail, t.about = []string{p.EventID}, identity.Recipient(p.To)
	t.linkMail(p.EventID)
	// A person's reply is to one customer, although its job may be shared.
	if id, _, _ := strings.Cut(p.EventID, "."); strings.HasPrefix(id, "job-") && !job.IsReplyID(p.EventID) {
		t.linkMail(job.FinishedID(id))
	}
}

// ResumesJob reports whether id is that of the mail that resumes a job.
func ResumesJob(id string) bool {
	jobID, finished := strings.CutSuffix(id, job.FinishedID(""))
	_, isJob := events.JobKey(jobID)
	return finished && isJob
}
