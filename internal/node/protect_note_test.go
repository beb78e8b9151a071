package node_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/node"
)

// These nodes have no folder for clones, so the note is the answer of a real mirror that has started no git.
func TestNoteOnProtectedPathsReachesTheAPI(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		doc := strings.Replace(publishingDoc, "poll: 5s", "protect: [.github, deploy]", 1)
		d := newPlacingDesk(t, doc, func(g *node.Given) { g.ForgeTransport = anyForge{forgetest.NewGitHub(t)} })

		d.graphql(`{ seat(handle: "dev") { load { repositoryNote } } }`, `it is not known whether each path in protect exists: this node has no folder`)
	})
}
