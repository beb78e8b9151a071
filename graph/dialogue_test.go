package graph_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/dialogue"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// wantTexts checks the texts of the last messages of the conversation "c".
func (d *desk) wantTexts(last int, texts ...string) {
	d.t.Helper()
	d.want(ofC(fmt.Sprintf(`messages(last: %d) { text }`, last)), `^{"data":{"conversation":{"messages":\[{"text":"`+strings.Join(texts, `"},{"text":"`)+`"}\]`)
}

func TestMessagesThatJobsKeep(t *testing.T) {
	atDesk(t, "only those of the conversation", "read", func(d *desk) {
		d.take("bob", "c", "zoe", "another seat's")
		d.take("ada", "d", "zoe", "another conversation's")
		d.jobs.gone = d.take("ada", "c", "zoe", "of an erased job").ID()
		*d.jobs.all[2] = job.Return(*d.jobs.all[2], "", start)
		d.take("ada", "c", "zoe", "first", "erased", "last")
		d.wantTexts(200, "first", "last")
		for _, last := range []int{0, 201} {
			d.want(ofC(fmt.Sprintf(`messages(last: %d) { text }`, last)), "from 1 to 200")
		}
	})
	atDesk(t, "the newest jobs, and the open one", "read", func(d *desk) {
		d.take("ada", "c", "zoe", "open")
		ended := numbered("m", 51)
		for _, id := range ended {
			j := d.take("ada", "c", "zoe", id)
			*j = job.Return(*j, "", start)
		}
		d.wantTexts(200, append([]string{"open"}, ended[1:]...)...)
	})
	atDesk(t, "mail without a conversation has no job", "read", func(d *desk) {
		d.take("ada", "", "zoe", "of an erased conversation")
		d.complete(mailIn("", "m"), "yes")
		d.want(`{ conversation(handle: "ada", eventId: "m") { mayReply messages { text } } }`, `"messages":\[{"text":"m"},{"text":"yes"}\]`)
	})
}

func TestMessagesAreBoundedInBytes(t *testing.T) {
	large := func(id string) events.Mail {
		m := mailIn("c", id)
		m.Data = overHalf
		return m
	}
	for name, add := range map[string]func(*desk){
		"kept":     func(d *desk) { d.take("ada", "c", "zoe", "large1", "large2", "a", "b", "c") },
		"recorded": func(d *desk) { d.complete(large("1"), ""); d.complete(large("2"), "") },
		"older":    func(d *desk) { d.record(large("1")); d.record(large("2")); d.take("ada", "c", "zoe") },
	} {
		atDesk(t, name, "read", func(d *desk) {
			add(d)
			d.want(ofC(`messages { id }`), "over 16 MiB")
		})
	}
}

func TestMessagesOfTurns(t *testing.T) {
	atDesk(t, "older ones are read for a few pages", "read", func(d *desk) {
		for _, id := range numbered("m", 5) {
			d.record(mailIn("c", id))
		}
		d.take("ada", "c", "zoe")
		d.want(ofC(`messages { text }`), `^[^0]*$`)
		d.want(ofC(`messages { text }`), `"m1"`)
	})
	atDesk(t, "and no further than needed", "read", func(d *desk) {
		d.complete(mailIn("c", "m"), "yes")
		d.wantTexts(2, "m", "yes")
		for _, id := range numbered("m", 11) {
			d.complete(mailIn("c", id), "re "+id)
		}
		d.wantTexts(1, "re m10")
		if n := d.records.lists.Load(); n != 1 {
			d.t.Errorf("%d pages of records were read", n)
		}
	})
	atDesk(t, "without records, the memory has the mail", "read", func(d *desk) {
		d.complete(mailIn("c", "key"), "yes")
		d.deps.Records, d.deps.Jobs = nil, nil
		d.wantTexts(50, "Please print page 7.", "yes")
	})
	atDesk(t, "the result of a job is no message", "read", func(d *desk) {
		result := mailIn("c", "result")
		result.Type = events.JobFinished
		d.complete(result, "yes")
		d.wantTexts(50, "yes")
	})
	for name, change := range map[string]func(*events.TurnCompleted){
		"an old turn names no type":   func(c *events.TurnCompleted) { c.Detail.Type = "" },
		"a result may come with mail": func(c *events.TurnCompleted) { c.Detail.Type, c.EventIDs = events.JobFinished, []string{"a", "m"} },
	} {
		atDesk(t, name, "read", func(d *desk) {
			d.complete(mailIn("c", "m"), "yes", change)
			d.wantTexts(50, "m", "yes")
		})
	}
	atDesk(t, "a removed seat has no inbox", "read", func(d *desk) {
		d.complete(mailIn("c", "m"), "yes")
		d.w.company, d.inbox.err = &company.Company{}, events.ErrNotFound
		d.wantTexts(50, "m", "yes")
	})
}

func TestDeliveryOfAReply(t *testing.T) {
	posted, failed, long := events.ReplyPosted{}, events.ReplyPosted{Why: "gone"}, strings.Repeat("x", 2000)
	parts := func(steps ...events.Event) func(*desk) {
		return func(d *desk) {
			for n, step := range steps {
				d.posts["m "+channel.Post{Kind: channel.KindReply, Part: n}.Label()] = step
			}
		}
	}
	endless := make([]events.Event, dialogue.MaxParts+1)
	for n := range endless {
		endless[n] = posted
	}
	endless[dialogue.MaxParts] = failed
	for name, c := range map[string]struct {
		reply string
		setUp func(*desk)
		want  string
	}{
		"no post":                   {"yes", parts(), "NOT_SENT"},
		"a short one has one part":  {"yes", parts(posted, failed), "DELIVERED"},
		"its newest mail counts":    {"yes", func(d *desk) { d.posts["earlier "], d.posts["m "] = failed, posted }, "DELIVERED"},
		"a long one":                {long, parts(posted, posted), "DELIVERED"},
		"its second part failed":    {long, parts(posted, failed), "FAILED"},
		"more parts than are read":  {long, parts(endless...), "UNKNOWN"},
		"posts cannot be read here": {"yes", func(d *desk) { d.deps.Posts = nil }, "UNKNOWN"},
		"a replay has no inbox":     {"yes", func(d *desk) { d.deps.Ended = start }, "NOT_SENT"},
		"the inbox is too long": {"yes", func(d *desk) {
			for _, id := range numbered("other", 1001) {
				d.wait(mailIn("d", id))
			}
		}, "UNKNOWN"},
	} {
		atDesk(t, name, "read", func(d *desk) {
			d.complete(mailIn("c", "m"), c.reply, func(c *events.TurnCompleted) { c.EventIDs = []string{"earlier", "m"} })
			c.setUp(d)
			d.want(ofC(`messages(last: 1) { delivery }`), `\[{"delivery":"`+c.want+`"}\]`)
			d.want(ofC(`delivery`), `{"delivery":`+strings.Replace(`"`+c.want+`"`, `"NOT_SENT"`, "null", 1))
		})
	}
}
