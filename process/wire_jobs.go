package process

import (
	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/internal/jobhost"
	"github.com/seat-tenure/tenure/turn"
)

// wireJobs lets the worker's turns suspend on jobs.
func (n *Node) wireJobs(worker *turn.Worker) {
	n.jobs = jobhost.New(jobhost.Deps{
		Store: n.Store, Shell: n.shell, Records: n.memories, Sandboxes: n.sandboxes, Worker: worker, CanRun: n.canRunSandbox, Log: n.Log,
		Company:     func() company.Company { c, _ := n.roster.Current(); return c },
		Changed:     func(handle string) { n.inboxes.JobsChanged(handle) },
		Undelivered: func(handle string, failed error) { n.inboxes.Undelivered(handle, failed) },
	})
	n.Metrics.ReadJobs(n.jobs.States)
	worker.Jobs, worker.Runs, n.memories.ForgetJobs = n.jobs, n.jobs, n.jobs.Forget
}
