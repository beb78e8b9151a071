package intake

import (
	"strings"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/requester"
)

// ChatSender begins the sender of mail whose protocol names a user, but no platform.
const ChatSender = "chat:"

// verified returns the requester of a mail, as Own returns it, if who vouches for its user. Otherwise it is zero, and the
// seat takes the requester from the mail's sender. A wide token may claim any sender, so it vouches for none.
func verified(who identity.Principal, mail events.Mail) events.Requester {
	switch {
	case who.Kind == identity.Visitor: // her channel has named the user, if she is signed in
		return mail.Baggage.Requester
	case who.Kind != identity.Token || who.Role != identity.Send:
		return events.Requester{}
	}
	_, named, _ := strings.Cut(mail.Sender, "/") // what follows the token's namespace
	// Other platforms stay in the user's id, since two of them may both have a user 42. So does this one, if the id
	// could pass for another platform's.
	user := named
	if id := strings.TrimPrefix(named, ChatSender); !strings.Contains(id, ":") {
		user = id
	}
	if user == "" {
		return events.Requester{}
	}
	return events.Requester{Sender: mail.Sender, Channel: requester.API, User: user, Issuer: events.TokenIssuer(who.ID)}
}
