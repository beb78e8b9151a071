package streams_test

import (
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
)

func TestEveryPlaceSaysWhatAnErasureDoes(t *testing.T) {
	for _, place := range append(streams.Strings(streams.All()), "views", "estate copies", "transcripts", "seat folders") {
		if !slices.ContainsFunc(streams.Holdings, func(h streams.Holding) bool { return h.Place == place }) {
			t.Errorf("%s needs an entry in Holdings: whether it holds customers' content, and how that is erased", place)
		}
	}
	for _, h := range streams.Holdings {
		stays := h.Fate == streams.Masked || h.Fate == streams.Unreached
		if h.Fate == 0 || h.What == "" || stays != (h.Stays != "") || h.Fate == streams.Removed && h.Found == "" {
			t.Errorf("%s: say what it holds, and how that is found or how long it stays: %+v", h.Place, h)
		}
	}
	if streams.CompletionDays*24*time.Hour != broker.CompletionsStay {
		t.Errorf("receipts say %d days, and WORK keeps %v", streams.CompletionDays, broker.CompletionsStay)
	}
}
