package company

import (
	"cmp"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

const (
	defaultEscalateWithin = time.Hour
	maxEscalateWithin     = 7 * 24 * time.Hour // nobody answers the customer for that long
)

// EscalateWithinOrDefault returns how long an escalated conversation waits for a person's first reply.
func (r Role) EscalateWithinOrDefault() time.Duration {
	return cmp.Or(r.EscalateWithin, defaultEscalateWithin)
}

// readEscalation needs the notices of all human roles to have been read.
func (c Company) readEscalation(seat *Role, fields keys) {
	to, escalates := fields["escalate_to"]
	if escalates {
		seat.EscalateTo = c.readEscalateTo(to, seat.Handle)
	}
	n, ok := fields["escalate_within"]
	if ok {
		seat.EscalateWithin, ok = n.Duration()
	}
	switch {
	case !ok:
	case !escalates:
		n.Refuse("the seat escalates to nobody", "write escalate_to: and a human role, or remove escalate_within")
	case seat.EscalateWithin < time.Second || seat.EscalateWithin > maxEscalateWithin:
		n.Refuse("must be between 1s and 7d", "write how long a customer waits for a person's first reply, such as 30m")
	}
}

func (c Company) readEscalateTo(n strictyaml.Place, seat string) string {
	handle, ok := n.Text()
	switch person, _ := c.Role(handle); {
	case !ok:
	case person.Kind != Human:
		n.Refuse("the company has no human role "+strictyaml.Quote(handle), c.suggest(handle, Human, "name a role with kind: human"))
	case person.Seats != nil && !slices.Contains(person.Seats, seat):
		n.Refuse("the seats of "+handle+" do not include "+seat, "add "+seat+" to that role's seats")
	case c.NoticesFrom == "":
		n.Warn("no seat sends notices, so "+handle+" sees an escalation only in the console", fixNoticesFrom)
	case len(c.ChannelsOf(handle)) == 0:
		n.Warn(handle+" gets no notices, and so sees an escalation only in the console", "give that role an email or a slack_user that "+c.NoticesFrom+" can write to")
	case person.Access == "":
		n.Warn(handle+" has no access, and so needs a token to answer in the console", "write access: decide in that role")
	}
	return handle
}
