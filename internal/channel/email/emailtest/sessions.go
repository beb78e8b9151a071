package emailtest

import (
	"bytes"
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

func (s imapSession) Create(name string, options *imap.CreateOptions) error {
	if s.p.fault().NoCreate {
		return &imap.Error{Type: imap.StatusResponseTypeNo, Code: imap.ResponseCodeNoPerm, Text: "not here"}
	}
	return s.Session.Create(name, options)
}

func (s imapSession) Append(name string, r imap.LiteralReader, options *imap.AppendOptions) (*imap.AppendData, error) {
	raw, err := io.ReadAll(r)
	switch f := s.p.fault(); {
	case err != nil:
		return nil, err
	case f.HangAppend:
		<-s.p.ended
		return nil, io.ErrClosedPipe
	case f.Full:
		return nil, &imap.Error{Type: imap.StatusResponseTypeNo, Code: imap.ResponseCodeOverQuota, Text: "the mailbox is full"}
	}
	data, err := s.Session.Append(name, bytes.NewReader(raw), options)
	if err == nil {
		s.p.mu.Lock()
		defer s.p.mu.Unlock()
		s.p.copies = append(s.p.copies, Copy{name, options.Flags, raw})
	}
	return data, err
}

func (imapSession) AuthenticateMechanisms() []string { return []string{xoauth2} }

func (s imapSession) Authenticate(string) (sasl.Server, error) {
	return &bearerCheck{p: s.p, accept: func(user string) error { return s.Login(user, Password) }, refuse: func(text string) error {
		return &imap.Error{Type: imap.StatusResponseTypeNo, Text: text}
	}}, nil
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

func (s *smtpSession) AuthMechanisms() []string {
	if s.p.fault().NoOAuth {
		return []string{sasl.Plain}
	}
	return []string{sasl.Plain, xoauth2}
}

func (s *smtpSession) Auth(mechanism string) (sasl.Server, error) {
	if mechanism == xoauth2 {
		accept := func(string) error {
			s.loggedIn = true
			return nil
		}
		return &bearerCheck{p: s.p, accept: accept, refuse: func(text string) error { return &smtp.SMTPError{Code: 535, Message: text} }}, nil
	}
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
