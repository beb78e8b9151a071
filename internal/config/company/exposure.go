package company

import (
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// warnOfExposure warns of seats that strangers can reach, through a hook or a channel, and that have no budget. The
// company's budget counts.
func warnOfExposure(root strictyaml.Place, c Company) {
	hooked := map[string]bool{}
	for _, h := range c.Hooks {
		hooked[h.To] = true
	}
	root.EachText(func(n strictyaml.Place, handle string) {
		_, key, _ := strings.Cut(n.Path(), ".")
		role, _ := c.Role(handle)
		if key != "handle" || !hooked[handle] && !reachable(role) {
			return
		}
		if len(role.Budget)+len(c.Budget) == 0 {
			n.Warn("strangers can reach "+handle+", and it has no budget, so they decide what it costs", "write one such as budget: {turns: {day: 200}}")
		}
	})
}
