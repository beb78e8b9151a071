package finder_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// TestPostsThatAnswerNoMail: an erasure masks the address of each post to the customer, whatever the post's id.
func TestPostsThatAnswerNoMail(t *testing.T) {
	const hers, others = "mailto:Eve@example.org thread <1@example.org> <> Order 7", "mailto:bob@example.org thread <2@example.org> <> Order 8"
	key := finder.Key("a key")
	subjects, _ := events.NewSubjects("acme")
	resumed := events.TurnCompleted{
		Handle: "desk", EventID: "job-1.finished", EventIDs: []string{"job-1.finished"}, WorkKey: "w", Epoch: 1, Owner: "a:00000000",
		Outcome: "done", Detail: &events.TurnDetail{From: []string{"slack:U1"}, Conversation: "order-7"},
	}
	for _, c := range []struct {
		kind         events.ErasureKind
		name, id, to string
		masked       bool
	}{
		{events.EraseConversation, "order-7", "job-1.0.waiting", hers, true},
		{events.EraseConversation, "order-7", "job-1.2.stuck", hers, true},
		{events.EraseConversation, "order-7", "job-2.0.waiting", others, false},
		{events.EraseSender, "slack:U1", "job-1.0.waiting", "slack:C1:1.0", true},
		{events.EraseSender, "email:eve@example.org", "mailto:refused", hers, true},
		{events.EraseSender, "email:eve@example.org", "mailto:refused", others, false},
		{events.EraseSender, "web:desk:user:7", "job-3.0.waiting", "web:desk:user:7", true},
		{events.EraseSender, "ada", "notice:ada:email", "mailto:ada", false},
	} {
		step := events.ReplyBody{Handle: "desk", Key: "1", EventID: c.id, Kind: "notice", To: c.to}
		for _, post := range []events.Event{events.ReplyAttempted{ReplyBody: step}, events.ReplyPosted{ReplyBody: step}} {
			set := finder.NewSet(key, nil)
			traces := map[finder.Ref]finder.Trace{}
			search := finder.NewSearch(set, c.kind, key.Digest(c.kind, c.name))
			for i, e := range []events.Event{post, resumed} {
				w, err := events.Encode(subjects, events.Meta{ID: "1"}, e)
				if err != nil {
					t.Fatal(err)
				}
				trace, err := set.TraceOf(subjects, events.Message{Stream: events.StreamWork, Seq: uint64(i + 1), Subject: w.Subject, Header: w.Header, Data: w.Data})
				if err != nil {
					t.Fatal(err)
				}
				traces[trace.Ref] = trace
				search.Add(trace)
			}
			for wanted := search.Wanted(); len(wanted) > 0; wanted = search.Wanted() {
				for _, ref := range wanted {
					search.Reconsider(traces[ref])
				}
			}
			_, found := search.Take()
			found.WorkUpTo = 2
			marks := erasure.Marks{}
			marks.Add(events.Recorded{Seq: 1, Event: found})
			if _, masked := marks.Mask().Event(events.Recorded{Seq: 1, Event: post}); masked != c.masked {
				t.Errorf("after erasing %s, %T %s to %s is masked: %v", c.name, post, c.id, c.to, masked)
			}
		}
	}
}
