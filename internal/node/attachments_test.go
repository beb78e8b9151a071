package node_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/mail/attach"
	"github.com/seat-tenure/tenure/internal/node"
)

const shopDeskDoc = frontDeskColleagues + `  - handle: support
    runner: {exec: [agent]}
    approve: [send]
    memory: {scope: sender}
    concurrency: %d
    schedules: [{name: yearly, cron: "0 0 1 7 *", data: {text: report}, post_to: "callback:shop"}]
callbacks: {shop: {url: "https://shop.test/in", secret: shop}}
hooks: {orders: {to: support, verify: bearer, secret: shop, post_to: "callback:shop"}}
retention: {turns: 2h, files_size: 1MiB}
`

const shopKey = "whsec_bWFkZSB1cCBmb3IgYSB0ZXN0"

// shopDesk is a frontDesk that a shop sends files to, and gets callbacks from.
type shopDesk struct {
	*frontDesk

	wrap func(broker.Store) broker.Store // the store of nodes that start; may be nil

	guard sync.Mutex
	down  bool
	ids   []string // of the callbacks that the shop has seen
	posts []string // that it has accepted
}

func atShopDesks(t *testing.T, test func(*testing.T, *shopDesk)) {
	t.Parallel()
	for name, lanes := range map[string]int{"serial": 1, "lanes": 4} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				d := &shopDesk{frontDesk: &frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t, doc: fmt.Sprintf(shopDeskDoc, lanes)}}
				d.start([]byte(d.doc))
				test(t, d)
			})
		})
	}
}

func (d *shopDesk) start(doc []byte) {
	dir := d.t.TempDir()
	tokens, err := graph.ParseTokens("tokens", "ops:"+memoryToken+" admin")
	if err != nil || os.WriteFile(filepath.Join(dir, "shop"), []byte(shopKey), 0o600) != nil {
		d.t.Fatal("no tokens or secrets", err)
	}
	d.boots++
	d.node = boot(d.t, d.Fleet, fmt.Sprint("n", d.boots), doc, func(g *node.Given) {
		if d.wrap != nil {
			g.Store = d.wrap(g.Store)
		}
		g.Hooks, g.Secrets.Dir, g.CallbackTransport, g.Config.Retention.Tick = newMemoryListener(), dir, d, 5*time.Second
		g.Runner, g.API.Tokens = func(company.Role) runner.Runner { return d.frontDesk }, func() *graph.Tokens { return tokens }
	})
	d.Until(func() bool { return d.node.held() == 2 })
}

func (d *shopDesk) replaceNode() {
	d.node.twin.Kill()
	d.start(nil)
}

// RoundTrip is the shop.
func (d *shopDesk) RoundTrip(r *http.Request) (*http.Response, error) {
	d.guard.Lock()
	defer d.guard.Unlock()
	body, _ := io.ReadAll(r.Body)
	w := httptest.NewRecorder()
	if d.ids = append(d.ids, r.Header.Get("Webhook-Id")); d.down {
		w.WriteHeader(http.StatusBadGateway)
	} else {
		d.posts = append(d.posts, string(body))
	}
	return w.Result(), nil
}

// upload posts a form of these pairs of a file's name and content. The name "data" is that field.
func (d *shopDesk) upload(id, query, pattern string, pairs ...string) {
	d.t.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for pair := range slices.Chunk(pairs, 2) {
		if pair[0] == "data" || pair[0] == "text" {
			form.WriteField(pair[0], pair[1])
		} else {
			part, _ := form.CreateFormFile("file", pair[0])
			io.WriteString(part, pair[1])
		}
	}
	form.Close()
	headers := []string{"Content-Type", form.FormDataContentType()}
	if id != "" {
		headers = append(headers, "Idempotency-Key", id)
	}
	d.api("POST /seats/support/mail?"+query, body.String(), pattern, headers...)
}

// stored returns the contents of the small files in the broker.
func (d *shopDesk) stored() (files []string) {
	heads, err := d.Conn.Stream(events.StreamBlobs).LastPerSubject(d.t.Context(), d.Subjects.Prefix()+".blobs.attachments.*.*.*.*.head")
	if err != nil {
		d.t.Fatal(err)
	}
	for _, m := range heads {
		files = append(files, string(m.Data))
	}
	slices.Sort(files)
	return files
}

func (d *shopDesk) expectStored(want ...string) {
	d.t.Helper()
	if got := d.stored(); !slices.Equal(got, want) {
		d.t.Errorf("the broker has the files %.100q, want %q", got, want)
	}
}

// expectRead checks the files of the newest turn.
func (d *shopDesk) expectRead(want ...string) {
	d.t.Helper()
	var got []string
	req := d.ran()[len(d.ran())-1]
	for _, f := range req.Files() {
		data, leftOut, err := req.ReadFile(d.t.Context(), f)
		if got = append(got, f.Name+"="+string(data)+leftOut); err != nil {
			d.t.Error(err)
		}
	}
	if !slices.Equal(got, want) {
		d.t.Errorf("the turn has the files %q, want %q", got, want)
	}
}

