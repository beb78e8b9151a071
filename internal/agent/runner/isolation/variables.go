package isolation

import (
	"net/url"
	"os"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Variables returns what a confined program of the seat gets of the node's user, beside the variables that any program
// gets: where the toolchains are and, unless the role limits its network or is Apart, the package registries.
func (s Seat) Variables() (vars []string) {
	if s.hasUser {
		return nil
	}

	here := thisUser()
	for _, v := range toolchainVariables {
		if paths := here.expand([]string{v.dir, v.proof}); len(paths) > 0 && resolved(paths[1]) != "" {
			vars = append(vars, v.name+"="+paths[0])
		}
	}
	if !s.always && !s.apart {
		vars = append(vars, here.registries()...)
	}

	return vars
}

// ServerVariables is Variables for an MCP server, which has the node's network whatever its role says.
func (s Seat) ServerVariables() []string { return Seat{hasUser: s.hasUser}.Variables() }

// A registry is a variable that names one, and where else the user may have set it.
type registry struct {
	names []string // the first is passed on
	files []string
	line  *lazy.Pattern // of a file; its group is the address
}

var registries = []registry{
	{[]string{"npm_config_registry", "NPM_CONFIG_REGISTRY"}, []string{"~/.npmrc"}, lazy.Regexp(`(?m)^\s*registry\s*=\s*"?([^"\s]+)`)},
	{[]string{"PIP_INDEX_URL"}, []string{"~/.config/pip/pip.conf", "~/.pip/pip.conf"}, lazy.Regexp(`(?m)^\s*index[-_]url\s*[=:]\s*(\S+)`)},
	{[]string{"UV_DEFAULT_INDEX", "UV_INDEX_URL"}, []string{"~/.config/uv/uv.toml"}, lazy.Regexp(`(?m)^\s*index-url\s*=\s*["']([^"']+)`)},
}

// registries returns the variables that name the user's package registries, without user names, passwords and queries.
func (a account) registries() (vars []string) {
	for _, r := range registries {
		if at, err := url.Parse(r.address(a)); err == nil && at.Host != "" {
			vars = append(vars, r.names[0]+"="+(&url.URL{Scheme: at.Scheme, Host: at.Host, Path: at.Path}).String())
		}
	}

	return vars
}

func (r registry) address(a account) string {
	for _, name := range r.names {
		if value := os.Getenv(name); value != "" {
			return strings.TrimSpace(value)
		}
	}
	for _, path := range a.expand(r.files) {
		text, _ := os.ReadFile(path) // most users have none
		if found := r.line.FindStringSubmatch(string(text)); found != nil {
			return found[1]
		}
	}

	return ""
}
