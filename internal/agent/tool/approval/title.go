package approval

import (
	"encoding/json"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/visible"
)

// Limits of a title, in characters.
const (
	maxTitle      = 300
	maxTitleValue = 60
)

var (
	// word matches the strings that need no quotes, because they cannot pass for several words of the title.
	word = lazy.Regexp(`^[\pL\pM\pN\p{Sc}#@._/+-]+$`)
	// link matches what mail programs let the reader click.
	link = lazy.Regexp(`(?i)://|www\.|\w\.[a-z]{2,}/`)
	// host matches what they may also link, but the reader needs: a host's name or address, or an e-mail address.
	host = lazy.Regexp(`\.\pL[\pL\pM]|\d\.\d+\.\d+\.\d`)
)

// Title returns the role's title for j, whose arguments are args, or "" if it has none. It is one line in which every
// character shows. The values in it may be a stranger's.
func Title(c company.Company, j job.Record, args []byte) string {
	role, _ := c.Role(j.Handle)
	title, found := role.ApprovalTitleOf(Entry(j.Tool))
	if !found || !strings.HasPrefix(string(args), "{") { // such as those of a blank job
		return ""
	}
	return shorten.FitRunes(title.Fill(func(path []string) string { return titleValue(args, path) }), maxTitle)
}

func titleValue(value json.RawMessage, path []string) string {
	for _, name := range path {
		value = member(value, name)
	}
	shown := string(value)
	var text string
	if json.Unmarshal(value, &text) == nil && word.MatchString(text) {
		shown = text
	}
	switch {
	case shown == "":
		return "?"
	case link.MatchString(shown + " " + text): // in an e-mail it would come before our own link
		return "(a link)"
	case host.MatchString(shown):
		shown = strings.ReplaceAll(shown, ".", "[.]")
	}
	return shorten.FitRunes(visible.Escape(shown, visible.Misleads), maxTitleValue)
}

// member returns nil if the object lacks the name, or also has it in another spelling, which the tool might read instead.
func member(object json.RawMessage, name string) json.RawMessage {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(object, &members) // other values have none
	for other := range members {
		if other != name && expr.Fold(other) == expr.Fold(name) {
			return nil
		}
	}
	return members[name]
}
