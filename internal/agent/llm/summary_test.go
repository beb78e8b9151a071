package llm_test

import (
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/logsafe"
)

func TestSummaryHasTheStatusButNotTheBody(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusBadRequest, http.StatusUnauthorized, http.StatusRequestEntityTooLarge, http.StatusBadGateway} {
		for _, kind := range []string{"Ann", "content_filter"} {
			_, err := canned{status, `{"error":{"code":"` + kind + `","message":"cannot read: I am Ann"}}`, nil}.answer(t)

			logged := logsafe.Own(slog.New(slog.DiscardHandler), err)
			if !strings.Contains(err.Error(), "Ann") || strings.Contains(logged, "Ann") || !strings.Contains(logged, strconv.Itoa(status)) {
				t.Errorf("%v is logged as %s", err, logged)
			}
		}
	}
}
