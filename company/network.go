package company

import (
	"net/url"
	"slices"

	"github.com/seat-tenure/tenure/company/strictyaml"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/support/hostlist"
)

// notHosts are valid names that were surely meant as a setting.
var notHosts = []string{"none", "all", "any", "host", "true", "false", "yes", "no", "on", "off"}

// readNetwork reads the hosts that a role's programs may reach. Call it after confine has been read.
func (r *Role) readNetwork(fields strictyaml.Map) {
	n, ok := fields.Get("network")
	if !ok {
		return
	}
	if _, hasSandbox := fields.Get("sandbox"); !hasSandbox && !r.Runner.Traits().Program {
		n.Refuse("is only for programs, agents and sandboxes; MCP servers and models keep the node's network", "remove network")
		return
	}
	if !r.Confine {
		n.Refuse("only a confined program can be kept off the network", "add confine: bwrap, or remove network")
	}
	r.Network = &events.NetworkSpec{}
	if isWord(n, "none") {
		return
	}
	values, _ := n.Values(hostlist.MaxEntries)
	for _, value := range values {
		text, ok := value.Scalar()
		if !ok {
			continue
		}
		switch entry, err := hostlist.ParseEntry(text); {
		case err != nil:
			value.Refuse(strictyaml.Quote(text)+" cannot be allowed: "+err.Error(), `write one such as api.anthropic.com, "*.github.com" or "localhost:8080"`)
		case slices.Contains(notHosts, entry.String()):
			value.Refuse(entry.String()+" is not a host", "write network: none without brackets, list hosts, or remove network to allow all")
		default:
			r.Network.Hosts = append(r.Network.Hosts, entry.String())
		}
	}
}

// networkRisks returns how the role's agent could get around its network.
func (r Role) networkRisks() []Risk {
	if r.Network == nil || r.Sandbox == nil || r.Sandbox.Local() {
		return nil
	}
	return []Risk{{r.Handle, "sandbox", "network does not apply to a sandbox.provider, so the agent of " + r.Handle + " can reach other hosts from its sandbox",
		"limit the network at the provider, or remove provider to use a local sandbox"}}
}

// bypassRisks returns the servers that r's programs may reach directly, although some role's calls of them are checked.
func (c Company) bypassRisks(r Role) (risks []Risk) {
	if r.Network == nil {
		return nil
	}
	allowed, _ := hostlist.Parse(r.Network.Hosts) // readNetwork has checked them
	seen := map[string]bool{}
	for _, guarded := range c.Roles {
		entries := slices.Concat(guarded.Approve, guarded.ruledTools())
		for _, s := range guarded.Servers {
			if !seen[s.Name] && slices.ContainsFunc(entries, s.mayMatch) && s.within(allowed) {
				seen[s.Name] = true
				risks = append(risks, Risk{r.Handle, "network", "the programs of " + r.Handle + " can reach the server " + s.Name + " directly, past the rules and approvals of " + guarded.Handle,
					"remove its host from network; a seat's tools work without it"})
			}
		}
	}
	return risks
}

// within reports whether the list allows the server's URL.
func (s ToolServer) within(allowed hostlist.List) bool {
	at, err := url.Parse(s.URL)
	if err != nil {
		return false
	}
	port := uint16(443)
	if at.Scheme == "http" {
		port = 80
	}
	target, err := hostlist.ParseTarget(at.Host, port)
	return err == nil && allowed.Allows(target)
}
