package notify

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/prune"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/links"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// Records keeps each person's record; *commands.Shell does.
type Records interface {
	LastNotices(ctx context.Context, handle string) (_ Record, seq uint64, _ error)
	RecordNotices(ctx context.Context, r Record, last uint64) error
}

// Jobs reads the fleet's jobs, whichever node holds their seats.
type Jobs interface {
	Summaries(ctx context.Context) ([]*job.Summary, error)
	Get(ctx context.Context, handle, id string) (job.Record, error)
	Load(ctx context.Context, j job.Record, v events.JobData) ([]byte, error)
	Said(ctx context.Context, j job.Record, m events.JobMessage) (events.Mail, error)
}

// An Explainer tells a person what she should know before she decides a job; *jobinfo.Reader does.
type Explainer interface {
	Marks(ctx context.Context, j job.Record) ([]outcome.Mark, error)
	Background(ctx context.Context, j job.Record) (job.Background, error)
	SoFar(ctx context.Context, j job.Record) job.SoFar
}

// Service is a node's part in notices about jobs.
type Service struct {
	*Sender
	Records Records
	Jobs    Jobs
	// Explainer returns what reads jobs as the person may see them. It serves one message or page.
	Explainer func(person string) Explainer
	// Decide takes a decision to the holder of its job's seat.
	Decide func(context.Context, job.Decision) error
	// Sends reports whether this node sends the notices of a seat: it holds the seat, or is its StandIn.
	Sends func(handle string) bool
	// Current reports whether this node has the newest company, which says who may decide.
	Current func() bool
	Log     *slog.Logger

	edits sync.Map // by courier, the context.CancelFunc of its edit under way
}

const maxConflicts = 20

// update stores what change makes of a person's record, and returns it. change gets a copy, perhaps several times.
func (s *Service) update(ctx context.Context, person string, change func(Record) Record) (next Record, err error) {
	err = events.RetryOnConflict(maxConflicts, func() error {
		old, seq, err := s.Records.LastNotices(ctx, person)
		if err != nil {
			next = old
			return err
		}
		if next = change(clone(old)); reflect.DeepEqual(next, old) {
			next = old
			return nil
		}
		return s.Records.RecordNotices(ctx, next, seq)
	})
	return next, err
}

func utcNow() time.Time { return time.Now().UTC() }

// Screen returns data without the links in it, once they are revoked.
func (s *Service) Screen(ctx context.Context, data []byte) ([]byte, error) {
	data, found := links.Strip(data)
	if found == nil {
		return data, nil
	}
	names, starts := map[string]bool{}, map[string]bool{}
	for _, t := range found {
		names[t.Name()], starts[t.Person()] = true, true
	}
	for _, role := range s.Company().Roles {
		if role.Kind != company.Human || !starts[links.PersonOf(role.Handle)] {
			continue
		}
		revoked := false
		_, err := s.update(ctx, role.Handle, func(r Record) Record {
			next := Revoke(r, names, utcNow())
			revoked = !reflect.DeepEqual(next, r)
			return next
		})
		if err != nil {
			return nil, fmt.Errorf("revoke a link that came in: %w", err)
		}
		if revoked {
			s.Log.Info("notice_link_revoked", "person", role.Handle)
		}
	}
	return data, nil
}

// ScreenMail is Screen for all that a sender writes into mail. Files are screened as they are stored.
func (s *Service) ScreenMail(ctx context.Context, m *events.Mail) (err error) {
	for _, text := range []*string{&m.SenderName, &m.Conversation, &m.Baggage.ReplyTo} {
		screened, err := s.Screen(ctx, []byte(*text))
		if err != nil {
			return err
		}
		*text = string(screened)
	}
	m.Data, err = s.Screen(ctx, m.Data)
	return err
}

var errOutdated = errors.New("this node cannot apply the newest revision of the company")

// decide records a person's decision about a wait, unless that is over or not hers. After a nil error, the job's record
// tells what came of it.
func (s *Service) decide(ctx context.Context, person string, w events.NoticeJob, verb job.Verb, text string) error {
	if !s.Current() {
		return errOutdated
	}
	j, err := s.record(ctx, w)
	if err != nil || outcomeOf(s.Company(), person, w, j) != "" {
		return err
	}
	d := job.Decision{ID: w.Job, Verb: verb, Launch: w.Launch, By: person, Named: true}
	screened, err := s.Screen(ctx, []byte(text))
	if err != nil {
		return err
	}
	if verb == job.Answer {
		d.Text = string(screened)
	} else {
		d.Reason = string(screened)
	}
	if err = s.Decide(ctx, d); errcode.Is(err, errcode.AlreadyDecided, errcode.WrongState, errcode.UnknownJob) {
		return nil
	}
	return err
}

var verbs = map[string]job.Verb{channel.VerbApprove: job.Approve, channel.VerbDeny: job.Deny, channel.VerbAnswer: job.Answer}

// Press carries out the press of a button. It does nothing unless the message was sent to the person who pressed it.
// After an error she should press again.
func (s *Service) Press(ctx context.Context, p channel.Press) error {
	person, known := s.Company().HumanOf(p.Sender)
	var r Record
	if known {
		var err error
		if r, _, err = s.Records.LastNotices(ctx, person); err != nil {
			return err
		}
	}
	id, number, _ := strings.Cut(p.Ref, "/")
	i := indexOf(r, id)
	k, err := strconv.Atoi(number)
	if i < 0 || err != nil || r.Notices[i].From != p.Seat || r.Notices[i].Via != company.ViaSlack || k < 0 || k >= len(r.Notices[i].Jobs) {
		s.Log.Warn("notice_press_ignored", "seat", p.Seat, "sender", events.RowKey(p.Sender), "person", person)
		return nil
	}
	n := r.Notices[i]
	if verb, decides := verbs[p.Verb]; decides {
		err = s.decide(ctx, person, n.Jobs[k], verb, p.Text)
	} else if p.Verb == verbShow {
		_, err = s.update(ctx, person, func(r Record) Record { return again(r, n, n.Jobs[k:k+1], utcNow()) })
	}
	return err
}

// Prune removes all but the newest record of each person.
func Prune(ctx context.Context, fleet prune.Stream, subjects events.Subjects) error {
	return prune.Old(ctx, fleet, prune.Rule{Filter: subjects.Notices("*"), Keep: 1})
}
