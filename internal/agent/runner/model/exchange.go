package model

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/chatstyle"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltext"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// Limits of an earlier turn in the history, in bytes.
const (
	maxExchange   = 512 << 10
	maxPastText   = 32 << 10 // of its mail, and of its answer
	maxPastArgs   = 2 << 10
	maxPastResult = 1 << 10
	minPastText   = 256
	episodeFrame  = 200
)

// What stands in the history where the model gave no answer.
const (
	waitingForResult = chatstyle.Paused
	endedUnanswered  = "(This turn ended without an answer.)"
	noAnswer         = "(no answer)"
)

// exchange returns the run as later turns read it: without memory and reasoning, with short results, and with ids of calls
// that every endpoint accepts and no other turn has. It returns nil for a declined run, of which later turns read
// only the episode: its mail or a result would have them declined too.
func (r *modelRun) exchange(reply runner.Reply, err error) *events.ExchangeKept {
	if errors.Is(err, llm.ErrDeclined) {
		return nil
	}
	limit := max(minPastText, min(maxPastText, r.past.limit/5))
	answer := endedUnanswered
	var words struct{ Text string }
	if errors.Is(err, runner.ErrAsked) {
		answer = waitingForResult
	} else if err == nil && json.Unmarshal(reply.JSON, &words) == nil {
		answer = steps.Shorten(words.Text, limit)
	}
	mail, rounds := pastMail(r.req, limit), pastRounds(r.said[r.at+1:], r.req.WorkKey, limit)
	for {
		said := slices.Concat([]llm.ChatMessage{mail}, slices.Concat(rounds...), []llm.ChatMessage{pastAnswer(answer)})
		encoded := encodePast(said)
		if len(rounds) == 0 || len(encoded) <= min(maxExchange, r.past.limit/2) {
			return &events.ExchangeKept{Since: r.past.since, Messages: encoded}
		}
		rounds = rounds[(len(rounds)+1)/2:]
	}
}

// A plainMessage has only what every endpoint knows. Its JSON is that of a ChatMessage, without the cost of keeping more.
type plainMessage llm.ChatMessage

func encodePast(said []llm.ChatMessage) json.RawMessage {
	past := make([]*plainMessage, len(said))
	for i := range said {
		past[i] = (*plainMessage)(&said[i])
	}
	encoded, _ := json.Marshal(past) // strings always encode
	return encoded
}

func decodePast(encoded json.RawMessage) ([]llm.ChatMessage, error) {
	past := make([]plainMessage, 0, 4) // mail, a call, its result and the answer
	err := json.Unmarshal(encoded, &past)
	said := make([]llm.ChatMessage, len(past))
	for i, m := range past {
		said[i] = llm.ChatMessage(m)
	}
	return said, err
}

func pastAnswer(text string) llm.ChatMessage {
	if modeltext.Blank(text) {
		text = noAnswer
	}
	return llm.ChatMessage{Role: llm.Assistant, Content: text}
}

// pastCalls returns the calls of earlier attempts as the history keeps them, with about limit bytes of data. Of a call that may
// also have been for another customer, it keeps only the tool and the outcome, because her erasure would not find the copy.
func pastCalls(req runner.Request, limit int) []tool.Past {
	isOther := func(id string) bool {
		return !slices.ContainsFunc(req.Events, func(e runner.TriggerEvent) bool { return e.ID == id })
	}

	calls := tool.Shown(req.Before)
	for i, c := range calls {
		if slices.ContainsFunc(c.Mail, isOther) {
			calls[i] = tool.Past{Tool: c.Tool, At: c.At, Outcome: c.Outcome}
			continue
		}

		each := max(minPastText, limit/len(calls)/2)
		calls[i].Args = shortJSON(c.Args, min(each, maxPastArgs))
		calls[i].Value = shortJSON(c.Value, min(each, maxPastResult))
		calls[i].Why = steps.Shorten(c.Why, min(each, maxPastResult))
	}

	return calls
}

