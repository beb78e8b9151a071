package process

import (
	"context"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/part"
)

// wireEmail reads the e-mail accounts of the seats that this node holds, and sends their replies.
func (n *Node) wireEmail() module {
	access := email.Access{Secret: n.cachedSecrets.Get, Tokens: new(email.TokenCache), Dial: n.EmailDial}
	current := func() company.Company {
		c, _ := n.roster.Current()
		return c
	}
	filer := email.NewFiler(access, n.Log)
	n.channels.Add(&email.Mailer{Access: access, Company: current, Filer: filer})
	readers := &email.Readers{
		Access: access, Company: current, Fleet: n.shell, Files: n.attachments(), Notices: n.channels,
		Party: n.parties.Of, Source: string(n.self), Log: n.Log,
	}
	n.unreadEmail = readers.Unread
	return module{
		loops: []task{filer.Run}, parts: []part.Part{readers}, preflight: n.checkEmailSecrets,
		retain: func(ctx context.Context) error {
			return email.Prune(ctx, n.Store.Stream(events.StreamFleet), n.Store.Subjects())
		},
	}
}

// checkEmailSecrets fails if this node lacks a secret of the seat's account.
func (n *Node) checkEmailSecrets(ctx context.Context, role company.Role) error {
	for _, name := range role.EmailAccount.Secrets() {
		if _, err := n.cachedSecrets.Get(ctx, name); err != nil {
			return err
		}
	}
	return nil
}
