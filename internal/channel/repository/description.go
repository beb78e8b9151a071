package repository

import (
	"context"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/job/forgetext"
)

// maxSummary bounds the summary in a description, in bytes before it is defused. The job's reply has more of a longer one.
const maxSummary = 8 << 10

// summaryOf returns what the agent has said about the work of j, or "". It is not defused.
//
// Tenure's notes on that work stay before it, because whoever merges the work must know what was left out or added.
func (is *Issues) summaryOf(ctx context.Context, j job.Record) (string, error) {
	if j.Asked || j.Result.IsZero() {
		return "", nil
	}

	result, err := is.Load(ctx, j, j.Result)
	if err != nil {
		return "", fmt.Errorf("read the command's output: %w", err)
	}

	return job.WithoutNoReply(string(result)), nil
}

// description returns the body of a pull request. Only lead may act on the forge. The summary comes last, so that it can hide nothing.
func description(lead, summary string) string {
	summary = strings.ReplaceAll(terminalColours.ReplaceAllString(summary, ""), "\x00", "") // PostgreSQL and git refuse a NUL
	summary = strings.TrimSpace(strings.ReplaceAll(strings.ToValidUTF8(summary, "\uFFFD"), markerStart, "<!-- quoted:"))
	if summary == "" {
		return lead
	}

	return lead + "\n\n" + forgetext.Description(forgetext.CloseFence(fit(summary, maxSummary)))
}

// subject returns the subject of the commit for what the command leaves uncommitted, or "".
func (t *thread) subject() string {
	if !t.showsText() {
		return ""
	}

	return forgetext.Title(t.Title)
}

// aboutSilence tells the command how it can leave some mail unanswered, or returns "". A label, a review and failed checks always
// ask for work.
func (t *thread) aboutSilence(mail []string) string {
	if len(mail) == 0 || t.countOf(ofComment, mail)+t.countOf(ofLine, mail) < len(mail) {
		return ""
	}

	return "If the new comments need nothing from you, as when they thank you or are written to somebody else, " +
		"change nothing and answer with NO_REPLY and nothing else: then nothing is posted."
}
