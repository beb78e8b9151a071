package company

import (
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

const maxAlerts = 20

// readAlerts reads the key company.alerts, after readNotices has found out who can be reached.
func (c *Company) readAlerts(top strictyaml.Map) {
	settings, ok := top.Get("company")
	if !ok {
		return
	}
	n, ok := maps.Collect(settings.Children())["alerts"]
	if !ok {
		return
	}
	for _, one := range oneOrMore(n, maxAlerts) {
		handle, ok := one.Text()
		switch person, _ := c.Role(handle); {
		case !ok || slices.Contains(c.Alerts, handle):
		case person.Kind != Human:
			one.Refuse("the company has no human role "+strictyaml.Quote(handle), c.suggest(handle, Human, "name a role with kind: human"))
		case c.NoticesFrom == "":
			one.Refuse("no seat sends notices", fixNoticesFrom)
		case len(c.ChannelsOf(handle)) == 0:
			one.Refuse(c.NoticesFrom+" has no channel that reaches "+handle, "give that role a slack_user or an email, and allow that channel in its notify")
		default:
			c.Alerts = append(c.Alerts, handle)
		}
	}
}
