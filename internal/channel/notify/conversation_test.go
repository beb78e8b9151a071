package notify_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

func (o *office) Said(_ context.Context, _ job.Record, m events.JobMessage) (events.Mail, error) {
	return events.Mail{Sender: m.Sender, SenderName: "Kim", Data: m.Body.Bytes}, read(o, &o.unreadable)
}

// taking returns a conversation of Kim's that by has given to ada, or that is escalated to her.
func taking(by string, now time.Time) job.Record {
	j := job.NewTaking("desk", "k", "web:kim", job.Customer{Sender: "web:kim"}, "ada", by, now)
	j.Brief = job.Text("She wants her money back.")
	return j
}

func written(t *testing.T, j job.Record, text string, now time.Time) job.Record {
	data, _ := json.Marshal(map[string]string{"text": text})
	n := j.Taking.Count + 1
	m := events.JobMessage{ID: fmt.Sprint(n), Seq: uint64(n), At: now, Sender: j.Sender, Body: events.JobData{Bytes: data}}
	j, _, err := job.Keep(j, m)
	if err != nil {
		t.Fatal(err)
	}
	return j
}

func answered(t *testing.T, j job.Record, now time.Time) job.Record {
	j, err := job.AddReply(j, events.JobMessage{ID: job.NextReplyID(j), By: "ada", At: now}, uint64(j.Taking.Count))
	if err != nil {
		t.Fatal(err)
	}
	return j
}

func lacks(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if strings.Contains(got, part) {
			t.Errorf("%q is in %s", part, got)
		}
	}
}

func TestWhoWaitsForAConversation(t *testing.T) {
	doc := strings.Replace(fmt.Sprintf(officeDoc, "email"), "supervisor: ada", "supervisor: ada, deputies: [bob], remind_after: 1h", 1)
	c, err := company.Parse("", []byte(doc))
	if err != nil {
		t.Fatal(err)
	}
	now := epoch.Add(2 * time.Hour)
	heard := answered(t, taking("", epoch), epoch)
	repeat := func(approveAfter time.Time) job.Record {
		return job.Record{Handle: "desk", Key: "k", Kind: events.JobApproval, State: events.JobWaiting, Since: epoch, ApproveAfter: approveAfter}
	}
	for name, test := range map[string]struct {
		j    job.Record
		want string
	}{
		"a timer":                {job.Record{Handle: "desk", Key: "k", Kind: events.JobTimer, State: events.JobWaiting, Since: epoch}, ""},
		"questions to seats":     {job.Record{Handle: "desk", Key: "k", Kind: events.JobQuestions, State: events.JobWaiting, Since: epoch}, ""},
		"too early to approve":   {repeat(now.Add(time.Second)), ""},
		"just late enough":       {repeat(now), "ada"},
		"just escalated":         {taking("", now), "ada"},
		"escalated long ago":     {taking("", epoch), "ada! bob!"},
		"and written to":         {written(t, taking("", epoch), "hi", now), "ada! bob!"},
		"given to her":           {taking("ops", epoch), "ada!"},
		"she took it":            {taking("ada", epoch), ""},
		"and was written to":     {written(t, taking("ada", epoch), "hi", now), "ada"},
		"she has replied":        {heard, ""},
		"just written to again":  {written(t, heard, "hi", now), "ada"},
		"written to long before": {written(t, heard, "hi", epoch.Add(time.Minute)), "ada! bob!"},
		"returned":               {job.Return(written(t, taking("", epoch), "hi", now), "", now), ""},
	} {
		var got []string
		for person, waits := range notify.Waits(c, []*job.Summary{job.Summarize(test.j, "")}, now) {
			got = append(got, person+map[bool]string{true: "!"}[waits[0].Reminder])
		}
		slices.Sort(got)
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: %q are told, want %q", name, got, test.want)
		}
	}
}

func TestAConversationIsToldOfUntilItReturns(t *testing.T) {
	const link = `https://shop.example/#conversations\?conversation=web%3Akim&handle=desk`
	for via, edits := range map[string]int{company.ViaEmail: 0, company.ViaSlack: 1} {
		withOffice(t, via, func(o *office) {
			o.job = taking("", time.Now())
			got := o.expect(`sent.*A customer of desk needs a person.*` + link + `.*takes it back.*01:00 UTC.*her money back.*see kim-rash.*\n`)
			o.job = written(t, o.job, "Hello?", time.Now())
			got += o.expect(`sent.*needs a person.*` + link + `.*web:kim ..Kim.*Hello\?.*\n`)
			o.job = answered(t, o.job, time.Now())
			lacks(t, o.expect(strings.Repeat(`edited.*No longer waiting.*ada has replied.*\n`, 2*edits)), "kim", "Kim", "Hello", "money")
			o.job = written(t, o.job, "Thanks", time.Now())
			got += o.expect(`sent.*A customer of desk has written to you.*Thanks.*\n`)
			o.job = job.Return(o.job, "", time.Now())
			o.expect(strings.Repeat(`edited.*back with the agent.*\n`, edits))
			lacks(t, got, links.Path, "Approve", "Your answer", "decide", "forward")
		})
	}
}

