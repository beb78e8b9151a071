package finder_test

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
)

func TestWhichRepliesAreOwedAnApology(t *testing.T) {
	t.Parallel()
	step := func(kind string) events.ReplyBody {
		return events.ReplyBody{Handle: "dev", Key: "1", EventID: "kim", Kind: kind, To: "slack:C1"}
	}
	posted := func(kind string) events.Event { return events.ReplyPosted{ReplyBody: step(kind)} }
	attempted := func(kind string) events.Event { return events.ReplyAttempted{ReplyBody: step(kind)} }
	long := strconv.Quote(strings.Repeat("a", job.OnePart))
	notLast := events.ReplyPosted{ReplyBody: step(""), More: true}
	second := channel.Post{Part: 1}.Label()

	for name, c := range map[string]struct {
		reply string
		steps []events.Event
		want  int
		to    string
	}{
		"held":            {`"Hi"`, nil, 1, "slack:C1"},
		"only a notice":   {`"Hi"`, []events.Event{posted(channel.KindDelayed)}, 1, "slack:C1"},
		"apologized":      {`"Hi"`, []events.Event{posted(channel.KindApology)}, 0, "slack:C1"},
		"half delivered":  {`"Hi"`, []events.Event{posted(""), attempted(second)}, 1, "slack:C1"},
		"delivered":       {`"Hi"`, []events.Event{attempted(""), posted(""), attempted(second), posted(second)}, 0, "slack:C1"},
		"between parts":   {`"Hi"`, []events.Event{attempted(""), notLast}, 1, "slack:C1"},
		"all parts":       {long, []events.Event{notLast, events.ReplyPosted{ReplyBody: step(second), Last: true}}, 0, "slack:C1"},
		"unknown parts":   {long, []events.Event{posted("")}, 1, "slack:C1"},
		"silent":          {events.SilentReply, nil, 0, "slack:C1"},
		"her own address": {`"Hi"`, nil, 0, "slack:kim"},
	} {
		s := newStore()
		mail := events.Mail{
			Handle: "dev", Mailbox: events.Inbox, ID: "kim", Type: events.TaskAssigned, Sender: "slack:kim", Data: []byte("{}"),
			Baggage: events.Baggage{ReplyTo: c.to},
		}
		w, err := events.EncodeMail(searchSubjects, mail, "1")
		s.put("", events.StreamMail, w, err)
		s.add("", events.StreamWork, events.TurnCompleted{
			Handle: "dev", EventID: "kim", EventIDs: []string{"kim", "lee"}, WorkKey: "w", Epoch: 1, Owner: "a:00000000", Outcome: "done",
			Reply: []byte(c.reply), Detail: &events.TurnDetail{From: []string{"slack:kim", "slack:lee"}, Chains: []string{mail.ChainAt(1), "his"}},
		})
		for _, e := range c.steps {
			s.add("", events.StreamWork, e)
		}

		search, _, _ := s.search(t, rand.New(rand.NewPCG(1, 1)), nil, events.EraseSender, "slack:kim")
		if got := search.Apologies(func(string) bool { return false }); len(got) != c.want {
			t.Errorf("%s: got %+v, want %d", name, got, c.want)
		}
	}
}

