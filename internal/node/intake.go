package node

import (
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/live"
)

// newIntake returns a way in for mail that somebody waits for, as a channel needs it.
func (n *Node) newIntake(previews *live.Hub, jobs jobReader) *intake.Intake {
	a := answers{n}
	return &intake.Intake{
		Self: n.self, Subjects: n.Store.Subjects(), Company: a, Mail: n.shell, Completions: a, Events: a, View: a.View,
		Ledger: n.shell, Jobs: jobs, Previews: previews, Resent: intake.MaybeResent(n.shell, newInboxReader(n).MailAfter),
	}
}

func newInboxReader(n *Node) *inbox.Reader {
	return &inbox.Reader{
		Store: n.Store, Bulk: n.bulkLog, Mail: n.mail, Ledger: n.shell, Failures: &n.failing,
		Silent: func() bool { return n.logClock.Silence() > silentFor },
		Own: func(handle string) (events.CursorSnapshot, bool) {
			if !n.host.Has(handle) {
				return events.CursorSnapshot{}, false
			}
			return n.inboxes.Cursor(handle)
		},
	}
}
