package notify

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
)

// TellApprover implements alarm.Board.Tell. The message names no customer and no argument, so an erasure need not stop it.
func (s *Service) TellApprover(ctx context.Context, a alarm.Alarm) (ended bool) {
	c := s.Company()
	if c.NoticesFrom == "" || !s.Sends(c.NoticesFrom) {
		return false
	}

	if time.Since(a.Since) > channel.GiveUpAfter { // as when notices have just been turned on
		return true
	}

	m := Message{ID: "failed-" + a.ID(), Person: a.Call.Approver, Subject: "An approved call has failed", At: a.Since}
	if len(c.ChannelsOf(m.Person)) == 0 { // it was approved with a token that names no person
		m.Person = a.Call.Asked
	}
	if a.Call.Unknown {
		m.Subject = "An approved call may not have been made"
	}

	details := "tenure job show " + a.ID()
	if c.URL != "" {
		details = c.URL + "/" + a.Link()
	}
	m.Text = fmt.Sprintf("%s, %s: %s.\n\nTenure does not repeat it, but the agent may ask for a new approval. "+
		"Check what the call has changed before you approve that, or do the same by hand.\n\nThe call and its error: %s",
		a.Seat, localTime(a.Since, c.Timezone), a.Text(), details)

	again, _ := s.Send(ctx, m) // the outbox logs a failure, and Home has the alarm in any case

	return again.IsZero()
}
