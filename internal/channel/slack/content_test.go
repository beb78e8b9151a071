package slack_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf16"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/mail/attach"
	"github.com/seat-tenure/tenure/internal/turn"
)

// TestAgentsReadWhatPeopleSee checks the waking message and the messages of a thread alike.
func TestAgentsReadWhatPeopleSee(t *testing.T) {
	const typed = `{"type":"rich_text","elements":[{"type":"rich_text_section","elements":[{"type":"user","user_id":"U1"},{"type":"text","text":" "},` +
		`{"type":"text","text":"a &lt; b "},{"type":"link","url":"https://x.example","text":"x"},{"type":"emoji","name":"tada"}]}]}`
	for fields, want := range map[string]string{
		`"text":"a &lt; b &amp;&amp; c &gt; &amp;lt;"`: "a < b && c > &lt;",
		`"text":"*typed*","blocks":[` + typed + `]`:    "*typed*",
		`"text":"","blocks":[` + typed + `]`:           "<@U1> a &lt; b <https://x.example|x>:tada:",
		`"text":"","attachments":[{"fallback":"f","title":"Disk","text":"3 % &gt; 0","fields":[{"title":"Host","value":"p7"}],"footer":"m"}]`: "Disk\n3 % > 0\nHost: p7\nm",
		`"text":"see","attachments":[{"fallback":"only this"},{"blocks":[{"type":"header","text":{"type":"plain_text","text":"H"}}]}]`:        "see\nonly this\nH",
		`"text":"fallback","blocks":[{"type":"section","text":{"type":"mrkdwn","text":"S"},"fields":[{"type":"mrkdwn","text":"F"}]},` +
			`{"type":"context","elements":[{"type":"image","alt_text":"graph"}]},{"type":"markdown","text":"&amp;"}]`: "S\nF\ngraph\n&amp;",
		`"text":"","blocks":[{"type":"table","rows":[[{"type":"raw_text","text":"a"},{"type":"raw_text","text":"b"}],[{"type":"raw_text","text":"c"}]]}]`: "a | b\nc",
		`"text":"","blocks":[{"type":"actions","elements":[{"type":"next_year","text":{"type":"plain_text","text":"new"}}]}]`:                             "new",
		`"text":"kept","blocks":[{"type":"divider"},7],"attachments":{"a":1},"files":[1],"metadata":"m","edited":[]`:                                      "kept",
	} {
		var data struct{ Text string }
		if a, err := route(t).Parse(nil, mention(","+fields)); err != nil || json.Unmarshal(a.Mail.Data, &data) != nil || data.Text != want {
			t.Errorf("the mail of %s has %q, %v; want %q", fields, data.Text, err, want)
		}
		proxy := slacktest.NewProxy(&slacktest.Workspace{})
		proxy.Inject("conversations.replies", "C1", slacktest.Respond(`{"ok":true,"messages":[{"ts":"1.5","user":"U2",`+fields+`}]}`))
		api := &slack.WebAPI{URL: slacktest.URL, Transport: proxy, Secret: nameAsSecret}
		if thread, err := api.Thread(t.Context(), "a", slack.Address{Channel: "C1", TS: "1.5"}, "2.5"); err != nil || thread.Messages[0].Text != want {
			t.Errorf("the thread of %s is %+v, %v; want %q", fields, thread, err, want)
		}
	}
}

func TestReplyDoesNotAnswerFilesThatItOnlyNamed(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		d.Inject("conversations.replies", "C1", slacktest.Respond(`{"ok":true,"messages":[{"ts":"1.1","user":"U2"},{"ts":"1.2","user":"U2","files":[{"name":"a.pdf"}]}]}`))
		thread, err := d.api.Thread(t.Context(), "a", d.thread, "2.5")
		if err != nil || fmt.Sprint(thread.Messages[1].Files, thread.Answered(func(string) bool { return true })) != "[a.pdf] [chat:slack:C1:1.1]" {
			t.Errorf("got %+v, %v", thread, err)
		}
	})
}

// checkSplit checks that Slack takes each part, and that the parts have all of the text in order.
func checkSplit(t *testing.T, text string) {
	t.Helper()
	parts, added := new(slack.WebAPI).Split(text), regexp.MustCompile("[\\s`~\u200b]")
	for _, part := range parts {
		markdown, _ := slack.Render(part)
		n := len(utf16.Encode([]rune(markdown)))
		if escaped := n + 4*strings.Count(part, "&") + 3*strings.Count(part, "<") + 3*strings.Count(part, ">"); n > 12_000 || escaped > 40_000 {
			t.Fatalf("a part has %d characters, and %d as plain text", n, escaped)
		}
	}
	rest := added.ReplaceAllString(strings.Join(parts, ""), "")
	for _, b := range []byte(added.ReplaceAllString(text, "")) { // a continued code block repeats its language
		i := strings.IndexByte(rest, b)
		if i < 0 {
			t.Fatalf("the %d parts lack some of the text", len(parts))
		}
		rest = rest[i+1:]
	}
}

