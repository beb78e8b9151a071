package program

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
)

// sessionRetry is how long a seat waits for a session that cannot be read.
const sessionRetry = 2 * time.Second

// Sessions gives each conversation a session in Manager.
type Sessions struct {
	Manager *session.Manager
	// Terms returns how large a seat's sessions may be; 0 if it has none. Unless retained, a session is stored only for
	// work that pauses.
	Terms func(handle string) (size int64, retained bool)
}

// Begin implements turn.Sessions.
func (m Sessions) Begin(ctx context.Context, req runner.Request) (context.Context, runner.Session) {
	limit, retained := m.Terms(req.Seat)
	if limit == 0 || req.Events[0].Type == events.ReflectionDue || req.Baggage.Scope == events.MixedScope {
		return ctx, nil
	}

	name, lasts := sessionName(req)
	use := session.Use{Seat: req.Seat, Scope: req.Baggage.Scope, Name: name, Epoch: req.Epoch, Turn: req.WorkKey, Limit: limit}
	for _, e := range req.Events {
		use.Mail = append(use.Mail, e.ID)
	}
	if r := req.Recollection; r != nil {
		use.Scope = r.Scope()
		use.Forgot = r.Forgot
		use.Continues = func(turns []string) func() string {
			r.Omit(turns)
			return func() string { return recap(r.Episodes()) }
		}
	}

	s := turnSession{Session: m.Manager.Begin(use), resumed: req.Resume != nil}
	s.needed = lasts && (retained || s.resumed || len(req.OpenJobs) > 0)

	return session.With(ctx, s.Session), s
}

// turnSession is the session of one turn.
type turnSession struct {
	*session.Session
	resumed bool // the turn continues work that had paused
	needed  bool // by later turns of the conversation, even if this one does not pause
}

// End implements runner.Session.
func (s turnSession) End(ctx context.Context, paused bool) {
	switch {
	case paused, s.needed:
		s.Commit(ctx)
	case s.resumed: // the turn needs the stored session again if its completion is lost
		s.Evict()
	default:
		s.Discard(ctx)
	}
}

// sessionName names the turn's session. Mail without a conversation has one for its own work alone.
func sessionName(req runner.Request) (name string, lasts bool) {
	began := req.Events[0]
	if req.Resume != nil && len(req.Resume.Events) > 0 {
		began = req.Resume.Events[0]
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

// settledInSession is settled for an agent that can keep a session. If the turn has one, it is restored, and the
// program gets its folders. Else s is nil. A known agent always gets a state folder that is not its usual one, where it
// would keep each chat for other turns to find, and beyond an erasure.
func (e Exec) settledInSession(ctx context.Context, req runner.Request, layout session.Layout, agent []string) (_ Exec, s *session.Session, release func(), err error) {
	e, s, free, err := e.withState(ctx, req, layout, agent)
	if err != nil || !e.isolated || e.agent.Layout.Var == "" {
		return e, s, free, err
	}

	state := session.ScratchState(e.home.Tmp)
	if s != nil && layout.Var != "" {
		state = s.State()
	}
	loan, vars := e.Isolation.Lend(e.agent, state, e.env.User)
	stop, err := loan.Watch()
	if err != nil {
		return e, nil, free, &StartError{e.String(), fmt.Errorf("lend it the login: %w", err)}
	}
	e.env.Vars = slices.Concat(e.env.Vars, vars)

	return e, s, func() {
		if err := stop(); err != nil {
			e.wrote(req)(err.Error(), false)
		}
		free()
	}, nil
}

// withState is settledInSession without the loan of the login.
func (e Exec) withState(ctx context.Context, req runner.Request, layout session.Layout, agent []string) (_ Exec, s *session.Session, release func(), err error) {
	dir := e.Dir
	if e, release, err = e.settled(ctx, req, agent); err != nil {
		return e, nil, release, err
	}

	if layout.Agent != "" {
		s = session.From(ctx)
	}
	if known := e.agent.Layout; known.Var != "" && (s == nil || layout.Var == "") {
		vars, err := known.Scratch(e.home.Tmp, e.agent.Usual, e.env.User)
		if err != nil {
			return e, nil, release, &StartError{e.String(), err}
		}
		e.env.Vars = slices.Concat(e.env.Vars, vars)
	}
	if s == nil {
		if e.Sessions && layout.Agent == session.Folder.Agent { // as in a reflection
			e.Dir = e.home.Tmp
		}

		return e, nil, release, nil
	}

	site := session.Site{Layout: layout, Root: e.Folder.Root(e.env.User), Dir: dir, User: e.env.User, Env: e.environ(), Hide: e.env.Hide}
	switch err := s.Open(ctx, site); {
	case errors.Is(err, session.ErrSuperseded):
		return e, nil, release, fmt.Errorf("%s %w: %w: %w", e, runner.ErrNotStarted, runner.ErrFenced, err)
	case errors.Is(err, session.ErrUnreachable):
		return e, nil, release, errors.Join(&runner.WaitError{Until: time.Now().Add(sessionRetry), Why: err.Error(), Harmless: true}, runner.ErrNotStarted)
	case err != nil:
		return e, nil, release, fmt.Errorf("%s %w: restore its session: %w", e, runner.ErrNotStarted, err)
	}
	e.Dir = s.Dir()
	e.env.Vars = slices.Concat(e.env.Vars, s.Env())
	home := e.home.Home
	if req.Scope != "" && home != "" { // an agent that is not known keeps its session there
		home = s.Home()
		e.Isolation.LinkShown(home)
		e.env.Vars[slices.Index(e.env.Vars, "HOME="+e.home.Home)] = "HOME=" + home
	}
	e.own = []string{e.home.Tmp, home, s.State(), s.Dir()}

	return e, s, release, nil
}

// environ returns the environment of a settled program, as far as it can name its usual folders and its keys.
func (e Exec) environ() []string {
	switch {
	case e.agent.Usual != nil:
		return e.agent.Usual
	case e.env.User != nil || e.isolated:
		return e.env.Vars
	}
	return append(os.Environ(), e.env.Vars...)
}
