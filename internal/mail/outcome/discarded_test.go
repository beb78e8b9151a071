package outcome_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

func TestOnlyARunsReplyTellsOfDiscardedChanges(t *testing.T) {
	for reply, want := range map[string]string{
		`{"outcome":"done","text":"Updated.","discarded":true}`:   outcome.ChangesDiscarded + "\n\nUpdated.",
		`{"outcome":"failed","text":"It broke","discarded":true}`: outcome.ChangesDiscarded + "\n\nIt broke",
		`{"outcome":"done","text":"Updated.","discarded":false}`:  "Updated.",
		`{"outcome":"done","text":"\"discarded\":true"}`:          `"discarded":true`,
		`{"text":"It was spam.","discarded":true}`:                "It was spam.",
		`{"outcome":"done","text":"Some","discarded":3}`:          "Some",
	} {
		if got, _ := outcome.Text([]byte(reply)); got != want || outcome.Words([]byte(reply)) != want {
			t.Errorf("%s says %q, want %q", reply, got, want)
		}
	}
}
