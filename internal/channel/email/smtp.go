package email

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/email/markdown"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/texts"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

const (
	sendTimeout = 30 * time.Second
	quitTimeout = time.Second
	asEmail     = ", as an e-mail in which Markdown is rendered, but no HTML or images"
)

// Mailer is the channel of addresses that begin with mailto:.
type Mailer struct {
	channel.Defaults
	Access
	Company func() company.Company
	Filer   *Filer // of the accounts with a sent folder
}

// Traits implements channel.Channel. SMTP cannot tell whether a message has arrived.
func (*Mailer) Traits() channel.Traits {
	return channel.Traits{
		Scheme: scheme, Name: "e-mail", Resend: channel.MayDuplicate, Timeout: sendTimeout,
		Advice: "check the seat's email_account, its password or oauth, its quotas, and the recipient's address",
	}
}

// Audience implements channel.Channel.
func (m *Mailer) Audience(role company.Role, to string) string {
	if role.EmailAccount == nil {
		return ""
	}
	if _, ok := parseRoute(to); ok {
		return "the sender" + asEmail
	}
	if m.person(to) != "" {
		return strings.TrimPrefix(to, scheme+":") + asEmail
	}
	return ""
}

// person returns the address of the human role in mailto:HANDLE, or "".
func (m *Mailer) person(to string) string {
	role, _ := m.Company().Role(strings.TrimPrefix(to, scheme+":"))
	return role.Email
}

// account looks the seat's account up anew for each attempt, so that correcting its server or its login in the company
// rescues the posts that wait. A post keeps the sender's address with which it began.
func (m *Mailer) account(p channel.Post) *company.EmailAccount {
	original := p.Role.EmailAccount
	role, _ := m.Company().Role(p.Seat)
	current := role.EmailAccount
	if original == nil || current == nil || current.Address != original.Address {
		return original
	}

	return current
}

// Send implements channel.Channel. It returns the Message-ID.
func (m *Mailer) Send(ctx context.Context, p channel.Post) (string, error) {
	account := m.account(p)
	text := rendering{plain: p.Text}

	// The links in other posts decide jobs, so those are neither rendered nor filed. Nor is a reply that quotes such a link.
	reply := p.HasWords() && links.Without(p.Text) == p.Text
	if reply && p.Kind != channel.KindPerson { // a person types plain text, in which 2*3*4 must keep its stars
		text.plain, text.html = markdown.Render(p.Text)
	}
	if !markdown.IsFormatted(text.html) {
		text.html = ""
	}
	r, ok := parseRoute(p.To)
	if !ok {
		r = reportRoute(m.person(p.To), p.Seat, text.plain, p.Key())
		if p.Kind == channel.KindDirect { // it is the fleet's, and may be about any seat
			r.subject = strings.TrimPrefix(r.subject, p.Seat+": ")
		}
	}
	if account == nil || r.to == "" {
		return "", channel.Permanent(channel.NotSent(errors.New("the seat or the recipient has no address any more")))
	}
	if p.Kind == channel.KindTooLarge {
		text.plain += "\n\n" + p.Role.Texts.Get(texts.EmailLimits)
	}
	text.byPerson = p.Kind == channel.KindPerson
	raw, id, err := compose(account, r, p.Key(), text, p.Since)
	if err != nil {
		return "", channel.Permanent(channel.NotSent(err))
	}
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	client, err := m.login(ctx, account)
	if err != nil {
		// Never permanent: an operator has a day to repair the account.
		return "", channel.NotSent(&health.Error{Err: err, Status: "no connection or no login"})
	}
	if err := submit(client, account.Address, r.to, raw); err != nil {
		return "", fmt.Errorf("%s: %w", account.SMTP.Addr, withoutRecipient(err, r))
	}
	if reply && account.Sent != "" {
		m.Filer.add(ctx, sentCopy{seat: p.Seat, id: id, account: account, raw: raw, erased: p.IsErased})
	}
	client.CommandTimeout = quitTimeout
	_ = client.Quit() // the server has the message
	return id, nil
}

