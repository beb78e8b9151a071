package company

import (
	"slices"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const maxAllowed = 1024

func init() {
	addChannel(channelKind{
		scheme: "slack",
		open:   func(r Role) bool { return r.Slack != nil && len(r.Slack.Allow) > 0 },
		person: func(r Role) string { return r.SlackUser },
	})
}

// SlackApp is the Slack app through which people talk to a seat.
type SlackApp struct {
	Token         string   // the name of the bot token's secret on the nodes
	SigningSecret string   // the name of the signing secret; "" if events come only through Socket Mode
	Allow         []string // ids of the users and channels that may wake the seat, or "*"
	AppToken      string   // the name of the app-level token's secret; "" without Socket Mode
}

// Allows reports whether a message of that user in that channel may wake the seat.
func (a *SlackApp) Allows(user, channel string) bool {
	return slices.ContainsFunc(a.Allow, func(id string) bool { return id == "*" || id == user || id == channel })
}

// slackIDPattern matches ids, and not names such as #general: events and the history API know only ids.
var slackIDPattern = lazy.Regexp(`^[A-Z][A-Z0-9_]{1,63}$`)

// readTriggersOf reads the keys of a role that bring it work.
func readTriggersOf(role *Role, fields strictyaml.Map) {
	if n, ok := fields.Get("slack"); ok {
		role.Slack = readSlack(n)
	}
	if n, ok := fields.Get("schedules"); ok {
		role.Schedules = readSchedules(n, *role)
	}
}

func readSlack(n strictyaml.Place) *SlackApp {
	app := &SlackApp{}
	fields, ok := n.Fields("token", "signing_secret", "app_token", "allow")
	if !ok {
		return app
	}
	app.Token = requireSecretName(fields, "token")
	_, socket := fields.Get("app_token")
	if socket {
		app.AppToken = requireSecretName(fields, "app_token")
	}
	if _, signed := fields.Get("signing_secret"); signed || !socket {
		app.SigningSecret = requireSecretName(fields, "signing_secret")
	}
	allow, ok := fields.Require("allow", `write the ids of the channels and users that may wake the seat, such as [C0123, U0456], or ["*"]`)
	if !ok {
		return app
	}
	list, _ := allow.Values(maxAllowed)
	for _, one := range list {
		id, ok := one.Text()
		switch {
		case !ok || id == "*":
		case slackIDPattern.MatchString(id):
			warnOfSlackID(one, id)
		default:
			one.Refuse(strictyaml.Quote(id)+" is not a Slack id", `write a channel's id such as C0123, a user's such as U0456, or "*"`)
		}
		app.Allow = append(app.Allow, id)
	}
	return app
}

// secretValuePattern matches well-known forms of secrets, which people paste where the name belongs.
var secretValuePattern = lazy.Regexp(`^(xox[a-z]-\d|xapp-\d-|whsec_.{24})`)

// requireSecretName reads the name of a secret. It does not quote a bad one, which may be the secret itself.
func requireSecretName(fields strictyaml.Map, key string) string {
	n, ok := fields.Require(key, "write the name of a secret on the nodes")
	if !ok {
		return ""
	}
	name, ok := readSecretName(n)
	switch {
	case !ok:
	case !ValidSecret(name) || secretValuePattern.MatchString(name):
		n.Refuse("is not the name of a secret", "store the value on the nodes, and write only its name here: 1 to 63 letters, digits, '.', '_' and '-'")
	case literalKey.MatchString(name):
		n.Warn("looks like the secret itself, and the company document is stored in the event log", "store the value on the nodes, and write only its name here")
	}
	return name
}

func checkSlackChannel(n strictyaml.Place, role Role, channel string) {
	switch {
	case role.Slack == nil:
		n.Refuse("the seat has no slack to post with", "write slack: {token: …, signing_secret: …, allow: […]} into its role, or remove post_to")
	case !slackIDPattern.MatchString(channel):
		n.Refuse(strictyaml.Quote(channel)+" is not a channel's id", "write the id from the channel's details in Slack, such as C0123")
	}
}
