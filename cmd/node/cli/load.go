package cli

import (
	"fmt"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// turnsCell shows how many turns run and, for one seat, how many may.
func turnsCell(l *client.Load) string {
	switch {
	case l == nil:
		return unknown
	case l.Concurrency == nil:
		return fmt.Sprint(l.RunningTurns)
	}
	return fmt.Sprintf("%d/%d", l.RunningTurns, *l.Concurrency)
}

// waitingCell shows the waiting conversations in a list.
func waitingCell(l *client.Load) string {
	if l == nil || l.WaitingConversations == nil {
		return unknown
	}
	text := fmt.Sprint(*l.WaitingConversations)
	if l.MoreWaiting {
		text += "+"
	}
	if l.OldestWait != nil {
		text += ", " + humanISO(l.OldestWait)
	}
	return text
}

// waitingRow shows them on the card of a seat or the fleet.
func waitingRow(l *client.Load) string {
	if l == nil || l.WaitingConversations == nil {
		return unknown
	}
	text := display.Count(*l.WaitingConversations, "conversation")
	if l.MoreWaiting {
		text += " or more"
	}
	if l.OldestWait == nil {
		return text
	}
	text += ", the longest for " + humanISO(l.OldestWait)
	if l.Concurrency == nil {
		text += "; see `tenure seat explain " + given(l.OldestWaitSeat) + "`"
	}
	return text
}

// channelRows shows what keeps customers' messages or their replies from arriving.
func channelRows(l *client.Load) [][]string {
	if l == nil || l.ChannelError == nil {
		return nil
	}
	return [][]string{{"channel", display.Line(*l.ChannelError)}}
}

// loadRows shows the load of a seat that has a holder.
func loadRows(l *client.Load) [][]string {
	if l == nil {
		return [][]string{{"turns", unknown}, {"waiting", unknown}}
	}
	turns := fmt.Sprintf("%d running, %s at most", l.RunningTurns, known(l.Concurrency))
	if l.HeldConversations > 0 {
		turns += fmt.Sprintf("; sandbox jobs take the place of %d", l.HeldConversations)
	}
	rows := append([][]string{{"turns", turns}, {"waiting", waitingRow(l)}}, channelRows(l)...)
	if l.RepositoryNote != nil {
		rows = append(rows, []string{"repository", display.Line(*l.RepositoryNote)})
	}
	if l.WaitsFor == nil {
		return rows
	}
	limit := display.Text(*l.WaitsFor)
	switch limit {
	case "roles[].concurrency":
		advice := "raise it in the company file to serve more conversations at once"
		if l.Concurrency != nil && *l.Concurrency >= company.MaxConcurrency {
			advice = "that is the most, so divide the conversations among several roles"
		}
		limit += ": " + known(l.Concurrency) + "; " + advice
	case "runner.service":
		limit += ", which cannot be reached"
	case "seat.extra_programs":
		limit += "; raise it in the holder's node file, or let one program take all turns with runner.multiplex"
	}
	return append(rows, []string{"limited by", limit})
}