func TestSplit(t *testing.T) {
	pieces := []string{"word ", "\n", "\n\n", "\n```go\n", "\n```\n", "\n~~~~\n", "ä", "😀", "&", "<!here>", "a@here", "@channel ", " "}
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 0))
		var text strings.Builder
		for text.Len() < 30_000 {
			text.WriteString(strings.Repeat(pieces[r.IntN(len(pieces))], 1<<r.IntN(13)))
		}
		checkSplit(t, text.String())
	}
	for n := 11_919; n < 11_922; n++ { // a cut makes a mention, and what follows has no room for its breaking up
		checkSplit(t, strings.Repeat("a", n)+"@here"+strings.Repeat("a", 11_995))
	}
	split := new(slack.WebAPI).Split
	if whole := strings.Repeat("ä", 12_000); !slices.Equal(split(whole), []string{whole}) {
		t.Error("a text that fits was split")
	}
	code := split("```go\n" + strings.Repeat("x := 1\n", 2000) + "```\nDone.")
	if len(code) != 2 || !strings.HasSuffix(code[0], "x := 1\n```") || !strings.HasPrefix(code[1], "```go\nx := 1\n") {
		t.Errorf("a code block became %d parts: %.20q", len(code), code)
	}
}

func FuzzSplit(f *testing.F) {
	f.Add("```go\na@here &", uint16(2000))
	f.Fuzz(func(t *testing.T, text string, n uint16) {
		checkSplit(t, strings.Repeat(strings.ToValidUTF8(text, ""), min(int(n), 50_000/(len(text)+1))))
	})
}

func TestLongReplyArrivesOnceAndInOrder(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		p := d.post("a", channel.KindReply, "m")
		p.Text = ""
		for i := range 400 {
			p.Text += fmt.Sprintf("Finding %03d: %s\n\n", i, strings.Repeat("x", 80))
		}
		refused := slacktest.Refuse("invalid_blocks")
		d.Inject("chat.postMessage", "C1", slacktest.LoseResponse, slacktest.Hang, slacktest.LoseResponse, refused, slacktest.LoseResponse, refused, slacktest.RateLimit(5))
		if err := errors.Join(d.deliver(p), d.deliver(p)); err != nil {
			t.Fatal(err)
		}
		var shown []string
		for _, m := range d.Posts(t.Context(), "U1", "C1", d.thread.TS) {
			blocks := []struct{ Text string }{{m.Text}}
			json.Unmarshal(m.Blocks, &blocks)
			shown = append(shown, blocks[0].Text)
		}
		if len(shown) != 4 || strings.Join(shown, "") != p.Text {
			t.Errorf("%d posts with %d of %d characters", len(shown), len(strings.Join(shown, "")), len(p.Text))
		}
	})
}

func TestRefusedBlocksBecomePlainText(t *testing.T) {
	for _, code := range []string{"invalid_blocks", "msg_blocks_too_long"} {
		atDesk(t, func(t *testing.T, d *desk) {
			d.Inject("chat.postMessage", "C1", slacktest.Refuse(code))
			p := d.post("a", channel.KindReply, "m")
			p.Text = "a < b <!here>"
			err := d.deliver(p)
			if posts := d.Posts(t.Context(), "U1", "C1", d.thread.TS); err != nil || len(posts) != 1 || posts[0].Blocks != nil || posts[0].Text != "a &lt; b &lt;\u200b!here&gt;" {
				t.Errorf("after %s: %+v, %v", code, posts, err)
			}
		})
	}
}

func TestAPersonsReplyIsNoMarkdown(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		p := d.post("a", channel.KindPerson, "m")
		p.Text = "2*3*4 <!here>"
		err := d.deliver(p)
		if posts := d.Posts(t.Context(), "U1", "C1", d.thread.TS); err != nil || len(posts) != 1 || posts[0].Blocks != nil || posts[0].Text != "2*3*4 &lt;\u200b!here&gt;" {
			t.Errorf("got %+v, %v", posts, err)
		}
	})
}

// shelf keeps a file's content as its digest.
type shelf struct{ err error }

