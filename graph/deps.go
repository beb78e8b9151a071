package graph

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/graph/signin"
	"github.com/seat-tenure/tenure/graph/tokenfiles"
	jobrules "github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/fleet/review"
	"github.com/seat-tenure/tenure/internal/mail/attach"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/flags"
	"github.com/seat-tenure/tenure/internal/mail/idowner"
	"github.com/seat-tenure/tenure/projections"
)

// Deps is what the API needs from its node. It is filled in before the API is served, and only read after that. A field is
// needed unless its comment says otherwise.
type Deps struct {
	Attachments *attach.Store // nil: mail with files is refused

	Node     string             // stable id of this node
	Self     events.Incarnation // this run of it
	LeaseTTL time.Duration      // of the fleet (L7)
	Subjects events.Subjects

	Views       Views
	Leases      Leases
	Company     Company
	Mail        Sender
	Inboxes     Inboxes
	Completions Completions
	Schedules   ScheduleLog // may be nil
	Host        Host
	Readiness   Readiness
	Events      EventSource
	Feed        *Feed // gets each event once the views have it
	Operator    Operator
	Mailboxes   Mailboxes
	Memories    Memories
	Transcripts Transcripts
	Jobs        Jobs          // may be nil
	Usage       usageReader   // nil: usage is not known here
	Estate      estateService // may be nil
	Loads       loadReader    // nil in a replay
	Records     recordReader  // nil in a replay without TURNS
	Posts       postReader    // may be nil
	Previews    previewSource // nil in a replay
	Eraser      eraser        // nil in a replay

	Conversations *conversation.Index // nil: conversations are listed from the views, and their text is not searched
	Canceller     canceller           // nil in a replay
	Blocks        blockList           // nil in a replay
	Flags         *flags.Store        // nil in a replay

	// Duties lists the fleet's duties; nil if no node runs.
	Duties func(context.Context) ([]*model.Duty, error)
	// Ping returns nil if a process of that node answers. It is nil if no node runs.
	Ping func(ctx context.Context, node string) error
	// Rules asks a seat's holder about its rules. It is nil if no node runs.
	Rules func(context.Context, jobrules.Question) (jobrules.Answer, error)
	// Rehearsals returns what asks the present holder of a seat about its rehearsals. It is nil if no node runs.
	Rehearsals func(ctx context.Context, handle string) (askHolder, error)
	// Tokens returns the tokens that are valid now. Every path but /health and /ready asks for
	// one.
	Tokens func() *Tokens
	// Hosts returns the names, beside those of loopback, under which a proxy on this machine may serve the node. It may
	// be nil.
	Hosts func() []string
	// SignedIn returns the person whose session the request shows, with the rights that she has now. It may be nil.
	SignedIn func(*http.Request) (identity.Principal, bool)
	signIn   *signin.Service // see UseSignIn
	// Level returns the fleet's feature level; nil stands for level 1.
	Level func(context.Context) (int, error)
	// Posture returns the config posture of this node. It and Integrations are nil if no node runs.
	Posture      func() string
	Integrations Integrations
	// Backup writes a backup of the fleet; nil if no node runs.
	Backup func(ctx context.Context, w io.Writer, actor string) error
	// ExportSender writes what an erasure of a sender would find; nil if no node runs.
	ExportSender func(ctx context.Context, w io.Writer, sender string) error
	// NextErasure reads the first event of any erasure from that position of FLEET on, or returns events.ErrNotFound.
	// It is nil in a replay, whose file is masked already.
	NextErasure func(ctx context.Context, from uint64) (events.Message, error)
	// NewestCompany reads the company's newest revision from the event log. It is nil if no node runs.
	NewestCompany func(context.Context) (r events.Recorded, found bool, err error)
	// LogServers is nil if no node runs.
	LogServers logServers
	// ReadOnly says why nothing can be changed here; "" if tokens decide.
	ReadOnly string
	// SpoolDir is where exports are collected before they are sent; "" is the
	// system's folder for temporary files.
	SpoolDir string
	// Ended is when the history ended that is shown; zero for a fleet that runs.
	Ended time.Time
	// Now is the wall clock, for people's eyes; nil is the system's.
	Now func() time.Time
	Log *slog.Logger

	// The API must work without any of the following.

	// LastOfFleet reads the newest event on a subject of FLEET, or returns events.ErrNotFound.
	LastOfFleet func(ctx context.Context, subject string) (events.Message, error)
	// NextOfFleet is the same for the oldest event from a position on.
	NextOfFleet func(ctx context.Context, subject string, from uint64) (events.Message, error)
	// NextMail reads the first mail of a seat's inbox from a position on, or returns events.ErrNotFound.
	NextMail func(ctx context.Context, handle string, from uint64) (events.Message, error)
	// Digests tell a repeat of completed mail from other mail with its id.
	Digests idowner.Digests
	// Ledger asks the log's leader for a completion. It is nil in a replay.
	Ledger interface {
		Completed(ctx context.Context, handle, eventID string) (events.TurnCompleted, bool, error)
	}
	// CompareTokens compares this node's file of tokens with those of the live nodes. It is nil if this node has none.
	CompareTokens func(context.Context) (tokenfiles.Comparison, error)
	// LastWrote returns the stamp of the newest event of FLEET that a process wrote, or zero. Only a replay knows it.
	LastWrote func(events.Incarnation) time.Time
	// ReviewCompany says what would follow if actor applied a valid document over a revision, which is 0 for none.
	// It calls beforeWait when it begins to wait for the nodes.
	ReviewCompany func(ctx context.Context, actor string, document []byte, over uint64, beforeWait func()) review.Report
	// Alarms has the fleet's alarms.
	Alarms *alarm.Board
	// SandboxHosts asks the nodes for their slots, unless no role has placed sandboxes.
	SandboxHosts func(context.Context) (hosts []SandboxHost, placed bool, err error)
	// InspectServers has the embedded servers check their files now. It is nil if this node hosts none.
	InspectServers func(context.Context) ([]vitals.Status, error)
	// ViewsChanged returns a channel that is closed at the next change of the views.
	ViewsChanged func() <-chan struct{}
}