func TestWhichJobsAreOwedAnApology(t *testing.T) {
	t.Parallel()
	unposted := events.JobRecorded{
		Handle: "dev", Key: events.RowKey("j"), Change: "c", Epoch: 1, Owner: "a:00000000", Kind: events.JobConversation, To: "ada",
		State: events.JobEnded, End: events.JobCompleted, Conversation: "thread", Sender: "slack:kim", Taking: &events.JobTaking{},
		Baggage: events.Baggage{Chain: "hers", ReplyTo: "slack:C1"},
	}
	unposted.Reply.Bytes = []byte(strconv.Quote(strings.Repeat("a", job.OnePart)))
	posted := unposted
	unposted.Post = job.FinishedID(unposted.ID())

	// It follows another job of his, and only keeps a message of hers.
	his := unposted
	his.Sender = "slack:lee"
	his.Baggage.Chain = "his alone"
	his.Previous = "job-" + events.RowKey("earlier")
	his.Taking = &events.JobTaking{Count: 1, Messages: []events.JobMessage{{N: 1, Seq: 1, ID: "k", Sender: "slack:kim", Chain: "k"}}}

	for name, c := range map[string]struct {
		versions []events.JobRecorded
		want     int
	}{
		"a part may wait":     {[]events.JobRecorded{unposted}, 1},
		"it has posted since": {[]events.JobRecorded{unposted, posted}, 0},
		"its successor posts": {[]events.JobRecorded{his}, 0},
	} {
		s := newStore()
		s.add("", events.StreamWork, events.TurnCompleted{
			Handle: "dev", EventID: "kim", EventIDs: []string{"kim", "lee"}, WorkKey: "w", Epoch: 1, Owner: "a:00000000", Outcome: "done",
			Detail: &events.TurnDetail{From: []string{"slack:kim", "slack:lee"}, Chains: []string{"hers", "his"}},
		})
		s.add("", events.StreamWork, events.ReplyPosted{ReplyBody: events.ReplyBody{Handle: "dev", Key: "1", EventID: unposted.Post, To: "slack:C1"}})
		for _, j := range c.versions {
			s.add("", events.StreamMemories, j)
		}

		search, _, _ := s.search(t, rand.New(rand.NewPCG(1, 1)), nil, events.EraseSender, "slack:kim")
		if got := search.Apologies(func(string) bool { return false }); len(got) != c.want {
			t.Errorf("%s: got %+v, want %d", name, got, c.want)
		}

		search, _, _ = s.search(t, rand.New(rand.NewPCG(1, 1)), nil, events.EraseConversation, "thread")
		if got := search.Apologies(func(string) bool { return false }); len(got) > 0 {
			t.Errorf("%s: an erased conversation gets %+v", name, got)
		}
	}
}

func TestAnApologyCanBeSentForAnyStoredName(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"", "a\u00a0", "\u2003a", "a\rb\n"} {
		m := job.Apology("dev", name, name, name, events.Baggage{ReplyTo: "slack:C1"})
		if _, err := events.EncodeMail(searchSubjects, m, "1"); err != nil {
			t.Errorf("%q: %v", name, err)
		}
	}
}

func TestAReplyIsOwedAnApologyAfterTheSharedTurnsCompletionHasExpired(t *testing.T) {
	t.Parallel()
	for want, people := range [][]string{{"slack:kim"}, {"slack:kim", "slack:lee"}} {
		s := newStore()
		s.add("", events.StreamMemories, events.EpisodeRecorded{
			RowBody: row("dev", "w", turnOf("slack:kim", "w")), People: people, Chains: []string{"hers"}, Outcome: "done",
		})
		s.add("", events.StreamMemories, events.JobRecorded{
			Handle: "dev", Key: events.RowKey("j"), Change: "c", Epoch: 1, Owner: "a:00000000", Kind: events.JobConversation, To: "ada",
			State: events.JobEnded, End: events.JobCompleted, Conversation: "thread", Sender: "slack:kim",
			Baggage: events.Baggage{Chain: "hers", ReplyTo: "slack:C1"},
			Taking:  &events.JobTaking{Count: 1, Messages: []events.JobMessage{{N: 1, ID: "j.1.reply", By: "ada", Token: events.RowKey("t"), Chain: "hers"}}},
		})

		search, _, _ := s.search(t, rand.New(rand.NewPCG(1, 1)), nil, events.EraseSender, "slack:kim")
		if got := search.ApologiesOfTakings(func(string) bool { return true }); len(got) != want {
			t.Errorf("after a turn for %q: got %+v, want %d", people, got, want)
		}
		if got := search.ApologiesOfTakings(func(string) bool { return false }); len(got) > 0 {
			t.Errorf("a reply that may still be posted gets %+v", got)
		}
	}
}
