package company

import (
	"fmt"
	"slices"
	"strings"
)

// A guard is an entry of a role's approve, rules or bind.
type guard struct {
	tool     string // as an entry of Role.Approve
	argument string // that it binds; "" unless it is a binding
}

// colleagues finds the role whose guard another role lacks, without comparing each role with each other.
//
// A role is listed only under a guard that no earlier role has on that server. Whoever lacks a repeated guard also lacks
// the first one, so the same colleague is found. Lists are in the document's order.
type colleagues struct {
	roles  []Role
	guards func(Role) []guard
	lacks  func(r, colleague Role, tool string) bool

	at    map[serverTool][]int // by the guard's entry
	under map[serverTool][]int // by each beginning of that entry
}

// A serverTool is a server, and a name or pattern without the server's prefix.
type serverTool struct{ server, tool string }

// An unguarded is a tool that a role can call without a colleague's guard.
type unguarded struct{ handle, tool, colleague string }

// findUnguarded returns at most one tool for each server of each role.
func findUnguarded(roles []Role, guards func(Role) []guard, lacks func(r, colleague Role, tool string) bool) (found []unguarded) {
	k := colleagues{roles: roles, guards: guards, lacks: lacks, at: map[serverTool][]int{}, under: map[serverTool][]int{}}
	k.index()

	alike := map[string]unguarded{} // by all that the answer depends on
	for _, r := range roles {
		for _, s := range r.Servers {
			key := fmt.Sprintf("%q %q %q %q", s.Name, s.Tools, r.Approve, guards(r))
			u, known := alike[key]
			if !known {
				u = k.first(r, s)
				alike[key] = u
			}

			if u.tool != "" {
				u.handle = r.Handle
				found = append(found, u)
			}
		}
	}

	return found
}

func (k colleagues) index() {
	type placed struct {
		serverTool
		argument string
	}
	seen := map[placed]bool{}

	for i, r := range k.roles {
		guards := k.guards(r)
		for _, s := range r.Servers {
			for _, g := range guards {
				tool, named := strings.CutPrefix(g.tool, s.Name+"__")
				if !named {
					tool = "*"
				}

				at := serverTool{s.Name, tool}
				if !s.mayMatch(g.tool) || seen[placed{at, g.argument}] || slices.ContainsFunc(guards, g.narrowerThan) {
					continue
				}
				seen[placed{at, g.argument}] = true
				k.add(at, i)
			}
		}
	}
}

func (g guard) narrowerThan(o guard) bool {
	return g.argument == o.argument && approves(o.tool, g.tool) && !approves(g.tool, o.tool)
}

func (k colleagues) add(at serverTool, role int) {
	k.at[at] = append(k.at[at], role)
	for end := range len(at.tool) + 1 {
		beginning := serverTool{at.server, at.tool[:end]}
		k.under[beginning] = append(k.under[beginning], role)
	}
}

// candidates returns the lists of the roles whose guards may cover a tool that a role has chosen of the server.
func (k colleagues) candidates(s ToolServer) (lists [][]int) {
	if len(s.Tools) == 0 {
		return [][]int{k.under[serverTool{s.Name, ""}]}
	}

	for _, chosen := range s.Tools {
		beginning, _, isPattern := strings.Cut(chosen, "*")
		for end := range len(beginning) + 1 {
			lists = append(lists, k.at[serverTool{s.Name, beginning[:end] + "*"}])
		}

		if isPattern {
			lists = append(lists, k.under[serverTool{s.Name, beginning}])
		} else {
			lists = append(lists, k.at[serverTool{s.Name, chosen}])
		}
	}

	return lists
}

// first returns the first colleague whose guard r lacks on the server, or the zero value.
func (k colleagues) first(r Role, s ToolServer) (u unguarded) {
	first := len(k.roles)
	for _, list := range k.candidates(s) {
		for _, i := range list {
			if i >= first {
				break
			}

			colleague := k.roles[i]
			if tool := s.shared(k.guards(colleague), func(tool string) bool { return k.lacks(r, colleague, tool) }); tool != "" {
				first = i
				u = unguarded{tool: tool, colleague: colleague.Handle}
			}
		}
	}

	return u
}

// shared returns a tool of the server that matches, or "". Only a running server knows its tools, so the patterns in the
// document, and in a colleague's guards, stand for the names that they match.
func (s ToolServer) shared(guards []guard, matches func(tool string) bool) string {
	prefix := s.Name + "__"
	names := slices.Concat(s.Tools, []string{"*"})
	for _, g := range guards {
		if name, ok := strings.CutPrefix(g.tool, prefix); ok {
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
