package email

import (
	"cmp"
	"slices"
	"strings"

	"github.com/emersion/go-message/textproto"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Verdict is what the topmost Authentication-Results fields say (RFC 8601). A result that they lack is "".
// Where the mailbox's server adds no such field, the sender may have written it.
type Verdict struct {
	Server string `json:"server,omitempty"`
	SPF    string `json:"spf,omitempty"`
	DKIM   string `json:"dkim,omitempty"`
	DMARC  string `json:"dmarc,omitempty"` // the only one that is about From
}

var (
	resultPattern     = lazy.Regexp(`^\s*(spf|dkim|dmarc)\s*=\s*([a-z]{1,16})(\s|$)`)
	headerFromPattern = lazy.Regexp(`\sheader\.from=(\S+)`)
	serverPattern     = lazy.Regexp(`^\s*([a-z0-9._-]{1,253})(\s+\d+)?\s*$`)
)

// splitServers are the domains whose servers write a field for each method, always, and above their own Received.
var splitServers = []string{"icloud.com", "messagingengine.com"}

// verdictOf takes each method's first result from the top run of fields of one domain.
//
// Many servers put their field directly above the sender's, so the second of a run may be forged. Unless the server is
// known to write several, only a failure counts there, which gains a forger nothing.
func verdictOf(fields textproto.Header, from string) *Verdict {
	run := topRun(fields)
	if len(run) == 0 {
		return nil
	}
	v := Verdict{Server: serverOf(run[0])}
	split := slices.Contains(splitServers, serverDomain(v.Server))
	for method, result := range map[string]*string{"spf": &v.SPF, "dkim": &v.DKIM, "dmarc": &v.DMARC} {
		for i, field := range run {
			r, found := resultOf(field, method, from)
			if i == 0 || split || strings.HasSuffix(r, "fail") {
				*result = r
			}
			if found {
				break
			}
		}
	}
	// As within one field, the worse of two results counts: an earlier field may repeat a sender's text unquoted.
	if split && v.DMARC == "pass" {
		v.DMARC, _ = resultOf(strings.Join(run, ";"), "dmarc", from)
	}
	if v == (Verdict{}) {
		return nil
	}
	return &v
}

// topRun returns the topmost Authentication-Results, and those that follow it before a Received or another domain's.
// They are in lower case and without comments.
func topRun(fields textproto.Header) (run []string) {
	domain := ""
	for f := fields.Fields(); f.Next(); {
		if len(run) > 0 && strings.EqualFold(f.Key(), "Received") {
			break
		}
		if !strings.EqualFold(f.Key(), "Authentication-Results") {
			continue
		}
		field := strings.ToLower(withoutComments(f.Value()))
		if len(run) == 0 {
			domain = serverDomain(serverOf(field))
		} else if domain == "" || serverDomain(serverOf(field)) != domain {
			break
		}
		run = append(run, field)
	}
	return run
}

// serverOf returns "" for Microsoft's form, which names no server.
func serverOf(field string) string {
	first, _, _ := strings.Cut(field, ";")
	if m := serverPattern.FindStringSubmatch(first); m != nil {
		return m[1]
	}
	return ""
}

// serverDomain returns the last two labels of a name.
func serverDomain(server string) string {
	parts := strings.Split(server, ".")
	return strings.Join(parts[max(len(parts)-2, 0):], ".")
}

// resultOf returns what a field says of a method. A DMARC pass for another domain than From's is found, but is no result.
// It does not use go-msgauth, which splits inside comments and quotes, where a sender's text appears, and rejects
// Microsoft's form.
func resultOf(field, method, from string) (result string, found bool) {
	for clause := range strings.SplitSeq(field, ";") {
		m := resultPattern.FindStringSubmatch(clause)
		if m == nil || m[1] != method {
			continue
		}
		found = true
		switch {
		case method == "spf":
			result = cmp.Or(result, m[2])
		case method == "dkim":
			if result != "pass" { // one good signature is enough
				result = m[2]
			}
		case result == "" || result == "pass": // of two results, the worse counts
			about := headerFromPattern.FindStringSubmatch(clause)
			if m[2] != "pass" || about == nil || strings.HasSuffix(from, "@"+about[1]) || strings.HasSuffix(from, "."+about[1]) {
				result = m[2]
			}
		}
	}
	return result, found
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
