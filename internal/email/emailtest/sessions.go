package emailtest

import (
	"errors"
	"io"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapserver"
	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
)

type imapSession struct {
	imapserver.Session
	p    *Provider
	conn *imapserver.Conn
}

func (p *Provider) imapSession(c *imapserver.Conn) (imapserver.Session, *imapserver.GreetingData, error) {
	return imapSession{p.users.NewSession(), p, c}, nil, nil
}

func (s imapSession) Fetch(w *imapserver.FetchWriter, set imap.NumSet, options *imap.FetchOptions) error {
	f := s.p.fault()
	if uids, _ := set.(imap.UIDSet); f.Poison == 0 || len(options.BodySection) == 0 || !uids.Contains(imap.UID(f.Poison)) {
		return s.Session.Fetch(w, set, options)
	}
	if f.PoisonKills {
		_ = s.conn.NetConn().Close()
	}
	return &imap.Error{Type: imap.StatusResponseTypeNo, Text: "the message is corrupt"}
}

// Idle first reports what changed before it began, as real servers do.
func (s imapSession) Idle(w *imapserver.UpdateWriter, stop <-chan struct{}) error {
	done := make(chan error, 1)
	go func() { done <- s.Session.Idle(w, stop) }()
	// The library registers for updates some time after it has confirmed IDLE.
	select {
	case err := <-done:
		return err
	case <-time.After(time.Millisecond):
	}
	return errors.Join(s.Poll(w, true), <-done)
}

type smtpSession struct {
	p        *Provider
	conn     *smtp.Conn
	loggedIn bool
	Submission
}

func (*smtpSession) AuthMechanisms() []string { return []string{sasl.Plain} }

func (s *smtpSession) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, user, password string) error {
		if s.loggedIn = s.p.accounts[user] != nil && password == Password; !s.loggedIn {
			return smtp.ErrAuthFailed
		}
		return nil
	}), nil
}

func (s *smtpSession) Mail(from string, _ *smtp.MailOptions) error {
	if s.From = from; !s.loggedIn {
		return smtp.ErrAuthRequired
	}
	return nil
}

func (s *smtpSession) Rcpt(to string, _ *smtp.RcptOptions) error {
	if code := s.p.fault().Refuse; code != 0 {
		return &smtp.SMTPError{Code: code, Message: "not this recipient"}
	}
	s.To = append(s.To, to)
	return nil
}

func (s *smtpSession) Data(r io.Reader) (err error) {
	if s.Raw, err = io.ReadAll(r); err != nil {
		return err
	}
	s.p.mu.Lock()
	f := s.p.faults
	s.p.faults.LoseMessage, s.p.faults.LoseAnswer = false, false
	if !f.LoseMessage {
		s.p.sent = append(s.p.sent, s.Submission)
	}
	s.p.mu.Unlock()
	for _, to := range s.To {
		if !f.LoseMessage {
			s.p.Deliver(to, string(s.Raw))
		}
	}
	if f.LoseMessage || f.LoseAnswer {
		return s.conn.Conn().Close()
	}
	return nil
}

func (s *smtpSession) Reset() { s.Submission = Submission{} }

func (*smtpSession) Logout() error { return nil }
