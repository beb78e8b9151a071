package model

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// bytesPerToken estimates the tokens of a history. Counts differ by model, and must not move its beginning.
const bytesPerToken = 4

// laggingFor is for how long a replica may lack a turn that is stored.
const laggingFor = time.Minute

// pastTurn is an earlier turn of the conversation.
type pastTurn struct {
	key      string
	ids      []string
	began    time.Time
	knew     uint64
	size     int                     // in bytes
	messages json.RawMessage         // nil if only its episode is left
	episode  *events.EpisodeRecorded // nil if that is in a summary
}

// pastMessages is a history: the earlier turns of a conversation as messages. A nil one is empty.
type pastMessages struct {
	turns [][]llm.ChatMessage // oldest first
	// paused is how many of them came before the work that this turn continues, whose messages the turn has in full.
	paused int
	// If workEnds is not 0, that many of them include the beginning of that work, whose mail then appears twice.
	workEnds int
	since    time.Time // turns that began earlier are left out
	limit    int       // bytes
}

// history reads the conversation's earlier turns. It returns nil if the model is to have none.
func (m Model) history(ctx context.Context, req runner.Request, continues bool) *pastMessages {
	if m.History <= 0 || req.Recollection == nil || len(req.Events) == 0 || req.Events[0].Conversation == "" {
		return nil
	}
	episodes := req.Recollection.Episodes()
	kept := m.exchanges(ctx, req, episodes)
	all, since := pastTurns(episodes, kept, func(key string) bool { return key != req.WorkKey && req.Recollection.Keeps(key) })
	h := &pastMessages{limit: m.History * bytesPerToken, since: since, paused: -1}
	shown := all[window(all, since, h.limit):]
	if len(shown) > 0 && len(shown) < len(all) && shown[0].began.After(since) {
		h.since = shown[0].began
		if req.Recording != nil { // if this fails, the turns that have left the history are only read in vain
			_ = req.Recording.History.DropExchanges(ctx, req.Seat, req.Recollection.Scope(), req.Events[0].Conversation, shown[0].key)
		}
	}
	omitted := []string{req.WorkKey}
	if len(shown) < len(all) || !since.IsZero() {
		// The first turn often says what it is all about. Only its episode stays for good.
		if first := all[:len(all)-len(shown)]; len(first) > 0 && first[0].episode != nil {
			h.turns, omitted = append(h.turns, fromEpisode(*first[0].episode, h.limit/8)), append(omitted, first[0].key)
		}
		h.turns = append(h.turns, leftOut())
	}
	for _, t := range shown {
		omitted = append(omitted, t.key)
	}
	req.Recollection.Omit(omitted)
	ofWork := func(t pastTurn) bool { return continues && hasMail(req.Resume, t.ids) }
	if m.ChatStyle {
		h.addBeforeWork(shown, ofWork)
	} else {
		h.addAroundWork(shown, ofWork)
	}
	return h
}

// addAroundWork adds the turns so that the work which goes on keeps the place where it began.
func (h *pastMessages) addAroundWork(turns []pastTurn, ofWork func(pastTurn) bool) {
	for _, t := range turns {
		if !ofWork(t) {
			h.turns = append(h.turns, t.render(h.limit))
		} else if h.paused < 0 {
			h.paused = len(h.turns)
		}
	}
	if h.paused < 0 {
		h.paused = len(h.turns)
	}
}

// addBeforeWork adds the turns so that the work which goes on comes last, and its call directly precedes the result. A turn
// of that work stays if another has come since, for the requests of that one began with it.
func (h *pastMessages) addBeforeWork(turns []pastTurn, ofWork func(pastTurn) bool) {
	for len(turns) > 0 && ofWork(turns[len(turns)-1]) {
		turns = turns[:len(turns)-1]
	}
	for _, t := range turns {
		h.turns = append(h.turns, t.render(h.limit))
		if h.workEnds == 0 && ofWork(t) {
			h.workEnds = len(h.turns)
		}
	}
	h.paused = len(h.turns)
}

// exchanges returns the conversation's recorded turns. Without them, the history has what the episodes have.
func (m Model) exchanges(ctx context.Context, req runner.Request, episodes []events.EpisodeRecorded) map[string]events.ExchangeKept {
	if req.Recording == nil {
		return nil
	}
	var recent []string
	for _, e := range episodes[max(0, len(episodes)-3):] {
		if time.Since(e.Ended) < laggingFor {
			recent = append(recent, e.Origin.WorkKey)
		}
	}
	kept, err := req.Recording.History.Exchanges(ctx, req.Seat, req.Recollection.Scope(), req.Events[0].Conversation, recent)
	if err != nil && len(episodes) > 0 && ctx.Err() == nil && m.Log != nil {
		m.Log.Warn("turn_history_unread", "seat", req.Seat, "err", err, "do", "nothing: the model reads the shorter form that memory has")
	}
	return kept
}

