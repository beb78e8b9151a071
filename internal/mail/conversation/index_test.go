package conversation_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

func inBubble(t *testing.T, test func(d *desk)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { test(newDesk(t)) })
}

func TestTextIsSearched(t *testing.T) {
	d := newDesk(t)
	d.talk("shop", in("mia", "chat:mia"), "Is the dress ready for my Wedding?", "Which order is it?")
	d.talk("shop", in("mia", "chat:mia"), map[string]string{"text": "It is A-17."}, "It ships on Monday.")
	d.talk("shop", in("jan", "chat:jan"), map[string]string{"subject": "Rückgabe", "text": "Bestellung A-171"}, "Gern, für B\u201122.")
	d.talk("shop", in("li", "chat:li"), "我想退货，订单坏了", "好的")
	d.talk("shop", in("long", "chat:long"), "early "+strings.Repeat("x", 16<<10)+" late", "")
	d.talk("shop", events.TurnDetail{Conversation: "li", Type: events.JobFinished}, "stdout", "Refunded.")
	d.record("shop", "r", events.TurnDetail{Type: events.ReflectionDue}, "", "lesson", "completed")
	d.talk("other", in("hidden", "chat:tom"), "a wedding cake", "Yes.")
	d.mail("mia", "urgent", outcome.Queued, 0)
	for search, want := range map[string]string{
		"wedding": "mia hidden", "WEDD": "mia hidden", "a-17": "mia jan", "A-171": "jan", "ruckgabe": "jan", "RÜCKGABE bestellung": "jan", "B-22": "jan",
		"退货": "li", "退货 refunded": "li", "monday dress mia": "mia", "urgent wedding": "mia", "early": "long",
		"wedding ruckgabe": "", "late": "", "polite": "", "stdout": "", "lesson": "", "subject": "",
	} {
		d.finds(search, want)
	}
	d.want(conversation.Query{Search: "wedding", Seats: func(h string) bool { return h == "shop" }}, name, "mia")
}

func TestQuestionIsTheCustomersNewestMessage(t *testing.T) {
	d := newDesk(t)
	const key = "web:shop:7"
	question := func(s conversation.Status) string { return s.Question + "/" + s.Summary }
	d.talk("shop", in(key, key), "Hello", "Hi")
	d.talk("shop", in(key, key), "Where is\nit?", "On its way.")
	d.talk("shop", in(key, "operator"), "Be brief.", "OK.")
	d.want(conversation.Query{}, question, "Where is it?/OK.")
	d.open.AddMail(conversation.Message{State: outcome.Queued, Mail: events.Mail{Handle: "shop", ID: "q", Type: events.TaskAssigned, Conversation: key, Sender: key, Data: quoted("And now?")}})
	d.want(conversation.Query{}, question, "And now?/And now?")
}

func TestQuestionStandsBesideItsWriter(t *testing.T) {
	d := newDesk(t)
	id := d.turn("shop", in("slack:C1", "slack:lee", "slack:fay"))
	d.record("shop", id, in("slack:C1", "slack:fay"), "Me too.", "Hi both.", "completed")
	d.want(conversation.Query{}, func(s conversation.Status) string { return s.Customer + " " + s.Question }, "slack:fay Me too.")
}

func TestAnIssueKeepsItsChannelAfterJobsAndChecks(t *testing.T) {
	const key = "team/shop#12"
	d := newDesk(t)
	party := func(s conversation.Status) string { return s.Channel + " " + s.Customer }

	for _, mail := range []struct {
		id   string
		from []string
	}{
		{"repository:label", []string{"repository:ada"}},
		{"job-1.finished", []string{"repository:ada"}},
		{"repository:check", nil},
		{"job-2.finished", nil},
	} {
		d.turn("shop", in(key, mail.from...), func(e *events.TurnCompleted) {
			e.EventID = mail.id
			e.EventIDs = []string{mail.id}
		})
		d.want(conversation.Query{Channel: "repository"}, party, "repository repository:ada")
	}
}

func TestMailThatBeganAJobIsFoundInTheJobsConversation(t *testing.T) {
	d := newDesk(t)
	key := job.Record{Key: events.RowKey("1")}.ID()
	id := d.turn("shop", in(key, "chat:mia"), func(e *events.TurnCompleted) { e.Next = job.FinishedID(key) })
	d.record("shop", id, in("", "chat:mia"), "refund the vase", "", "suspended")
	for _, search := range []string{"", "vase"} {
		d.want(conversation.Query{Search: search}, func(s conversation.Status) string { return name(s) + " " + s.Question }, key+" refund the vase")
	}
}

