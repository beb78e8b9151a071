package slack_test

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

func route(tb testing.TB) hook.Route {
	c, err := company.Parse("company.yaml", []byte(`{company: {name: Acme}, roles: [{handle: a, runner: {echo: {}}, slack: {token: t, signing_secret: s, allow: [C1, U1]}}]}`))
	if err != nil {
		tb.Fatal(err)
	}
	r, _ := new(slack.Events).Route(c, "a")
	return r
}

// mention is an event in which change overrides fields.
func mention(change string) []byte {
	return []byte(`{"type":"event_callback","event":{"type":"app_mention","user":"U2","channel":"C1","ts":"2.5","text":"<@B> hi"` + change + `}}`)
}

func TestEvents(t *testing.T) {
	const woken = "slack:C1:2.5 in slack:C1:2.5 from slack:U2"
	for change, want := range map[string]string{
		``:                        woken,
		`,"subtype":"file_share"`: woken,
		`,"subtype":"thread_broadcast","thread_ts":"1.5"`:                                    "slack:C1:2.5 in slack:C1:1.5 from slack:U2",
		`,"type":"message","channel_type":"im","channel":"D1","user":"U1"`:                   "slack:D1:2.5 in slack:D1 from slack:U1",
		`,"type":"message","channel_type":"im","channel":"D1","user":"U1","thread_ts":"1.5"`: "slack:D1:2.5 in slack:D1:1.5 from slack:U1",
		`,"type":"message","channel_type":"channel"`:                                         "ignored",
		`,"type":"team_join","user":{}`:                                                      "ignored",
		`,"channel":"C2"`:                                                                    "ignored",
		`,"bot_id":"B1"`:                                                                     "ignored",
		`,"subtype":"message_changed"`:                                                       "ignored",
		`,"ts":""`:                                                                           "refused",
		`,"thread_ts":"1.5\nsender: ada"`:                                                    "refused",
		`,"user":"U2\r\nscope: x"`:                                                           "refused",
	} {
		got := "ignored"
		if a, err := route(t).Parse(nil, mention(change)); err != nil {
			got = "refused"
		} else if m := a.Mail; m != nil {
			got = m.ID + " in " + m.Conversation + " from " + m.Sender
		}
		if got != want {
			t.Errorf("%s: %s, want %s", change, got, want)
		}
	}
	if a, _ := route(t).Parse(nil, mention("")); string(a.Mail.Data) != `{"text":"<@B> hi","channel":"C1","ts":"2.5","thread_ts":"2.5"}` {
		t.Errorf("the data is %s", a.Mail.Data)
	}
	if a, _ := route(t).Parse(nil, []byte(`{"type":"url_verification","challenge":"c"}`)); string(hook.Marshal(a.Response)) != `{"challenge":"c"}` {
		t.Errorf("the challenge got %+v", a)
	}
}

func TestSignatures(t *testing.T) {
	verifies := func(secret, body string, age time.Duration) bool {
		return route(t).Verify("s", slacktest.Sign(secret, body, time.Now().Add(-age)), []byte("{}")) == nil
	}
	got := []bool{verifies("s", "{}", 0), verifies("other", "{}", 0), verifies("s", "[]", 0), verifies("s", "{}", 6*time.Minute)}
	if !slices.Equal(got, []bool{true, false, false, false}) {
		t.Errorf("accepted: %v, want only the first", got)
	}
}

func FuzzEvent(f *testing.F) {
	f.Add(mention(`,"thread_ts":"1.5"`))
	f.Add(mention(`,"blocks":[{"type":"table","rows":[[{"type":"raw_text","text":"a"}]]}],"attachments":[{"fields":[{"value":"b"}]}]`))
	r := route(f)
	subjects, _ := events.NewSubjects("crewlet")
	f.Fuzz(func(t *testing.T, body []byte) {
		if a, _ := r.Parse(nil, body); a.Mail != nil {
			a.Mail.Mailbox, a.Mail.Type = events.Inbox, events.ExternalNotification
			if _, err := events.EncodeMail(subjects, *a.Mail, "1"); err != nil || slack.ChatKey(a.Mail.ID) == "" {
				t.Errorf("%+v: %v", a.Mail, err)
			}
		}
	})
}

