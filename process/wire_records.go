package process

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/fleet/level"
	"github.com/seat-tenure/tenure/internal/work/steps"
	"github.com/seat-tenure/tenure/secret"
	"github.com/seat-tenure/tenure/turn"
)

// wireRecords records the steps of turns, and purges old records.
func (n *Node) wireRecords(worker *turn.Worker) module {
	reader, stream := n.turnRecords(), n.Store.Stream(events.StreamTurns)
	trimmer := steps.NewTrimmer(&steps.Trimmer{
		Stream: stream, Subjects: reader.Subjects, Log: n.Log,
		Extent: func(ctx context.Context) (steps.Extent, error) {
			i, err := stream.Info(ctx)
			return steps.Extent{First: i.First, Last: i.Last, Bytes: i.Bytes, Now: i.Now}, err
		},
		Limits: func() (time.Duration, int64, bool) {
			c, known := n.roster.Current()
			return c.Retention().Turns, c.Retention().TurnsSize, known && n.shell.Level() >= level.Three
		},
	})
	writer := steps.NewWriter(n.shell, n.Log)
	writer.Hider, writer.Wrote = n.hider, trimmer.Wrote
	worker.Records = &turn.Records{Writer: writer, Reader: reader, Revision: func() (uint64, bool) {
		c, revision := n.roster.InForce()
		return revision, c.Retention().Turns > 0 && n.shell.Level() >= level.Three
	}}
	n.memories.EraseRecord = func(ctx context.Context, handle, workKey string) error {
		if n.shell.Level() < level.Three {
			return nil
		}
		writer.Sync(ctx)
		return reader.Erase(ctx, handle, workKey)
	}
	return module{loops: []task{writer.Run, trimmer.Run}, retain: trimmer.Trim, api: func(d *graph.Deps) { d.Records, d.Posts = reader, n.shell }}
}

// turnRecords reads the records of turns.
func (n *Node) turnRecords() steps.Reader {
	return steps.Reader{
		Stream: n.Store.Stream(events.StreamTurns), Subjects: n.Store.Subjects(),
		Keep: func() time.Duration { return n.company().Retention().Turns },
	}
}

// secret reads one of the node's secrets, and notes it for hider.
func (n *Node) secret(ctx context.Context, name string) (string, error) {
	value, err := n.Secrets.Get(ctx, name)
	n.seenSecrets.Add(value)
	return value, err
}

// hider returns what removes from a text all secrets that this node has read, or nil if it has read none.
func (n *Node) hider() func(string) string { return n.knownSecrets().Hider() }

// secretValues lists those secrets.
func (n *Node) secretValues() []string { return n.knownSecrets().Values() }

func (n *Node) knownSecrets() *secret.Seen {
	if n.Chat != nil && n.Chat.Key != nil {
		n.seenSecrets.Add(n.Chat.Key())
	}
	return &n.seenSecrets
}
