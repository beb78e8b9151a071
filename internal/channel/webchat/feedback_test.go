package webchat_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/mail/flags"
)

// answer has the visitor write, and adds a post of that kind for her mail. It returns the id of the post's entry.
func (b browser) answer(message, kind string) string {
	b.node.rig.expect(b.say(message, "hello"), "202")
	mail := b.node.rig.stored()
	m := mail[len(mail)-1]
	p := channel.Post{Seat: m.Handle, Kind: kind, ID: m.ID, To: m.Baggage.ReplyTo, Text: message, Completion: events.TurnCompleted{EventIDs: []string{m.ID}}}
	return must(webchat.Channel{Store: b.node.chats}.Send(b.node.ctx, p))
}

func (b browser) mark(id, mark string) string {
	return b.call("POST /feedback", fmt.Appendf(nil, `{"id":%q,"mark":%q}`, id, mark))
}

// marks returns what a reload shows as markable: the text of each entry, and its mark.
func (b browser) marks() (shown []string) {
	resp := must(b.do("POST /events", nil))
	defer resp.Body.Close()
	var history []byte
	for piece := make([]byte, 4096); !bytes.Contains(history, []byte("event: ready")); {
		history = append(history, piece[:must(resp.Body.Read(piece))]...)
	}
	for line := range strings.Lines(string(history)) {
		var e struct {
			Text, Mark, Answers string
			Markable            bool
		}
		json.Unmarshal([]byte(strings.TrimPrefix(line, "data: ")), &e)
		if e.Markable || e.Mark != "" || e.Answers != "" {
			shown = append(shown, e.Text+":"+e.Mark+e.Answers)
		}
	}
	return shown
}

func TestAVisitorMarksOnlyTheAgentsRepliesToHer(t *testing.T) {
	withRig(t, "", func(r *rig) {
		n := r.boot()
		kim, lee := n.visit("192.0.2.1"), n.visit("192.0.2.2")
		first, second := kim.answer("first", channel.KindReply), kim.answer("second", channel.KindReply)
		r.same(kim.marks(), "first:", "second:")
		for _, id := range []string{kim.answer("sorry", channel.KindApology), kim.answer("ada", channel.KindPerson), "first", "unknown"} {
			r.expect(kim.mark(id, "bad"), "404", "no reply with that id")
		}
		r.expect(lee.mark(first, "bad"), "404", "no reply with that id")
		r.expect(browser{node: n, seat: "support", from: "192.0.2.3"}.mark(first, "bad"), "401")
		r.expect(kim.mark(first, "noted"), "400")
		r.expect(kim.call("POST /feedback", fmt.Appendf(nil, `{"id":%q,%2000s"mark":"bad"}`, first, "")), "400")
		r.expect(kim.call("POST /feedback", []byte(`{"id":"`+first+`"}`)), "400")

		r.expect(kim.say(first, "her own entry with the id of a reply"), "202")
		r.expect(kim.mark(first, "good"), "204")
		r.expect(kim.mark(first, "bad"), "204")
		r.expect(kim.mark(second, "good"), "204")
		r.same(kim.on(r.boot()).marks(), "first:bad", "second:good")

		mail := r.stored()[1]
		note := flags.Flag{Reply: flags.Reply{Seat: "support", Conversation: mail.Conversation, Mail: mail.ID}, Kind: flags.Noted, Note: "rude"}
		if err := n.flags.Set(n.ctx, note, func(context.Context) (bool, error) { return true, nil }); err != nil {
			r.t.Fatal(err)
		}
		r.expect(kim.mark(second, ""), "204")
		r.same(kim.marks(), "first:bad", "second:")
		if left := must(n.flags.OfSeat(n.ctx, "support", flags.Noted)); len(left) != 1 {
			r.t.Errorf("the notes are %v, want the operator's", left)
		}
	})
}

func TestChangesOfMarksAreLimited(t *testing.T) {
	withRig(t, "", func(r *rig) {
		kim := r.boot().visit("192.0.2.1")
		id := kim.answer("first", channel.KindReply)
		for i := range 100 {
			r.advance(5 * time.Second) // within the rate of requests
			r.expect(kim.mark(id, []string{"good", "bad"}[i%2]), "204")
		}
		r.expect(kim.mark(id, "bad"), "204") // a repeat
		r.expect(kim.mark(id, "good"), "429")
		r.expect(kim.say("more", "she can still write"), "202")
		r.advance(24 * time.Hour)
		r.expect(kim.mark(id, "good"), "204")
	})
}

