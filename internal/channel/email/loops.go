package email

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/lib/maildomain"
)

// A robot that answers each reply from a new address never reaches a sender's limit. So messages are also counted by
// what such a robot keeps. People can look alike too, so a message past that limit is parked, and not refused.

const loopReason = "too many messages of today were like it, so it may be from a robot that answers each reply; replay it if it is not"

// A trail is what the messages of one robot would have in common. It is full at max_replies times the weight likely.
type trail struct {
	key    string
	weight int
}

// The weights of a message, by how likely it is a robot's answer to the reply before.
const (
	likely   = 10
	unlikely = 1
)

// trails returns those of a message to a seat.
func (h Heading) trails(seat, text string) []trail {
	if h.form != nil || h.fromAddressee(seat) {
		return nil
	}
	_, domain, _ := strings.Cut(h.From, "@")
	domain = maildomain.Registered(domain)
	weight := likely
	if maildomain.IsPublic(domain) || strings.HasSuffix(text, "?") {
		weight = unlikely
	}
	// A robot may number its tickets, but people's messages about their orders differ only in numbers too. So numbers are
	// ignored only under the same name.
	name, said := withoutNumbers(h.Name), cmp.Or(text, h.Subject)
	named := name != "" && name == h.Name
	if named {
		said = cmp.Or(withoutNumbers(said), said)
	}
	trails := []trail{{digest("text", domain, name, said), weight}}

	topic := strings.TrimSpace(h.Subject[strings.LastIndexByte(h.Subject, ':')+1:])
	switch {
	case slices.ContainsFunc(h.earlier, ownID.MatchString):
		return append(trails, trail{digest("thread", h.Thread), likely})
	case len(h.earlier) > 0 && named:
		return append(trails, trail{digest("thread", h.Thread, domain, name), weight})
	case len(h.earlier) > 0: // many may answer one announcement
		return append(trails, trail{digest("thread", h.Thread, domain), unlikely})
	case h.quotes && h.Name == "": // likewise, with only "Re: Offer" to show it; but each in her own words
		return append(trails, trail{digest("subject", domain, topic), unlikely}, trail{digest("words", domain, topic, withoutNumbers(text)), weight})
	case topic != h.Subject: // such as "Re: Order 7"
		return append(trails, trail{digest("subject", domain, name, topic), weight})
	}
	return trails
}

// fromAddressee reports whether a message refers to a reply that went to its own address. The id of a reply follows from
// the sender and the id of the message that it answers, and References has the two in a row.
func (h Heading) fromAddressee(seat string) bool {
	for i := 1; i < len(h.earlier); i++ {
		reply := channel.Post{Seat: seat, ID: Heading{Key: digest(h.From, h.earlier[i-1])}.mailID()}
		if strings.HasPrefix(h.earlier[i], h.Thread+"."+digest(reply.Key())+".") {
			return true
		}
	}
	return false
}

// withoutNumbers returns the words of a text that have no digit.
func withoutNumbers(text string) string {
	hasDigit := func(word string) bool { return strings.ContainsFunc(word, unicode.IsDigit) }
	return strings.Join(slices.DeleteFunc(strings.Fields(text), hasDigit), " ")
}

// loops reports whether one of the trails is full.
func (p *position) loops(trails []trail, maxReplies int, now time.Time) bool {
	return slices.ContainsFunc(trails, func(t trail) bool { return p.counted(t.key, now) >= maxReplies*likely })
}

// follow counts a message on its trails. listed has the trails of the messages that the server listed together with it. It
// cannot be an answer to their replies, which had not been written.
func (p *position) follow(trails []trail, listed map[string]bool, now time.Time) {
	for _, t := range trails {
		if listed[t.key] {
			t.weight = unlikely
		}
		listed[t.key] = true
		p.count(t.key, t.weight, now)
	}
}
