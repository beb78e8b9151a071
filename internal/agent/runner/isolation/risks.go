package isolation

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

// Risks returns what weakens the isolation of a company's roles on this node, and what does not show although it is asked
// for. company.Company.Risks has the risks that hold on every node.
func Risks(cfg nodeconfig.Config, c company.Company) (risks []company.Risk) {
	var first *company.Role // whose programs are isolated
	told := map[string]bool{}
	for _, r := range c.Roles {
		if !startsPrograms(r) || (Node{Config: cfg}).Role(r).excepted() {
			continue
		}
		if first == nil {
			first = &r
		}

		risks = append(risks, dirRisks(r)...)
		if r.Sandbox == nil {
			continue
		}
		for _, why := range unshown(cfg, "sandbox.read", r.Sandbox.Read) {
			if !told[why] {
				told[why] = true
				risks = append(risks, company.Risk{Handle: r.Handle, Key: "sandbox", Message: why, Fix: "correct or remove that entry if the command needs it on this node"})
			}
		}
	}
	if first == nil {
		return risks
	}

	warn := func(why, fix string) {
		risks = append(risks, company.Risk{Handle: first.Handle, Key: "confine", Message: why, Fix: fix})
	}
	if len(cfg.Secrets.Command) > 0 && len(cfg.Confine.Hide) == 0 {
		warn("the node does not know which files secrets.command reads, and cannot hide those outside the home folder", "list these files or their folder in confine.hide")
	}
	for _, path := range slices.Concat(cfg.Confine.Hide, cfg.Confine.ReadOnly) {
		if resolved(path) == "" {
			warn("the node file protects "+path+", which does not exist", "create it, or correct confine.hide or confine.read_only")
		}
	}
	for _, why := range unshown(cfg, "confine.show", absolute(cfg.Confine.Show)) {
		warn(why, "correct or remove that entry")
	}

	return risks
}

// startsPrograms reports whether the node starts a program for the role.
func startsPrograms(r company.Role) bool {
	isProgram := func(s company.ToolServer) bool { return len(s.Command) > 0 }

	return r.Runner.Traits().Program || (r.Sandbox != nil && r.Sandbox.Local()) || slices.ContainsFunc(r.Servers, isProgram)
}

// dirRisks returns what the node runs or reads from a role's dir.
func dirRisks(r company.Role) (risks []company.Risk) {
	dir := resolved(r.Dir)
	holds := func(path string) bool { return dir != "" && filepath.IsAbs(path) && within(resolved(path), dir) }
	warn := func(why string) {
		risks = append(risks, company.Risk{Handle: r.Handle, Key: "dir", Message: why, Fix: "give the role a dir that has only its own work"})
	}

	if holds(workdir()) {
		warn("dir holds the node's working directory, so its program can leave a node.yaml or a program there for the node to use")
	}
	path := filepath.SplitList(os.Getenv("PATH"))
	if i := slices.IndexFunc(path, holds); i >= 0 {
		warn("dir holds " + path[i] + " of the node's PATH, so its program can replace programs that the node starts")
	}

	return risks
}

// Unshown explains the entries of sandbox.read that do not show all that they name on this node.
func (s Seat) Unshown(read []string) []string { return unshown(s.node.Config, "sandbox.read", read) }

func unshown(cfg nodeconfig.Config, key string, entries []string) (reasons []string) {
	if len(entries) == 0 {
		return nil
	}

	here := thisUser()
	hidden := resolvedAll(hiddenBeside(cfg, here.homes))
	for _, entry := range entries {
		target := ""
		if paths := here.expand([]string{entry}); len(paths) > 0 {
			target = resolved(paths[0])
		}

		home := slices.IndexFunc(here.homes, func(dir string) bool { return within(dir, target) })
		switch {
		case target == "":
			reasons = append(reasons, key+" has "+entry+", which this node cannot find")
		case inAny(target, hidden):
			reasons = append(reasons, key+" has "+entry+", which stays hidden as one of the node's own files, or by confine.hide")
		case home >= 0:
			reasons = append(reasons, key+" has "+entry+", but the home folder "+here.homes[home]+" stays hidden; name what is inside it")
		}
	}

	return reasons
}
