package company

import (
	"net/netip"
	"net/url"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// readEmailLogin reads an account's password or its oauth.
func readEmailLogin(a *EmailAccount, fields strictyaml.Map) {
	n, ok := fields.Get("oauth")
	if !ok {
		a.Password = requireSecretName(fields, "password")
		return
	}
	if password, both := fields.Get("password"); both {
		password.Refuse("is not used with oauth", "remove one of them")
	}
	client, ok := n.Fields("token_url", "client_id", "client_secret", "refresh_token", "scopes")
	if !ok {
		return
	}
	a.OAuth = readOAuthClient(client)
	if at, ok := client.Get("refresh_token"); ok {
		a.OAuth.RefreshToken = readWithSecret(at)
	}
	for _, key := range []string{"client_id", "client_secret", "refresh_token"} {
		if at, ok := client.Get(key); ok {
			at.EachText(refuseBadSecretNames)
		}
	}
	for _, key := range []string{"token_url", "client_id"} {
		if at, ok := client.Get(key); ok {
			at.EachText(warnOfExampleID)
		}
	}
	if at, ok := client.Get("token_url"); ok && unencrypted(a.OAuth.TokenURL) {
		at.Refuse("the secret and the tokens would travel unencrypted", "write https://; http is only for localhost")
	}
}

// exampleID matches what stands for an id in the manual's examples.
var exampleID = lazy.Regexp(`(^|/)((TENANT|APPLICATION|CLIENT)_ID)(/|$)`)

func warnOfExampleID(n strictyaml.Place, text string) {
	if m := exampleID.FindStringSubmatch(text); m != nil {
		n.Warn(m[2]+" is a placeholder from the manual", "replace it with the id that your provider shows")
	}
}

func refuseBadSecretNames(n strictyaml.Place, text string) {
	for _, name := range secretsIn(text) {
		if !ValidSecret(name) || secretValuePattern.MatchString(name) {
			n.Refuse("does not name a secret", "store the value on the nodes, and write ${secret:NAME} with its name: 1 to 63 letters, digits, '.', '_' and '-'")
		}
	}
}

// unencrypted reports whether requests to a URL leave the machine without TLS.
func unencrypted(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	ip, _ := netip.ParseAddr(u.Hostname())
	return (u.Scheme == "http" || u.Scheme == "ws") && u.Hostname() != "localhost" && !ip.IsLoopback()
}

// useNodeNames replaces the names that the role's secrets give to the secrets of its account's oauth. So they can be
// written as in a server's oauth, or as the account's password is.
func useNodeNames(role *Role) {
	if role.EmailAccount == nil || role.EmailAccount.OAuth == nil {
		return
	}
	o := role.EmailAccount.OAuth
	for _, text := range []*string{&o.ClientID, &o.ClientSecret, &o.RefreshToken} {
		*text = secretPattern.ReplaceAllStringFunc(*text, func(found string) string {
			if onNode, listed := role.Secrets[secretsIn(found)[0]]; listed {
				return "${secret:" + onNode + "}"
			}
			return found
		})
	}
}

// Secrets returns the names on the nodes of the secrets with which the account logs in. It returns none if a is nil.
func (a *EmailAccount) Secrets() []string {
	switch {
	case a == nil:
		return nil
	case a.OAuth == nil:
		return []string{a.Password}
	}
	return secretsIn(a.OAuth.ClientID + " " + a.OAuth.ClientSecret + " " + a.OAuth.RefreshToken)
}