func (m *Mailer) login(ctx context.Context, a *company.EmailAccount) (client *smtp.Client, _ error) {
	login, err := m.credentials(ctx, a)
	if err != nil {
		return nil, err
	}
	conn, startTLS, err := m.connect(ctx, a.SMTP)
	if err != nil {
		return nil, err
	}
	if startTLS == nil {
		client = smtp.NewClient(conn)
	} else if client, err = smtp.NewClientStartTLS(conn, startTLS); err != nil {
		return nil, fmt.Errorf("encrypt the connection to %s: %w", a.SMTP.Addr, err)
	}
	_, domain, _ := strings.Cut(a.Address, "@")
	if err := client.Hello(domain); err != nil {
		return nil, fmt.Errorf("greet %s: %w", a.SMTP.Addr, err)
	}
	switch wanted, mechanisms := client.Extension("AUTH"); {
	case !wanted: // a relay
	case login.bearer != nil && client.SupportsAuth(xoauth2Name):
		err = login.bearer.login(client.Auth)
	case login.bearer != nil:
		err = fmt.Errorf("it takes no access token by %s, only %s", xoauth2Name, mechanisms)
	case client.SupportsAuth(sasl.Plain):
		err = client.Auth(sasl.NewPlainClient("", a.User, login.password))
	case client.SupportsAuth(sasl.Login):
		err = client.Auth(sasl.NewLoginClient(a.User, login.password))
	default:
		err = fmt.Errorf("it takes no password, only %s", mechanisms)
	}
	if err != nil {
		return nil, fmt.Errorf("log in to %s as %s: %w", a.SMTP.Addr, a.User, err)
	}
	return client, nil
}

// submit sends one message. Its outcome is unknown only if the response to its end is lost.
func submit(client *smtp.Client, from, to string, raw []byte) error {
	international := strings.ContainsFunc(to, func(r rune) bool { return r > unicode.MaxASCII })
	if can, _ := client.Extension("SMTPUTF8"); international && !can {
		return channel.Permanent(channel.NotSent(errors.New("the server takes only addresses in ASCII")))
	}
	if err := client.Mail(from, &smtp.MailOptions{UTF8: international}); err != nil {
		return channel.NotSent(err)
	}
	if err := client.Rcpt(to, nil); err != nil {
		if isOverQuota(err) {
			return channel.NotSent(err)
		}

		return &health.Error{Err: channel.NotSent(refused(err)), Status: "the recipients are refused", OfRequest: true}
	}
	w, err := client.Data()
	if err == nil {
		_, err = w.Write(raw)
	}
	if err != nil {
		return channel.NotSent(refused(err))
	}
	return refused(w.Close())
}

// refused marks an error that is a server's response. Others it leaves as they are.
func refused(err error) error {
	response, ok := errors.AsType[*smtp.SMTPError](err)
	switch {
	case !ok:
		return err
	case response.Code < 500, response.Code == 530, isOverQuota(err): // 530 asks for a login
		return channel.NotSent(err)
	}
	return channel.Permanent(channel.NotSent(err))
}

// isOverQuota reports whether the sender's account has reached a limit, which time or an operator lifts.
func isOverQuota(err error) bool {
	response, ok := errors.AsType[*smtp.SMTPError](err)
	if !ok {
		return false
	}

	gmail := response.EnhancedCode == smtp.EnhancedCode{5, 4, 5}
	// Exchange's codes, 5.2.0 and 5.2.2, also stand for spam and for a recipient's full mailbox.
	exchange := strings.Contains(response.Message, "STOREDRV.Submission") && strings.Contains(response.Message, "QuotaExceeded")
	throttled := response.EnhancedCode == smtp.EnhancedCode{5, 2, 251} // by Exchange, after many attempts from a full mailbox

	return gmail || exchange || throttled
}
