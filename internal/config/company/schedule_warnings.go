package company

import "github.com/seat-tenure/tenure/internal/config/strictyaml"

// warnOfDiscardedWork warns of schedules whose changes to a repository can go nowhere. c was read from root.
func warnOfDiscardedWork(root strictyaml.Place, c Company) {
	for _, n := range placesAt(root, "roles", "*") {
		for _, handle := range placesAt(n, "handle") {
			name, _ := handle.Text()
			role, _ := c.Role(name)
			if repo := role.repository(); repo == nil || repo.Propose || len(role.Schedules) == 0 {
				continue
			}

			for _, schedules := range placesAt(n, "schedules") {
				schedules.Warn("whatever these runs change in the repository is discarded, because only an issue's work is pushed",
					"write propose: true in repository to get a pull request, unless the schedules only report")
			}
		}
	}
}
