package signin

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/seat-tenure/tenure/events"
)

const (
	flowFor         = 15 * time.Minute
	providerTimeout = 10 * time.Second
	rediscoverAfter = time.Hour
	maxCalls        = 16 // anybody can cause one
	maxQuoted       = 300
)

// A flow is one attempt to sign in. Its state, nonce and PKCE verifier are derived from its text, so a changed flow
// fits none of them.
type flow struct {
	Random   string `json:"random"`
	Redirect string `json:"redirect"`
	Until    int64  `json:"until"`
}

// Begin returns where to send the browser, which the provider then sends to redirect. The browser must keep the
// ticket from other sites, and show it to Finish.
func (s *Service) Begin(ctx context.Context, redirect string) (address, ticket string, err error) {
	ticket = encode(flow{rand.Text(), redirect, time.Now().Add(flowFor).Unix()})
	err = s.withProvider(ctx, func(_ context.Context, p *oidc.Provider) error {
		address = s.client(p, redirect).AuthCodeURL(s.mac("state", ticket),
			oidc.Nonce(s.mac("nonce", ticket)), oauth2.S256ChallengeOption(s.mac("verifier", ticket)))
		return nil
	})
	return address, ticket, s.report(err)
}

// Finish exchanges the query with which the provider sent the browser back for a session. Its error is a
// *RefusedError or ErrUnavailable.
func (s *Service) Finish(ctx context.Context, ticket string, answer url.Values) (session Session, err error) {
	var f flow
	switch {
	case !s.proves(answer.Get("state"), "state", ticket) || !decode(ticket, &f):
		return session, &RefusedError{Message: "this sign-in did not begin in this tab; sign in again"}
	case time.Now().Unix() >= f.Until:
		return session, &RefusedError{Message: "the sign-in took more than 15 minutes; sign in again"}
	case answer.Has("iss") && answer.Get("iss") != s.Issuer: // RFC 9207
		return session, s.report(invalid(fmt.Errorf("the answer names the issuer %q", answer.Get("iss"))))
	case answer.Has("error"):
		cause := fmt.Errorf("%s: %s", answer.Get("error"), answer.Get("error_description"))
		return session, s.report(&RefusedError{"the provider did not sign you in", cause})
	}
	var address string
	err = s.withProvider(ctx, func(ctx context.Context, p *oidc.Provider) error {
		token, err := s.client(p, f.Redirect).Exchange(ctx, answer.Get("code"), oauth2.VerifierOption(s.mac("verifier", ticket)))
		if e, ok := errors.AsType[*oauth2.RetrieveError](err); ok && e.Response.StatusCode < http.StatusInternalServerError {
			return invalid(err)
		}
		if err == nil {
			address, err = s.verifiedAddress(ctx, p, token, s.mac("nonce", ticket))
		}
		return err
	})
	if err == nil {
		session, err = s.open(ctx, address)
	}
	session.Redirect = f.Redirect
	return session, s.report(err)
}

func (s *Service) verifiedAddress(ctx context.Context, p *oidc.Provider, token *oauth2.Token, nonce string) (string, error) {
	raw, _ := token.Extra("id_token").(string)
	id, err := p.Verifier(&oidc.Config{ClientID: s.ClientID}).Verify(ctx, raw)
	var c claims
	if err == nil {
		err = id.Claims(&c)
	}
	switch {
	case err != nil:
		return "", invalid(err)
	case id.Nonce != nonce:
		return "", invalid(errors.New("the ID token has the nonce of another sign-in"))
	case c.Party != s.ClientID && (c.Party != "" || len(id.Audience) > 1):
		return "", invalid(fmt.Errorf("the ID token was issued to the party %q", c.Party))
	}
	// In the code flow, a provider may keep these claims for its user info.
	if (c.Email == "" || c.Verified == nil && c.DomainVerified == nil) && p.UserInfoEndpoint() != "" {
		var more claims
		info, err := p.UserInfo(ctx, oauth2.StaticTokenSource(token))
		if err == nil {
			err = info.Claims(&more)
		}
		if err != nil {
			return "", fmt.Errorf("user info: %w", err)
		}
		if info.Subject != id.Subject {
			return "", invalid(errors.New("the user info is about another subject than the ID token"))
		}
		c = c.with(more)
	}
	if err := c.vouch(s.Issuer, s.TrustEmail); err != nil {
		return "", &RefusedError{"the provider does not vouch for an e-mail address of yours; if you have verified one there, ask an admin to look for sign_in_refused in the node log", err}
	}
	return c.Email, nil
}

func invalid(cause error) error {
	return &RefusedError{"the provider's answer is not valid; sign in again, or look for sign_in_refused in the node log", cause}
}

// report logs an error, and returns what the person may see of it.
func (s *Service) report(err error) error {
	if e, ok := errors.AsType[*RefusedError](err); ok {
		s.Log.Warn("sign_in_refused", "err", events.Shorten(cmp.Or(e.cause, err).Error(), maxQuoted))
		return e
	}
	if err == nil {
		return nil
	}
	s.Log.Warn("sign_in_failed", "issuer", s.Issuer, "err", events.Shorten(err.Error(), maxQuoted), "do", "check api.oidc, and that this node reaches the issuer")
	return ErrUnavailable
}

func (s *Service) client(p *oidc.Provider, redirect string) *oauth2.Config {
	return &oauth2.Config{
		ClientID: s.ClientID, ClientSecret: s.Secret(), Endpoint: p.Endpoint(), RedirectURL: redirect,
		Scopes: []string{oidc.ScopeOpenID, "email"},
	}
}

// withProvider calls fn with the provider. That is discovered only now, so that a node starts without it.
func (s *Service) withProvider(ctx context.Context, fn func(context.Context, *oidc.Provider) error) (err error) {
	s.mu.Lock()
	s.calls++
	p, fresh, busy := s.provider, time.Since(s.discovered) < rediscoverAfter, s.calls > maxCalls
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.calls--
	}()
	if busy {
		return fmt.Errorf("%d sign-ins are waiting for the provider", maxCalls)
	}
	ctx, cancel := context.WithTimeout(ctx, providerTimeout)
	defer cancel()
	ctx = oidc.ClientContext(ctx, &http.Client{Transport: s.Transport, Timeout: providerTimeout})
	if !fresh {
		if p, err = oidc.NewProvider(ctx, s.Issuer); err != nil {
			return err
		}
		s.mu.Lock()
		s.provider, s.discovered = p, time.Now()
		s.mu.Unlock()
	}
	return fn(ctx, p)
}
