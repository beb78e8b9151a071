package company_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestImpossibleApprovalsAreRefusedUnlessStored(t *testing.T) {
	for entry, want := range map[string]string{
		"shop__refund if amount > 50":      "goes into rules",
		"shop__refund(amount>50)":          "goes into rules",
		"shop__refund, shop__cancel":       "one tool's name in each entry",
		"!shop__get":                       "no exceptions",
		"shop__*_order":                    "only at the end",
		"shop__orders.refund":              "SERVER__a_b",
		"shop__" + strings.Repeat("a", 59): "at most 64",
	} {
		doc := named(seatWith(`servers: [shop], approve: [send, "` + entry + `"]`))
		if _, err := company.Parse("", doc); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", entry, err, want)
		}
		if _, err := company.ParseApplied("", doc); err != nil {
			t.Errorf("%s, in a stored revision: %v", entry, err)
		}
		if got := company.Warnings("", doc).Error(); strings.Contains(got, "can match no tool") {
			t.Errorf("%s is also warned of: %s", entry, got)
		}
	}
	if _, err := company.Parse("", named(seatWith("runner: {model: {prompt: call shop__refund if asked}}"))); err != nil {
		t.Errorf("a prompt that names a tool: %v", err)
	}
}

// checkWarning expects a valid document with that warning, or with none if want is "".
func checkWarning(t *testing.T, doc, want string) {
	t.Helper()
	_, err := company.Parse("", named(doc))
	if got := company.Warnings("", named(doc)).Error(); err != nil || !strings.Contains(got, want) || want == "" && got != "" {
		t.Errorf("%s\ngot %q, %v; want %q", doc, got, err, want)
	}
}

func TestEntriesThatMatchNothingAreWarnedOf(t *testing.T) {
	allow := func(list string) string {
		return seatWith("runner: {echo: {}}, " + chat + mailbox + "password: p, allow: " + list + "}")
	}
	slack := func(list string) string {
		return seatWith("runner: {echo: {}}, " + chat + "slack: {token: t, app_token: a, allow: " + list + "}")
	}
	shop := func(keys string) string { return seatWith("confine: bwrap, servers: [shop], " + keys) }
	reads := func(list string) string { return "servers: {shop: {url: 'http://a', reads: " + list + "}}" }
	for doc, want := range map[string]string{
		allow(`["*", "!spam@example.net"]`):                                    "blocks nobody",
		allow(`["!@example.net"]`):                                             "blocks nobody",
		allow(`["-spam@example.net"]`):                                         "blocks nobody",
		allow(`["%@example.net"]`):                                             "no patterns",
		allow(`[".+@example.net"]`):                                            "no patterns",
		allow(`[".a@example.net"]`):                                            "no patterns",
		allow(`["a+@example.net"]`):                                            "no patterns",
		allow(`["o'neil+shop@example.net", a-b@example.net, "*@example.org"]`): "",

		slack(`[T0123]`):             "matches nobody",
		slack(`[C0123, W0456, "*"]`): "",

		shop(`tools: {shop: ["*", "!refund"]}`):                   "neither chooses nor excludes",
		shop(`tools: {shop: ["get, refund"]}`):                    "neither chooses nor excludes",
		shop(`tools: {shop: ["shop__get_*"]}`):                    `write "get_*"`,
		shop(`tools: {shop: [get]}, approve: [shop__refund]`):     "add the tool to the role's tools",
		shop(`tools: {shop: ["re*"]}, approve: [shop__refund]`):   "",
		shop(`tools: {shop: [shop__get]}, approve: [shop__get]`):  "",
		shop(`tools: {shop: [a.b]}, approve: [shop__a_b, "sh*"]`): "",

		shop(`tools: {shop: [refund]}, approve: [send, "shop__re*", shop__shortened_0123abcd]`): "",

		shop(`approve: ["send if urgent"]`): "can match no tool",

		reads(`["get_*"]`):     "no patterns",
		reads(`["get, list"]`): "one tool's full name",
		reads(`[shop__get]`):   `write "get"`,
		reads(`[orders.get]`):  "",
	} {
		checkWarning(t, doc, want)
	}
}
