package node

import (
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/idowner"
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
		Digests: n.mailDigests(),
	}
}

// mailDigests returns what tells a repeat of completed mail from other mail. It has the key of erasures, since those
// complete mail too, and every backup has it.
func (n *Node) mailDigests() idowner.Digests {
	return idowner.Digests{Key: n.erasureKey().Get, Attempts: n.turnRecords().Mail}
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
