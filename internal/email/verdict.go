package email

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/emersion/go-message/textproto"
)

// Verdict is what the topmost Authentication-Results field says (RFC 8601). A result that it lacks is "".
// Where the mailbox's server adds no such field, the sender may have written it.
type Verdict struct {
	Server string `json:"server,omitempty"`
	SPF    string `json:"spf,omitempty"`
	DKIM   string `json:"dkim,omitempty"`
	DMARC  string `json:"dmarc,omitempty"` // the only one that is about From
}

var (
	resultPattern     = regexp.MustCompile(`^\s*(spf|dkim|dmarc)\s*=\s*([a-z]{1,16})(\s|$)`)
	headerFromPattern = regexp.MustCompile(`\sheader\.from=(\S+)`)
	serverPattern     = regexp.MustCompile(`^\s*([a-z0-9._-]{1,253})(\s+\d+)?\s*$`)
)

// verdictOf does not use go-msgauth, which splits inside comments and quotes, where a sender's text appears, and
// rejects Microsoft's form, which names no server.
func verdictOf(fields textproto.Header, from string) *Verdict {
	var v Verdict
	for i, clause := range strings.Split(strings.ToLower(withoutComments(fields.Get("Authentication-Results"))), ";") {
		if m := serverPattern.FindStringSubmatch(clause); i == 0 && m != nil {
			v.Server = m[1]
		}
		switch m := resultPattern.FindStringSubmatch(clause); {
		case m == nil:
		case m[1] == "spf":
			v.SPF = cmp.Or(v.SPF, m[2])
		case m[1] == "dkim":
			if v.DKIM != "pass" { // one good signature is enough
				v.DKIM = m[2]
			}
		case v.DMARC == "" || v.DMARC == "pass": // of two results, the worse counts
			about := headerFromPattern.FindStringSubmatch(clause)
			if m[2] != "pass" || about == nil || strings.HasSuffix(from, "@"+about[1]) || strings.HasSuffix(from, "."+about[1]) {
				v.DMARC = m[2]
			}
		}
	}
	if v == (Verdict{}) {
		return nil
	}
	return &v
}

// withoutComments removes the comments and quoted strings of a field.
func withoutComments(field string) string {
	var out strings.Builder
	depth, quoted := 0, false
	for i := 0; i < len(field); i++ {
		switch c := field[i]; {
		case c == '\\':
			i++
		case c == '"' && depth == 0:
			quoted = !quoted
		case quoted:
		case c == '(':
			depth++
		case c == ')' && depth > 0:
			depth--
		case depth == 0:
			out.WriteByte(c)
		}
	}
	return out.String()
}
