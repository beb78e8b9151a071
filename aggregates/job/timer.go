package job

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

// MaxWait is the longest time for which an agent can wait at once.
const MaxWait = 365 * 24 * time.Hour

// beginTimer posts no notice, since no person is waited for.
func beginTimer(j Record, _ Request) Record {
	j.State = events.JobWaiting
	return j
}

// TimerNeedsRetry reports whether j is a timer that would be stuck when its wait ends, since a person may have ended it in a fleet
// that was lost.
func TimerNeedsRetry(j Record) bool {
	return j.Kind == events.JobTimer && j.State == events.JobWaiting && !j.Restored.IsZero() && !j.Retried
}

// fire ends the wait of a timer. The record keeps the time, so that each attempt of the agent is told the same.
func fire(j Record, outcome events.JobOutcome, now time.Time) Record {
	j.Outcome = outcome
	j.Result = Text(now.Format(time.RFC3339Nano))

	return Ready(j, now)
}

// interrupt ends the wait of a timer with a person's answer.
func interrupt(j Record, d Decision, now time.Time) Record {
	j.Exchanges = []events.JobExchange{{Answer: Text(d.Text), By: d.By}}
	j.By = d.By

	return fire(j, events.JobAnswered, now)
}

func timerResult(j Record, load Loader) map[string]any {
	result := map[string]any{"now": string(load(j.Result))}
	if j.Outcome == events.JobAnswered {
		result["reply"] = string(load(LastExchange(j).Answer))
		result["by"] = j.By
	}

	return result
}
