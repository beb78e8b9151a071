package node_test

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/graph/signin/signintest"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

func TestSignedInPeopleEditOnlyTheirPrompts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const doc = `company: {name: Shop}
roles:
  - handle: support
    runner:
      model:
        prompt: first # a comment
    prompt_editors: ada
  - {handle: sales, runner: {model: {prompt: sell}}, prompt_editors: bob}
  - {handle: ada, kind: human, email: ada@shop.example, access: decide}
  - {handle: bob, kind: human, email: bob@shop.example, access: decide}
  - {handle: eve, kind: human, email: eve@shop.example, access: operate}
`
		f, provider := seattest.New(t, 15*time.Second), signintest.New()
		withProvider := func(g *node.Given) {
			g.Config.API.OIDC = nodeconfig.OIDCSection{Issuer: signintest.Issuer, ClientID: signintest.ClientID}
			g.API.ClientSecret, g.API.IssuerTransport = func() string { return signintest.Secret }, provider
		}
		a, b := boot(t, f, "a", []byte(doc), withProvider), boot(t, f, "b", []byte(doc), withProvider)
		f.Advance(10 * time.Second)
		signIn := func(name string) consoleUser {
			u := consoleUser{t, http.Header{}}
			flow := u.ask(a, "POST /sign-in", map[string]string{"redirect": "https://localhost/"}, 200, "")
			back := map[string]string{"ticket": flow["ticket"], "query": "?" + provider.Authorize(flow["url"], name+"@shop.example", nil).Encode()}
			u.header.Set("Tenure-Session", u.ask(a, "PUT /sign-in", back, 200, "key")["key"])
			return u
		}
		edit := func(from, to string) string {
			return fmt.Sprintf(`mutation {applyPrompt(handle: "support" expectedPrompt: %q prompt: %q reason: "a test") {revision unchanged changed}}`, from, to)
		}
		const list = `{editablePrompts {handle prompt}}`
		ada, bob, eve := signIn("ada"), signIn("bob"), signIn("eve")

		bob.query(a, list, 200, `[{"handle":"sales","prompt":"sell"}]`)
		bob.query(a, edit("first", "his"), 200, "FORBIDDEN")
		eve.query(a, list, 200, `"editablePrompts":[]`)
		eve.query(a, edit("first", "hers"), 200, "FORBIDDEN")

		f.Advance(time.Minute) // FLEET now ends with renewals, which no view reads
		ada.query(a, edit("first", "second"), 200, `{"revision":2,"unchanged":false,"changed":["support"]}`)
		ada.query(b, edit("second", "third\nline"), 200, `"revision":3`)
		ada.query(a, edit("second", "third\nline"), 200, `{"revision":3,"unchanged":true`)
		ada.query(a, edit("first", "late"), 200, "stale_revision")
		f.Advance(5 * time.Second)
		ada.query(a, list, 200, `[{"handle":"support","prompt":"third\nline"}]`)
		eve.query(a, `{company {actor reason}}`, 200, `{"actor":"ada","reason":"a test"}`)
		eve.query(a, `{company {document}}`, 200, `prompt: |- # a comment\n          third\n          line\n`)
	})
}
