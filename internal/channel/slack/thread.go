package slack

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

const (
	threadTimeout     = 10 * time.Second
	directHistory     = 7 * 24 * time.Hour // of direct messages outside threads
	maxThreadMessages = 50
	maxThreadBytes    = 32 << 10 // as JSON
)

// Thread is what a turn sees of the thread that woke it.
type Thread struct {
	Messages []ThreadMessage `json:"messages"` // oldest first
	Dropped  int             `json:"dropped"`  // older messages that did not fit

	waking    Address
	lastReply string // the timestamp of the seat's newest reply
}

// ThreadMessage is one message of a thread.
type ThreadMessage struct {
	TS     string   `json:"ts"`
	Sender string   `json:"sender"`
	Text   string   `json:"text"`
	Own    bool     `json:"own"`
	Files  []string `json:"files,omitempty"` // their names
}

// Thread reads a thread, or the recent direct messages, for the turn that the message at wakingTS woke.
func (w *WebAPI) Thread(ctx context.Context, tokenName string, at Address, wakingTS string) (*Thread, error) {
	ctx, cancel := context.WithTimeout(ctx, threadTimeout)
	defer cancel()
	b, err := w.bot(ctx, tokenName)
	if err != nil {
		return nil, err
	}
	t := &Thread{Messages: []ThreadMessage{}, waking: Address{at.Channel, wakingTS}}
	seen := map[string]bool{} // each page repeats the thread's first message
	woken, _ := strconv.ParseFloat(wakingTS, 64)
	err = b.read(ctx, at, time.Unix(int64(woken), 0).Add(-directHistory), func(m object, own bool) {
		if ts := m.text("ts"); !seen[ts] {
			seen[ts] = true
			t.add(m, own)
		}
	})
	if err != nil {
		return nil, err
	}
	for len(hook.Marshal(t)) > maxThreadBytes {
		t.dropOldest()
	}
	return t, nil
}

func (t *Thread) add(m object, own bool) {
	if _, kind := postOf(m); own && kind == channel.KindDirect {
		return // a notice tells of other conversations
	}
	shown := ThreadMessage{TS: m.text("ts"), Sender: "slack:" + cmp.Or(m.text("user"), m.text("bot_id")), Text: links.Without(words(m)), Own: own}
	for _, f := range m.list("files") {
		shown.Files = append(shown.Files, fileName(f))
	}
	if !own && compareTS(shown.TS, t.waking.TS) > 0 {
		return // it gets a turn of its own, if it is for the seat
	}
	if _, kind := postOf(m); own && (kind == channel.KindReply || kind == channel.KindPerson) && compareTS(shown.TS, t.lastReply) > 0 {
		t.lastReply = shown.TS
	}
	i, _ := slices.BinarySearchFunc(t.Messages, shown.TS, func(m ThreadMessage, ts string) int { return compareTS(m.TS, ts) })
	t.Messages = slices.Insert(t.Messages, i, shown)
	if len(t.Messages) > maxThreadMessages {
		t.dropOldest()
	}
}

func (t *Thread) dropOldest() { t.Messages, t.Dropped = t.Messages[1:], t.Dropped+1 }

// Answered returns the second keys of the messages that a reply to this thread also answers (K2): those of other
// people that are shown, after the seat's last reply and before the waking message. A message with files needs its own
// turn, since this one has only their names. from chooses among the senders.
func (t *Thread) Answered(from func(sender string) bool) (keys []string) {
	for _, m := range t.Messages {
		key := ChatKey(Address{t.waking.Channel, m.TS}.String())
		if key != "" && !m.Own && from(m.Sender) && len(m.Files) == 0 && compareTS(m.TS, t.lastReply) > 0 && compareTS(m.TS, t.waking.TS) < 0 {
			keys = append(keys, key)
		}
	}
	return keys
}
