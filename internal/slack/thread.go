package slack

import (
	"cmp"
	"context"
	"slices"
	"time"

	slackgo "github.com/slack-go/slack"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/hook"
)

const (
	threadTimeout     = 10 * time.Second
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
	TS     string `json:"ts"`
	Sender string `json:"sender"`
	Text   string `json:"text"`
	Own    bool   `json:"own"`
}

// Thread reads a thread for the turn that the message at wakingTS woke.
func (w *WebAPI) Thread(ctx context.Context, tokenName string, at Address, wakingTS string) (*Thread, error) {
	ctx, cancel := context.WithTimeout(ctx, threadTimeout)
	defer cancel()
	b, err := w.bot(ctx, tokenName)
	if err != nil {
		return nil, err
	}
	t := &Thread{Messages: []ThreadMessage{}, waking: Address{at.Channel, wakingTS}}
	seen := map[string]bool{} // each page repeats the thread's first message
	err = b.read(ctx, at, time.Time{}, func(m slackgo.Message, own bool) {
		if !seen[m.Timestamp] {
			seen[m.Timestamp] = true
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

func (t *Thread) add(m slackgo.Message, own bool) {
	if !own && compareTS(m.Timestamp, t.waking.TS) > 0 {
		return // it gets a turn of its own, if it is for the seat
	}
	if _, kind := postOf(m); own && kind == channel.KindReply && compareTS(m.Timestamp, t.lastReply) > 0 {
		t.lastReply = m.Timestamp
	}
	i, _ := slices.BinarySearchFunc(t.Messages, m.Timestamp, func(m ThreadMessage, ts string) int { return compareTS(m.TS, ts) })
	t.Messages = slices.Insert(t.Messages, i, ThreadMessage{m.Timestamp, "slack:" + cmp.Or(m.User, m.BotID), m.Text, own})
	if len(t.Messages) > maxThreadMessages {
		t.dropOldest()
	}
}

func (t *Thread) dropOldest() { t.Messages, t.Dropped = t.Messages[1:], t.Dropped+1 }

// Answered returns the second keys of the messages that a reply to this thread also answers (K2): those of other
// people that are shown, after the seat's last reply and before the waking message.
func (t *Thread) Answered() (keys []string) {
	for _, m := range t.Messages {
		key := ChatKey(Address{t.waking.Channel, m.TS}.String())
		if key != "" && !m.Own && compareTS(m.TS, t.lastReply) > 0 && compareTS(m.TS, t.waking.TS) < 0 {
			keys = append(keys, key)
		}
	}
	return keys
}
