package signin_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/graph/signin/signintest"
)

func TestWhoVouchesForAnAddress(t *testing.T) {
	const otherTenant = "https://sts.example/other-tenant/"
	info := claims{"sub": "user-1", "email": "kim@shop.example"}
	for name, c := range map[string]struct {
		token, info     claims // the token has no email_verified unless it is given here
		plain, trusting string // in the log of a refusal, without and with TrustEmail; "" for a sign-in
	}{
		"Entra ID":                      {token: claims{"xms_edov": true}, info: info},
		"Entra ID, as text":             {token: claims{"xms_edov": "1"}},
		"a guest of a verified domain":  {token: claims{"xms_edov": true, "idp": otherTenant}},
		"Entra ID without the claim":    {info: info, plain: "email_verified is missing"},
		"a member":                      {token: claims{"idp": signintest.Issuer, "acct": 0}, plain: "email_verified is missing"},
		"user info without an address":  {info: claims{"sub": "user-1", "email_verified": true}, plain: "email_verified is missing"},
		"Authentik":                     {token: claims{"email_verified": false}, plain: "email_verified is false"},
		"claims that disagree":          {token: claims{"email_verified": false, "xms_edov": true}, plain: "email_verified is false"},
		"a claim about no address":      {token: claims{"email": nil, "xms_edov": true}, info: info, plain: "email_verified is missing"},
		"another claim about none":      {token: claims{"email": nil, "email_verified": true}, info: info, plain: "email_verified is missing"},
		"an unverified domain":          {token: claims{"xms_edov": false}, plain: "xms_edov is false", trusting: "xms_edov is false"},
		"the same, with user info":      {token: claims{"email": nil, "xms_edov": false}, info: info, plain: "xms_edov is false", trusting: "xms_edov is false"},
		"an account of another tenant":  {token: claims{"idp": otherTenant}, info: info, plain: "a guest's", trusting: "a guest's"},
		"a guest":                       {token: claims{"acct": 1}, plain: "a guest's", trusting: "a guest's"},
		"a token of another tenant":     {token: claims{"iss": otherTenant, "xms_edov": true}, plain: "different provider", trusting: "different provider"},
		"an account without an address": {token: claims{"email": nil, "email_verified": true}, plain: "email is missing", trusting: "email is missing"},
	} {
		for trust, want := range map[bool]string{false: c.plain, true: c.trusting} {
			inWorld(t, name, func(t *testing.T, w *world) {
				w.provider.UserInfo, w.n2.TrustEmail = c.info, trust
				token := claims{"email_verified": nil}
				maps.Copy(token, c.token)
				ticket, answer := w.begin(token)
				s, err := w.n2.Finish(t.Context(), ticket, answer)
				if (err == nil) != (want == "") || !strings.Contains(w.log.String(), want) {
					t.Fatalf("with trust %v: got %v and the log %s, want %q", trust, err, w.log.String(), want)
				}
				if want == "" {
					w.want(w.n1, s, identity.Admin)
				}
			})
		}
	}
}
