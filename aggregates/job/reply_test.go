package job_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestNoReplyIsSilentOnlyIfThereIsNothingElseToTell(t *testing.T) {
	for name, c := range map[string]struct {
		output string
		change func(*job.Record)
		result string
		silent bool
	}{
		"alone":                  {"NO_REPLY\n", nil, "", true},
		"in a block":             {"```\nNO_REPLY\n```", nil, "", true},
		"with a pull request":    {"NO_REPLY", func(j *job.Record) { j.Push.PullRequest = "https://h/2" }, "", true},
		"after a note":           {"A stash was left out.\n\nNO_REPLY\n\n", nil, "A stash was left out.", false},
		"in prose":               {"I called it.\n\nNo reply.", nil, "I called it.\n\nNo reply.", false},
		"no output":              {"", nil, "", false},
		"pushed":                 {"NO_REPLY", func(j *job.Record) { j.Push.Pushed = true }, "", false},
		"refused":                {"NO_REPLY", func(j *job.Record) { j.Outcome = events.JobFailed }, "", false},
		"a question":             {"NO_REPLY", func(j *job.Record) { j.Asked = true }, "NO_REPLY", false},
		"other mail":             {"NO_REPLY", func(j *job.Record) { j.Push.Ref = "" }, "NO_REPLY", false},
		"other mail is proposed": {"NO_REPLY", func(j *job.Record) { j.Baggage.ReplyTo = "slack:C1" }, "NO_REPLY", false},
	} {
		j := job.Record{Outcome: events.JobDone, Result: job.Text(c.output), Push: events.JobPush{Ref: "r"}}
		j.Baggage.ReplyTo = "repository:team/shop#1"
		if c.change != nil {
			c.change(&j)
		}

		got := job.TraitsOf(events.JobSandbox).Result(j, func(v events.JobData) json.RawMessage { return v.Bytes })
		if got["result"] != c.result || (got["silent"] == true) != c.silent {
			t.Errorf("%s: got %v, want %q and silent: %v", name, got, c.result, c.silent)
		}
	}
}

func FuzzWithoutNoReply(f *testing.F) {
	for _, result := range []string{"NO_REPLY", "a\n\n**NO_REPLY**\n", "a\n\nb"} {
		f.Add(result)
	}

	f.Fuzz(func(t *testing.T, result string) {
		dropped, isPrefix := strings.CutPrefix(result, job.WithoutNoReply(result))
		if !isPrefix || strings.ContainsAny(dropped, "abcdfghijkmqstuvwxz0123456789") {
			t.Errorf("%q has lost %q", result, dropped)
		}
	})
}