// pastMail is a turn line with only the mail, and the calls that earlier attempts made for it.
func pastMail(req runner.Request, limit int) llm.ChatMessage {
	mail := slices.Clone(req.WithoutLocations().Events)
	for i, e := range mail {
		mail[i].Data = shortJSON(e.Data, max(minPastText, limit/len(mail)))
	}
	return userLine(struct {
		Type   string                `json:"type"`
		Now    string                `json:"now,omitempty"`
		Events []runner.TriggerEvent `json:"events"`
		Before []tool.Past           `json:"before,omitempty"`
	}{"turn", req.Briefing.Now, mail, pastCalls(withoutApprovedCall(req), limit)})
}

func userLine(v any) llm.ChatMessage {
	line, _ := plainjson.Line(v) // the turn line had the same values
	return llm.ChatMessage{Role: llm.User, Content: string(line)}
}

func shortJSON(value json.RawMessage, limit int) json.RawMessage {
	if len(value) <= limit {
		return value
	}
	return json.RawMessage(editJSON(string(value), func(text string) string { return steps.Shorten(text, limit) }))
}

// pastRounds returns each answer that had calls, with their results.
func pastRounds(said []llm.ChatMessage, workKey string, limit int) (rounds [][]llm.ChatMessage) {
	for at, m := range said {
		if len(m.Calls) == 0 {
			continue
		}
		round := []llm.ChatMessage{{Role: llm.Assistant, Content: steps.Shorten(modeltext.WithoutThoughts(m.Content), min(limit, maxPastArgs))}}
		for i, c := range m.Calls {
			result := steps.Shorten(said[at+1+i].Content, min(limit, maxPastResult))
			if steps.ReadsMemory(c.Function.Name) { // in the history, its result would outlast being forgotten
				result = "(left out here: call it again if you need it)"
			}
			c.ID, c.Type = events.DigestAll(workKey, strconv.Itoa(at+i))[:9], "function" // Mistral takes nine letters and digits
			c.Function.Name = plainName(c.Function.Name)
			c.Function.Arguments = string(shortJSON(json.RawMessage(c.Function.Arguments), min(limit, maxPastArgs)))
			round[0].Calls = append(round[0].Calls, c)
			round = append(round, llm.ChatMessage{Role: llm.Tool, CallID: c.ID, Content: result})
		}
		rounds = append(rounds, round)
	}
	return rounds
}

// plainName keeps a name that a model made up from having every later request of the conversation refused.
func plainName(name string) string {
	plain := strings.Map(func(r rune) rune {
		if r == '-' || r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' {
			return r
		}
		return '_'
	}, name)
	if plain == "" {
		return "_"
	}
	return plain[:min(len(plain), 64)]
}

// fromEpisode renders a turn that has no record: it is older than the record, or that has expired.
func fromEpisode(e events.EpisodeRecorded, limit int) []llm.ChatMessage {
	type text struct {
		Text string `json:"text"`
	}
	type mail struct {
		Time   time.Time `json:"time"`
		Sender string    `json:"sender,omitempty"`
		Data   text      `json:"data"`
	}
	limit = max(minPastText, limit)
	answer := steps.Shorten(e.Answered, limit)
	if e.Outcome != events.OutcomeDone {
		answer = endedUnanswered
	}
	return []llm.ChatMessage{userLine(struct {
		Type   string `json:"type"`
		Events []mail `json:"events"`
	}{"turn", []mail{{e.Began.UTC(), strings.Join(e.People, ", "), text{steps.Shorten(e.Asked, limit)}}}}), pastAnswer(answer)}
}

// leftOut stands for the turns that the history has dropped. It does not count them, so that it stays the same.
func leftOut() []llm.ChatMessage {
	return []llm.ChatMessage{
		{Role: llm.User, Content: `{"type":"notice","text":"Some earlier turns of this conversation are left out here. The tool recall finds them."}` + "\n"},
		{Role: llm.Assistant, Content: "Noted."},
	}
}
