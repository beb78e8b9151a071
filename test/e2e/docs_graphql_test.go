package e2e_test

import (
	"os"
	"os/exec"
	"strings"
	"syscall"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

const graphQLPage = "../../docs/howto/graphql.md"

// followGraphQL follows the how-to on GraphQL, with the node and the replay on free ports.
func (r *docsRun) followGraphQL(blocks []docsBlock) {
	const replayOnPage = "127.0.0.1:8440"
	replay := "127.0.0.1:0"

	for _, b := range blocks {
		b.text = strings.ReplaceAll(r.atNode(b.text), replayOnPage, replay)
		switch {
		case b.language != "sh":
		case strings.HasPrefix(b.text, "tenure replay "):
			r.node.stop() // the page says that a replay needs no node
			link := r.launch(strings.Fields(b.text)[1:]).await(docsLimit, `^http://`)
			replay, _, _ = strings.Cut(strings.TrimPrefix(link, "http://"), "/")
		case strings.Contains(b.text, "subscription"):
			r.subscribe(b)
		case b.output != "":
			r.ask(b)
		default:
			r.follow(b)
		}
	}
}

// subscribe starts a block that runs as long as the node, and waits until it has printed what the page shows.
func (r *docsRun) subscribe(b docsBlock) {
	r.t.Helper()
	cmd := exec.Command("bash", "-c", b.text)
	cmd.Dir = r.dir
	cmd.Env = append(os.Environ(), r.env()...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	subscriber := launcher.Run(r.t, cmd, launcher.WholeLog)

	r.awaitShown(b, func() (string, error) {
		lines, _ := subscriber.Log.From(0)

		return strings.Join(lines, "\n"), nil
	})
}