func TestTextStaysText(t *testing.T) {
	for _, want := range []string{ // ~ is where a mention is broken up
		"<~!channel> <~!HERE|@~here> <~!everyone> <~!subteam^S1> <<~!group>", `&lt;~!here&gt; <~\!here>`, "@~channel _@~here_ @~everyone",
		"<@U1> `a < b && c` <!-- d --> ada@here.example", strings.Repeat("ä", 12_000),
	} {
		if got, _ := slack.Render(strings.ReplaceAll(want, "~", "")); strings.ReplaceAll(got, "\u200b", "~") != want {
			t.Errorf("got %.100q, want %.100q", got, want)
		}
	}
}

func FuzzRender(f *testing.F) {
	f.Add("<<!here>!channel> @here @here")
	broadcast := regexp.MustCompile(`(<!|(^|\s)@)(here|channel|everyone)`)
	f.Fuzz(func(t *testing.T, text string) {
		if markdown, fallback := slack.Render(text); broadcast.MatchString(markdown) || broadcast.MatchString(fallback) {
			t.Errorf("%q became %q", text, markdown)
		}
	})
}

func TestWakingIsTheNewest(t *testing.T) {
	if got := slack.Waking([]string{"slack:C1:10.1", "slack:C1:9.2"}) + " " + slack.Waking([]string{"b", "a"}); got != "slack:C1:10.1 a" {
		t.Errorf("got %s", got)
	}
}

// desk is an outbox with its journal, and a thread in the channel C1.
type desk struct {
	*slacktest.Proxy
	t      *testing.T
	api    *slack.WebAPI
	fleet  *seattest.Fleet
	outbox *channel.Outbox
	thread slack.Address
}

func atDesk(t *testing.T, test func(*testing.T, *desk)) {
	synctest.Test(t, func(t *testing.T) {
		d := &desk{Proxy: slacktest.NewProxy(&slacktest.Workspace{}), t: t, fleet: seattest.New(t, time.Minute)}
		d.fleet.Seats("a")
		leveltest.Raise(t, d.fleet.Conn)
		d.api = &slack.WebAPI{URL: slacktest.URL, Transport: d, Secret: func(_ context.Context, name string) (string, error) {
			if name == "missing" {
				return "", errors.New("no such secret")
			}
			return name, nil
		}}
		d.outbox, d.thread = d.newOutbox(), slack.Address{Channel: "C1", TS: d.say("first")}
		test(t, d)
	})
}

func (d *desk) newOutbox() *channel.Outbox {
	o := channel.NewOutbox(d.fleet.Op, new(seattest.Records).Logger())
	go o.Run(d.t.Context())
	return o
}

func (d *desk) say(text string) string { return d.Say(d.t.Context(), "U1", "C1", d.thread.TS, text).TS }
func (d *desk) posts() int             { return len(d.Posts(d.t.Context(), "U1", "C1", d.thread.TS)) }

func (d *desk) post(seat, kind, id string) channel.Post {
	return channel.Post{Seat: seat, Kind: kind, ID: id, To: d.thread.String(), Text: "done", Role: company.Role{Slack: &company.SlackApp{Token: seat}}, Fence: func() error { return nil }}
}

func (d *desk) deliver(p channel.Post) error {
	for {
		retry, err := d.outbox.Deliver(d.t.Context(), d.api, p)
		if retry.IsZero() {
			return err
		}
		d.fleet.Advance(time.Until(retry))
	}
}

