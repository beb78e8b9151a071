package job

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// maxGivenUp is how many replies that were given up a taking names.
const maxGivenUp = 5

// UndeliveredID returns the mail id of the episode that says that a turn's reply was given up.
func UndeliveredID(turn events.EpisodeRecorded) string { return turn.Key + ".undelivered" }

// Undelivered describes the replies that the customer of a taken conversation has not got, and the calls that they would have
// told her of. turns are those of the conversation, newest first.
func Undelivered(q Queue, turns []events.EpisodeRecorded, now time.Time) (all []UnderWay) {
	for i := 1; i < len(turns) && len(all) < maxGivenUp; i++ {
		calls := untoldCalls(turns[i])
		if slices.Contains(turns[i-1].EventIDs, UndeliveredID(turns[i])) && (i == 1 || calls != "") {
			all = append(all, UnderWay{Kind: "REPLY", Text: "A reply of the agent's was given up." + calls})
		}
	}

	for _, p := range q.Posts {
		if !q.Withholds(p, now) {
			continue
		}

		text := "A reply of the agent's is held back. It is sent after the return, unless a person has replied to its address or it is 4 days old."
		if i := slices.IndexFunc(turns, func(e events.EpisodeRecorded) bool { return slices.Contains(e.EventIDs, p.ID) }); i >= 0 {
			text += untoldCalls(turns[i])
		}
		all = append(all, UnderWay{Kind: "REPLY", Text: text})
	}

	if slices.ContainsFunc(q.Posts, func(p Outgoing) bool { return p.Voice == PersonReply }) {
		all = append(all, UnderWay{Kind: "REPLY", Text: "A person's reply is not delivered yet. It waits for its channel, or for an earlier reply."})
	}

	return all
}

func untoldCalls(turn events.EpisodeRecorded) string {
	if len(turn.Calls) == 0 || len(turn.Tools) == 0 { // none reached outside
		return ""
	}
	return fmt.Sprintf(" Its turn has called %s.", strings.Join(turn.Tools, ", "))
}
