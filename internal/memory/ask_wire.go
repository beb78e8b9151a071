package memory

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

type askSeat struct {
	Handle  string            `json:"handle"`
	Inquiry knowledge.Inquiry `json:"inquiry"`
}

type askSeats struct {
	Handles []string `json:"handles"`
	Skills  bool     `json:"skills,omitempty"` // name them
}

type toldSeats struct {
	Seats map[string]knowledge.Summary `json:"seats"`
}

// toldSeat is a knowledge.Answer on its way between nodes.
type toldSeat struct {
	Holder        events.Incarnation            `json:"holder"`
	Epoch         uint64                        `json:"epoch"`
	UpTo          uint64                        `json:"up_to"`
	Before        *knowledge.BeforeHistoryError `json:"before_history,omitempty"` // instead of an answer
	Rows          []toldRow                     `json:"rows,omitempty"`
	Conversations []knowledge.Conversation      `json:"conversations,omitempty"`
	Works         []knowledge.Work              `json:"works,omitempty"`
	Calls         []knowledge.SeenCall          `json:"calls,omitzero"` // release 0.6.0 needs [] for no calls
	More          bool                          `json:"more,omitempty"`
	Total         int                           `json:"total"`
}

// toldRow is a row with one of its events set.
type toldRow struct {
	ID    events.RowID       `json:"id"`
	Seq   uint64             `json:"seq"`
	At    time.Time          `json:"at"`
	Epoch uint64             `json:"epoch"`
	Why   []string           `json:"why,omitempty"`
	Weak  bool               `json:"weak,omitempty"`
	Met   *knowledge.Contact `json:"met,omitempty"`

	Note      *events.NoteKept        `json:"note,omitempty"`
	Episode   *events.EpisodeRecorded `json:"episode,omitempty"`
	Person    *events.PersonLearned   `json:"person,omitempty"`
	Skill     *events.SkillLearned    `json:"skill,omitempty"`
	Forgotten *events.RowForgotten    `json:"forgotten,omitempty"`
}

func tell(f knowledge.Found) toldRow {
	r := toldRow{ID: f.ID, Seq: f.Seq, At: f.At, Epoch: f.Epoch, Why: f.Why, Weak: f.Weak}
	if f.Met.Person != "" {
		r.Met = &f.Met
	}
	switch e := f.Event.(type) {
	case events.NoteKept:
		r.Note = &e
	case events.EpisodeRecorded:
		r.Episode = &e
	case events.PersonLearned:
		r.Person = &e
	case events.SkillLearned:
		r.Skill = &e
	case events.RowForgotten:
		r.Forgotten = &e
	}
	return r
}

// finding is false for a row of a kind that this build does not know.
func (r toldRow) finding() (f knowledge.Found, known bool) {
	f = knowledge.Found{Row: knowledge.Row{ID: r.ID, Seq: r.Seq, At: r.At, Epoch: r.Epoch}, Why: r.Why, Weak: r.Weak}
	if r.Met != nil {
		f.Met = *r.Met
	}
	switch {
	case r.Note != nil:
		f.Event = *r.Note
	case r.Episode != nil:
		f.Event = *r.Episode
	case r.Person != nil:
		f.Event = *r.Person
	case r.Skill != nil:
		f.Event = *r.Skill
	case r.Forgotten != nil:
		f.Event = *r.Forgotten
	}
	return f, f.Event != nil
}

func (t toldSeat) answer() (knowledge.Answer, error) {
	a := knowledge.Answer{Holder: t.Holder, Epoch: t.Epoch, UpTo: t.UpTo, Conversations: t.Conversations, Works: t.Works, Calls: t.Calls, More: t.More, Total: t.Total}
	if t.Before != nil {
		return a, t.Before
	}
	for _, r := range t.Rows {
		if f, known := r.finding(); known {
			a.Rows = append(a.Rows, f)
		}
	}
	return a, nil
}

func (a *Asker) seatMethod() peer.Method[askSeat, toldSeat] {
	return peer.Method[askSeat, toldSeat]{Name: questionSeat, Bus: a.Bus, Self: a.Self, Handle: a.serveSeat, Shrink: (*toldSeat).halve}
}

func (a *Asker) seatsMethod() peer.Method[askSeats, toldSeats] {
	return peer.Method[askSeats, toldSeats]{Name: questionSeats, Bus: a.Bus, Self: a.Self, Handle: a.summaries}
}

func (a *Asker) serveSeat(ctx context.Context, ask askSeat) (toldSeat, error) {
	answer, err := a.answer(ctx, ask.Handle, ask.Inquiry)
	told := toldSeat{Holder: answer.Holder, Epoch: answer.Epoch, UpTo: answer.UpTo, Conversations: answer.Conversations, Works: answer.Works, Calls: answer.Calls, More: answer.More, Total: answer.Total}
	if err != nil && !errors.As(err, &told.Before) {
		return toldSeat{}, err
	}
	for _, f := range answer.Rows {
		told.Rows = append(told.Rows, tell(f))
	}
	return told, nil
}

// halve ends the page earlier.
func (t *toldSeat) halve() bool {
	if len(t.Rows)+len(t.Conversations)+len(t.Calls) < 2 {
		return false
	}
	t.More = true
	t.Rows, t.Conversations, t.Calls = half(t.Rows), half(t.Conversations), half(t.Calls)
	return true
}

func half[T any](all []T) []T { return all[:len(all)/2] }
