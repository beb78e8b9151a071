package company

import (
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/hostlist"
)

// notHosts are valid names that were surely meant as a setting.
var notHosts = []string{"none", "all", "any", "host", "true", "false", "yes", "no", "on", "off"}

// readNetwork reads the hosts that a role's programs may reach.
func (r *Role) readNetwork(fields strictyaml.Map) {
	n, ok := fields.Get("network")
	if !ok {
		return
	}
	if _, hasSandbox := fields.Get("sandbox"); !hasSandbox && !r.Runner.Traits().Program {
		n.Refuse("is only for programs, agents and sandboxes; MCP servers and models keep the node's network", "remove network")
		return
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

// A guardedServer is one with a URL, some calls of which are checked.
type guardedServer struct {
	name   string
	guard  string // the first role that checks calls
	place  int    // among all of them
	target hostlist.Target
}

// guardedServers lists them under each of their addresses, their host's name, and each domain above that.
func (c Company) guardedServers() map[string][]guardedServer {
	byHost := map[string][]guardedServer{}
	seen := map[string]bool{}
	for _, r := range c.Roles {
		entries := slices.Concat(r.Approve, r.ruledTools())
		for _, s := range r.Servers {
			if seen[s.Name] || !slices.ContainsFunc(entries, s.mayMatch) {
				continue
			}
			seen[s.Name] = true

			target, ok := s.target()
			if !ok {
				continue
			}

			hosts := addrTexts(target.Addrs())
			for name := target.Name; name != ""; _, name, _ = strings.Cut(name, ".") {
				hosts = append(hosts, name)
			}
			for _, host := range hosts {
				byHost[host] = append(byHost[host], guardedServer{s.Name, r.Handle, len(seen), target})
			}
		}
	}

	return byHost
}

func addrTexts(addrs []netip.Addr) (texts []string) {
	for _, a := range addrs {
		texts = append(texts, a.String())
	}
	return texts
}

// bypassRisks returns the servers that r's programs may reach directly, although some role's calls of them are checked.
// Of one host it names only maxServers, or each of many roles could be warned of every other role's server.
func (r Role) bypassRisks(guarded map[string][]guardedServer) (risks []Risk) {
	if r.Network == nil {
		return nil
	}
	allowed, _ := hostlist.Parse(r.Network.Hosts) // readNetwork has checked them

	reached := map[int]guardedServer{}
	for _, entry := range allowed {
		for _, host := range append(addrTexts(entry.Addrs()), entry.Name) {
			named := 0
			for i := 0; i < len(guarded[host]) && named < maxServers; i++ {
				if s := guarded[host][i]; allowed.Allows(s.target) {
					reached[s.place] = s
					named++
				}
			}
		}
	}

	for _, place := range slices.Sorted(maps.Keys(reached)) {
		s := reached[place]
		risks = append(risks, Risk{r.Handle, "network", "the programs of " + r.Handle + " can reach the server " + s.name + " directly, past the rules and approvals of " + s.guard,
			"remove its host from network; a seat's tools work without it"})
	}

	return risks
}

// target returns the host and port of the server's URL.
func (s ToolServer) target() (_ hostlist.Target, ok bool) {
	at, err := url.Parse(s.URL)
	if err != nil {
		return hostlist.Target{}, false
	}
	port := uint16(443)
	if at.Scheme == "http" {
		port = 80
	}
	target, err := hostlist.ParseTarget(at.Host, port)
	return target, err == nil
}