// clocked is d with a clock and a level.
func (d Deps) clocked() *Deps {
	if d.Now == nil {
		d.Now = time.Now
	}
	if d.Level == nil {
		d.Level = func(context.Context) (int, error) { return level.Base, nil }
	}
	return &d
}

// present is now, or when the history ended.
func (d *Deps) present() time.Time {
	if !d.Ended.IsZero() {
		return d.Ended
	}
	return d.Now()
}

// Views is the read model.
type Views interface {
	// View runs fn on a snapshot. It returns fn's error, or *NotServedError
	// without having called fn when nothing may be read at all.
	View(ctx context.Context, fn func(projections.Reader) error) error
	// Copy says how good the copy of a stream is now, without asking the broker.
	Copy(st events.Stream) projections.Copy
}

// Leases knows the renewals of leases, which views do not keep.
type Leases interface {
	// Liveness judges the presence of that incarnation, without asking the broker.
	Liveness(owner events.Incarnation) events.Liveness
	// Expires reads from the log's leader when the tenure with that epoch ends
	// without a further renewal, by the store's clock. The zero time means that
	// this tenure is not in force any more.
	Expires(ctx context.Context, lease events.Lease, epoch uint64) (time.Time, error)
}

// Company is the company document in force, and those before it.
type Company interface {
	// Company returns the revision that this node works by, which may not be the newest; found is
	// false while it has none.
	Company() (c company.Company, found bool)
	// HasSeat reports whether an agent has that seat in the newest revision. An error means that it
	// cannot be told now.
	HasSeat(ctx context.Context, handle string) (bool, error)
	// Document reads the document of the revision at that position of FLEET.
	Document(ctx context.Context, position uint64) (string, error)
}

// Sender stores mail.
type Sender interface {
	// Send returns the mail's position in MAIL. events.ErrUnknown: it may have
	// been stored.
	Send(ctx context.Context, m events.Mail) (uint64, error)
}

// Completions waits for work to be done.
type Completions interface {
	// Await returns the completion of that event: at once when it is recorded
	// already, else when it is recorded. It returns the cause of ctx when that
	// ends first, and *NotServedError when it cannot tell.
	Await(ctx context.Context, handle, eventID string) (projections.Completion, error)
}

// Host is the seats of this process.
type Host interface {
	Held() []string
	// Unproven tells how long the teardown of each undead seat has been failing (O3).
	Unproven() map[string]time.Duration
	// Failing returns the processes that lately did not take a seat that was handed to them. They
	// get no seats for a while.
	Failing() map[events.Incarnation]bool
	// Refusals has the nodes that could not run a seat, by handle.
	Refusals() map[string][]placement.Refuser
	// Silent returns the processes that have not renewed for a heartbeat and can still do so.
	Silent() map[events.Incarnation]events.Silence
}

// Readiness says whether this node can do its work.
type Readiness interface {
	// NotReady names what is missing, for people; empty when nothing is.
	NotReady() []string
}

// Bounds describes a stream as its leader sees it.
type Bounds struct {
	CreatedAt time.Time
	First     uint64 // sequence of the first message kept; Last+1 when there is none
	Last      uint64 // sequence of the newest message ever stored, also if it is gone
}

// EventSource reads the streams themselves.
type EventSource interface {
	Bounds(ctx context.Context, st events.Stream) (Bounds, error)
	// GetEach reads the messages at these positions, in their order, without those that the
	// stream does not have.
	GetEach(ctx context.Context, st events.Stream, positions []uint64) ([]events.Message, error)
	// Follow hands over the messages from a position on, in order. caughtUp says
	// that these are all, as far as known; it may come with an empty batch. Follow
	// returns when ctx ends (its cause), when fn returns an error (that error),
	// and when the stream is not the one it was.
	Follow(ctx context.Context, st events.Stream, from uint64, fn func(batch []events.Message, caughtUp bool) error) error
}
