package config

import (
	"net/url"

	"github.com/seat-tenure/tenure/company/strictyaml"
)

// OIDCSection names the OpenID Connect provider through which people sign in: all three values, or none.
type OIDCSection struct{ Issuer, ClientID, ClientSecretFile string }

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
	if o.ClientID == "" {
		k.refuse("api.oidc.client_id", "is missing", fix)
	}
	if o.ClientSecretFile == "" {
		k.refuse("api.oidc.client_secret_file", "is missing", fix)
	}
}
