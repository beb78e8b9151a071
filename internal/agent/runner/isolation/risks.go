package isolation

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

// Risks returns what weakens the isolation of a company's roles on this node. company.Company.Risks has those that
// hold on every node.
func Risks(cfg nodeconfig.Config, c company.Company) (risks []company.Risk) {
	risks = slices.Concat(unisolatedRisks(c), strictRisks(cfg, c))
	for _, r := range c.Roles {
		dir := resolved(r.Dir)
		if dir == "" || !r.Confine && r.User == "" {
			continue
		}
		holds := func(path string) bool { return filepath.IsAbs(path) && within(resolved(path), dir) }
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
	}
	i := slices.IndexFunc(c.Roles, func(r company.Role) bool { return r.Confine })
	if i < 0 {
		return risks
	}
	warn := func(why, fix string) {
		risks = append(risks, company.Risk{Handle: c.Roles[i].Handle, Key: "confine", Message: why, Fix: fix})
	}
	if len(cfg.Secrets.Command) > 0 && len(cfg.Confine.Hide) == 0 {
		warn("confined programs can read the files that secrets.command reads, and so get any seat's secret", "list these files or their folder in confine.hide")
	}
	for _, path := range slices.Concat(cfg.Confine.Hide, cfg.Confine.ReadOnly) {
		if resolved(path) == "" {
			warn("the node file protects "+path+", which does not exist", "create it, or correct confine.hide or confine.read_only")
		}
	}
	return risks
}

// unisolatedRisks returns one risk for all roles whose programs run without isolation, at the first of them.
func unisolatedRisks(c company.Company) []company.Risk {
	var handles []string
	for _, r := range c.Roles {
		if r.RunsUnisolated() {
			handles = append(handles, r.Handle)
		}
	}
	if len(handles) == 0 {
		return nil
	}

	who := handles[0]
	if len(handles) > 1 {
		who += fmt.Sprintf(" and %d more", len(handles)-1)
	}

	return []company.Risk{{
		Handle: handles[0], Key: "confine", Fix: "set user or confine on every role that runs a program",
		Message: "the programs of " + who + " run without isolation, so they can read the node's token and secrets, and change the files of its user",
	}}
}

// strictRisks returns what does not show under `confine: strict` although it is asked for, each at its first role.
func strictRisks(cfg nodeconfig.Config, c company.Company) (risks []company.Risk) {
	if !slices.ContainsFunc(c.Roles, isStrict) {
		return nil
	}

	here := strictHere()
	hidden := Hidden(cfg)
	told := map[string]bool{}
	for _, r := range c.Roles {
		if !isStrict(r) {
			continue
		}

		for _, why := range here.problems(r.Sandbox.Read, hidden) {
			if !told[why] {
				told[why] = true
				risks = append(risks, company.Risk{Handle: r.Handle, Key: "sandbox", Message: why, Fix: "correct or remove that setting if the command needs it on this node"})
			}
		}
	}

	return risks
}

func isStrict(r company.Role) bool { return r.Sandbox != nil && r.Sandbox.Strict }
