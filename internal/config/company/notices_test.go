package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

const noticesDocument = `company: {name: Shop, url: "https://tenure.shop.example/", notices_from: support}
roles:
  - {handle: ada, kind: human, email: ada@shop.example, slack_user: U0OWNER, notify: [Slack, e-mail]}
  - {handle: bob, kind: human, email: bob@shop.example}
  - {handle: eve, kind: human, email: eve@shop.example, notify: []}
  - handle: support
    runner: {exec: [agent]}
    supervisor: ada
    deputies: bob
    remind_after: 4h
    decide_within: 3d
    slack: {token: t, signing_secret: s, allow: []}
    email_account: {address: help@shop.example, user: login@shop.example, imap: "imaps://m", smtp: "smtps://m", password: p, allow: []}
`

func TestNoticeKeys(t *testing.T) {
	c, err := company.Parse("company.yaml", []byte(noticesDocument))
	if err != nil {
		t.Fatal(err)
	}
	r, _ := c.Role("support")
	got := fmt.Sprint(c.URL, c.ChannelsOf("ada"), c.ChannelsOf("bob"), c.ChannelsOf("eve"), c.ChannelsOf("support"), r.Deputies, r.RemindAfter, r.DecideWithin)
	if want := "https://tenure.shop.example[slack email] [email] [] [] [bob] 4h0m0s 72h0m0s"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	for _, bad := range [][3]string{
		{"https://tenure", "http://tenure", "unencrypted"},
		{"https://tenure", "tenure", "not an https address"},
		{"https://tenure", "https://a:b@tenure", "more than a host"},
		{"from: support", "from: suport", "write support"},
		{"from: support", "from: ada", "no seat"},
		{", notices_from: support", "", "no seat sends notices"},
		{"e-mail]", "sms]", "write slack or email"},
		{"notify: []", "notify: slack", "eve has no slack_user"},
		{"notify: []", "deputies: [bob]", "a human has no jobs"},
		{"deputies: bob", "notify: [email]", "only for humans"},
		{"deputies: bob", "deputies: [support]", "no human role"},
		{"4h", "4d", "after decide_within"},
		{"3d", "0s", "between 1s and 365d"},
		{"bob@shop", "help@shop", "already the address"},
		{"bob@shop", "help+bob@shop", "support reads this mailbox"},
		{"bob@shop", "Login@shop", "support reads this mailbox"},
	} {
		if _, err := company.Parse("company.yaml", []byte(strings.Replace(noticesDocument, bad[0], bad[1], 1))); err == nil || !strings.Contains(err.Error(), bad[2]) {
			t.Errorf("with %q: got %v, want %q", bad[1], err, bad[2])
		}
	}
}

func TestAnAccountThatOnlySendsMayUseThePersonsLogin(t *testing.T) {
	const doc = `company: {name: Shop, url: "https://t.example", notices_from: a}
roles:
  - {handle: ada, kind: human, email: ada@shop.example}
  - {handle: a, runner: {echo: {}}, email_account: {address: n@shop.example, user: ada@shop.example, smtp: "smtps://m", password: p}}
`
	if _, err := company.Parse("", []byte(doc)); err != nil {
		t.Error(err)
	}
}
