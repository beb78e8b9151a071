package job

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// UndeliveredID returns the mail id of the episode that says that a turn's reply was given up.
func UndeliveredID(turn events.EpisodeRecorded) string { return turn.Key + ".undelivered" }

// Undelivered describes the replies that the customer of a taken conversation has not got, and the calls that they would have
// told her of. turns are those of the conversation, newest first.
func Undelivered(q Queue, turns []events.EpisodeRecorded, now time.Time) (all []UnderWay) {
	if len(turns) > 1 && slices.Contains(turns[0].EventIDs, UndeliveredID(turns[1])) {
		all = append(all, UnderWay{Kind: "REPLY", Text: "The agent's last reply was given up." + untoldCalls(turns[1])})
	}

	for _, p := range q.Posts {
		if !q.Withholds(p, now) {
			continue
		}

		text := "A reply of the agent's is held back. It is sent if the conversation returns within 4 days without a person's reply."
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
	if len(turn.Tools) == 0 {
		return ""
	}
	return fmt.Sprintf(" Its turn has called %s, and the customer has not been told.", strings.Join(turn.Tools, ", "))
}