func TestConversationsLastAsLongAsTheirRecords(t *testing.T) {
	inBubble(t, func(d *desk) {
		d.talk("shop", events.TurnDetail{Conversation: "web:old", From: []string{"web:old"}, Name: "Mia"}, "my wedding", "Congratulations")
		d.talk("shop", in("", "chat:tom"), "alone", "Yes")
		d.talk("shop", in("web:back", "web:back"), "a vase", "Sorry")
		d.record("shop", "dropped", in("never"), "spam", "", "failed")
		d.record("shop", "stopped", in("halt"), "stop", "", "stopped")
		d.turn("shop", in("unrecorded"))
		d.finds("", "halt unrecorded web:back m2 web:old")
		d.pass(20 * day)
		d.talk("shop", in("web:back", "operator"), "again", "Fine")
		show := func(s conversation.Status) string {
			return fmt.Sprint(name(s), s.Party, s.State, "/", s.Question, "/", s.Summary, "/", s.LastTurn > 0)
		}
		for range 2 {
			d.finds("", "web:back halt m2 web:old")
			d.want(conversation.Query{Search: "wedding", Channel: "web"}, show, "web:old{web:old Mia web}done/my wedding/Congratulations/false")
			d.want(conversation.Query{Search: "vase again"}, show, "web:back{web:back  web}done/a vase/Fine/true")
			d.want(conversation.Query{State: outcome.Stopped}, name, "halt")
			d.restart()
		}
		d.pass(10 * day)
		d.finds("", "web:back")
		d.finds("vase", "")
		if disk := d.disk(); strings.Contains(disk, "wedding") || !strings.Contains(disk, "again") {
			d.t.Errorf("the files have %q", disk)
		}
	})
}

func TestOlderTurnsComeFromTheRecord(t *testing.T) {
	inBubble(t, func(d *desk) {
		d.record("shop", "m1", in("c", "chat:mia"), "one", "", "failed")
		for _, text := range []string{"one", "two", "three"} {
			d.talk("shop", in("c", "chat:mia"), text, "re "+text)
		}
		d.talk("shop", in("", "chat:tom"), "alone", "re alone")
		d.pass(8 * day)
		d.talk("shop", in("c", "chat:mia"), "four", "in the view")
		d.pass(day)
		d.record("shop", "new", in("c", "chat:mia"), "five", "not completed yet", "completed")
		for id, want := range map[conversation.ID]string{
			{Handle: "shop", Key: "c"}:   `m3 [chat:mia] "re three",m2 [chat:mia] "re two",m1 [chat:mia] "re one"`,
			{Handle: "shop", Mail: "m4"}: `m4 [chat:tom] "re alone"`,
		} {
			var got []string
			for before, limit, more := uint64(0), 0, true; more; limit = 2 { // the first page is full of completions
				turns, next, err := conversation.OlderTurns(d.t.Context(), d.views, d.records(), id, before, max(limit, len(id.Mail)))
				d.must(err)
				for _, turn := range turns {
					got = append(got, fmt.Sprintf("%s %v %s", turn.EventID, turn.Detail.From, turn.Reply))
				}
				before, more = next, next > 0
			}
			if strings.Join(got, ",") != want {
				d.t.Errorf("%v has %q", id, got)
			}
		}
	})
}

// workToken returns how an erasure names the records of some mail.
func workToken(d *desk, id string) string {
	search := finder.NewSearch(finder.NewSet(fleetKey, nil), events.EraseSender, finder.Key(fleetKey).Digest(events.EraseSender, "chat:ada"))
	m, err := d.store.Stream(events.StreamTurns).Last(d.t.Context(), d.store.Subjects().Turns("shop", "", events.TurnToken(events.DigestAll(id)), ""))
	d.must(err)
	trace, err := finder.NewSet(fleetKey, nil).TraceOf(d.store.Subjects(), m)
	d.must(err)
	search.Add(trace)
	search.Wanted()
	_, found := search.Take()
	return found.Work[0]
}

