// Package maildomain says whose the domain of an e-mail address is.
package maildomain

import (
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"
)

// providers have millions of users. Each has its name under many endings.
var providers = []string{
	"126", "163", "aol", "comcast", "fastmail", "gmail", "gmx", "googlemail", "hotmail", "icloud", "libero", "live", "mail", "me",
	"msn", "naver", "orange", "outlook", "proton", "protonmail", "qq", "t-online", "web", "yahoo", "yandex",
}

// Registered returns a lower-case domain without its subdomains.
func Registered(domain string) string {
	if registered, err := publicsuffix.EffectiveTLDPlusOne(domain); err == nil {
		return registered
	}
	return domain
}

// IsPublic reports whether a lower-case domain is that of a large provider, where anybody can get an address.
func IsPublic(domain string) bool {
	owner, _, _ := strings.Cut(Registered(domain), ".")
	return slices.Contains(providers, owner)
}
