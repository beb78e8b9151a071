package turn

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
)

// sessionRetry is how long a seat waits for a session that cannot be read.
const sessionRetry = 2 * time.Second

// KeepSessions gives each conversation a session in m, on the seats for which size is above 0. Unless retained, a session
// is stored only for work that pauses. It is stored before the completion of its turn, so no later turn can miss it.
func (w *Worker) KeepSessions(m *session.Manager, terms func(handle string) (size int64, retained bool)) {
	w.Around = append(w.Around, func(ctx context.Context, t *Turn, next func(context.Context) (Reply, error)) (Reply, error) {
		limit, retained := terms(t.Seat)
		if limit == 0 || t.Events[0].Type == events.ReflectionDue || t.Baggage.Scope == events.MixedScope {
			return next(ctx)
		}
		name, lasts := t.sessionName()
		use := session.Use{Seat: t.Seat, Scope: t.Baggage.Scope, Name: name, Epoch: t.Epoch, Turn: t.WorkKey, Mail: t.mail(), Limit: limit}
		if r := t.Recollection; r != nil {
			use.Scope, use.Forgot = r.Scope(), r.Forgot
			use.Continues = func(turns []string) func() string {
				r.Omit(turns)
				return func() string { return recap(r.Episodes()) }
			}
		}
		s := m.Begin(use)
		defer s.Close()
		reply, err := next(session.With(ctx, s))
		if reply.JSON == nil {
			return reply, err
		}
		ctx, cancel := outlast(ctx)
		defer cancel()
		switch resumed := t.Resume != nil; {
		case t.Asked != "", suspends(reply), lasts && (retained || resumed || len(t.OpenJobs) > 0):
			s.Commit(ctx)
		case resumed: // the turn needs the stored session again if its completion is lost
			s.Evict()
		default:
			s.Discard(ctx)
		}
		return reply, err
	})
}

// sessionName names the turn's session. Mail without a conversation has one for its own work alone.
func (t *Turn) sessionName() (name string, lasts bool) {
	began := t.Events[0]
	if t.Resume != nil && len(t.Resume.Events) > 0 {
		began = t.Resume.Events[0]
	}
	return session.Name(began.Conversation, began.ID), began.Conversation != ""
}

// maxRecap is how many exchanges a recap has, as many as a turn's memory.
const maxRecap = 10

// recap returns the last exchanges, for an agent whose memory was chosen without them.
func recap(episodes []events.EpisodeRecorded) string {
	type exchange struct {
		Asked    string `json:"asked"`
		Answered string `json:"answered"`
	}
	last := []exchange{}
	for _, e := range episodes[max(0, len(episodes)-maxRecap):] {
		last = append(last, exchange{e.Asked, e.Answered})
	}
	text, _ := json.Marshal(last) // strings always encode
	return `The last exchanges, oldest first, which count as a part of "memory": ` + string(withoutMentions(text))
}

// suspends reports whether a reply has the form of a suspended turn's.
func suspends(r Reply) bool {
	return bytes.HasPrefix(r.JSON, bytes.TrimSuffix(job.Reply(""), []byte(`"}`)))
}

// settledInSession is settled for an agent that can keep a session. If the turn has one, it is restored, and the
// program gets its folders. Else s is nil.
func (e Exec) settledInSession(ctx context.Context, seat string, layout session.Layout) (_ Exec, s *session.Session, release func(), err error) {
	dir := e.Dir
	e, release, err = e.settled(ctx, seat)
	s = session.From(ctx)
	if s == nil && e.Sessions && layout.Agent == session.Folder.Agent { // as in a reflection; the next run empties that folder
		e.Dir = e.home.Tmp
	}
	if err != nil || s == nil || layout.Agent == "" {
		return e, nil, release, err
	}
	site := session.Site{Layout: layout, Root: filepath.Dir(e.home.Work), Dir: dir, User: e.env.User, Env: e.environ(), Hide: e.env.Hide}
	switch err := s.Open(ctx, site); {
	case errors.Is(err, session.ErrSuperseded):
		return e, nil, release, fmt.Errorf("%s %w: %w: %w", e, errNotStarted, ErrFenced, err)
	case errors.Is(err, session.ErrUnreachable):
		return e, nil, release, errors.Join(&WaitError{Until: time.Now().Add(sessionRetry), Why: err.Error(), Harmless: true}, errNotStarted)
	case err != nil:
		return e, nil, release, fmt.Errorf("%s %w: restore its session: %w", e, errNotStarted, err)
	}
	e.Dir, e.env.Vars = s.Dir(), slices.Concat(e.env.Vars, s.Env())
	if e.confined != nil { // without the seat's working folder, which all conversations would share
		shared := slices.DeleteFunc(slices.Clone(e.confined.Own), func(own string) bool { return own == e.home.Work })
		e.confined.Own = append(shared, s.State(), s.Dir())
	}
	return e, s, release, nil
}

// environ returns the environment of a settled program, as far as it can name its folders and keys.
func (e Exec) environ() []string {
	if e.env.User != nil || e.confined != nil {
		return e.env.Vars
	}
	return append(os.Environ(), e.env.Vars...)
}