// hasMail reports whether one of the mails is part of the work so far.
func hasMail(r *runner.Resume, ids []string) bool {
	return slices.ContainsFunc(slices.Concat(r.Events, r.Results), func(e runner.TriggerEvent) bool { return slices.Contains(ids, e.ID) })
}

// pastTurns joins episodes and records, oldest first, and returns where the history last began.
func pastTurns(episodes []events.EpisodeRecorded, kept map[string]events.ExchangeKept, belongs func(workKey string) bool) (all []pastTurn, since time.Time) {
	byKey := map[string]pastTurn{}
	for i, e := range episodes {
		byKey[e.Work()] = pastTurn{key: e.Work(), ids: e.EventIDs, began: e.Began, knew: e.Knew, size: episodeFrame + len(e.Asked) + len(e.Answered), episode: &episodes[i]}
	}
	for key, x := range kept {
		byKey[key] = pastTurn{key: key, ids: x.EventIDs, began: x.Began, knew: x.Knew, size: len(x.Messages), messages: x.Messages, episode: byKey[key].episode}
		if x.Since.After(since) {
			since = x.Since
		}
	}
	for key, t := range byKey {
		if belongs(key) {
			all = append(all, t)
		}
	}
	slices.SortFunc(all, func(a, b pastTurn) int {
		return cmp.Or(a.began.Compare(b.began), cmp.Compare(a.knew, b.knew), cmp.Compare(a.key, b.key))
	})
	return all, since
}

// window returns the index of the first turn of the history. It plays through how the conversation grew: whenever that
// went over the limit, the older half went at once. So the beginning stays the same for many turns, also if no record says
// where it was.
func window(all []pastTurn, since time.Time, limit int) (from int) {
	for from < len(all) && all[from].began.Before(since) {
		from++
	}
	for i, total := from, 0; i < len(all); i++ {
		if total += all[i].size; total <= limit {
			continue
		}
		for ; total > limit/2 && from < i; from++ {
			total -= all[from].size
		}
	}
	return from
}

// render returns the turn's messages. A record that was made under a much higher limit yields to the episode.
func (t pastTurn) render(limit int) []llm.ChatMessage {
	if t.size <= limit || t.episode == nil {
		if said, err := decodePast(t.messages); err == nil {
			return said
		}
	}
	if t.episode == nil {
		return nil
	}
	return fromEpisode(*t.episode, limit/2)
}

// around returns the conversation with the history in it. at is the index of the turn's own first message; what lies
// between that and the task is the work that it continues.
func (h *pastMessages) around(said []llm.ChatMessage, at int) []llm.ChatMessage {
	if h == nil || len(h.turns) == 0 {
		return said
	}
	type parts = [][]llm.ChatMessage
	return slices.Concat(slices.Concat(parts{said[:1]}, h.turns[:h.paused], parts{said[1:at]}, h.turns[h.paused:], parts{said[at:]})...)
}

// halve drops the older half for the rest of the run, if the history is longer than so many bytes.
func (h *pastMessages) halve(longerThan int) bool {
	if h == nil || len(h.turns) == 0 || textSize(slices.Concat(h.turns...)) <= longerThan {
		return false
	}
	n := (len(h.turns) + 1) / 2
	h.turns, h.paused, h.workEnds = h.turns[n:], max(0, h.paused-n), max(0, h.workEnds-n)
	return true
}

// recap returns the last exchanges in words, for the reviewer.
func (h *pastMessages) recap() (text string) {
	const turns, limit = 3, 4 << 10
	if h == nil {
		return ""
	}
	for _, said := range h.turns[max(0, len(h.turns)-turns):] {
		if len(said) > 0 {
			text += "An earlier turn:\n" + abridge(said[0].Content, limit) + "\nIts answer:\n" + abridge(said[len(said)-1].Content, limit) + "\n\n"
		}
	}
	if text != "" {
		text += "This turn:\n"
	}
	return text
}

func textSize(said []llm.ChatMessage) (size int) {
	for _, m := range said {
		size += len(m.Content)
		for _, c := range m.Calls {
			size += len(c.Function.Arguments)
		}
	}
	return size
}