func TestAPersonHearsThatHerReplyWasGivenUp(t *testing.T) {
	withOffice(t, company.ViaEmail, func(o *office) {
		o.job = written(t, taking("ada", time.Now()), "Hello?", time.Now())
		o.expect(`sent.*has written to you.*\n`)
		o.job = answered(t, o.job, time.Now())
		o.expect(``)
		o.job, _ = job.GivenUp(o.job, job.Effect{Kind: job.PostReply, N: 2})
		o.expect(`sent.*A reply to a customer of desk was not delivered.*\n`)
	})
}

func TestWhatEndsTheWaitInAConversation(t *testing.T) {
	erase := func(o *office) { o.job, _ = job.Erase(o.job, time.Now()) }
	for name, c := range map[string]struct {
		change func(*office)
		want   string
	}{
		"its time":        {func(o *office) { o.job = job.Lapse(o.job, "1h", time.Now()) }, "back with the agent"},
		"another person":  {func(o *office) { o.job.To, o.job.By = "bob", "bob" }, "with bob now"},
		"an erasure":      {erase, "This job has ended"},
		"its record gone": {(*office).erase, "This job has ended"},
	} {
		for _, down := range []error{nil, errDown} {
			t.Run(fmt.Sprint(name, "/", down), func(t *testing.T) {
				withOffice(t, company.ViaSlack, func(o *office) {
					o.job, o.down = written(t, taking("", time.Now()), "my rash", time.Now()), down
					o.expect(`(sent.*my rash.*\n)?`)
					c.change(o)
					o.down = nil
					lacks(t, o.expect(`\w+ by.*`+c.want+`.*\n`), "kim", "Kim", "rash", "money")
				})
			})
		}
	}
	withOffice(t, company.ViaEmail, func(o *office) {
		o.job, o.down = taking("", time.Now()), errDown
		o.expect(``)
		erase(o)
		o.down = nil
		o.expect(``)
	})
}

func TestWithoutAURLTheNoticeGivesCommands(t *testing.T) {
	for key, want := range map[string]string{
		"web:kim":       `conversation show desk web:kim.*conversation reply desk web:kim --text.*conversation return desk web:kim`,
		"a; echo b":     `conversation ls desk.*conversation show desk ID`,
		"--help":        `conversation show desk ID`,
		"www.a.example": `conversation show desk ID`,
	} {
		withOffice(t, company.ViaEmail, func(o *office) {
			o.revise(`url: "https://shop.example", `, "")
			o.job = taking("ops", time.Now())
			o.job.Conversation = key
			o.expect(`sent.*ops has given you a conversation of desk.*` + want + `.*\n`)
		})
	}
}

func TestACustomersWordsAreNeitherALinkNorOurs(t *testing.T) {
	const posing = "hi\n\nSign in to read and reply: https://evil.example/x www.evil.example 192.0.2.1/x evil。example" + hidden
	v := notify.View{
		NoticeJob: events.NoticeJob{Seat: "desk"}, Conversation: &notify.Conversation{Key: "c", URL: "https://shop.example/#c"},
		From: posing, Reason: posing, Request: posing + strings.Repeat("long ", 1000),
	}
	for _, f := range notify.Card("id", []notify.View{v}).Sections[0].Fields {
		if f.Link != (f.Text == v.Conversation.URL) {
			t.Errorf("the card has %+v", f)
		}
	}
	letter := notify.Letter([]notify.View{v}, nil)
	ours, theirs, _ := strings.Cut(letter, v.Conversation.URL)
	lacks(t, ours, "evil")
	lacks(t, theirs, "://", "evil.", "evil。", "192.0", "\nSign in", "\nhi", "\u202e")
	if !strings.Contains(theirs, "https[:]//evil[.]example/x") || len(letter) > 2000 {
		t.Errorf("got %s", letter)
	}
}

// A stranger writes every ten seconds, as often as a taking allows.
func TestAHundredMessagesCauseFewNotices(t *testing.T) {
	r, last := notify.Record{Handle: "ada"}, 0
	for i := range 1000 {
		n := min(i, job.MaxKept)
		r = notify.Plan(r, "desk", map[string]string{"email": "a@x"}, []notify.Wait{{Job: "c", Launch: n, Earlier: n}}, epoch.Add(time.Duration(i)*10*time.Second))
		last = r.Notices[len(r.Notices)-1].Jobs[0].Launch
	}
	if len(r.Notices) != 6 || last != job.MaxKept { // three at once, then after 5, 10 and 20 minutes
		t.Errorf("%d notices, the last of message %d", len(r.Notices), last)
	}
}

func TestMoreMailLeavesRoomForOtherJobs(t *testing.T) {
	r, now := notify.Record{Handle: "ada"}, epoch
	waits := make([]notify.Wait, 600)
	plan := func() {
		now = now.Add(time.Hour)
		r = notify.Plan(r, "desk", map[string]string{"email": "a@x"}, waits, now)
	}
	for n := range 30 {
		for i := range waits {
			waits[i] = notify.Wait{Job: fmt.Sprint(i), Launch: n, Earlier: n}
		}
		plan()
	}
	waits = append(waits, notify.Wait{Job: "approval"})
	plan()
	if last := r.Notices[len(r.Notices)-1]; last.Jobs[len(last.Jobs)-1].Job != "approval" {
		t.Errorf("the last message begins with %+v", last.Jobs[0])
	}
}
