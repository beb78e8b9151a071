package cli

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// TestWaitReportsEachFailureOnce: a refunded attempt does not hide the failure of the next one, which has its number.
func TestWaitReportsEachFailureOnce(t *testing.T) {
	w := turnWait{cli: &cli{now: time.Now}, sent: &sendResult{}}
	w.sent.MailSequence = "7"
	var got []string
	for _, seen := range []struct {
		attempt, second int
		why             string
	}{{1, 1, "late line"}, {1, 1, "late line"}, {1, 2, "exit 3"}, {1, 1, "late line"}, {2, 4, "exit 3"}, {1, 3, "stale"}, {2, 4, "exit 3"}} {
		var now turnProgress
		answer := fmt.Appendf(nil, `{"waitingMail":{"edges":[{"node":{"position":"7","lastError":{"attempt":%d,"at":"2030-01-02T03:04:%02dZ","why":%q}}}]}}`,
			seen.attempt, seen.second, seen.why)
		if err := json.Unmarshal(answer, &now); err != nil {
			t.Fatal(err)
		}
		got = append(got, w.news(now)...)
	}
	if want := []string{"attempt 1 failed: late line", "attempt 1 failed: exit 3", "attempt 2 failed: exit 3"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWaitSaysUntilWhenBesideAHindrance(t *testing.T) {
	w := turnWait{sent: &sendResult{}}
	soon := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	for i, step := range []struct {
		hindered string
		cause    outcome.Cause
		lines    int
	}{
		{"its node is silent", outcome.Cause{For: outcome.ForNode}, 0},
		{"its node is silent", outcome.Cause{For: outcome.ForNode, Until: soon}, 1},
		{"its node is silent", outcome.Cause{For: outcome.ForNode, Until: soon}, 0},
		{"it is paused", outcome.Cause{For: outcome.ForQueue}, 0},
		{"", outcome.Cause{For: outcome.ForQueue}, 1},
		{"", outcome.Cause{For: outcome.ForRetry, Until: soon}, 1},
		{"", outcome.Cause{For: outcome.ForTurn}, 0},
	} {
		w.hindered = step.hindered
		if got := w.tell(step.cause.Wait(false), turnProgress{}); len(got) != step.lines {
			t.Errorf("step %d: got %q, want %d lines", i, got, step.lines)
		}
	}
}
