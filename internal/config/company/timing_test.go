package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func withSchedule(timing string) []byte {
	return []byte("company: {name: Acme}\nroles: [{handle: a, runner: {echo: {}}, schedules: [{name: s, " + timing + "}]}]")
}

// expectWarning checks that doc is valid, and has one warning with that text, or none for "".
func expectWarning(t *testing.T, doc []byte, want string) {
	t.Helper()
	if _, err := company.Parse("", doc); err != nil {
		t.Errorf("%s: %v", doc, err)
	}
	if got := company.Warnings("", doc); len(got) != min(len(want), 1) || want != "" && !strings.Contains(got.Error(), want) {
		t.Errorf("%s: got %v, want %q", doc, got, want)
	}
}

func TestTimingWarnings(t *testing.T) {
	for timing, want := range map[string]string{
		`cron: 0 8 * * *, timezone: EST`:        "America/New_York",
		`cron: 0 8 * * *, timezone: mst`:        "America/Denver",
		`cron: 0 8 * * *, timezone: Etc/GMT+1`:  "is UTC-1",
		`cron: 0 8 * * *, timezone: Etc/GMT-10`: "is UTC+10",
		`cron: 0 8 * * *, timezone: Etc/GMT+0`:  "",
		`cron: 0 8 * * *, timezone: CET`:        "",
		`cron: "* 8 * * *"`:                     `"0 8 * * *"`,
		`cron: "* */2 * * mon"`:                 `"0 */2 * * mon"`,
		`cron: "* 9-17 * * *"`:                  "",
		`cron: "* * * * *"`:                     "",
		`cron: 0 9 1-7 * */7`:                   "either the day or the weekday",
		`cron: 0 9 */2 * mon`:                   "either the day or the weekday",
		`cron: 0 9 */2 * *`:                     "",
		`cron: 0 9 13 * fri`:                    "",
		`every: 1 week`:                         "Thursdays",
		`every: 24h`:                            "at 00:00 UTC",
		`every: 36h`:                            "drifts",
		`every: 12h`:                            "",
		`every: 12h, timezone: Asia/Tokyo`:      "no effect",
	} {
		expectWarning(t, withSchedule(timing), want)
	}
}

func TestDottedAmounts(t *testing.T) {
	doc := func(settings, role string) []byte {
		return fmt.Appendf(nil, "company: {name: Acme, %s}\nroles: [{handle: a, runner: {echo: {}}, %s}]", settings, role)
	}
	for _, doc := range [][]byte{
		doc("", "budget: {tokens: {day: 500.000}}"), doc("", `budget: {turns: {week: "500.000"}}`),
		doc("budget: {tokens: {month: 500.000}}", ""), doc("loop_limit: 500.000", ""),
	} {
		if _, err := company.Parse("", doc); err == nil || !strings.Contains(err.Error(), "write 500000 or 500") {
			t.Errorf("%s: %v", doc, err)
		}
	}
	if c, err := company.ParseApplied("", doc("", "budget: {tokens: {day: 500.000}}")); err != nil || c.Roles[0].Budget[0].Limit != 500 {
		t.Errorf("a stored revision: got %+v, %v", c.Roles, err)
	}
	expectWarning(t, doc("", "budget: {usd: {day: 1.500}}"), "write 1500 or 1.50")
	expectWarning(t, doc("budget: {usd: {day: $2.125}}", ""), "write 2125 or 2.1250")
	expectWarning(t, doc("", "budget: {usd: {day: 0.125, week: 1.50}, tokens: {day: 1.500M}}, price: {input: 1.250, output: 10.000}"), "")
}