func TestErasedCustomerVanishes(t *testing.T) {
	for name, around := range map[string]struct{ before, after func(*desk) }{
		"on a node that runs":     {func(d *desk) { d.finds("secret", "chain work m3 own shared") }, func(*desk) {}},
		"on a node that was down": {func(d *desk) { d.finds("secret", "chain work m3 own shared") }, (*desk).restart},
		"on a new node":           {func(*desk) {}, func(*desk) {}},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t)
			d.talk("shop", in("shared", "chat:ada"), "secret", "secret")
			d.talk("shop", in("own", "chat:ada"), "secret", "secret")
			d.talk("shop", in("", "chat:ada"), "secret", "secret")
			d.record("shop", "w", in("work", "chat:ada"), "secret", "secret", "completed")
			chained := events.TurnDetail{Conversation: "chain", From: []string{"chat:ada"}, Chains: []string{"hers"}}
			d.talk("shop", chained, "secret", "secret")
			around.before(d)
			found := events.ErasureFound{ID: "era-5f1c0a9b3d7e2c48", WorkUpTo: d.count, Work: []string{workToken(d, "w")}, Chains: []string{events.ChainToken("hers")}}
			for _, id := range []string{"m1", "m2", "m3"} {
				found.Mail = append(found.Mail, events.MailToken("shop", id))
			}
			d.talk("shop", in("shared", "chat:bob"), "hello", "hello")
			d.add(events.StreamFleet, found)
			d.talk("shop", chained, "secret", "from a node that was cut off")
			around.after(d)

			d.want(conversation.Query{}, func(s conversation.Status) string { return s.Key + "/" + s.Customer }, "shared/chat:bob")
			d.finds("secret", "")
			if disk := d.disk(); strings.Contains(disk, "secret") || strings.Contains(disk, "chat:ada") || !strings.Contains(disk, "hello") {
				t.Errorf("the files have %q", disk)
			}
			if s, found, err := d.index.Get(t.Context(), d.views, d.open, conversation.ID{Handle: "shop", Key: "own"}); found || err != nil {
				t.Errorf("her conversation is still %v, %v", s, err)
			}
		})
	}
}

// No erasure finds a record that has expired, and its file stays for the sake of a newer one.
func TestErasureRemovesWhatHasExpired(t *testing.T) {
	inBubble(t, func(d *desk) {
		d.talk("shop", in("a", "chat:ada"), "secret", "")
		d.pass(day / 2)
		d.talk("shop", in("b", "chat:bob"), "hello", "")
		d.finds("secret", "a")
		d.pass(keep - day/4)
		d.add(events.StreamFleet, events.ErasureRequested{ID: "era-5f1c0a9b3d7e2c48", Kind: events.EraseSender, Subject: events.RowKey("ada"), By: "ops", Reason: "asked"})
		d.finds("", "b")
		if strings.Contains(d.disk(), "secret") {
			d.t.Error("her text is still on disk")
		}
	})
}

func TestForgottenTurnIsNotFound(t *testing.T) {
	d := newDesk(t)
	work := events.DigestAll(d.talk("shop", in("c", "chat:mia"), "secret", ""))
	d.talk("shop", in("c", "chat:mia"), "hello", "")
	d.finds("secret", "c")
	d.must(d.records().Erase(t.Context(), "shop", work))
	d.must(steps.NewWriter(d.shell(), nil).Tombstone(t.Context(), "shop", work, owner, 1))
	d.restart()
	d.finds("secret", "")
	d.finds("hello", "c")
	if attempts, err := d.records().Mail(t.Context(), "shop", "m1"); strings.Contains(d.disk(), "secret") || len(attempts) > 0 || err != nil {
		t.Errorf("the record is %v, %v, and the files have %q", attempts, err, d.disk())
	}
}

func TestRunIndexesAndExpiresUnasked(t *testing.T) {
	inBubble(t, func(d *desk) {
		ctx, stop := context.WithCancel(d.t.Context())
		defer stop()
		go d.index.Run(ctx)
		synctest.Wait()
		d.talk("shop", in("c"), "wedding", "")
		d.index.Observe(events.TurnCompleted{})
		d.pass(time.Minute)
		indexed := strings.Contains(d.disk(), "wedding")
		d.pass(keep + 2*time.Hour)
		if !indexed || d.disk() != "" {
			d.t.Errorf("indexed: %v; left: %q", indexed, d.disk())
		}
	})
}

func TestRunRemovesAForgottenTurnUnasked(t *testing.T) {
	inBubble(t, func(d *desk) {
		work := events.DigestAll(d.talk("shop", in("c"), "secret", ""))
		ctx, stop := context.WithCancel(d.t.Context())
		defer stop()
		go d.index.Run(ctx)
		synctest.Wait()
		indexed := strings.Contains(d.disk(), "secret")
		d.must(d.records().Erase(ctx, "shop", work))
		d.must(steps.NewWriter(d.shell(), nil).Tombstone(ctx, "shop", work, owner, 1))
		d.pass(5*time.Minute + time.Second)
		if !indexed || strings.Contains(d.disk(), "secret") {
			d.t.Errorf("indexed: %v; left: %q", indexed, d.disk())
		}
	})
}

