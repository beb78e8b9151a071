package review

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// maxNodesNamed is how many nodes' reasons one finding has.
const maxNodesNamed = 3

// A Seat is one that a file adds, moves or changes.
type Seat struct {
	Before, After company.Role
	Holder        string   // the node that holds it now; "" for none
	Runs          bool     // it is served, or is only between two holders
	Away          bool     // it does not run, but would if its nodes came back
	Nodes         []string // the live nodes that could hold it afterwards
}

// AddSeat adds to the report whether a seat could run. answers has those of its nodes and its holder, by node.
func (r *Report) AddSeat(s Seat, answers map[string]Answer) {
	certain := len(r.Stops)
	d := max(r.checkNodes(s, answers), r.checkTools(s, answers[s.Holder]))
	if (s.Runs || s.Away) && len(r.Stops) == certain {
		r.addDoubt(s.path(), d)
	}
	if d == passingDoubt && s.Before.Handle != "" {
		r.pending = true
	}

	// A node keeps a seat whose service or forge fails, and raises an alarm.
	r.checkService(s)
	r.checkRepository(s)
}

// checkRepository reports a running seat that gets another repository, secret, label or base.
func (r *Report) checkRepository(s Seat) {
	if after := forgeAccess(s.After); s.Runs && after != nil && !slices.Equal(forgeAccess(s.Before), after) {
		r.unknown(s, "whether its repository can be used: its address, secret, label or base changes, and is not tried before the file is applied")
	}
}

// forgeAccess returns the settings that only the role's forge can confirm; nil if it has none.
func forgeAccess(role company.Role) []string {
	if role.Sandbox == nil || role.Sandbox.Repository == nil {
		return nil
	}

	repo := role.Sandbox.Repository
	return []string{repo.URL, repo.API, repo.Token, repo.AppID, repo.AppKey, repo.Label, repo.Base}
}

// checkService reports a running seat that may get another address or token for its service.
func (r *Report) checkService(s Seat) {
	same := reflect.DeepEqual(s.Before.Runner.Settings(), s.After.Runner.Settings()) && maps.Equal(s.Before.Secrets, s.After.Secrets)
	if s.Runs && s.After.Runner.Traits().Remote && !same {
		r.unknown(s, "whether its service can be reached: its settings or secrets change, and are not tried before the file is applied")
	}
}

// checkNodes reports a seat that no node can run. That is certain only if all of its nodes say so.
func (r *Report) checkNodes(s Seat, answers map[string]Answer) doubt {
	found := tally(s.Nodes, answers, func(a Answer) map[string]Checked { return a.Seats }, s.After.Handle)

	switch {
	case found.able:
	case len(s.Nodes) == 0:
		r.cannotRun(s, "no node that takes seats matches its placement", "correct the placement, or start such a node first")
		found.doubt = passingDoubt
	case found.unsure:
		r.unknown(s, "whether a node can run the seat: "+found.why)
	default:
		r.cannotRun(s, "no node can run it; "+found.why, "")
	}

	if !s.needsMore() {
		return noDoubt
	}

	return found.doubt
}

// A verdict sums up what some nodes have answered about one seat or secret.
type verdict struct {
	able   bool   // one of them lacks nothing
	unsure bool   // otherwise: one of them has not said
	why    string // otherwise: their reasons
	doubt  doubt  // otherwise: what follows from their silence
}

// tally looks a name up in one part of each node's answer.
func tally(nodes []string, answers map[string]Answer, part func(Answer) map[string]Checked, name string) verdict {
	var (
		lacking, silent []string
		d               doubt
	)
	for _, node := range nodes {
		found, answered := part(answers[node])[name]
		switch {
		case !answered:
			silent = append(silent, "node "+node+" "+answers[node].whySilent())
			d = max(d, answers[node].doubt())
		case found.Lacks != "":
			lacking = append(lacking, "on node "+node+": "+found.Lacks)
		default:
			return verdict{able: true}
		}
	}

	reasons := slices.Concat(silent[:min(len(silent), maxNodesNamed)], lacking[:min(len(lacking), maxNodesNamed)])

	return verdict{unsure: len(silent) > 0, why: strings.Join(reasons, "; "), doubt: d}
}