func (s shelf) Add(_ context.Context, m *events.Mail, name, _ string, r io.Reader) error {
	data, _ := io.ReadAll(r)
	m.Attachments = append(m.Attachments, events.Attachment{Name: name, Digest: string(data)})
	return s.err
}

// receiveFiles gives a node a message with files. No request leaves the process.
func receiveFiles(t *testing.T, store shelf, files string) (listed, told string, asked []string, _ error) {
	api := &slack.WebAPI{URL: slacktest.URL, Secret: nameAsSecret, Transport: roundTripper(func(r *http.Request) (*http.Response, error) {
		w := httptest.NewRecorder()
		switch asked = append(asked, r.URL.Host); {
		case r.Header.Get("Authorization") != "Bearer t" || r.URL.Path == "/sign-in":
			w.WriteString("<html>Sign in</html>")
		case r.URL.Path == "/api/files.info":
			w.WriteString(`{"ok":true,"file":{"name":"shared","url_private":"https://files.slack.com/ok"}}`)
		case r.URL.Path == "/moved":
			http.Redirect(w, r, "https://elsewhere.example/ok", http.StatusFound)
		case r.URL.Path == "/to":
			http.Redirect(w, r, r.URL.RawQuery, http.StatusFound)
		case r.URL.Path == "/loop":
			http.Redirect(w, r, "/loop", http.StatusFound)
		case r.URL.Path == "/slow":
			<-r.Context().Done()
			return nil, r.Context().Err()
		case r.URL.Path != "/ok":
			w.WriteHeader(http.StatusBadGateway)
		default:
			w.WriteString("content")
		}
		return w.Result(), nil
	})}
	c, _ := company.Parse("company.yaml", []byte(`{company: {name: Acme}, roles: [{handle: a, runner: {echo: {}}, slack: {token: t, signing_secret: s, allow: [C1]}}]}`))
	r, _ := (&slack.Events{API: api, Files: store, Notify: func(_ context.Context, p channel.Post) { told += p.Text }}).Route(c, "a")
	a, err := r.Parse(nil, mention(`,"subtype":"file_share","files":[`+files+`]`))
	if err != nil {
		t.Fatal(err)
	}
	err = a.Before(t.Context())
	for _, f := range a.Mail.Attachments {
		listed += f.Name + ": " + f.Digest + f.LeftOut + "\n"
	}
	return listed, told, asked, err
}

func TestFiles(t *testing.T) {
	at := func(address string) string { return `{"name":"f","url_private":"` + address + `"}` }
	const own, origin, elsewhere = "https://files.slack.com", "https://files-origin.slack.com", "not stored in Slack"
	for files, want := range map[string]struct {
		listed, told string
		requests     int
	}{
		at(own + "/ok"):                                {"f: content", "", 1},
		at("http://127.0.0.1:1/ok"):                    {"f: content", "", 1},
		`{"id":"F1","file_access":"check_file_info"}`:  {"shared: content", "", 2},
		at("https://elsewhere.example/ok"):             {elsewhere, elsewhere, 0},
		at(own + ".elsewhere.example/ok"):              {elsewhere, elsewhere, 0},
		at(own + "@elsewhere.example/ok"):              {elsewhere, elsewhere, 0},
		at("http://files.slack.com/ok"):                {elsewhere, elsewhere, 0},
		at("http://127.0.0.1:2/ok"):                    {elsewhere, elsewhere, 0},
		at("https://127.0.0.1:1/ok"):                   {elsewhere, elsewhere, 0},
		at("http://ada@127.0.0.1:1/ok"):                {elsewhere, elsewhere, 0},
		at("https://ada@files.slack.com/ok"):           {elsewhere, elsewhere, 0},
		at(own + "/moved"):                             {"files:read", "cannot get", 1},
		at(own + "/to?" + origin + "/ok"):              {"f: content", "", 2},
		at(own + "/to?" + origin + "/moved"):           {"files:read", "cannot get", 2},
		at(own + "/to?" + origin + ".example/ok"):      {"files:read", "cannot get", 1},
		at(own + "/to?http://files.slack.com/ok"):      {"files:read", "cannot get", 1},
		at(own + "/to?https://acme.slack.com/ok"):      {"files:read", "cannot get", 1},
		at(own + "/loop"):                              {"files:read", "cannot get", 4},
		at(own + "/sign-in"):                           {"files:read", "cannot get", 1},
		at(own + "/broken"):                            {"could not be downloaded", "cannot get", 1},
		at(own + "/slow"):                              {"could not be downloaded", "cannot get", 1},
		`{"size":1e9,"url_private":"` + own + `/ok"}`:  {attach.TooLarge, attach.TooLarge, 0},
		strings.Repeat(at(own+"/ok")+",", 10) + at(""): {attach.TooMany, attach.TooMany, 10},
	} {
		synctest.Test(t, func(t *testing.T) {
			listed, told, asked, err := receiveFiles(t, shelf{}, files)
			if err != nil || !strings.Contains(listed, want.listed) || !strings.Contains(told, want.told) || (told == "") != (want.told == "") || len(asked) != want.requests {
				t.Errorf("%.80s: listed %q, told %q, asked %v, %v; want %+v", files, listed, told, asked, err, want)
			}
		})
	}
	if _, _, _, err := receiveFiles(t, shelf{errors.New("no broker")}, at(own+"/ok")); err == nil {
		t.Error("a file that was not stored is acknowledged")
	}
}

