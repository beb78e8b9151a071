package company

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// Limits of archive.keep. They keep an attestation small, since it shares its stream with the leases.
const (
	maxKeptArguments = 16 // of one entry
	maxKeptName      = 64 // bytes
)

// ArchiveSpec says what the archive keeps of the arguments of calls.
type ArchiveSpec struct {
	keep map[string][]string // by tool, as an entry of Role.Approve
}

// Keeps returns the sorted names of the tool's arguments that the archive keeps.
func (a ArchiveSpec) Keeps(tool string) []string {
	var names []string
	for entry, kept := range a.keep {
		if approves(entry, tool) {
			names = append(names, kept...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// readArchive returns nil if the company has no archive.
func readArchive(root strictyaml.Map, roles []Role) *ArchiveSpec {
	section, on := root.Get("archive")
	if !on {
		return nil
	}

	spec := &ArchiveSpec{keep: map[string][]string{}}
	fields, _ := section.FieldsOr(archiveFix, "keep")
	if n, ok := fields.Get("keep"); ok {
		tools, places, _ := n.Entries(MaxArgs)
		for i, tool := range tools {
			warnOfUnknownTool(places[i], tool, roles)
			spec.keep[tool] = readKeptNames(places[i])
		}
	}

	for _, tool := range spec.unnamed(roles) {
		section.Warn("keeps no argument of "+strictyaml.Quote(tool)+", so it will show who approved a call, but not what was approved",
			"name the arguments, as in keep: {"+strictyaml.Quote(tool)+": [amount, order]}, or write [] to keep none")
	}

	return spec
}

// archiveFix helps with the keys of the node file's section of the same name.
func archiveFix(key string) string {
	if slices.Contains([]string{"store", "key_file", "tick"}, key) {
		return "move archive." + key + " into the node file"
	}
	return ""
}

func warnOfUnknownTool(n strictyaml.Place, tool string, roles []Role) {
	mayHave := func(r Role) bool { return !r.LacksServerTool(tool) }
	if impossibleTool(tool) || !slices.ContainsFunc(roles, mayHave) {
		n.Warn(strictyaml.Quote(tool)+" can match no tool, so nothing is kept for it", "write send, SERVER__TOOL or SERVER__* with a tool of one of the roles")
	}
}

func readKeptNames(n strictyaml.Place) (names []string) {
	places, _ := n.Values(maxKeptArguments)
	for _, place := range places {
		name, ok := place.Text()
		switch {
		case !ok:
		case name == "" || strings.Contains(name, "*"):
			place.Refuse(strictyaml.Quote(name)+" is not the name of an argument", "name each argument to keep, as in [amount, order]")
		default:
			line(place, name, maxKeptName)
			names = append(names, name)
		}
		if strings.Contains(name, ".") {
			place.Warn(strictyaml.Quote(name)+" keeps nothing unless an argument has exactly this name", "name a top-level argument, such as amount")
		}
	}

	return names
}

// unnamed returns the entries of approve and of rules that ask for approval, and that no entry of keep overlaps.
func (a ArchiveSpec) unnamed(roles []Role) (tools []string) {
	for _, r := range roles {
		tools = append(tools, r.Approve...)
		for _, rule := range r.Rules {
			if rule.Then == RequireApproval {
				tools = append(tools, rule.Tool)
			}
		}
	}

	for entry := range a.keep {
		tools = slices.DeleteFunc(tools, func(tool string) bool { return entry == tool || approves(entry, tool) || approves(tool, entry) })
	}
	slices.Sort(tools)

	return slices.Compact(tools)
}
