package company

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

const (
	maxAllowedTokens = 256
	maxAllowedCount  = 1_000_000
)

var limitKeys = []string{"budget", "jobs", "files", "connections"}

// OnlyForStrangers reports whether the company file gives a seat no other work than that of the anonymous visitors and
// e-mail senders of the role entry. For the seat "", it reports that of the whole company.
func (c Company) OnlyForStrangers(seat string, entry Role) bool {
	if seat != "" && seat != entry.Handle {
		return false
	}
	for i := range c.Roles {
		if seat == "" && c.Roles[i].Kind == Agent && c.Roles[i].Handle != entry.Handle {
			return false
		}
	}
	for _, h := range c.Hooks {
		if h.To == entry.Handle {
			return false
		}
	}
	signsIn := entry.Web != nil && entry.Web.Secret != ""
	hasMembers := entry.Slack != nil || entry.repository() != nil

	return !signsIn && !hasMembers && len(entry.Schedules) == 0 && len(entry.Allowance.Tokens) == 0
}

// readAllowance reads the key allowance of a role.
func (r *Role) readAllowance(role strictyaml.Map) {
	n, ok := role.Get("allowance")
	if !ok || n.Empty() {
		return
	}
	fields, _ := n.Fields(append([]string{"anonymous", "api_tokens"}, limitKeys...)...)
	r.Allowance.Limits = readAllowed(fields)
	if n, ok := fields.Get("anonymous"); ok {
		r.Allowance.Anonymous = readPercent(n)
	}
	if n, ok := fields.Get("api_tokens"); ok {
		r.Allowance.Tokens = readAllowedTokens(n)
	}
}

func readAllowedTokens(n strictyaml.Place) map[string]allowance.Limits {
	tokens := map[string]allowance.Limits{}
	names, values, _ := n.Entries(maxAllowedTokens)
	for i, name := range names {
		if events.ValidHandle(name) != nil {
			values[i].Refuse(strictyaml.Quote(name)+" cannot be the name of a token", "write the name that the token has in the node's file of tokens, not its secret")
		}
		tokens[name] = allowance.Limits{}
		if values[i].Empty() {
			continue
		}
		if fields, ok := values[i].Fields("budget", "jobs", "files"); ok {
			tokens[name] = readAllowed(fields)
		}
	}
	return tokens
}

func readAllowed(fields strictyaml.Map) (l allowance.Limits) {
	if n, ok := fields.Get("budget"); ok {
		l.Budget = readPercent(n)
	}
	if n, ok := fields.Get("jobs"); ok {
		l.Jobs = readAllowedCount(n)
	}
	if n, ok := fields.Get("connections"); ok {
		l.Connections = readAllowedCount(n)
	}
	if n, ok := fields.Get("files"); ok {
		l.Files = readSize(n, 1<<20, math.MaxInt64, "a size of at least 1MiB", "500MiB")
	}
	return l
}

func readAllowedCount(n strictyaml.Place) int {
	count, ok := n.Int()
	if ok && (count < 1 || count > maxAllowedCount) {
		n.Refuse(fmt.Sprintf("is outside 1 to %d", maxAllowedCount), "write how many one party may have open, such as 50")
	}
	return count
}

// readPercent insists on the sign, because a bare 50 could also mean 50 turns.
func readPercent(n strictyaml.Place) int {
	text, ok := n.Scalar()
	number, signed := strings.CutSuffix(strings.TrimSpace(text), "%")
	percent, err := strconv.Atoi(strings.TrimSpace(number))
	if ok && (!signed || err != nil || percent < 1 || percent > 100) {
		n.Refuse(strictyaml.Quote(text)+" is not a whole percentage from 1% to 100%", "write a share such as 50%, or 100% for no limit")
	}
	return percent
}
