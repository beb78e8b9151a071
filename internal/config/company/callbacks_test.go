package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestCallbacks(t *testing.T) {
	document := func(callback, postTo string) []byte {
		return fmt.Appendf(nil, `company: {name: Acme}
callbacks: {shop: {%s}}
hooks: {orders: {to: desk, verify: bearer, secret: s, post_to: "callback:shop"}}
roles:
  - handle: desk
    runner: {echo: {}}
    schedules: [{name: daily, cron: "0 9 * * *", data: {}, post_to: "%s"}]
`, callback, postTo)
	}
	const good = `url: "https://shop.example/in?v=2", secret: shop-key`
	c, err := company.Parse("company.yaml", document(good, "callback:shop"))
	if err != nil || c.Callbacks["shop"] != (company.Callback{URL: "https://shop.example/in?v=2", Secret: "shop-key"}) || c.CheckReplyTo("callback:shop") != nil {
		t.Fatalf("got %+v, %v", c.Callbacks, err)
	}
	if company.CheckLevel(document(good, "callback:shop"), 2) == nil {
		t.Error("callbacks are taken at feature level 2")
	}
	for _, to := range []string{"shop", "callback:", "callback:Shop", "slack:C1", "repository:team/shop#1", "https://shop.example/in?v=2"} {
		if c.CheckReplyTo(to) == nil {
			t.Errorf("%q is taken as a reply address", to)
		}
	}
	for want, doc := range map[string][]byte{
		"has no callback":          document(good, "callback:shpo"),
		"has no scheme":            document(`url: shop.example, secret: k`, "callback:shop"),
		"not an address to post":   document(`url: "ftp://shop.example", secret: k`, "callback:shop"),
		"has a credential":         document(`url: "https://ada:hunter2@shop.example", secret: k`, "callback:shop"),
		"has a placeholder":        document(`url: "https://shop.example/{id}", secret: k`, "callback:shop"),
		"name of a secret on":      document(`url: "https://shop.example"`, "callback:shop"),
		"not the name of a secret": document(`url: "https://shop.example", secret: whsec_hunter2hunter2hunter2hunter2`, "callback:shop"),
	} {
		if _, err := company.Parse("company.yaml", doc); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
