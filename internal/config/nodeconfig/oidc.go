package nodeconfig

import (
	"net/url"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// OIDCSection names the OpenID Connect provider through which people sign in: all three texts, or none.
type OIDCSection struct {
	Issuer, ClientID, ClientSecretFile string

	TrustEmail bool // the addresses of the provider's own accounts count as verified
}

// openIssuer matches well-known issuers at which anybody can open an account. The id is that of Microsoft's tenant for
// personal accounts.
var openIssuer = lazy.Regexp(`(?i)^https://(accounts\.google\.com|gitlab\.com|[^/]+/(common|organizations|consumers|9188040d-6c67-4c5b-b112-36a304b66dad))(/|$)`)

func (k *check) oidc() {
	o := k.c.API.OIDC
	if o == (OIDCSection{}) {
		return
	}
	const fix = "write issuer, client_id and client_secret_file under api.oidc, or none of them"
	switch u, err := url.Parse(o.Issuer); {
	case o.Issuer == "":
		k.refuse("api.oidc.issuer", "is missing", fix)
	case err != nil || u.Hostname() == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "":
		k.refuse("api.oidc.issuer", strictyaml.Quote(redact(o.Issuer))+" is not the URL of an issuer", "write it as the provider does, such as https://accounts.google.com")
	case u.Scheme != "https" && (u.Scheme != "http" || !loopbackHost(u.Hostname())):
		k.refuse("api.oidc.issuer", "is not encrypted: anyone on the way could sign in as an admin", "write an https:// URL")
	}
	if o.TrustEmail && openIssuer.MatchString(o.Issuer) {
		k.refuse("api.oidc.trust_email", "is set for an issuer at which anyone can open an account with another's address",
			"remove it, or name the issuer of your own tenant", "api.oidc.issuer")
	}
	if o.ClientID == "" {
		k.refuse("api.oidc.client_id", "is missing", fix)
	}
	if o.ClientSecretFile == "" {
		k.refuse("api.oidc.client_secret_file", "is missing", fix)
	}
}
