package company_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func TestWebChat(t *testing.T) {
	const guarded = "runner: {echo: {}}, budget: {turns: {day: 9}}, web: "
	doc := func(role string) []byte {
		return []byte("company: {name: Acme}\nroles: [{handle: dev, " + role + "}]\n")
	}
	usual := company.WebLimits{Visitor: 100, Address: 200, Day: 2000, Files: 500 << 20}
	for role, want := range map[string]any{
		guarded + "{}": company.WebChat{Limits: usual},
		guarded + "{origins: https://shop.example}": company.WebChat{Origins: []string{"https://shop.example"}, Limits: usual},
		guarded + `{origins: ["HTTPS://Shop.Example:443/", "http://[::1]:3000", "*"], title: Help, greeting: "Hi\nthere"}`: company.WebChat{
			Origins: []string{"https://shop.example", "http://[::1]:3000", "*"}, Title: "Help", Greeting: "Hi\nthere", Limits: usual,
		},
		guarded + "{secret: site, require_sign_in: true, limits: {day: 5, files: 0}}": company.WebChat{
			Secret: "site", RequireSignIn: true, Limits: company.WebLimits{Visitor: 100, Address: 200, Day: 5},
		},
		guarded + "{origins: [shop.example]}":              "with its scheme",
		guarded + `{origins: ["https://*.shop.example"]}`:  "is not an origin",
		guarded + `{origins: ["https://a;script-src"]}`:    "is not an origin",
		guarded + "{origins: [https://shop.example/help]}": "write https://shop.example",
		guarded + "{require_sign_in: true}":                "needs a secret",
		guarded + "{limits: {visitor: 0}}":                 "is outside 1 to",
		guarded + "{limits: {files: 10}}":                  "such as 500MiB",
		"runner: {echo: {}}, web: {}":                      "needs a budget",
		"kind: human, web: {}":                             "only an agent",
	} {
		c, err := company.Parse("company.yaml", doc(role))
		switch want := want.(type) {
		case company.WebChat:
			if err != nil || !reflect.DeepEqual(c.Roles[0].Web, &want) {
				t.Errorf("%s: %+v, %v", role, c.Roles, err)
			}
		case string:
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %q", role, err, want)
			}
		}
	}
	if err := company.CheckLevel(doc(guarded+"{}"), level.Two); !errcode.Is(err, errcode.NeedsUpgrade) {
		t.Errorf("at level 2: %v", err)
	}
}
