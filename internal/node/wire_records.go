package node

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
)

const tombstoneFor = 3 * time.Second

// wireRecords records the steps of turns, and purges old records.
func (n *Node) wireRecords(memories *memory.Memories) (*steps.Writer, module) {
	reader, stream := n.turnRecords(), n.Store.Stream(events.StreamTurns)
	trimmer := steps.NewTrimmer(&steps.Trimmer{
		Stream: stream, Subjects: reader.Subjects, Log: n.Log,
		Extent: func(ctx context.Context) (steps.Extent, error) {
			i, err := stream.Info(ctx)
			return steps.Extent{First: i.First, Last: i.Last, Bytes: i.Bytes, Now: i.Now}, err
		},
		Limits: func() (time.Duration, int64, bool) {
			c, known := n.roster.Current()
			return c.Retention().Turns, c.Retention().TurnsSize, known
		},
	})
	writer := steps.NewWriter(n.shell, n.Log)
	writer.Hider, writer.Wrote = n.hider, trimmer.Wrote
	records := &turn.Records{Writer: writer, Reader: reader, PersonExchange: model.PersonExchange, Revision: func() (uint64, bool) {
		c, revision := n.roster.InForce()
		return revision, c.Retention().Turns > 0
	}}
	memories.EraseRecord = func(ctx context.Context, handle, workKey string) error {
		epoch := memories.Epoch(handle)
		writer.Sync(ctx)
		unerased := reader.Erase(ctx, handle, workKey)
		// The indexes must hear of it even if time is up: nothing else tells them that a record is gone.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), tombstoneFor)
		defer cancel()
		return errors.Join(unerased, writer.Tombstone(ctx, handle, workKey, n.self, epoch)) // it is refused if the seat has left
	}
	return writer, module{
		loops: []task{writer.Run, trimmer.Run}, worker: workerHooks{records: records}, retain: trimmer.Trim,
		api: func(d *graph.Deps) { d.Records, d.Posts = reader, n.shell },
	}
}

// launchRecords lets holders record the steps of launches.
func (n *Node) launchRecords(writer *steps.Writer) coding.StepDeps {
	return coding.StepDeps{
		Enabled: func() bool { return n.company().Retention().Turns > 0 },
		Copied:  n.turnRecords().Copied,
		Append: func(ctx context.Context, before events.LaunchCopied, e events.LaunchRecorded) error {
			shell := n.shell
			if e.Owner != n.self { // a retirement has borrowed the seat under a name of its own
				shell = commands.New(n.gate.Log(n.Store), n.Store.Subjects(), e.Owner)
			}
			return writer.AppendLaunch(ctx, shell, before, e)
		},
	}
}

// turnRecords reads the records of turns.
func (n *Node) turnRecords() steps.Reader {
	return steps.Reader{
		Stream: n.Store.Stream(events.StreamTurns), Subjects: n.Store.Subjects(),
		Keep: func() time.Duration { return n.company().Retention().Turns },
	}
}
