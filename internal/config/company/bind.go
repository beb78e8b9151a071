package company

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// A Binding fills an argument of a server's tools with a field of the requester.
type Binding struct {
	Tool     string // as an entry of Role.Approve
	Argument string
	Field    string // sender, channel, user or issuer
}

// Bound returns the bindings of a tool.
func (r Role) Bound(tool string) (bound []Binding) {
	for _, b := range r.Bind {
		if strings.Contains(tool, "__") && approves(b.Tool, tool) {
			bound = append(bound, b)
		}
	}
	return bound
}

// Accepts reports whether the role's bindings take the users whom that issuer has verified.
func (r Role) Accepts(issuer string) bool {
	return issuer == events.WebIssuer(r.Handle) || slices.Contains(r.Issuers, issuer)
}

// readBind needs the role's servers and web chat.
func (r *Role) readBind(fields strictyaml.Map) {
	defer r.refuseUnguardedAliases(fields) // it needs the rules and the bindings, if there are any

	if n, has := fields.Get("issuers"); has {
		r.Issuers = readIssuers(n)
	}
	n, has := fields.Get("bind")
	if !has {
		return
	}
	tools, places, _ := n.Entries(maxRules)
	for i, tool := range tools {
		if tool == "send" {
			places[i].Refuse("only the tools of servers have bound arguments", "write SERVER__TOOL or SERVER__*")
		}
		r.checkEntry(places[i], tool)
		arguments, values, ok := places[i].Entries(maxRules)
		if ok && len(arguments) == 0 {
			places[i].Refuse("binds nothing", "write {ARGUMENT: requester.user}")
		}
		for j, argument := range arguments {
			r.readBinding(values[j], Binding{Tool: tool, Argument: argument})
		}
	}
}

func (r *Role) readBinding(n strictyaml.Place, b Binding) {
	text, ok := n.Text()
	if !ok {
		return
	}
	b.Field, ok = strings.CutPrefix(strings.TrimSpace(text), "requester.")
	conflicts := func(o Binding) bool {
		return expr.Fold(o.Argument) == expr.Fold(b.Argument) && o.Field != b.Field && (approves(o.Tool, b.Tool) || approves(b.Tool, o.Tool))
	}
	switch {
	case !ok || !slices.Contains(expr.RequesterFields, b.Field):
		n.Refuse(strictyaml.Quote(text)+" is not a field of the requester", "write requester.user, requester.issuer, requester.sender or requester.channel")
	case slices.ContainsFunc(r.Bind, conflicts):
		n.Refuse("another entry binds this argument of the same tool to another field", "remove one of them")
	case b.Field == "sender":
		n.Warn("requester.sender is not verified, so a stranger can claim another's", "write requester.user, unless the tool only notes it")
	case b.Field != "channel" && !r.signsIn() && len(r.Issuers) == 0:
		n.Warn("the seat has no web chat with sign-in and no issuers, so every call of the tool is refused", "add web.secret, or list who may name its users, as in issuers: [token:shop]")
	}
	r.Bind = append(r.Bind, b)
}

func readIssuers(n strictyaml.Place) []string {
	issuers, _ := n.Texts(MaxArgs)
	for _, issuer := range issuers {
		_, name, _ := strings.Cut(issuer, ":")
		if name == "" || issuer != events.WebIssuer(name) && issuer != events.TokenIssuer(name) {
			n.Refuse(strictyaml.Quote(issuer)+" is no issuer", "write web:SEAT for the web chat of a seat, or token:NAME for a send token")
		}
	}
	return issuers
}

// signsIn reports whether the role's web chat verifies users.
func (r Role) signsIn() bool { return r.Web != nil && r.Web.Secret != "" }

// idleIssuers returns the entries of issuers that name a web chat which verifies nobody. They open nothing, so Risks lacks them.
func (c Company) idleIssuers() (found []Risk) {
	for _, r := range c.Roles {
		for _, issuer := range r.Issuers {
			_, name, _ := strings.Cut(issuer, ":")
			if named, _ := c.Role(name); issuer == events.WebIssuer(name) && !named.signsIn() {
				found = append(found, Risk{r.Handle, "issuers", strictyaml.Quote(issuer) + " names no seat whose web chat signs users in", "correct the handle, or give that seat web.secret"})
			}
		}
	}
	return found
}
