package events

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"unicode/utf8"
)

// Baggage is the context that travels with a piece of work: from mail into its turn, and from
// there into the mail, answers and jobs that the turn causes. Agents cannot set it.
type Baggage struct {
	Scope       string `json:"scope,omitempty"`       // the memory scope of the work
	ReplyTo     string `json:"reply_to,omitempty"`    // where the final reply is posted
	Chain       string `json:"chain,omitempty"`       // shared by all mail that one message caused
	Hops        int    `json:"hops,omitempty"`        // turns since the start of the chain
	TraceParent string `json:"traceparent,omitempty"` // W3C trace context
	// Shared says that the work was found to belong into a shared memory. The lack of a scope does not prove that: up to
	// release 0.6.0, a customer's work had none either.
	Shared bool `json:"shared,omitempty"`
	// ReplyFor is the id of the mail that named ReplyTo, if that is a callback. The last turn may be about other mail.
	ReplyFor string `json:"reply_for,omitempty"`
	// Party is who from outside caused the work, and whose allowance it uses. It is "" for the company's own work.
	Party string `json:"party,omitempty"`
	// Requester is who asked for the work. EncodeMail and DecodeMail leave it out, because it needs the fleet's key:
	// see commands.Shell.Requester.
	Requester Requester `json:"requester,omitzero"`
}

// CallbackPrefix and the name of one of the company's callbacks make a reply address.
const CallbackPrefix = "callback:"

// Headers that hold a mail's Baggage.
const (
	HeaderScope       = "scope"
	HeaderShared      = "shared"
	HeaderReplyTo     = "reply-to"
	HeaderReplyFor    = "reply-for"
	HeaderParty       = "party"
	HeaderChain       = "chain"
	HeaderHops        = "hops"
	HeaderTraceParent = "traceparent"
)

// maxBaggage bounds each value, in bytes. A scope may hold a sender or a conversation.
const maxBaggage = 2 * MaxMailText

// In returns the baggage of work whose scope has been decided.
func (b Baggage) In(scope string) Baggage {
	b.Scope = scope
	b.Shared = b.Shared || scope == ""

	return b
}

// Forward returns the baggage of mail that the work sends. The reply address stays behind,
// or the receiver would post to it too.
func (b Baggage) Forward() Baggage {
	b.ReplyTo, b.ReplyFor = "", ""
	if b.Chain != "" {
		b.Hops++
	}
	return b
}

// Audience returns the values that say whom the work is for. Mail shares a turn only if they are
// equal, and an answer restores those of the turn that asked.
func (b Baggage) Audience() Baggage {
	return Baggage{Scope: b.Scope, ReplyTo: b.ReplyTo, ReplyFor: b.ReplyFor, Party: b.Party}
}

// Join returns the baggage of a batch that gains a later message. The deeper chain wins, and of the requester there
// remains what both have in common.
func (b Baggage) Join(later Baggage) Baggage {
	b.Requester = b.Requester.common(later.Requester)
	if later.Hops > b.Hops {
		b.Chain, b.Hops = later.Chain, later.Hops
	}
	return b
}

// Answer returns the baggage of the work's answer to q. The work's requester came with the question, so it is the asker's.
func (b Baggage) Answer(q OpenQuestion) Baggage {
	b = b.Forward()
	b.Scope, b.ReplyTo, b.ReplyFor, b.Party = q.Audience.Scope, q.Audience.ReplyTo, q.Audience.ReplyFor, q.Audience.Party
	return b
}

// validate checks the values that must not be dropped silently.
func (b Baggage) validate() error {
	return errors.Join(validBaggage(HeaderScope, b.Scope), validBaggage(HeaderReplyTo, b.ReplyTo), validBaggage(HeaderReplyFor, b.ReplyFor))
}

func validBaggage(name, value string) error {
	if len(value) > maxBaggage || !utf8.ValidString(value) {
		return fmt.Errorf("%s: must be UTF-8 of at most %d bytes", name, maxBaggage)
	}
	return line(name, value)
}

func (b Baggage) encode(h Header) {
	for _, kv := range [...][2]string{
		{HeaderScope, b.Scope}, {HeaderReplyTo, b.ReplyTo}, {HeaderReplyFor, b.ReplyFor}, {HeaderParty, b.Party},
		{HeaderChain, b.Chain}, {HeaderTraceParent, b.TraceParent},
	} {
		if kv[1] != "" && validBaggage(kv[0], kv[1]) == nil {
			h.Set(kv[0], kv[1])
		}
	}
	if b.Chain != "" {
		h.Set(HeaderHops, strconv.Itoa(b.Hops))
	}
	if b.Shared {
		h.Set(HeaderShared, "true")
	}
}

// decodeBaggage ignores an invalid chain or trace, because the mail is still worth working on.
// Replayed mail starts a new chain, and uses no allowance: an operator has decided that it runs.
func decodeBaggage(h Header) Baggage {
	b := Baggage{Scope: h.Get(HeaderScope), ReplyTo: h.Get(HeaderReplyTo), ReplyFor: h.Get(HeaderReplyFor)}
	// NATS headers are case-sensitive. The other spellings are those of Go's HTTP carrier and of CloudEvents.
	if parent := cmp.Or(h.Get(HeaderTraceParent), h.Get("Traceparent"), h.Get("ce-traceparent")); validBaggage(HeaderTraceParent, parent) == nil {
		b.TraceParent = parent
	}
	if party := h.Get(HeaderParty); h.Get(HeaderReplayOf) == "" && validBaggage(HeaderParty, party) == nil {
		b.Party = party
	}
	chain := h.Get(HeaderChain)
	if chain == "" || validBaggage(HeaderChain, chain) != nil || h.Get(HeaderReplayOf) != "" {
		return b
	}
	if hops, err := strconv.ParseUint(h.Get(HeaderHops), 10, 30); err == nil {
		b.Chain, b.Hops = chain, int(hops)
		b.Shared = h.Get(HeaderShared) == "true"
	}
	return b
}
