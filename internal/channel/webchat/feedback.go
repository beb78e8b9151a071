package webchat

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/config/texts"
	"github.com/seat-tenure/tenure/internal/mail/flags"
)

const (
	maxFeedback = 1 << 10 // bytes of a request
	maxMarks    = 100     // how often a visitor can set, change or take back a mark on one day
)

// feedback is a visitor's mark on an entry of her transcript. An empty mark takes the earlier one back.
type feedback struct {
	id   string
	mark flags.Kind
}

func parseFeedback(body io.Reader) (feedback, bool) {
	var asked struct {
		ID   string      `json:"id"`
		Mark *flags.Kind `json:"mark"` // a misspelled key must not take a mark back
	}
	if json.NewDecoder(io.LimitReader(body, maxFeedback)).Decode(&asked) != nil || asked.Mark == nil {
		return feedback{}, false
	}
	return feedback{asked.ID, *asked.Mark}, idPattern.MatchString(asked.ID) && slices.Contains([]flags.Kind{flags.Good, flags.Bad, ""}, *asked.Mark)
}

func notMarkable() *refusal {
	return misused(http.StatusNotFound, "This conversation has no reply with that id that can be marked.")
}

// receiveFeedback sets or removes the visitor's mark on one of the agent's replies.
func (s *Server) receiveFeedback(r *request) *refusal {
	who, refused := s.authenticate(r)
	if refused != nil {
		return refused
	}
	f, ok := parseFeedback(r.Body)
	if !ok {
		return misused(http.StatusBadRequest, `Send {"id":"…","mark":"good"} with the id of a reply. The mark is "good", "bad", or "" to take it back.`)
	}
	switch blocked, err := s.blocked(r, who.Visitor); {
	case err != nil:
		return unavailable(err)
	case !blocked: // a blocked visitor is not told, as with her messages
		refused = s.mark(r, who.Visitor, f)
	}
	if refused != nil {
		return refused
	}
	r.status = http.StatusNoContent
	r.w.WriteHeader(r.status)
	return nil
}

func (s *Server) mark(r *request, v Visitor, f feedback) *refusal {
	ctx, cancel := context.WithTimeout(r.Context(), storeTimeout)
	defer cancel()
	mail, err := s.answered(ctx, v, f.id)
	if err != nil {
		return unavailable(err)
	}
	if mail == "" {
		return notMarkable()
	}
	marks, err := s.marks(ctx, v)
	if err != nil {
		return unavailable(err)
	}
	if marks[mail] == f.mark { // a repeat is not counted
		return nil
	}
	limit := []quota{{key: "marks", counter: "marks-" + v.digest(), messages: maxMarks}}
	err = s.deps.Store.charge(ctx, v.Seat, limit, time.Now().In(r.company.Location()), count{Messages: 1})
	if errors.As(err, new(limitError)) {
		return &refusal{status: http.StatusTooManyRequests, text: texts.TooFast, cause: errors.New("the visitor has changed too many marks today")}
	}
	if err == nil {
		err = s.storeMark(ctx, v, mail, f)
	}
	switch {
	case errors.Is(err, flags.ErrNoReply):
		return notMarkable()
	case err != nil:
		return unavailable(err)
	}
	return nil
}

func (s *Server) storeMark(ctx context.Context, v Visitor, mail string, f feedback) error {
	reply := flags.Reply{Seat: v.Seat, Conversation: v.String(), Mail: mail}
	if f.mark == "" {
		return s.deps.Flags.RemoveMark(ctx, reply)
	}
	flag := flags.Flag{Reply: reply, Kind: f.mark, At: time.Now().UTC(), Senders: []string{v.String()}}
	return s.deps.Flags.Set(ctx, flag, func(ctx context.Context) (bool, error) {
		found, _, err := s.deps.Store.find(ctx, v, FromAgent, f.id)
		return found, err
	})
}

// answered returns the mail that an entry of the visitor's transcript answers, or "" if that is no reply of the agent.
func (s *Server) answered(ctx context.Context, v Visitor, id string) (mail string, _ error) {
	_, err := s.deps.Store.Read(ctx, v, 0, func(e Entry) error {
		if e.From == FromAgent && e.ID == id { // the visitor chooses the ids of her own entries
			mail = e.Answers
		}
		return nil
	})
	return mail, err
}

// marks returns the visitor's marks by the mail that each reply answers. It leaves out the operators' notes.
func (s *Server) marks(ctx context.Context, v Visitor) (map[string]flags.Kind, error) {
	all, err := s.deps.Flags.OfConversation(ctx, v.Seat, v.String(), "")
	marks := map[string]flags.Kind{}
	for _, f := range all {
		if f.Kind != flags.Noted {
			marks[f.Mail] = f.Kind
		}
	}
	return marks, err
}

// sentEntry is an entry as the visitor's browser gets it.
type sentEntry struct {
	Entry
	Markable bool       `json:"markable,omitempty"`
	Mark     flags.Kind `json:"mark,omitempty"`
}

func (c *chat) sent(e Entry) sentEntry {
	out := sentEntry{Entry: e.in(c.words)}
	if e.Answers != "" {
		out.Markable, out.Mark = true, c.marked[e.Answers]
	}
	out.Answers = "" // it may name a job or a colleague's answer
	return out
}