func (d *shopDesk) pause(handle string) {
	d.graphql(`mutation {pauseSeat(handle: "`+handle+`", reason: "test") {__typename}}`, "Accepted")
	d.Advance(time.Second) // until the seat has heard of it
}

func (d *shopDesk) outlastRetention() {
	d.Conn.StepClock(3 * time.Hour)
	d.Advance(20 * time.Second)
}

func TestMailWithFilesOverHTTP(t *testing.T) {
	atShopDesks(t, func(t *testing.T, d *shopDesk) {
		for range 2 {
			d.upload("m", "wait=1m&from=web:ada", `200 .*re: hi`, "../a.txt", "A", "data", `{"text":"hi"}`, "", "", "b.txt", "B")
		}
		d.expectRead("a.txt=A", "b.txt=B")
		if f := d.ran()[0].Files()[0]; len(d.ran()) != 1 || f.Type != "text/plain" || f.Bytes != 1 || f.Scope != events.FilesOf("web:ada", "") {
			t.Errorf("%d turns, the first with %+v", len(d.ran()), f)
		}
		d.upload("", "", `400 .*not JSON`, "c.txt", "C", "data", "{")
		d.upload("", "", `400 .*given twice`, "data", "1", "data", "2")
		d.upload("", "", `400 .*is not a file`, "text", "hello")
		d.upload("", "", `413 .*10 files at most`, slices.Repeat([]string{"c.txt", "C"}, attach.MaxFiles+1)...)
		d.upload("", "", `507 .*retention.files_size`, "c.txt", "C", "large", strings.Repeat("x", 1<<20))
		d.upload("m", "from=web:ada", `400`, "a.txt", "A", "data", "{")
		const cut, form = "--b\r\nContent-Disposition: form-data; name=f; filename=c\r\n\r\nC", "multipart/form-data; boundary=b"
		d.api("POST /seats/support/mail", cut, `400 .*did not arrive whole`, "Content-Type", form)
		d.api("POST /seats/suport/mail", cut+"\r\n--b--", `400 .*did you mean`, "Content-Type", form, "Idempotency-Key", "k")
		d.expectStored("A", "B")

		d.upload("slow", "wait=10m", `200 .*re: slow`, "data", `{"text":"slow"}`, "s", "S")
		key := d.graphql(`{memory(handle: "support", kinds: [EPISODE]) {edges {node {id}}}}`, `"id":"([^"]+)"`)[1]
		d.graphql(fmt.Sprintf(`mutation {forgetMemory(handle: "support", id: %q, reason: "asked to") {__typename}}`, key), "Accepted")
		if len(d.stored()) == 3 {
			t.Error("a forgotten turn has left its files")
		}

		d.pause("support")
		began := time.Now()
		if d.upload("", "wait=4m", `202`, "w", "W"); time.Since(began) < 4*time.Minute {
			t.Errorf("the time limit of the upload ended the wait after %v", time.Since(began))
		}
	})
}

func TestFilesStayWhileTheirWorkIsOpen(t *testing.T) {
	atShopDesks(t, func(t *testing.T, d *shopDesk) {
		d.upload("done", "wait=1m&from=web:bob", `200`, "done", "done")
		d.upload("job", "wait=1m&from=web:ada", `200`, "data", `{"text":"send"}`, "job", "job")
		d.upload("parked", "type=news", `202`, "parked", "parked")
		d.Advance(time.Second)
		d.pause("support")
		d.upload("waiting", "from=web:eve", `202`, "waiting", "waiting")
		d.Advance(20 * time.Second)
		d.expectStored("done", "job", "parked", "waiting")
		d.outlastRetention()
		d.expectStored("job", "parked", "waiting")

		d.graphql(`mutation {resumeSeat(handle: "support", reason: "test") {__typename}}`, "Accepted")
		d.api("GET /seats/support/completions/waiting?wait=1m", "", `200`)
		d.expectRead("waiting=waiting")
		d.replaceNode()
		d.decide(`approveJob(id: %q)`)
		d.api("GET /seats/support/completions/job?follow=true&wait=1m", "", `200`)
		d.expectRead("job=job")
		d.outlastRetention()
		d.expectStored("parked")
		d.expectRead("job=the file is no longer kept")
	})
}

