package company

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/company/strictyaml"
)

// A Risk is a way in which an agent could get around an approval, a budget or its isolation.
type Risk struct {
	Handle  string // of the role that it concerns; "" for the whole company
	Key     string // of that role, or of the company's settings
	Message string
	Fix     string
}

// Risks returns those that follow from the company alone. Warnings has them with their places in the document.
func (c Company) Risks() []Risk {
	risks := c.tokenRisks()
	for _, r := range c.Roles {
		risks = append(risks, slices.Concat(c.serverRisks(r), c.dirRisks(r), r.networkRisks(), c.bypassRisks(r))...)
	}
	return slices.Concat(risks, c.colleagueRisks(), c.ruleRisks())
}

// KeepsServersApart reports whether the role is isolated and has a program that could otherwise reach its servers.
// A confined sandbox cannot: it has folders and processes of its own.
func (r Role) KeepsServersApart() bool {
	return r.Confine && len(r.program()) > 0 || r.User != "" && r.runsAgent()
}

// UsesSeatDir reports whether the server is given the seat's folder.
func (s ToolServer) UsesSeatDir() bool {
	return slices.ContainsFunc(slices.AppendSeq(slices.Clone(s.Command), maps.Values(s.Env)), func(text string) bool { return strings.Contains(text, SeatDir) })
}

func (s ToolServer) hasSecretEnv() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(s.Env)), secretPattern.MatchString)
}

// runsAgent reports whether the role has a program on the node that may do whatever its mail says.
func (r Role) runsAgent() bool { return len(r.program()) > 0 || r.Sandbox != nil && r.Sandbox.Local() }

func (r Role) isolated() bool { return r.User != "" || r.Confine }

// tokenRisks returns what an agent could do with the node's token.
func (c Company) tokenRisks() (risks []Risk) {
	i := slices.IndexFunc(c.Roles, func(r Role) bool { return r.runsAgent() && !r.isolated() })
	if i < 0 {
		return nil
	}
	add := func(handle, key, can string) {
		risks = append(risks, Risk{handle, key, "the agent of " + c.Roles[i].Handle + " can read the node's token, and " + can + " with it", "set user or confine on every role that runs a program"})
	}
	if len(c.Budget) > 0 {
		add("", "budget", "apply a higher budget")
	} else if j := slices.IndexFunc(c.Roles, func(r Role) bool { return len(r.Budget) > 0 }); j >= 0 {
		add(c.Roles[j].Handle, "budget", "apply a higher budget")
	}
	for _, r := range c.Roles {
		if len(r.Approve) > 0 {
			add(r.Handle, "approve", "approve calls")
		}
		if len(r.Rules) > 0 {
			add(r.Handle, "rules", "apply other rules")
		}
		if len(r.Bind) > 0 {
			add(r.Handle, "bind", "remove the bindings")
		}
	}
	return risks
}

// serverRisks returns how the role's stdio servers could expose the node, or their own secrets.
func (c Company) serverRisks(r Role) (risks []Risk) {
	add := func(why, fix string) { risks = append(risks, Risk{r.Handle, "servers", why, fix}) }
	for _, s := range r.Servers {
		if s.URL == "" && !r.isolated() && len(r.Runner.Models()) > 0 {
			add("the server "+s.Name+" can read the node's token and secrets, and the model chooses its arguments", "set user or confine on this role")
		}
		if !r.isolated() || !s.hasSecretEnv() {
			continue
		}
		if s.UsesSeatDir() && len(r.program()) > 0 {
			add("the server "+s.Name+" has a secret and shares "+SeatDir+" with the agent, which can leave code or links there",
				"give the secret and the folder to different servers")
		}
		if i := slices.IndexFunc(c.Roles, func(o Role) bool { return r.User != "" && o.User == r.User && !o.Confine && o.runsAgent() }); i >= 0 {
			add("the server "+s.Name+" has a secret and the same user as the agent of "+c.Roles[i].Handle+", which can signal it, for example to open a debugger",
				"set confine on "+c.Roles[i].Handle+" too, or reach the server by url")
		}
	}
	return risks
}

