package signin

import (
	"errors"
	"fmt"
	"strings"
)

// claims are those of an ID token or of the user info that package oidc does not check. A claim that was not sent is
// nil or empty.
type claims struct {
	Party    string `json:"azp"`
	Email    string `json:"email"`
	Verified any    `json:"email_verified"`

	// Entra ID sends no email_verified, and has these instead.
	DomainVerified any `json:"xms_edov"` // the owner of the address's domain vouches for it
	Home           any `json:"idp"`      // who keeps the account, if it is not the issuer
	Guest          any `json:"acct"`     // 1 for a guest of the tenant
}

// with returns an ID token's claims with the address of the user info. That an address is verified says nothing about
// another one, so only the token's doubts carry over.
func (c claims) with(info claims) claims {
	if info.Email == "" {
		return c
	}
	c.Email, c.Verified = info.Email, info.Verified
	if isTrue(c.DomainVerified) {
		c.DomainVerified = nil
	}
	return c
}

// vouch returns nil if the address may sign in, and else which claim failed. trusted never covers an account of another
// tenant or provider, whose admins can give it any address.
func (c claims) vouch(issuer string, trusted bool) error {
	switch {
	case c.Email == "":
		return errors.New("the claim email is missing; give the account an address, and let the client have the scope email")
	case isTrue(c.Verified), c.Verified == nil && isTrue(c.DomainVerified):
		return nil
	case c.DomainVerified != nil && !isTrue(c.DomainVerified):
		return errors.New("the claim xms_edov is false; the address must be in a domain that the account's tenant has verified")
	case c.Home != nil && c.Home != issuer, isTrue(c.Guest):
		return errors.New("the claim idp or acct says that the account is a guest's, which needs email_verified or xms_edov to be true")
	case trusted:
		return nil
	case c.Verified == nil:
		return errors.New("the claim email_verified is missing; for Entra ID add the optional claim xms_edov to the ID token, for others see api.oidc.trust_email")
	}
	return errors.New("the claim email_verified is false; if only the provider's admins can set addresses, set api.oidc.trust_email")
}

// isTrue reads a claim that providers send as a boolean, a text or a number.
func isTrue(claim any) bool {
	text := fmt.Sprint(claim)
	return strings.EqualFold(text, "true") || text == "1"
}
