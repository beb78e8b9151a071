package node

import (
	"context"
	"io"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/history/erase/dossier"
	"github.com/seat-tenure/tenure/internal/history/erase/eraser"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
)

// exportSender returns what implements graph.Deps.ExportSender.
func (n *Node) exportSender(e *eraser.Eraser, chats *webchat.Store) func(context.Context, io.Writer, string) error {
	jobs := jobstore.Reader{Store: n.Store}
	stores := dossier.Stores{
		Subjects: n.Store.Subjects(), JobValue: jobs.Load, Said: jobs.Said, Files: n.blobs().Each,
		Messages: func(ctx context.Context, st events.Stream, positions []uint64) ([]events.Message, error) {
			return n.Store.Stream(st).GetEach(ctx, positions...)
		},
		Chat: func(ctx context.Context, sender string, each func(string, time.Time, any) error) error {
			v, isVisitor := webchat.ParseVisitor(sender)
			if !isVisitor {
				return nil
			}
			_, err := chats.Read(ctx, v, 0, func(entry webchat.Entry) error { return each(v.Seat, entry.At, entry) })
			return err
		},
	}
	return func(ctx context.Context, w io.Writer, sender string) error {
		c := n.company()
		found, err := e.Find(ctx, sender, func(handle string) bool { _, known := c.Role(handle); return known })
		if err != nil {
			return err
		}
		return dossier.Write(ctx, w, stores, found, time.Now())
	}
}