func TestUnreadFilesAreToldInTheRolesLanguage(t *testing.T) {
	c, _ := company.Parse("company.yaml", []byte(`{company: {name: Acme}, roles: [{handle: a, runner: {echo: {}}, language: es, slack: {token: t, signing_secret: s, allow: [C1]}}]}`))
	var told string
	incoming := &slack.Events{API: &slack.WebAPI{URL: slacktest.URL, Secret: nameAsSecret}, Notify: func(_ context.Context, p channel.Post) { told = p.Text }}
	r, _ := incoming.Route(c, "a")
	a, err := r.Parse(nil, mention(`,"subtype":"file_share","files":[{"size":1e9},{"size":2e9},{}]`))
	if err != nil {
		t.Fatal(err)
	}
	const want = "Lo siento, no he podido leer todos los archivos: un archivo puede tener 20 MiB como máximo; ahora mismo no puedo obtener archivos."
	if err := a.Before(t.Context()); err != nil || told != want {
		t.Errorf("told %q, %v", told, err)
	}
}

func TestSignOfWork(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		c, _ := company.Parse("company.yaml", []byte(`{company: {name: Acme}, roles: [{handle: a, runner: {echo: {}}, slack: {token: t, signing_secret: s, allow: [C1]}}]}`))
		logs := new(seattest.Records)
		connector := slack.NewConnector(d.api, func() (company.Company, bool) { return c, true }, logs.Logger())
		go connector.Run(t.Context())
		shown := func() bool {
			d.fleet.Advance(time.Minute)
			return strings.Contains(string(d.Call(t.Context(), "conversations.history", map[string][]string{"channel": {"C1"}})), "eyes")
		}
		work := func() (during bool) {
			var attempt turn.Turn
			attempt.Seat = "a"
			attempt.Baggage.ReplyTo = d.thread.String()
			attempt.Events = []runner.TriggerEvent{{ID: d.thread.String()}}
			began := time.Now()
			connector.ShowThread(t.Context(), &attempt, func(context.Context) (runner.Reply, error) {
				if time.Since(began) > 0 {
					t.Error("the turn waited for its sign")
				}
				during = shown()
				return runner.Reply{}, errors.New("it fails")
			})
			return during
		}
		d.Inject("reactions.remove", "C1", slacktest.RateLimit(20))
		if !work() || shown() {
			t.Error("the sign is not shown while the turn runs, and only then")
		}
		d.Inject("reactions.add", "C1", slacktest.Hang, slacktest.Refuse("missing_scope"), slacktest.Refuse("missing_scope"))
		if slices.Contains([]bool{work(), work(), work()}, true) || logs.Count("chat_sign_failed") != 1 {
			t.Errorf("%d warnings, want 1", logs.Count("chat_sign_failed"))
		}
	})
}

func TestCheckReadsAThreadAndOpensASocket(t *testing.T) {
	atDesk(t, func(t *testing.T, d *desk) {
		c := company.Company{Roles: []company.Role{{Handle: "a", Slack: &company.SlackApp{Token: "a", AppToken: "app", Allow: []string{"U1", "C1"}}}}}
		d.Inject("conversations.replies", "C1", slacktest.Refuse("not_allowed_token_type"), slacktest.Refuse("not_in_channel"))
		d.Inject("apps.connections.open", "", slacktest.Refuse("invalid_auth"))
		for _, want := range []string{`cannot read threads in C1: not_allowed_token_type.*app-level token: invalid_auth`, `^\[\]$`} {
			if findings, err := d.api.Check(t.Context(), c); err != nil || !regexp.MustCompile(want).MatchString(fmt.Sprint(findings)) {
				t.Errorf("got %v, %v; want %s", findings, err, want)
			}
		}
	})
}