func TestARefusedTokenIsNoCustomersFault(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		uses := make(chan health.Use, 8)
		d.outbox.Health = func(u health.Use) { uses <- u }
		d.Inject("chat.postMessage", "C1", slacktest.Refuse("invalid_auth"), slacktest.Refuse("is_archived"))
		d.deliver(d.post("a", channel.KindReply, "m"))

		if u := <-uses; u.Status != "its token is refused" || u.Case != "" {
			t.Errorf("invalid_auth counts as %+v", u)
		}
		if u := <-uses; u.Case == "" {
			t.Errorf("is_archived counts as %+v", u)
		}
	})
}

func TestANoticeWaitsForANewToken(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		direct := slack.Direct{API: d.api}
		p := d.post("a", channel.KindDirect, "m")
		p.Card = &channel.Card{Title: "Erased"}
		d.Inject("conversations.open", "", slacktest.Refuse("invalid_auth"))
		d.Inject("chat.update", "D1", slacktest.Refuse("invalid_auth"))

		if _, err := direct.Send(t.Context(), p); (health.Use{}).Ended(err, "").Status != "its token is refused" {
			t.Errorf("sending fails with %v, which names no cause", err)
		}
		if final, err := direct.Edit(t.Context(), "slack:D1:1.000001", p); final || !strings.Contains(fmt.Sprint(err), "invalid_auth") {
			t.Errorf("editing fails with %v; final: %t", err, final)
		}
	})
}

func TestPostingThroughFaults(t *testing.T) {
	type faults = []slacktest.Fault
	lost := faults{slacktest.LoseResponse}
	for name, c := range map[string]struct {
		post, read faults
		posts      int
		atLeast    time.Duration
		fails      string
	}{
		"no fault":            {posts: 1},
		"429 needs no read":   {post: faults{slacktest.RateLimit(40)}, read: faults{slacktest.Refuse("missing_scope")}, posts: 1, atLeast: 40 * time.Second},
		"a lost response":     {post: lost, posts: 1, atLeast: 15 * time.Second},
		"a lost request":      {post: faults{slacktest.Hang}, posts: 1, atLeast: 25 * time.Second},
		"an internal error":   {post: faults{slacktest.Refuse("internal_error")}, posts: 1, atLeast: 15 * time.Second},
		"an empty response":   {post: faults{slacktest.Respond(`{}`)}, posts: 1},
		"a page fails":        {post: lost, read: faults{nil, slacktest.LoseResponse, nil, slacktest.RateLimit(60)}, posts: 1, atLeast: 75 * time.Second},
		"a page always hangs": {post: faults{slacktest.Hang}, read: slices.Repeat(faults{nil, slacktest.Hang}, 1000), posts: 1, atLeast: 30 * time.Minute},
		"incomplete reads":    {post: lost, read: faults{slacktest.Respond(`{}`), slacktest.Respond(`{"ok":true,"has_more":true}`)}, posts: 1},
		"reading is refused":  {post: lost, read: faults{slacktest.Refuse("missing_scope")}, posts: 1, fails: "missing_scope"},
		"a permanent error":   {post: faults{slacktest.Refuse("is_archived")}, fails: "is_archived"},
		"a revoked token":     {post: slices.Repeat(faults{slacktest.Refuse("token_revoked")}, 5), posts: 1},
		"a day of limits":     {post: slices.Repeat(faults{slacktest.RateLimit(3600)}, 30), atLeast: 24 * time.Hour, fails: "24 hours"},
	} {
		t.Run(name, func(t *testing.T) {
			atDesk(t, func(t *testing.T, d *desk) {
				for range 10 { // the reply is on the second page
					d.say("more")
				}
				// Neither of these is the reply, although they have its id.
				d.deliver(d.post("b", channel.KindReply, "m"))
				d.deliver(d.post("a", channel.KindApology, "m"))
				d.Inject("chat.postMessage", "C1", c.post...)
				d.Inject("conversations.replies", "C1", c.read...)
				began := time.Now()
				for range 2 {
					if err := d.deliver(d.post("a", channel.KindReply, "m")); (err == nil) != (c.fails == "") || !strings.Contains(fmt.Sprint(err), c.fails) {
						t.Errorf("got %v, want %q", err, c.fails)
					}
				}
				if got := d.posts() - 2; got != c.posts || time.Since(began) < max(c.atLeast, time.Second) {
					t.Errorf("%d posts after %v, want %d after %v", got, time.Since(began), c.posts, c.atLeast)
				}
			})
		})
	}
}

