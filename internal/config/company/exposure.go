package company

import (
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// warnOfExposure warns of seats that strangers can reach, through a hook or a channel, and that set no memory scope
// or have no budget. The company's budget counts.
func warnOfExposure(root strictyaml.Place, c Company) {
	hooked := map[string]bool{}
	for _, h := range c.Hooks {
		hooked[h.To] = true
	}
	scoped := map[string]bool{} // by the path of the role; a Role cannot tell `scope: seat` from the default
	root.EachText(func(n strictyaml.Place, _ string) {
		if path, ok := strings.CutSuffix(n.Path(), ".memory.scope"); ok {
			scoped[path] = true
		}
	})
	root.EachText(func(n strictyaml.Place, handle string) {
		path, key, _ := strings.Cut(n.Path(), ".")
		role, _ := c.Role(handle)
		if key != "handle" || !hooked[handle] && !reachable(role) {
			return
		}
		if !scoped[path] {
			n.Warn("strangers can reach "+handle+", and it sets no memory.scope, so it may tell one what another said",
				"write memory: {scope: conversation} or {scope: sender}, or {scope: seat} to share on purpose")
		}
		if len(role.Budget)+len(c.Budget) == 0 {
			n.Warn("strangers can reach "+handle+", and it has no budget, so they decide what it costs", "write one such as budget: {turns: {day: 200}}")
		}
	})
}
