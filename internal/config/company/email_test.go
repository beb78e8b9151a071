package company_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/internal/config/company"
)

const emailDocument = `company: {name: Shop}
roles:
  - handle: support
    runner: {echo: {}}
    email_account:
      address: Shop Support <Support@Shop.example>
      imap: imaps://IMAP.shop.example/Help%20Desk
      smtp: smtp://smtp.shop.example
      password: mailbox
      allow: [Bob@b.example, "@c.example", "*@d.example", e.example]
    schedules: [{name: daily, cron: "0 8 * * *", data: {text: report}, post_to: "mailto:ada"}]
  - {handle: ada, kind: human, email: ada@shop.example}
  - {handle: joe, kind: human}
`

func TestEmailAccount(t *testing.T) {
	c, err := company.Parse("company.yaml", []byte(emailDocument))
	if err != nil {
		t.Fatal(err)
	}
	role, _ := c.Role("support")
	want := &company.EmailAccount{
		Address: "support@shop.example", Name: "Shop Support", User: "support@shop.example", Password: "mailbox", MaxReplies: 50,
		IMAP: company.EmailServer{Addr: "imap.shop.example:993", TLS: true}, Folder: "Help Desk",
		SMTP:  company.EmailServer{Addr: "smtp.shop.example:587"},
		Allow: []string{"bob@b.example", "@c.example", "@d.example", "@e.example"},
	}
	if diff := cmp.Diff(want, role.EmailAccount); diff != "" {
		t.Error(diff)
	}
	for address, allowed := range map[string]bool{"bob@b.example": true, "x@e.example": true, "xbob@b.example": false, "x@notc.example": false, "x@c.example.org": false} {
		if role.EmailAccount.Allows(address) != allowed {
			t.Errorf("%s is allowed: %t", address, !allowed)
		}
	}
	for _, sender := range []string{"ada@shop.example", "email:ada@shop.example", "mailto:ada@shop.example", "mailto:ada"} {
		if _, is := c.HumanOf(sender); is {
			t.Errorf("%s speaks as a human role", sender)
		}
	}
	if err := company.CheckLevel([]byte(emailDocument), 2); err == nil {
		t.Error("a fleet at level 2 takes an email_account")
	}
}

func TestBadEmailKeys(t *testing.T) {
	for _, c := range [][3]string{
		{"Shop Support <Support@Shop.example>", "support", "is not an e-mail address"},
		{"imaps://IMAP", "IMAP", "write imaps://HOST"},
		{"imaps://IMAP", "imaps://me:hunter2@IMAP", "has a user or a password"},
		{"smtp.shop.example", "smtp.shop.example:465", "port 465 does not speak smtp"},
		{"smtp.shop.example", "smtp.shop.example:99999", "has no valid port"},
		{"smtp.shop.example", "smtp.shop.example?tls=no", "has more than a host"},
		{"password: mailbox", "password: my hunter2", "is not the name of a secret"},
		{"password: mailbox", "password: mailbox\n      max_replies: 0", "must be between 1 and"},
		{"Bob@b.example", "bob", "neither an address nor a domain"},
		{"      allow:", "      #", "write who may wake the seat"},
		{"ada@shop.example", "support@shop.example", "is already the address of support"},
		{"email: ada@shop.example", "email_account: {}", "only an agent reads a mailbox"},
		{"    runner:", "    email: a@b.example\n    runner:", "is only for humans"},
		{"mailto:ada", "mailto:joe", "joe has no email"},
		{"mailto:ada", "mailto:ada@shop.example", "has no human role"},
	} {
		_, err := company.Parse("company.yaml", []byte(strings.Replace(emailDocument, c[0], c[1], 1)))
		if err == nil || !strings.Contains(err.Error(), c[2]) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v, want %q", c[1], err, c[2])
		}
	}
}

const oauthDocument = `company: {name: Shop}
roles:
  - handle: support
    runner: {exec: [agent]}
    secrets: {refresh: google-refresh}
    email_account:
      address: support@shop.example
      imap: imaps://imap.shop.example
      smtp: smtps://smtp.shop.example
      oauth: {token_url: "https://login.example/token", client_id: 7, client_secret: "${secret:client}", refresh_token: "${secret:refresh}", scopes: a b}
      allow: ["*"]
      forms: [Forms@shop.example, site.example]
      sent: /Entwürfe/Gesendet
`

func TestFormsSentAndOAuth(t *testing.T) {
	c, err := company.Parse("company.yaml", []byte(oauthDocument))
	if err != nil {
		t.Fatal(err)
	}
	a := c.Roles[0].EmailAccount
	want := &company.OAuth{
		TokenURL: "https://login.example/token", ClientID: "7", ClientSecret: "${secret:client}", RefreshToken: "${secret:google-refresh}", Scopes: []string{"a", "b"},
	}
	if diff := cmp.Diff([]any{want, []string{"client", "google-refresh"}, "Entwürfe/Gesendet"}, []any{a.OAuth, a.Secrets(), a.Sent}); diff != "" {
		t.Error(diff)
	}
	for address, is := range map[string]bool{"forms@shop.example": true, "x@site.example": true, "bob@shop.example": false, "x@website.example": false} {
		if a.IsForm(address) != is {
			t.Errorf("%s is a form: %t", address, !is)
		}
	}
	for _, key := range []string{"oauth", "forms", "sent"} {
		if err := company.CheckLevel([]byte(oauthDocument), 3); err == nil || !strings.Contains(err.Error(), "email_account."+key) {
			t.Errorf("%s at level 3: %v", key, err)
		}
	}
	for _, host := range []string{"localhost:1", "127.0.0.1", "[::1]"} {
		if _, err := company.Parse("company.yaml", []byte(strings.Replace(oauthDocument, "https://login.example", "http://"+host, 1))); err != nil {
			t.Error(err)
		}
	}
	if got := append((*company.EmailAccount)(nil).Secrets(), (&company.EmailAccount{Password: "p"}).Secrets()...); !cmp.Equal(got, []string{"p"}) {
		t.Errorf("no account and one with a password have the secrets %q", got)
	}
}