func TestFilesStayWithTheirSeat(t *testing.T) {
	atShopDesks(t, func(t *testing.T, d *shopDesk) {
		d.pause("store")
		d.unapproved(func() { d.upload("q", "wait=1m&from=web:ada", `200`, "data", `{"text":"ask store"}`, "photo", "P") })
		question, err := d.Conn.Stream(events.StreamMail).Last(t.Context(), d.Subjects.Mail("store", events.Inbox))
		if err != nil || question.Header.Get(events.HeaderAttachments) != "" {
			t.Errorf("the colleague got %v, %v", question.Header, err)
		}
		d.outlastRetention()
		d.graphql(`mutation {resumeSeat(handle: "store", reason: "test") {__typename}}`, "Accepted")
		d.api("GET /seats/support/completions/q?follow=true&wait=1m", "", `200 .*re: in stock`)
		d.expectRead("photo=P")
	})
}

func TestAnAnswerToAQuestionBringsItsFiles(t *testing.T) {
	atShopDesks(t, func(_ *testing.T, d *shopDesk) {
		d.upload("q", "wait=1m&conversation=c&from=web:bob", `200`, "data", `{"text":"ask ada"}`, "first", "1")
		d.upload("a", "conversation=c&from=ada", `202`, "data", `{"text":"here"}`, "second", "2")
		d.api("GET /seats/support/completions/q?follow=true&wait=1m", "", `200 .*re: here`)
		d.expectRead("second=2", "first=1")
	})
}

// expectCallbacks checks the ids and outcomes of the posts since the last call.
func (d *shopDesk) expectCallbacks(want ...string) {
	d.t.Helper()
	d.Advance(10 * time.Second)
	d.guard.Lock()
	defer d.guard.Unlock()
	var got []string
	for _, post := range d.posts {
		var p struct {
			ID, Outcome string
			Reply       struct{ Text string }
		}
		json.Unmarshal([]byte(post), &p)
		got = append(got, strings.TrimSpace(fmt.Sprint(strings.Split(p.ID, ":")[0], " ", p.Outcome, " ", p.Reply.Text)))
	}
	if d.posts = nil; !slices.Equal(got, want) {
		d.t.Errorf("the shop got %q, want %q", got, want)
	}
}

func (d *shopDesk) ask(id, text, conversation string) {
	d.t.Helper()
	d.api("POST /seats/support/mail?reply_to=callback:shop&conversation="+conversation, `{"text":"`+text+`"}`, `202`, "Idempotency-Key", id)
}

func TestCallbackNamesTheMailThatBeganTheWork(t *testing.T) {
	atShopDesks(t, func(_ *testing.T, d *shopDesk) {
		d.ask("slow", "slow", "c")
		d.ask("one", "1", "c")
		d.ask("two", "2", "c")
		d.Advance(25 * time.Second)
		d.expectCallbacks("slow done re: slow", "one done re: 1", "two done re: 2")
		d.ask("one", "1", "c")
		d.ask("broken", "panic", "c")
		d.expectCallbacks("broken failed")

		d.ask("refund", "ask store", "c")
		d.expectCallbacks()
		d.replaceNode()
		d.decide(`approveJob(id: %q)`)
		d.expectCallbacks("refund done re: in stock")
		d.ask("denied", "ask ada", "c")
		d.expectCallbacks()
		d.decide(`cancelJob(id: %q)`)
		d.expectCallbacks("denied failed")

		d.node.Hooks.(*memoryListener).request("POST /hooks/orders", `{}`, http.Header{"Authorization": {"Bearer " + shopKey}, "Content-Type": {"application/json"}})
		d.expectCallbacks("hook done re:")
		d.graphql(`mutation {sendMessage(handle: "support", type: "task_assigned", data: {text: "3"}, id: "three", replyTo: "callback:shop") {id}}`, "three")
		d.expectCallbacks("three done re: 3")
		d.graphql(`mutation {runSchedule(handle: "support", name: "yearly", id: "run") {id}}`, "run")
		d.expectCallbacks("run done re: report")
		for _, to := range []string{"callback:other", "slack:C1", "https://shop.test/in", ""} {
			d.api("POST /seats/support/mail?reply_to="+to, `{}`, `400 .*reply_to`)
		}
	})
}

func TestDeadCallbackDelaysOnlyItsConversation(t *testing.T) {
	atShopDesks(t, func(t *testing.T, d *shopDesk) {
		setDown := func(down bool) (ids []string) {
			d.guard.Lock()
			defer d.guard.Unlock()
			d.down = down
			return slices.Clone(d.ids)
		}
		setDown(true)
		d.ask("one", "1", "c")
		d.ask("two", "2", "c")
		d.api("POST /seats/support/mail?wait=5s&conversation=other", `{}`, `200`)
		d.Advance(5 * time.Second)
		d.replaceNode()
		d.Advance(5 * time.Second)
		if ids := setDown(false); len(ids) < 4 || len(slices.Compact(ids)) != 1 {
			t.Errorf("the attempts had the ids %q", ids)
		}
		d.Advance(10 * time.Second)
		d.expectCallbacks("one done re: 1", "two done re: 2")
		d.expectEmptyInbox()
	})
}