// checkTools reports the entries of approve, rules and bind that match no tool, since a node refuses such a seat.
func (r *Report) checkTools(s Seat, holder Answer) (d doubt) {
	role := s.After
	tools, unlisted := knownTools(role, holder.Tools[role.Handle])
	for _, server := range unlisted {
		if (s.Runs || s.Away) && !keepsServer(s.Before, role, server) {
			r.unknown(s, "whether the MCP server "+server.Name+" works: it is new or changed, and is not tried before the file is applied")
		}
	}

	inForce := unmatched(s.Before, nil) // with these entries, the seat has run
	for _, entry := range unmatched(role, tools) {
		mayHave := slices.IndexFunc(unlisted, func(server company.ToolServer) bool { return mayOffer(server, entry) })
		if mayHave >= 0 {
			r.unknown(s, fmt.Sprintf("whether %q matches a tool: %s", entry, whyUnlisted(s, unlisted[mayHave], holder)))
			switch {
			case slices.Contains(inForce, entry):
			case keepsServer(s.Before, role, unlisted[mayHave]):
				d = max(d, holder.doubt())
			default:
				d = lastingDoubt
			}

			continue
		}

		fix := "correct or remove it"
		if near := strictyaml.Nearest(entry, tools, 1); len(near) == 1 {
			fix = "did you mean " + near[0] + "?"
		}
		r.cannotRun(s, fmt.Sprintf("%q in its rules, bind or approve matches no tool", entry), fix)
	}

	return d
}

func unmatched(role company.Role, tools []string) []string {
	entries := slices.Concat(role.UnmatchedApprovals(tools), role.UnmatchedRules(tools))
	slices.Sort(entries)

	return slices.Compact(entries)
}

// knownTools returns the role's REST operations and the MCP tools that its holder has listed, and the servers that remain.
func knownTools(role company.Role, listed map[string][]string) (tools []string, unlisted []company.ToolServer) {
	for _, server := range role.Servers {
		for _, operation := range server.Operations {
			if name := server.Name + "__" + operation.Name; mayOffer(server, name) {
				tools = append(tools, name)
			}
		}

		tools = append(tools, listed[server.Name]...)
		if len(server.Operations) == 0 && len(listed[server.Name]) == 0 {
			unlisted = append(unlisted, server)
		}
	}

	return tools, unlisted
}

func mayOffer(server company.ToolServer, entry string) bool {
	return !company.Role{Servers: []company.ToolServer{server}}.LacksServerTool(entry)
}

// keepsServer reports whether the role already uses this MCP server, in a way that gives it the same tools. Credentials count,
// because a server may show each client other tools.
func keepsServer(before, after company.Role, server company.ToolServer) bool {
	identity := func(s company.ToolServer) []any {
		return []any{s.Name, s.Command, s.Env, s.URL, s.Headers, s.OAuth, s.Tools, len(s.Operations)}
	}
	same := func(s company.ToolServer) bool { return reflect.DeepEqual(identity(s), identity(server)) }
	for name, secret := range after.Secrets {
		if before.Secrets[name] != secret && usesSecret(server, name+"}") {
			return false
		}
	}

	return slices.ContainsFunc(before.Servers, same)
}

// usesSecret reports whether the server gets a secret whose placeholder goes on with this text.
func usesSecret(s company.ToolServer, text string) bool {
	return strings.Contains(fmt.Sprint(s.Env, s.Headers, s.OAuth), "${secret:"+text)
}

func whyUnlisted(s Seat, server company.ToolServer, holder Answer) string {
	switch {
	case s.Holder == "":
		return "only a seat's holder knows its MCP tools, and this seat has none"
	case !keepsServer(s.Before, s.After, server):
		return "the server " + server.Name + " is new or changed"
	case holder.Err != nil:
		return "the holder, node " + s.Holder + ", " + holder.whySilent()
	}

	return "the holder could not list the tools of the server " + server.Name
}

// cannotRun only warns of a seat that does not run now, so that a partial repair needs no force.
func (r *Report) cannotRun(s Seat, why, fix string) {
	if s.Runs {
		r.Stops = append(r.Stops, s.problem("the seat would stop or fail at its next start, because "+why, fix))
	} else {
		r.Warnings = append(r.Warnings, s.problem("the seat cannot start, because "+why, fix))
	}
}

func (r *Report) unknown(s Seat, what string) { r.Unchecked = append(r.Unchecked, s.problem(what, "")) }

func (s Seat) problem(message, fix string) company.Problem {
	return company.Problem{Path: s.path(), Message: message, Fix: fix}
}

func (s Seat) path() string { return "roles[" + s.After.Handle + "]" }
