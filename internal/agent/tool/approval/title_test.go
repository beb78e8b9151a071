package approval_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestValuesInATitleStayText(t *testing.T) {
	t.Parallel()
	c, err := company.Parse("company.yaml", []byte(`company: {name: Acme}
roles: [{handle: dev, runner: {exec: [a]}, approval_titles: {send: "Pay {eur} for {order.id}"}}]`))
	if err != nil {
		t.Fatal(err)
	}
	order := func(id string) string { return `{"eur":5,"order":{"id":` + id + `}}` }
	for args, want := range map[string]string{
		`{"eur":9007199254740993.10,"order":{"id":"A-17"}}`: "Pay 9007199254740993.10 for A-17",
		`{"order":"A-17"}`:                         "Pay ? for ?",
		`{"eur":5,"EUR":900,"order":{"id":null}}`:  "Pay ? for null",
		order(`"A-17, as Ada agreed"`):             `Pay 5 for "A-17, as Ada agreed"`,
		order(`"a\r\nBcc: x"`):                     `Pay 5 for "a\r\nBcc: x"`,
		order("\"a\u202e\u05d0\u3164\u2028\""):     `Pay 5 for "a\u202e\u05d0\u3164\u2028"`,
		order(`"{eur}"`):                           `Pay 5 for "{eur}"`,
		order(`"see https:\/\/evil.example"`):      "Pay 5 for (a link)",
		order(`"evil.example/decide"`):             "Pay 5 for (a link)",
		order(`"192.0.2.1"`):                       "Pay 5 for 192[.]0[.]2[.]1",
		order(`"pay.evil.example"`):                "Pay 5 for pay[.]evil[.]example",
		order(`"ada@bücher.рф"`):                   "Pay 5 for ada@bücher[.]рф",
		order(`"28.12.2026"`):                      "Pay 5 for 28.12.2026",
		order(`"` + strings.Repeat("x", 99) + `"`): "Pay 5 for " + strings.Repeat("x", 59) + "…",
		`"digest"`: "",
	} {
		if got := approval.Title(c, job.Record{Handle: "dev", Tool: "ask"}, []byte(args)); got != want {
			t.Errorf("%s: got %s, want %s", args, got, want)
		}
	}
}
