package adapter

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// Unfinished asks what work waits for, and words that.
func Unfinished(ctx context.Context, api API, ref intake.Ref) Progress {
	ref.Follow = true
	p := Progress{State: outcome.Working, Text: "The work has not ended yet.", Wait: api.WaitOf(ctx, ref)}
	if w := p.Wait; w != nil && w.For != outcome.ForUnknown && w.For != outcome.ForTurn {
		p.Text += " " + w.Text + " There is no need to send it again."
	}

	return p
}

// withPerson is the progress of work that waits for a person. wait may be nil.
func withPerson(wait *outcome.Wait) Progress {
	text := "This work waits for a person to decide or to answer, and goes on afterwards. There is no need to send it again."
	if wait != nil && wait.Until != nil {
		text += " The wait ends by " + wait.Until.Format(time.RFC3339) + "."
	}

	return Progress{State: outcome.Waiting, Text: text, Wait: wait}
}
