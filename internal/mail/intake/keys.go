package intake

import (
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// Key checks the name of a customer or of her conversation. Two customers with one key would share a memory.
func Key(field, s string, limit int) error {
	if err := Line(field, s, limit); err != nil {
		return err
	}
	if !events.Distinct(s) {
		return invalid(field, "it has U+FFFD, which stands for bytes that were lost; encode it as UTF-8")
	}
	return nil
}

// IsPlaceholder reports whether a front end has sent its template in place of a value.
func IsPlaceholder(value string) bool { return strings.Contains(value, "{{") }

// ChatUser returns the sender of mail whose protocol names a user, but no platform.
func ChatUser(field, user string) (sender string, _ error) {
	if IsPlaceholder(user) {
		return "", invalid(field, "the front end has not filled in %.60q, so all its users would share one memory", user)
	}
	return ChatSender + user, Key(field, user, MaxText-len(ChatSender))
}
