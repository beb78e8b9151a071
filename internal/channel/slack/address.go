// Package slack connects seats to Slack: events become mail, turns see their thread, and replies are posted.
//
// Slack has no idempotency key for posts. The outbox records each attempt before it makes it, and after an unknown
// outcome posts again only if a complete read of the thread lacks the message. A post that lands after that read
// still appears twice.
package slack

import (
	"cmp"
	"strings"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// An Address names a channel, or with TS a message and the thread that it starts. Its text is the form of mail ids,
// conversations and reply addresses.
type Address struct{ Channel, TS string }

var addressPattern = lazy.Regexp(`^slack:(\w{1,64})(?::(\d{1,20}\.\d{1,20}))?$`)

// ParseAddress reads slack:CHANNEL or slack:CHANNEL:TS.
func ParseAddress(s string) (Address, bool) {
	m := addressPattern.FindStringSubmatch(s)
	if m == nil {
		return Address{}, false
	}
	return Address{m[1], m[2]}, true
}

func (a Address) String() string {
	return strings.TrimSuffix("slack:"+a.Channel+":"+a.TS, ":")
}

func (a Address) isMessage() bool {
	parsed, ok := ParseAddress(a.String())
	return ok && parsed == a && a.TS != ""
}

// isDirect reports whether the channel is one person's direct messages with the app.
func (a Address) isDirect() bool { return strings.HasPrefix(a.Channel, "D") }

// ChatKey returns the ledger's second key for a mail id (K2); "" if the id is not that of a Slack message.
func ChatKey(mailID string) string {
	if a, _ := ParseAddress(mailID); a.TS == "" {
		return ""
	}
	return channel.SecondKey(mailID)
}

// Waking returns the id of the mail that woke a turn: its newest Slack message, else its last mail. Slack's retries
// arrive late, so the last message need not be the newest.
func Waking(mailIDs []string) (id string) {
	newest := ""
	for _, candidate := range mailIDs {
		if a, _ := ParseAddress(candidate); compareTS(a.TS, newest) >= 0 {
			id, newest = candidate, a.TS
		}
	}
	return id
}

// compareTS orders timestamps, which have more digits than a float keeps.
func compareTS(a, b string) int {
	return cmp.Or(cmp.Compare(strings.IndexByte(a, '.'), strings.IndexByte(b, '.')), strings.Compare(a, b))
}