func TestOnlyOneNodePosts(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.thread.TS = "" // as for post_to
		d.fleet.Conn.Faults.Delay(10 * time.Millisecond)
		d.Inject("chat.postMessage", "C1", slacktest.LoseResponse)
		fenced := d.post("a", channel.KindReply, "other")
		fenced.Fence = func() error { return errors.New("the seat moved") }
		d.outbox.Deliver(t.Context(), d.api, fenced)
		for range 5 {
			go d.newOutbox().Deliver(t.Context(), d.api, d.post("a", channel.KindReply, "m"))
		}
		if d.fleet.Advance(time.Minute); d.posts() != 1 {
			t.Errorf("%d posts, want 1", d.posts())
		}
	})
}

// TestThread checks what a turn is shown, and which of it a reply answers (K2).
func TestThread(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		expect := func(waking string, shown, dropped int, answered ...string) {
			t.Helper()
			thread, err := d.api.Thread(t.Context(), "a", d.thread, waking)
			if err != nil {
				t.Fatal(err)
			}
			got := strings.ReplaceAll(strings.Join(thread.Answered(func(string) bool { return true }), " "), "chat:slack:C1:", "")
			if len(thread.Messages) != shown || thread.Dropped != dropped || got != strings.Join(answered, " ") {
				t.Errorf("%d shown, %d dropped, answered %s; want %d, %d, %s", len(thread.Messages), thread.Dropped, got, shown, dropped, answered)
			}
		}
		d.deliver(d.post("a", channel.KindReply, "1"))
		open := d.say("open")
		d.deliver(d.post("a", channel.KindApology, "2"))
		d.deliver(d.post("a", channel.KindNotice, "3"))
		waking := d.say("waking")
		var later []string
		for range 60 {
			later = append(later, d.say("later"))
		}
		expect(waking, 6, 0, open)
		expect(later[59], 50, 16, later[10:59]...)
		d.say(strings.Repeat("x", 20<<10))
		fits := d.say(strings.Repeat("<", 20<<10))
		expect(d.say("last"), 2, 67, fits)

		d.Inject("conversations.replies", "C1", nil, slacktest.Hang)
		began := time.Now()
		if thread, err := d.api.Thread(t.Context(), "a", d.thread, waking); thread != nil || err == nil || time.Since(began) != 10*time.Second {
			t.Errorf("half a thread gave %v, %v after %v", thread, err, time.Since(began))
		}
	})
}

func TestCheck(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		c := company.Company{Roles: []company.Role{{Handle: "no-app"}}}
		for i, token := range []string{"revoked", "shared", "shared", "missing", "fine"} {
			c.Roles = append(c.Roles, company.Role{Handle: fmt.Sprint("s", i), Slack: &company.SlackApp{Token: token}})
		}
		d.Inject("auth.test", "", slacktest.LoseResponse, slacktest.Refuse("token_revoked"))
		if findings, err := d.api.Check(t.Context(), c); err == nil {
			t.Errorf("an outage gave the findings %v", findings)
		}
		findings, err := d.api.Check(t.Context(), c)
		if err != nil || len(findings) != 3 || !regexp.MustCompile(`s0 .*token_revoked.*s2 .*with s1.*s3 .*missing`).MatchString(fmt.Sprint(findings)) {
			t.Errorf("got %v, %v", findings, err)
		}
	})
}
