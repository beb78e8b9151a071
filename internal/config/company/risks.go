package company

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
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
	// Each role is looked up in these, since a company may have thousands.
	programs := c.programsByDir()
	guarded := c.guardedServers()

	var risks []Risk
	for _, r := range c.Roles {
		risks = append(risks, slices.Concat(r.serverRisks(), r.dirRisks(programs), r.networkRisks(), r.bypassRisks(guarded))...)
	}
	return slices.Concat(risks, c.colleagueRisks(), c.ruleRisks())
}

// UsesSeatDir reports whether the server is given the seat's folder.
func (s ToolServer) UsesSeatDir() bool {
	return slices.ContainsFunc(slices.AppendSeq(slices.Clone(s.Command), maps.Values(s.Env)), func(text string) bool { return strings.Contains(text, SeatDir) })
}

func (s ToolServer) hasSecretEnv() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(s.Env)), secretPattern.MatchString)
}

// serverRisks returns how the role's stdio servers could expose their secrets to its agent.
func (r Role) serverRisks() (risks []Risk) {
	for _, s := range r.Servers {
		if s.hasSecretEnv() && s.UsesSeatDir() && len(r.program()) > 0 {
			risks = append(risks, Risk{r.Handle, "servers", "the server " + s.Name + " has a secret and shares " + SeatDir + " with the agent, which can leave code or links there",
				"give the secret and the folder to different servers"})
		}
	}
	return risks
}

// dirRisks returns the first program that the role could replace, to run it with rights that the role lacks.
func (r Role) dirRisks(programs map[string][]ownedProgram) []Risk {
	if r.Dir == "" {
		return nil
	}
	dir := strings.TrimSuffix(filepath.Clean(r.Dir), "/") + "/"
	for _, p := range programs[dir] {
		if p.agent == "" || p.agent != r.Handle {
			return []Risk{{r.Handle, "dir", "dir holds " + strictyaml.Quote(p.file) + ", so the agent of " + r.Handle + " can change what " + p.owner + " runs",
				"move that program out of dir"}}
		}
	}
	return nil
}

var script = lazy.Regexp(`\.(sh|bash|py|[cm]?[jt]s|rb|pl|php|jar)$`)

type ownedProgram struct {
	owner string
	file  string
	agent string // the role whose agent has the same rights; "" for none
}

// programsByDir lists the company's programs under each folder above them. The folders end with a slash.
func (c Company) programsByDir() map[string][]ownedProgram {
	programs := map[string][]ownedProgram{}
	add := func(owner, agent string, command []string) {
		for i, word := range command {
			if i > 0 && !script.MatchString(word) { // an argument may as well be data to work on
				continue
			}

			path := filepath.Clean(word)
			for end := range len(path) {
				if dir := path[:end+1]; strings.HasSuffix(dir, "/") {
					programs[dir] = append(programs[dir], ownedProgram{owner, word, agent})
				}
			}
		}
	}

	for _, r := range c.Roles {
		add(r.Handle, r.Handle, r.program())
		for _, s := range r.Servers {
			add("the server "+s.Name, "", s.Command)
		}
		if box := r.Sandbox; box != nil {
			add("the sandbox of "+r.Handle, "", box.Provider)
			if box.Local() {
				add("the sandbox of "+r.Handle, r.Handle, box.Command)
				add("the sandbox of "+r.Handle, r.Handle, box.Setup)
			}
		}
	}
	for _, in := range c.Integrations {
		add("the integration "+in.Kind, "", in.Exec)
	}

	return programs
}

// colleagueRisks returns the roles that can call without approval what a colleague needs approval for.
func (c Company) colleagueRisks() (risks []Risk) {
	lacks := func(r, colleague Role, tool string) bool {
		return colleague.NeedsApproval(tool) && !r.NeedsApproval(tool)
	}
	for _, u := range findUnguarded(c.Roles, Role.approvalGuards, lacks) {
		risks = append(risks, Risk{u.handle, "servers", u.handle + " can call " + u.tool + " without the approval that " + u.colleague + " needs, also when " + u.colleague + " asks it to",
			"add it to this role's approve, or leave it out with tools"})
	}
	return risks
}

func (r Role) approvalGuards() (guards []guard) {
	for _, tool := range r.Approve {
		guards = append(guards, guard{tool: tool})
	}
	return guards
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
