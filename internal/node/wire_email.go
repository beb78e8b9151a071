package node

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/history/erase/blocklist"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

// newEmailAccess is called once. Replies and notices must share their tokens, since a provider may replace a refresh token with
// each use.
func (n *Node) newEmailAccess(secrets secretReader) email.Access {
	return email.Access{Secret: secrets, Tokens: new(email.TokenCache), Dial: n.EmailDial}
}

// wireEmail reads the e-mail accounts of the seats that this node holds, and sends their replies.
func (n *Node) wireEmail(
	access email.Access, channels *channel.Router, files *attach.Store, allowances allowances, blocks *blocklist.List, jobs *jobhost.Host,
	report health.Reporter,
) module {
	filer := email.NewFiler(access, n.Log)
	channels.Add(&email.Mailer{Access: access, Company: n.company, Filer: filer})
	readers := &email.Readers{
		Access: access, Company: n.company, Fleet: n.shell, Files: files, Notices: channels,
		Party: allowances.Of, Blocked: blocks.Has, Taken: jobs.Taken, Source: string(n.self), Log: n.Log, Health: report,
	}
	return module{
		loops: []task{filer.Run}, parts: []component.Part{readers}, revised: readers.Applied, channelErrors: readers.Unread,
		preflight: func(ctx context.Context, role company.Role) error { return checkEmailSecrets(ctx, access.Secret, role) },
		retain: func(ctx context.Context) error {
			return email.Prune(ctx, n.Store.Stream(events.StreamFleet), n.Store.Subjects())
		},
	}
}

// checkEmailSecrets fails if this node lacks a secret of the seat's account.
func checkEmailSecrets(ctx context.Context, secrets secretReader, role company.Role) error {
	for _, name := range role.EmailAccount.Secrets() {
		if _, err := secrets(ctx, name); err != nil {
			return err
		}
	}
	return nil
}
