package node

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/mail/attach"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/projections"
)

// blobs returns the fleet's store for attachments and sessions.
func (n *Node) blobs() *blob.Store {
	return &blob.Store{Broker: n.Store, Gate: n.gate.Pass, Limit: func() int64 { return n.company().Retention().FilesSize }}
}

// wireAttachments takes files with mail, gives them to turns, and removes them once they have expired.
func (n *Node) wireAttachments(memories *memory.Memories, allowances allowances, notices *notify.Service) (*attach.Store, module) {
	files := &attach.Store{Blobs: n.blobs(), Allowance: allowances.check, Screen: notices.Screen}
	memories.ForgotTurn = append(memories.ForgotTurn, func(ctx context.Context, e events.EpisodeRecorded) {
		_ = files.Remove(ctx, e.Handle, e.EventIDs...) // else they expire
	})
	return files, module{
		worker: workerHooks{files: files.Read},
		api:    func(d *graph.Deps) { d.Attachments = files },
		retain: func(ctx context.Context) error {
			removed, err := files.Expire(ctx, n.company().Retention().Turns, n.openMail)
			if removed > 0 {
				n.Log.Info("attachments_expired", "mails", removed)
			}
			return err
		},
	}
}

// openMail returns the ids of a seat's mail that may yet get a turn. Mail moves from the inbox to the parked and
// to jobs, and back again. So each place is also read after those that mail may have come from.
func (n *Node) openMail(ctx context.Context, handle string) (map[string]bool, error) {
	ids := map[string]bool{}
	if err := errors.Join(n.parkedMail(handle, ids), n.waitingMail(ctx, handle, ids), n.parkedMail(handle, ids)); err != nil {
		return nil, err
	}
	files, err := jobstore.Reader{Store: n.Store}.Attachments(ctx, handle)
	for _, f := range files {
		ids[f.Mail] = true
	}
	return ids, errors.Join(err, n.waitingMail(ctx, handle, ids))
}

func (n *Node) parkedMail(handle string, ids map[string]bool) error {
	const pageSize = 256
	return n.view(func(r projections.Reader) error {
		for before := uint64(0); ; {
			page, err := r.Parked(handle, true, before, pageSize)
			for _, p := range page.Items {
				if before = p.Position; p.Decided == nil || p.Decided.How == projections.DecidedReplaying {
					ids[p.EventID] = true
				}
			}
			if err != nil || !page.More {
				return err
			}
		}
	})
}

func (n *Node) waitingMail(ctx context.Context, handle string, ids map[string]bool) error {
	cursor, _, err := newInboxReader(n).Cursor(ctx, handle)
	note := func(from uint64) (seq uint64) {
		var m events.Message
		if err == nil {
			m, err = n.mail.Next(ctx, handle, events.Inbox, from)
		}
		ids[m.Header.Get(events.HeaderID)] = true
		return m.Seq
	}
	for _, open := range cursor.Open {
		note(open.Seq)
	}
	for seq := cursor.Read; err == nil; {
		seq = note(seq + 1)
	}
	if errors.Is(err, events.ErrNotFound) { // nothing follows
		return nil
	}
	return err
}
