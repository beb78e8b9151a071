package e2e_test

import (
	"strings"
	"testing"
)

const readmePage = "../../README.md"

// followReadme follows the README. The short form ends before the three nodes, which take long to start.
func (r *docsRun) followReadme(blocks []docsBlock) {
	for _, b := range blocks {
		b.text = r.atNode(b.text)
		switch {
		case b.language != "sh":
		case strings.Contains(b.text, "--nodes 3"):
			if testing.Short() {
				return
			}
			r.node.stop()
			r.follow(b)

			// Nobody types so fast that the move is refused for lack of a holder or a target.
			r.ask(docsBlock{line: b.line, text: "tenure node ls", output: "…\nnode-3 …READY…\n…\n"})
			r.ask(docsBlock{line: b.line, text: "tenure seat ls", output: "…\nwriter HELD …\n…\n"})
		case strings.Contains(b.text, "/graphql"):
			r.ask(b)
		default:
			r.follow(b)
		}
	}
}
