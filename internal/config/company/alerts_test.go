package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestAlerts(t *testing.T) {
	const roles = `roles:
  - {handle: ada, kind: human, email: ada@shop.example}
  - {handle: bob, kind: human, slack_user: U0BOB}
  - handle: support
    runner: {echo: {}}
    email_account: {address: support@shop.example, imap: "imaps://m.example", smtp: "smtps://m.example", password: mailbox, allow: ["*"]}
`
	for keys, want := range map[string]string{
		"notices_from: support, alerts: [ada, ada]": "[ada] <nil>",
		"notices_from: support, alerts: ada":        "[ada] <nil>",
		"notices_from: support, alerts: []":         "[] <nil>",
		"notices_from: support, alerts: [adaa]":     "write ada",
		"notices_from: support, alerts: [support]":  "no human role",
		"notices_from: support, alerts: [bob]":      "no channel that reaches bob",
		"alerts: [ada]":                             "no seat sends notices",
	} {
		c, err := company.Parse("", []byte("company: {name: Shop, "+keys+"}\n"+roles))
		if got := fmt.Sprint(c.Alerts, " ", err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", keys, got, want)
		}
	}
}
