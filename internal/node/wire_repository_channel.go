package node

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/repository"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/history/erase/blocklist"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/node/admin"
)

// wireRepositoryChannel reads the repositories of the seats that this node holds, and posts their comments and pull requests.
// Its module must come after the memory's, so that a poller ends before its seat's jobs are unloaded.
func (n *Node) wireRepositoryChannel(
	secrets secretReader, channels *channel.Router, memories *memory.Memories, blocks *blocklist.List, report health.Reporter,
) (coding.Issues, *repository.Pollers, module) {
	forges := &forge.Clients{Secret: secrets, Transport: n.ForgeTransport}
	channels.Add(&repository.Channel{Forges: forges, Company: n.company, Job: n.storedJob})

	pollers := &repository.Pollers{
		Forges: forges, Company: n.company, Send: n.shell.Send, Fence: channels.Fence, Source: string(n.self), Log: n.Log, Health: report,
		Revisions: scheduledFleet{n}, LostUntil: broker.RestorationOf(n.Store).LostUntil,
		EndQuestion: func(ctx context.Context, handle string, epoch uint64, key string) error {
			return channels.EndQuestion(ctx, handle, epoch, key) // wireJobs sets it later
		},
		CallOff: func(ctx context.Context, epoch uint64, seen events.JobRecorded, why string) error {
			return channels.CallOff(ctx, epoch, seen, why) // likewise
		},
		Post: channels.Post,
		Records: repository.Records{
			Subjects: n.Store.Subjects(), Mail: n.Store.Stream(events.StreamMail), Dead: n.Store.Stream(events.StreamDead),
			Jobs: memories.Jobs, Completed: n.shell.Completed, Blocked: blocks.Has,
			Erased: func(handle, id string) (bool, error) { return channels.MailErased(handle, id) }, // wireErasure sets it later
		},
	}
	issues := &repository.Issues{Forges: forges, Router: channels, Records: pollers.Records, Company: n.company}
	issues.Load = jobstore.Reader{Store: n.Store}.Load

	return issues, pollers, module{
		parts: []component.Part{pollers}, revised: pollers.Applied, channelErrors: pollers.Unread,
		operator: func(d *admin.Deps) { d.RepositoryNote = pollers.Note },
	}
}

func (n *Node) storedJob(ctx context.Context, handle, id string) (events.JobRecorded, error) {
	j, err := jobstore.Reader{Store: n.Store}.Get(ctx, handle, id)
	if errcode.Is(err, errcode.UnknownJob) {
		return events.JobRecorded{}, events.ErrNotFound
	}

	return j, err
}
