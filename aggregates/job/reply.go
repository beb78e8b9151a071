package job

import (
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/noreply"
)

// WithoutNoReply returns a job's result without the word NO_REPLY, if that is the command's output. Tenure's own notes stand
// before the output, so the word can also be the last paragraph. Only its exact spelling counts there: "No reply." may be prose.
func WithoutNoReply(result string) string {
	if noreply.Alone(result) {
		return ""
	}

	last := strings.LastIndex(strings.TrimRight(result, " \t\r\n"), "\n\n")
	if last >= 0 && noreply.Alone(result[last:]) && strings.Contains(result[last:], "NO_REPLY") {
		return result[:last]
	}

	return result
}

// resultToPost returns what the reply of j has of its result. silent says that no reply is to be posted: the command has answered
// an issue's mail with only NO_REPLY, and there is nothing else to tell.
func resultToPost(j Record, result string) (_ string, silent bool) {
	isForIssue := j.Push.Ref != "" && strings.HasPrefix(j.Baggage.ReplyTo, "repository:")
	if !isForIssue || j.Asked {
		return result, false
	}

	return WithoutNoReply(result), noreply.Alone(result) && j.Outcome == events.JobDone && !j.Push.Pushed
}