func TestEachSecretOfOAuthGetsItsNameOnTheNodes(t *testing.T) {
	doc := strings.NewReplacer("client_id: 7", `client_id: "${secret:id}"`, "secrets: {", "secrets: {id: google-id, client: google-client, ").Replace(oauthDocument)
	c, err := company.Parse("company.yaml", []byte(doc))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"google-id", "google-client", "google-refresh"}, c.Roles[0].EmailAccount.Secrets()); diff != "" {
		t.Error(diff)
	}
}

func TestBadFormsSentAndOAuth(t *testing.T) {
	for _, c := range [][3]string{
		{"site.example", `"*"`, "would let any stranger choose"},
		{"${secret:client}", "${secret:xoxb-1-hunter2}", "does not name a secret"},
		{"site.example", `"@GMail.com"`, "anybody can get an address at gmail.com"},
		{"/Entwürfe/Gesendet", "true", "such as Sent"},
		{"/Entwürfe/Gesendet", "yes", "such as Sent"},
		{"site.example", "wordpress", "neither an address nor a domain"},
		{"/Entwürfe/Gesendet", "inbox", "is the folder that the seat reads"},
		{"imap.shop.example", "imap.shop.example/Entw%C3%BCrfe/Gesendet", "is the folder that the seat reads"},
		{"/Entwürfe/Gesendet", `""`, "is not the name of a folder"},
		{"/Entwürfe/Gesendet", "imaps://imap.shop.example/Sent", "is not the name of a folder"},
		{"/Entwürfe/Gesendet", `"a\nb"`, "holds a line break"},
		{"/Entwürfe/Gesendet", strings.Repeat("a", 256), "at most 255"},
		{"site.example", strings.Repeat("a@b.example, ", 1024) + "site.example", "1024"},
		{"client_id: 7", `client_id: "${secret:1//hunter2}"`, "does not name a secret"},
		{"      allow:", "      password: p\n      allow:", "is not used with oauth"},
		{"      oauth:", "      #", "write the name of a secret"},
		{"https://login", "http://login", "would travel unencrypted"},
		{"https://login", "%://login", "is not a server's address"},
		{"${secret:client}", "hunter2", "is written out"},
		{"${secret:refresh}", "hunter2", "is written out"},
		{"${secret:refresh}", "${secret:1//hunter2}", "does not name a secret"},
	} {
		_, err := company.Parse("company.yaml", []byte(strings.Replace(oauthDocument, c[0], c[1], 1)))
		if err == nil || !strings.Contains(err.Error(), c[2]) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v, want %q", c[1], err, c[2])
		}
	}
}

func TestAValueOfTheWrongTypeIsOneProblem(t *testing.T) {
	for old, wrong := range map[string]string{"site.example": "{}", "/Entwürfe/Gesendet": "[]", "oauth: ": "oauth: yes #"} {
		_, err := company.Parse("company.yaml", []byte(strings.Replace(oauthDocument, old, wrong, 1)))
		if err == nil || strings.Count(err.Error(), "email_account.") != 1 {
			t.Errorf("%s: %v", wrong, err)
		}
	}
}

func TestFormsThatMatchNothingAreWarnedOf(t *testing.T) {
	for _, entry := range []string{`"!spam@a.example"`, `"%@a.example"`} {
		doc := seatWith("runner: {echo: {}}, " + chat + mailbox + "password: p, allow: [], forms: " + entry + "}")
		checkWarning(t, doc, "no patterns or exceptions")
	}
}

func TestWarningsOfFormsAndOAuth(t *testing.T) {
	oauth := func(path, id string) string {
		return "oauth: {token_url: 'https://a.example/" + path + "', client_id: " + id + ", client_secret: '${secret:s}'}"
	}
	for keys, want := range map[string]string{
		"password: p, forms: mail.shop.example":    "treats every sender at mail.shop.example",
		"password: p, forms: shop@gmail.com":       "",
		oauth("TENANT_ID/token", "a"):              "TENANT_ID is a placeholder",
		oauth("token", "APPLICATION_ID"):           "APPLICATION_ID is a placeholder",
		oauth("token", "'${secret:CLIENT_ID}'"):    "",
		oauth("MY_TENANT_ID/token", "CLIENT_ID_7"): "",
	} {
		checkWarning(t, seatWith("runner: {echo: {}}, "+chat+mailbox+"allow: [], "+keys+"}"), want)
	}
}
