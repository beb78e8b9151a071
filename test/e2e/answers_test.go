package e2e_test

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
)

// What the commands print with -o json, as far as the tests read it.
type (
	apiFleet struct {
		AsOf      client.AsOf
		Nodes     []apiNode
		SeatCount int
		HeldCount int
		LeaseTTL  string
	}

	apiNode struct {
		ID        string
		State     string
		SeatsHeld *int
	}

	apiJob struct {
		model.Job
		Arguments json.RawMessage `json:"arguments"`
		Reply     json.RawMessage `json:"reply"`
		Epoch     string          `json:"epoch"`
		raw       json.RawMessage // all that was printed
	}

	apiUsage struct {
		Handle      *string
		From, Until time.Time
		Tokens      int64
		Input       int64 `json:"inputTokens"`
		Cached      int64 `json:"cachedTokens"`
		Output      int64 `json:"outputTokens"`
		USD         float64
		Turns       int64
		Unpriced    int64 `json:"unpricedTokens"`
		Unreported  int64
		Caps        struct{ Tokens, USD, Turns *float64 }
		Exhausted   bool
	}

	apiSaga struct{ Reason, Outcome, DarkFor *string }

	apiCall struct{ Tool, Outcome string }

	sendResult struct {
		Completion *struct {
			Outcome  string
			Reply    json.RawMessage
			Node     *string
			Attempts *int
			At       time.Time
		}
	}

	// archiveReport is the part of a restore's output that comes from the archive.
	archiveReport struct {
		Recorded bool
		Erasures []string
	}
)

func (j *apiJob) UnmarshalJSON(data []byte) error {
	type fields apiJob
	j.raw = slices.Clone(data)
	return json.Unmarshal(data, (*fields)(j))
}
