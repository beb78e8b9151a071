package channel

import (
	"strings"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/config/texts"
)

// notices has the fixed text of each kind of post that has one.
var notices = map[string]texts.Key{
	KindApology:   texts.Failed,
	KindNotice:    texts.WaitsForDecision,
	KindEscalated: texts.Escalated,
	KindDelayed:   texts.Delayed,
	KindTooLarge:  texts.TooLarge,
	KindTooMany:   texts.TooMany,
}

// Notice returns the fixed text of a kind of post in English, "" if it has none.
func Notice(kind string) string { return texts.Set{}.Get(notices[kind]) }

// notice returns the fixed text that p is to say, or "" if it has words of its own or nothing to say.
func (p Post) notice() texts.Key {
	switch {
	case p.Notice != "" || p.Text != "":
		return p.Notice
	case p.Kind == KindApology && strings.HasPrefix(p.Completion.Why, allowance.Prefix): // its mail was parked
		return texts.OverAllowance
	case p.Kind == KindApology && strings.HasPrefix(p.Completion.Why, job.WhyShared): // another customer of its job was erased
		return texts.FailedPartly
	}
	return notices[p.Kind]
}

// Wording returns the fixed text that p says in the language of p.Role, for whoever shows a notice that was posted.
func (p Post) Wording() string { return p.Role.Texts.Get(p.notice()) }
