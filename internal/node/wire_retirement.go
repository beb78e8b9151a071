package node

import (
	"context"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/node/admin"
)

// wireRetirement retires the mailboxes of removed seats, and ends their jobs. It claims seats as self, an incarnation of
// its own, so that the host does not take such a lease for one it forgot.
func (n *Node) wireRetirement(self events.Incarnation, host *jobhost.Host) module {
	shell := commands.New(n.gate.Log(n.Store), n.Store.Subjects(), self)
	n.proveRequesters(shell)
	jobs := jobhost.NewRetirer(host, shell)
	windUp := func(ctx context.Context, t commands.Tenure) error {
		if err := jobs.EndJobs(ctx, t); err != nil {
			return err
		}
		n.modules.retiring(ctx, t.Lease.ID)
		return nil
	}
	mailboxes := duty.NewMailboxes(n.dutyConfig(), n.timings(), duty.MailboxesDeps{
		Self: self, Leases: shell, Steps: shell, Boxes: n.borrowedCursors(shell), Mail: n.mail, Fleet: n.sight(), EndJobs: windUp,
		Unseen: n.logClock.UnseenFor, Watched: n.logClock.Watched, Now: n.Now, Log: n.Log,
	})
	return module{loops: []task{jobs.Run}, maintain: mailboxes.Tick, operator: func(d *admin.Deps) { d.Retire = mailboxes.Retire }}
}

// sight is how retirements see the fleet.
func (n *Node) sight() duty.LiveFleet {
	return duty.LiveFleet{
		Shell: n.shell, Store: n.Store, Mail: n.mail, Views: n.Views,
		Applied: n.roster.Applied, OlderOf: n.older,
	}
}

// timings are the node file's settings for retirements.
func (n *Node) timings() duty.Timings {
	m := n.Config.Mailbox
	return duty.Timings{Grace: m.Grace, Tick: m.Tick, Budget: m.RetireBudget, ResumeAfter: m.ResumeAfter}
}
