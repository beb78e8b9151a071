package memory_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// TestSeatsOwnModelsWordItsSummaries, with their fallbacks, and without their reasoning.
func TestSeatsOwnModelsWordItsSummaries(t *testing.T) {
	saying := func(text string) *llm.Chat {
		return &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: words(text)}}}
	}
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a")
		a.Chat = saying("By the node.")
		a.Models = func(string) *provider.Chain {
			return provider.Of(saying(""), saying("<think>Hmm.</think>By the fallback."))
		}
		a.up()
		for i := range 501 {
			if err := a.turned(a.tenure, fmt.Sprint("w", i), fmt.Sprint("r", i), "restart the nightly build"); err != nil {
				t.Fatal(err)
			}
		}
		f.Advance(31 * 24 * time.Hour)
		a.learns()
		if answer, _ := a.call("recall", `{"query":"nightly build","limit":20}`); strings.Count(answer, "By the fallback.") != 5 || strings.Contains(answer, "Hmm") {
			t.Errorf("want five summaries in the fallback's words, got %s", answer)
		}
	})
}

func TestWithoutReflectionNoModelWordsASummary(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a")
		a.Chat = &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: words("By the node.")}}}
		a.NoReflection = func(string) bool { return true }
		a.up()
		for i := range 501 {
			if err := a.turned(a.tenure, fmt.Sprint("w", i), fmt.Sprint("r", i), "restart the nightly build"); err != nil {
				t.Fatal(err)
			}
		}

		f.Advance(31 * 24 * time.Hour)
		a.learns()
		answer, _ := a.call("recall", `{"query":"nightly build","limit":20}`)
		if !strings.Contains(answer, `"searched":6}`) || strings.Contains(answer, "By the node.") {
			t.Errorf("want summaries without words, got %s", answer)
		}
	})
}
