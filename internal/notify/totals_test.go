package notify_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/links"
	"github.com/seat-tenure/tenure/internal/notify"
)

var nearlyUsed = []job.Total{{Of: "args.eur", Period: "today", Whose: "the seat", Used: new(29.5), Adds: new(13.0), Limit: 40}}

type splitRefund struct{ oneJob }

func (splitRefund) Background(context.Context, job.Record) (job.Background, error) {
	return job.Background{Totals: nearlyUsed, EarlierCalls: []job.EarlierCall{{Outcome: "made", Arguments: "K-1" + disguise}}}, nil
}

func TestTheLetterAndThePageHaveTheTotalAndEarlierCalls(t *testing.T) {
	v := notify.View{Tool: "shop__refund", Arguments: []byte(`{}`), Totals: nearlyUsed, Earlier: []string{"made: K-1" + disguise}}
	s, token := serviceOf(t, v)
	s.Explainer = func(string) notify.Explainer { return splitRefund{} }
	page := httptest.NewRecorder()
	s.Pages().ServeHTTP(page, httptest.NewRequest(http.MethodGet, links.Path+string(token), nil))

	for _, text := range []string{notify.Letter([]notify.View{v}, nil), page.Body.String()} {
		if !strings.Contains(text, "29.5 of 40 used today") || !strings.Contains(text, "made: K-1") || strings.ContainsAny(text, hidden) {
			t.Errorf("got %s", text)
		}
	}
}

func TestAQuotedLetterTellsTheAgentNoTotal(t *testing.T) {
	v := notify.View{Tool: "shop__refund", Totals: nearlyUsed}
	s, _ := serviceOf(t, v)
	var reply events.Mail
	reply.Data, _ = json.Marshal("Yes.\n> " + strings.ReplaceAll(notify.Letter([]notify.View{v}, nil), "\n", "\n> "))
	if err := s.ScreenMail(t.Context(), &reply); err != nil || strings.Contains(string(reply.Data), "29.5") || !json.Valid(reply.Data) {
		t.Errorf("got %s, %v", reply.Data, err)
	}
}
