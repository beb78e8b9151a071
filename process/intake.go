package process

import (
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/work/intake"
	"github.com/seat-tenure/tenure/internal/work/live"
)

// newIntake returns a way in for mail that somebody waits for, as a channel needs it.
func (n *Node) newIntake(previews *live.Hub) *intake.Intake {
	a := answers{n}
	return graph.Intake(graph.Deps{Self: n.self, Subjects: n.Store.Subjects(), Company: a, Mail: n.shell, Completions: a, Events: a, Jobs: jobAccess{jobReader: n.newJobReader()}, Previews: previews, Views: a, Inboxes: newInboxReader(n)})
}
