package notify_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

var nearlyUsed = []job.Total{{Of: "args.eur", Period: "today", Whose: "the seat", Used: new(29.5), Adds: 13, Limit: 40}}

type splitRefund struct{ oneJob }

func (splitRefund) SoFar(context.Context, job.Record) job.SoFar {
	return job.SoFar{Totals: nearlyUsed, EarlierCalls: []job.EarlierCall{{Outcome: "made", Arguments: "K-1" + disguise}}, MoreEarlierCalls: true}
}

func TestPageSaysWhatIsKnownOfTotalsAndEarlierCalls(t *testing.T) {
	s, token := serviceOf(t, notify.View{Tool: "shop__refund", Arguments: []byte(`{}`)})
	expect := func(texts ...string) {
		t.Helper()
		page := httptest.NewRecorder()
		s.Pages().ServeHTTP(page, httptest.NewRequest(http.MethodGet, links.Path+string(token), nil))
		for _, want := range texts {
			if got := page.Body.String(); !strings.Contains(got, want) || strings.ContainsAny(got, hidden) {
				t.Errorf("want %q in %s", want, got)
			}
		}
	}

	expect("totals are not known", "earlier calls are not known")
	s.Explainer = func(string) notify.Explainer { return splitRefund{} }
	expect("29.5 of 40 used today", "made: K-1", "may be incomplete")

	c, err := company.Parse("", []byte(`{company: {name: Shop}, retention: {turns: 0s}, roles: [{handle: ada, kind: human, email: ada@shop.example},
		{handle: support, runner: {exec: [agent]}, supervisor: ada}]}`))
	if err != nil {
		t.Fatal(err)
	}
	s.Company = func() company.Company { return c }
	expect("not on record")
}