// dirRisks returns the first program that an isolated role could replace, to run it with rights that the role lacks.
func (c Company) dirRisks(r Role) []Risk {
	if r.Dir == "" || !r.isolated() {
		return nil
	}
	dir := strings.TrimSuffix(filepath.Clean(r.Dir), "/") + "/"
	for _, p := range c.programsBeside(r) {
		// An argument may as well be data to work on, so only a script counts.
		for i, word := range p.command {
			if strings.HasPrefix(filepath.Clean(word), dir) && (i == 0 || script.MatchString(word)) {
				return []Risk{{r.Handle, "dir", "dir holds " + strictyaml.Quote(word) + ", so the agent of " + r.Handle + " can change what " + p.owner + " runs",
					"move that program out of dir"}}
			}
		}
	}
	return nil
}

var script = regexp.MustCompile(`\.(sh|bash|py|[cm]?[jt]s|rb|pl|php|jar)$`)

type ownedProgram struct {
	owner   string
	command []string
}

// programsBeside lists the company's programs, except those that run with no more rights than r's agent.
func (c Company) programsBeside(r Role) (all []ownedProgram) {
	for _, o := range c.Roles {
		if o.Handle != r.Handle {
			all = append(all, ownedProgram{o.Handle, o.program()})
		}
		for _, s := range o.Servers {
			all = append(all, ownedProgram{"the server " + s.Name, s.Command})
		}
		if box := o.Sandbox; box != nil {
			all = append(all, ownedProgram{"the sandbox of " + o.Handle, box.Provider})
			if o.Handle != r.Handle && box.Local() {
				all = append(all, ownedProgram{"the sandbox of " + o.Handle, box.Command})
			}
		}
	}
	for _, in := range c.Integrations {
		all = append(all, ownedProgram{"the integration " + in.Kind, in.Exec})
	}
	return all
}

// colleagueRisks returns the roles that can call without approval what a colleague needs approval for.
func (c Company) colleagueRisks() (risks []Risk) {
	approvers := slices.DeleteFunc(slices.Clone(c.Roles), func(r Role) bool { return len(r.Approve) == 0 })
	for _, r := range c.Roles {
		for _, s := range r.Servers {
			for _, a := range approvers {
				if tool := r.unapproved(s, a); tool != "" {
					risks = append(risks, Risk{r.Handle, "servers", r.Handle + " can call " + tool + " without the approval that " + a.Handle + " needs, also when " + a.Handle + " asks it to",
						"add it to this role's approve, or leave it out with tools"})
					break
				}
			}
		}
	}
	return risks
}

// unapproved returns a tool of r's server for which only the colleague needs approval, "" if there is none.
func (r Role) unapproved(s ToolServer, colleague Role) string {
	return s.shared(colleague, colleague.Approve, func(tool string) bool { return colleague.NeedsApproval(tool) && !r.NeedsApproval(tool) })
}

// shared returns a tool of the server that matches, if the colleague has that server too; else "". Only a running server
// knows its tools, so the patterns in the document, and in entries, stand for the names that they match.
func (s ToolServer) shared(colleague Role, entries []string, matches func(tool string) bool) string {
	if !slices.ContainsFunc(colleague.Servers, func(o ToolServer) bool { return o.Name == s.Name }) {
		return ""
	}
	prefix, names := s.Name+"__", slices.Concat(s.Tools, []string{"*"})
	for _, entry := range entries {
		if name, ok := strings.CutPrefix(entry, prefix); ok {
			names = append(names, name)
		}
	}
	for _, name := range names {
		if matches(prefix+name) && s.offers(name) {
			return prefix + name
		}
	}
	return ""
}

// offers reports whether the role has chosen the server's tool.
func (s ToolServer) offers(name string) bool {
	return len(s.Tools) == 0 || slices.ContainsFunc(s.Tools, func(pattern string) bool {
		ok, _ := regexp.MatchString("^"+strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*")+"$", name) // invalid text matches nothing
		return ok
	})
}

// warnOfRisks reports each risk at its key.
func warnOfRisks(root strictyaml.Place, c Company) {
	owners := map[string]strictyaml.Place{}
	for key, section := range root.Children() {
		switch key {
		case "company":
			owners[""] = section
		case "roles":
			i := 0
			for _, role := range section.Children() {
				if i < len(c.Roles) && c.Roles[i].Handle != "" {
					owners[c.Roles[i].Handle] = role
				}
				i++
			}
		}
	}
	for _, risk := range slices.Concat(c.Risks(), c.idleIssuers()) {
		owner, ok := owners[risk.Handle]
		if !ok {
			continue
		}
		for key, n := range owner.Children() {
			if key == risk.Key {
				n.Warn(risk.Message, risk.Fix)
			}
		}
	}
}
