package graph

import (
	"context"
	"net/http"

	"github.com/99designs/gqlgen/graphql"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// NewKeeping is New with another bound to the bytes of requests under way, and to those of large answers that callers
// have not read.
func NewKeeping(deps Deps, most int) http.Handler {
	a := newAPI(deps)
	a.asked.most, a.unread.most = most, most
	return a.routes()
}

// NewSharing is New with room for so many clients with subscriptions, and for so many subscriptions.
func NewSharing(deps Deps, clients, subscriptions int) http.Handler {
	a := newAPI(deps)
	a.sockets.most, a.subscribers.most = clients, subscriptions
	return a.routes()
}

// NewSpooling is New with so many bytes of disk for an export.
func NewSpooling(deps Deps, most int64) http.Handler {
	a := newAPI(deps)
	a.spoolRoom = func(string) (int64, error) { return most, nil }
	return a.routes()
}

// FlaggedMail returns the mail whose turns a rehearsal of a seat's flagged replies runs.
func FlaggedMail(ctx context.Context, deps Deps, handle string) ([]string, error) {
	return newAPI(deps).resolver.flaggedMail(ctx, handle, "")
}

// FlagsOf returns the flags of a conversation, whatever its mailbox is called.
func FlagsOf(ctx context.Context, deps Deps, handle, key string) ([]*model.Flag, error) {
	return conversationResolver{newAPI(deps).resolver}.Flags(ctx, &model.ConversationStatus{Handle: handle, Conversation: &key})
}

// MarksOf returns the marks of a job, as a person with the access decide reads them.
func MarksOf(ctx context.Context, deps Deps, j job.Record) ([]outcome.Mark, error) {
	return deps.jobReader(identity.OfPerson("ada", identity.Decide), deps.Views.View).Marks(ctx, j)
}

// ApplyError is what the caller of a failed apply is told.
var ApplyError = applyError

// EventCursor is the cursor of the event at a position.
func EventCursor(position uint64) string { return eventCursor(position) }

// NewFailing is New with an API that panics while it prepares an answer.
func NewFailing(deps Deps) http.Handler {
	a := newAPI(deps)
	a.exec.AroundResponses(func(context.Context, graphql.ResponseHandler) *graphql.Response { panic("a fault") })
	return a.routes()
}

// NewBusy is New while others have all places for costly queries, until leave is called.
func NewBusy(deps Deps) (h http.Handler, leave func()) {
	a := newAPI(deps)
	for range maxCostly {
		a.costly.places <- struct{}{}
	}
	return a.routes(), func() {
		for range maxCostly {
			<-a.costly.places
		}
	}
}

// EstateService is the type of Deps.Estate.
type EstateService = estateService

// Rules reports of each field that has a rule, as TYPE.FIELD, whether any narrow caller may use it.
func Rules() map[string]bool {
	open := map[string]bool{}
	for name, r := range rules {
		open[name.object+"."+name.field] = r.reach != ofCompany
	}
	return open
}

// WaitAmongLookers returns what mail waits for, while others have all places for looks.
func WaitAmongLookers(ctx context.Context, deps Deps, handle, id string) string {
	r := newAPI(deps).resolver
	for range maxLooks {
		r.lookers.places <- struct{}{}
	}

	return r.waitOf(ctx, intake.Ref{Handle: handle, ID: id}).For
}

// MaxOlder is how many events a subscriber reads from the log at a time.
const MaxOlder = maxOlder

// Older reads once for a subscriber that has seen nothing, and returns how many events it found and how far it read.
func Older(ctx context.Context, deps Deps, last uint64) (found int, read uint64, err error) {
	edges, read, err := (&subscriber{resolver: newAPI(deps).resolver}).older(ctx, last)
	return len(edges), read, err
}

// ShellWord quotes a name for a shell.
func ShellWord(name string) string { return shellWord(name) }