func TestABlockedVisitorsMarkIsDropped(t *testing.T) {
	withRig(t, "", func(r *rig) {
		blocked := false
		r.blocked = func(context.Context, string) (bool, error) { return blocked, nil }
		kim := r.boot().visit("192.0.2.1")
		id := kim.answer("first", channel.KindReply)
		blocked = true
		r.expect(kim.mark(id, "bad"), "204")
		r.same(kim.marks(), "first:")
	})
}

// hangingStore does not answer the reads of subjects that have part in them.
type hangingStore struct {
	broker.Store
	part string
}

func (s hangingStore) Stream(name events.Stream) broker.Stream {
	return hangingStream{s.Store.Stream(name), s.part}
}

type hangingStream struct {
	broker.Stream
	part string
}

func (s hangingStream) Next(ctx context.Context, subject string, from uint64) (events.Message, error) {
	if strings.Contains(subject, s.part) {
		<-ctx.Done()
		return events.Message{}, ctx.Err()
	}
	return s.Stream.Next(ctx, subject, from)
}

func TestAMarkThatCannotBeStoredIsRefused(t *testing.T) {
	for name, fail := range map[string]func(n *node){
		"the transcript is not read": func(n *node) { n.chats.Broker = hangingStore{n.conn, ".log."} },
		"the marks are not read":     func(n *node) { n.flags.Broker = hangingStore{n.conn, ".flag."} },
		"it is not counted":          func(n *node) { n.conn.Faults.DropWrite(streams.Chats, "acme.chats.support.count.*", 10_000) },
		"it is not written":          func(n *node) { n.conn.Faults.DropWrite(streams.Chats, "acme.chats.support.flag.>", 10_000) },
	} {
		t.Run(name, func(t *testing.T) {
			withRig(t, "", func(r *rig) {
				kim := r.boot().visit("192.0.2.1")
				id := kim.answer("first", channel.KindReply)
				fail(kim.node)
				began := time.Now()
				if got := kim.mark(id, "bad"); !strings.HasPrefix(got, "503") || time.Since(began) > time.Minute {
					r.t.Errorf("got %s after %s, want 503 within a minute", got, time.Since(began))
				}
				r.same(kim.on(r.boot()).marks(), "first:")
			})
		})
	}
}

func TestNoMarkIsTakenWhileBlocksAreUnknown(t *testing.T) {
	withRig(t, "", func(r *rig) {
		var failure error
		r.blocked = func(context.Context, string) (bool, error) { return false, failure }
		kim := r.boot().visit("192.0.2.1")
		id := kim.answer("first", channel.KindReply)
		failure = events.ErrUnavailable
		r.expect(kim.mark(id, "bad"), "503")
	})
}

// Otherwise the visitor would see her marks as gone, and taking one back would seem to work.
func TestUnreadMarksAreNotTakenAsNone(t *testing.T) {
	withRig(t, "", func(r *rig) {
		n := r.boot()
		kim := n.visit("192.0.2.1")
		id := kim.answer("first", channel.KindReply)
		r.expect(kim.mark(id, "bad"), "204")
		n.flags.Broker = hangingStore{n.conn, ".flag."}
		r.expect(kim.mark(id, ""), "503")
		began := time.Now()
		if got := kim.call("POST /events", nil); strings.Contains(got, "event:") || time.Since(began) > time.Minute {
			r.t.Errorf("got %q after %s, want the stream to end without events", got, time.Since(began))
		}
	})
}

func TestAMarkDoesNotOutliveAnErasureThatOvertakesIt(t *testing.T) {
	withRig(t, "", func(r *rig) {
		n := r.boot()
		kim := n.visit("192.0.2.1")
		id := kim.answer("first", channel.KindReply)
		n.flags.Gate = func(ctx context.Context, write func() error) error {
			return errors.Join(n.conn.Stream(streams.Chats).Purge(ctx, "acme.chats.support.log.*", 1<<30), write())
		}
		r.expect(kim.mark(id, "bad"), "404", "no reply with that id")
		if left := must(n.flags.OfSeat(n.ctx, "support", flags.Bad)); len(left) > 0 {
			r.t.Errorf("%v is left", left)
		}
	})
}

func FuzzFeedback(f *testing.F) {
	for _, seed := range []string{`{"id":"a","mark":"bad"}`, `{"id":"a","mark":"noted"}`, `{"id":"a"}`, `{"mark":""}`, `null`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, body string) {
		id, mark, ok := webchat.ParseFeedback(body)
		if ok && (id == "" || !slices.Contains([]flags.Kind{flags.Good, flags.Bad, ""}, mark)) {
			t.Errorf("%q is read as %q, %q", body, id, mark)
		}
	})
}