// slowErasures keeps an index from getting up to date.
type slowErasures struct{ conversation.Erasures }

func (slowErasures) Read(ctx context.Context) (uint64, error) {
	<-ctx.Done()
	return 0, ctx.Err()
}

func TestRecentConversationIsDescribedWhileTheIndexIsBehind(t *testing.T) {
	inBubble(t, func(d *desk) {
		d.talk("shop", in("old", "chat:tom"), "hello", "Hi")
		d.pass(8 * day)
		d.talk("shop", in("recent", "chat:mia"), "hello", "Hi")
		d.mail("queued", "q", outcome.Queued, 0)
		index := conversation.NewIndex(conversation.Options{Store: d.store, Erasures: slowErasures{}, Records: func() (time.Duration, bool) { return keep, true }})
		for key, customer := range map[string]string{"recent": "chat:mia", "queued": "chat:queued", "old": ""} {
			s, _, err := index.Get(d.t.Context(), d.views, d.open, conversation.ID{Handle: "shop", Key: key})
			if s.Customer != customer || errors.Is(err, events.ErrUnavailable) != (customer == "") {
				d.t.Errorf("%s is %v, %v", key, s, err)
			}
		}
	})
}

func TestStartReadsOnlyWhatIsNew(t *testing.T) {
	d := newDesk(t)
	d.talk("shop", in("first"), "hello", "")
	d.talk("shop", in("c"), "wedding", "")
	d.finds("wedding", "c")
	d.must(d.records().Erase(t.Context(), "shop", events.DigestAll("m2"))) // so only the files have it
	d.restart()
	d.finds("wedding", "c")
}

func TestStreamThatWasSetBackIsReadAgain(t *testing.T) {
	d := newDesk(t)
	d.talk("shop", in("c"), "hello", "")
	info, err := d.store.Stream(events.StreamTurns).Info(t.Context())
	d.must(err)
	d.talk("shop", in("c"), "wedding", "")
	d.finds("wedding", "c")
	d.store.(*broker.Memory).Restore(events.StreamTurns, info.Last)
	d.restart()
	d.finds("wedding", "")
	d.finds("hello", "c")
}

// The purge spares an older message, as it does a backup's marker.
func TestPurgedRecordIsNotFound(t *testing.T) {
	d := newDesk(t)
	turns, subjects := d.store.Stream(events.StreamTurns), d.store.Subjects()
	_, err := turns.Append(t.Context(), events.Write{Subject: subjects.Marker(events.StreamTurns, "backup"), Data: []byte("{}")})
	d.must(err)
	d.talk("shop", in("c"), "wedding", "")
	d.finds("wedding", "c")
	d.must(turns.Purge(t.Context(), subjects.Turns("", "", "", ""), 100))
	d.finds("wedding", "")
}

// More messages than are read one by one, so a consumer reads them.
func TestIndexReadsFromNATS(t *testing.T) {
	d := newDesk(t)
	d.store = natstest.R1(t).Store(0)
	leveltest.Raise(t, d.store)
	d.restart()
	for i := range 40 {
		d.talk("shop", in(fmt.Sprint("c", i)), fmt.Sprintf("order A-%d.", i), "")
	}
	d.finds("A-17.", "c17")
	d.talk("shop", in("last"), "about A-17.", "")
	d.restart()
	d.finds("A-17.", "last c17")
}

func TestOldestConversationsMakeRoom(t *testing.T) {
	inBubble(t, func(d *desk) {
		d.index.Limit(2)
		for _, key := range []string{"a", "b", "c"} {
			d.talk("shop", in(key), "hello", "")
			d.pass(2 * day)
		}
		d.finds("hello", "c b")
	})
}

func TestPagesGoOnBehindWhatTheViewDoesNotConfirm(t *testing.T) {
	d := newDesk(t)
	d.turn("shop", in("done"))
	for i := range 110 {
		d.turn("shop", in(fmt.Sprint(i)), func(e *events.TurnCompleted) { e.Next = "answer" })
	}
	d.want(conversation.Query{State: outcome.Done}, name, "done")
}

