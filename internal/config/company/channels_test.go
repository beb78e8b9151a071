package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestChannelKeys(t *testing.T) {
	for _, c := range []struct{ hook, role, want string }{
		{"", `slack: {token: t, app_token: a, allow: []}`, "<nil>"},
		{"", `slack: {token: t, allow: []}`, "has no signing_secret"},
		{"", `slack: {token: t, app_token: xapp-1-A0-abc, allow: []}`, "not the name of a secret"},
		{`h: {verify: github, secret: s, to: support, post_to: "fax:ada"}`, "", "not an address to post to"},
		{"", `schedules: [{name: s, every: 5s, data: {post_to: "fax:ada"}}]`, "<nil>"},
	} {
		if _, err := company.Parse("company.yaml", triggerDocument(c.hook, c.role)); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s%s: got %v, want %q", c.hook, c.role, err, c.want)
		}
	}
	for postTo, want := range map[string]string{"": "", "C1": "slack:C1", "callback:shop": "callback:shop"} {
		if got := company.ReplyAddress(postTo); got != want {
			t.Errorf("post_to %q has the address %q, want %q", postTo, got, want)
		}
	}
}
