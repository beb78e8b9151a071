package slack

import "github.com/seat-tenure/tenure/company"

// PostedIn describes where the node posts a seat's reply to mail with this reply address; "" for nowhere.
func PostedIn(role company.Role, replyTo string) string {
	switch at, ours := ParseAddress(replyTo); {
	case !ours || role.Slack == nil:
		return ""
	case at.TS == "":
		return "a Slack channel"
	}
	return "the Slack thread that this work came from"
}