// An index that has lived through any turns, expiries, restarts, damage and new streams lists what a plain search finds.
func TestIndexAgreesWithAScan(t *testing.T) {
	type said struct {
		seat, key, text string
		at              time.Time
	}
	for seed := range uint64(8) {
		inBubble(t, func(d *desk) {
			r := rand.New(rand.NewPCG(seed, 1))
			var all []said
			for range 25 {
				d.pass(time.Second + time.Duration(r.IntN(5))*day)
				switch files := d.files("*"); r.IntN(12) {
				case 0:
					d.newBroker()
					all = nil
				case 1, 2:
					d.restart()
				case 3, 4:
					if len(files) > 0 {
						damage(d, files[r.IntN(len(files))], r)
					}
				}
				for range r.IntN(8) {
					s := said{fmt.Sprint("s", r.IntN(2)), fmt.Sprint("key", r.IntN(25)), fmt.Sprint("word", r.IntN(4)), time.Now()}
					d.talk(s.seat, in(s.key, "chat:"+s.key), s.text, "")
					all = append(all, s)
				}
				all = slices.DeleteFunc(all, func(s said) bool { return time.Since(s.at) >= keep })
				seat, search := fmt.Sprint("s", r.IntN(2)), []string{"", "key1", "word1", "word2 word3"}[r.IntN(4)]
				texts := map[string]string{}
				var want []string
				for _, s := range slices.Backward(all) {
					if s.seat == seat && texts[s.key] == "" {
						want = append(want, s.key)
					}
					if s.seat == seat {
						texts[s.key] += s.key + " " + s.text + " "
					}
				}
				want = slices.DeleteFunc(want, func(key string) bool {
					return slices.ContainsFunc(strings.Fields(search), func(word string) bool { return !strings.Contains(texts[key], word) })
				})
				d.want(conversation.Query{Seats: func(h string) bool { return h == seat }, Search: search, Limit: 1 + r.IntN(9)}, name, strings.Join(want, " "))
			}
		})
	}
}

// damage changes a byte of a file, or cuts off its last one.
func damage(d *desk, path string, r *rand.Rand) {
	data, err := os.ReadFile(path)
	d.must(err)
	if r.IntN(2) == 0 {
		data[r.IntN(len(data))]++
	} else {
		data = data[:len(data)-1]
	}
	d.must(os.WriteFile(path, data, 0o600))
}

func FuzzEntry(f *testing.F) {
	f.Add(append(make([]byte, 51), "\x02hi\x04shop\x01c\x00\x00\x00\x00\x00\x00\x01m\x00\x01x"...))
	f.Add(append(make([]byte, 51), 0xff, 0xff))
	f.Fuzz(func(t *testing.T, data []byte) {
		conversation.Reframe(data)
		once, ok := conversation.Reframe(conversation.Frame(data))
		if twice, _ := conversation.Reframe(once); ok && !bytes.Equal(once, twice) {
			t.Errorf("%q became %q", once, twice)
		}
	})
}

func TestAmongListsOnlyTheConversationsOfASet(t *testing.T) {
	d := newDesk(t)
	d.talk("shop", in("done", "chat:mia"), "Hello", "Hi")
	for i := range 110 { // more than one page reads
		d.talk("shop", in(fmt.Sprint("later", i), "chat:tom"), "Hello", "Hi")
	}
	d.mail("open", "a", outcome.Queued, 0)
	d.mail("other", "b", outcome.Queued, 0)
	among := conversation.Set{}
	d.want(conversation.Query{Among: among}, name, "")
	among.Add(conversation.ID{Handle: "shop", Key: "done"})
	among.Add(conversation.ID{Handle: "shop", Key: "open"})
	found, err := d.index.Find(t.Context(), d.views, d.open, conversation.Query{Among: among, Limit: 3, Seats: func(string) bool { return true }})
	if err != nil || len(found.Items) != 2 || found.Items[0].Key != "open" || found.Items[1].Key != "done" || found.Next != "" {
		t.Errorf("the first page is %+v, %v", found, err)
	}
}

func TestCompletionsThatTheViewHasDecodedAreNotReadAgain(t *testing.T) {
	d := newDesk(t)
	d.turn("shop", in("first", "chat:ada"))
	d.finds("", "first")

	// The stream has another name than the view was told, which shows whose copy the index takes.
	d.rows = nil
	var told events.TurnCompleted
	d.turn("shop", in("second", "chat:stream"), func(e *events.TurnCompleted) { told = *e })
	told.Detail = new(in("second", "chat:view"))
	d.decoded(2, told)
	d.turn("shop", in("third", "chat:later")) // the view is behind
	d.must(d.index.Sync(t.Context()))

	disk := d.disk()
	if !strings.Contains(disk, "chat:view") || strings.Contains(disk, "chat:stream") || !strings.Contains(disk, "chat:later") {
		t.Errorf("the files have %q", disk)
	}
}
