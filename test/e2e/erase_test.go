package e2e_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// The markers of the customer who is erased, and of the one who stays.
const erasedMark, keptMark = "zq7erased", "zq7staying"

// markerAgent does what the first word of its mail says, and repeats the text wherever it can.
const markerAgent = `read -r turn || exit 1
text=${turn#*\"events\":}; text=${text#*\"text\":\"}; text=${text%%\"*}
call() { printf '{"type":"call","id":"c","tool":"%s","args":%s}\n' "$1" "$2"; read -r _ || exit 1; }
echo "working on $text" >&2
call charge '{"input_tokens":7}'
case $text in
note*) call remember "{\"text\":\"$text\"}" ;;
pass*|break*) call send "{\"to\":\"clerk\",\"data\":{\"text\":\"note of the desk: $text\"}}" ;;
ask*) call ask "{\"to\":\"owner\",\"question\":\"$text\"}" ;;
esac
case $text in
fail*|break*) printf '{"type":"failed","why":"%s"}\n' "$text" ;;
*) printf '{"type":"done","reply":"%s"}\n' "$text" ;;
esac
`

const markerCompany = `company: {name: Acme}
callbacks: {shop: {url: %q, secret: shop}}
roles:
  - {handle: desk, concurrency: 4, memory: {scope: sender}, budget: {turns: {day: 9999}}, web: {origins: ["https://shop.example"]}, runner: {exec: [sh, %[2]q]}}
  - {handle: clerk, runner: {exec: [sh, %[2]q]}}
  - {handle: owner, kind: human}
`

// markedFleet is a fleet with a broker of its own, on which two customers have left their markers everywhere.
type markedFleet struct {
	t       *testing.T
	dir     string
	flags   []string // of every node
	node    *running
	chat    string // its address
	visitor string // the token of the erased customer's web chat
	posted  *fleettest.Log
	mail    []string
	values  map[string][]string // of queries' arguments
}

func newMarkedFleet(t *testing.T) *markedFleet {
	f := &markedFleet{t: t, dir: t.TempDir(), posted: fleettest.NewLog()}
	shop := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		f.posted.Add(string(body))
	}))
	t.Cleanup(shop.Close)
	server, err := server.Start(t.Context(), server.Config{
		Name: "b", StoreDir: f.dir + "/broker", Prefix: "crewlet", Listen: "127.0.0.1:0", Secret: "s3cret", Log: slogDiscard(),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Shutdown)
	f.flags = []string{
		"--api-listen", "127.0.0.1:0", "--secrets-dir", filepath.Dir(fileOf(t, "shop", "whsec_"+strings.Repeat("c2hvcHNo", 6))),
		"--stream-type", "external", "--stream-urls", server.NodeURL(), "--coordination-type", "embedded-kv",
	}
	f.node = f.start("up", "--hooks-listen", "127.0.0.1:0", "--company", fileOf(t, "company.yaml", fmt.Sprintf(markerCompany, shop.URL, fileOf(t, "agent.sh", markerAgent))))
	f.chat = "http://" + regexp.MustCompile(`addr=(\S+)`).FindStringSubmatch(f.node.await(time.Minute, "msg=hooks_listening"))[1] + "/chat/desk/"
	f.node.awaitHeld(0, 2, time.Minute)
	return f
}

func (f *markedFleet) start(id string, flags ...string) *running {
	p := startNode(f.t, slices.Concat([]string{"run", "--node-id", id, "--data-dir", f.dir + "/" + id}, f.flags, flags)...)
	p.awaitReady()
	return p
}

// await asks until the answer matches, and returns the first group of each match.
func (f *markedFleet) await(p *running, n int, query, pattern string) (groups []string) {
	f.t.Helper()
	fleettest.Eventually(f.t, time.Minute, query+" has "+pattern, func() bool {
		groups = nil
		for _, m := range regexp.MustCompile(pattern).FindAllSubmatch(p.graphText(query), -1) {
			groups = append(groups, string(m[len(m)-1]))
		}
		return len(groups) >= n
	})
	return groups
}

// send sends mail whose id is the verb and a letter, and returns its position.
func (f *markedFleet) send(mark, verb, letter string, flags ...string) string {
	var sent struct{ MailSequence string }
	id := verb + "-" + letter
	f.mail = append(f.mail, id)
	f.node.must(&sent, append([]string{
		"send", "desk", "-o", "json", "--id", id, "--from", "email:" + mark + "@example.org", "--conversation", verb + " by " + mark,
		"--data", fmt.Sprintf(`{"text":"%s %s"}`, verb, mark),
	}, flags...)...)
	return sent.MailSequence
}

// serve leaves a customer's marker in a reply, a callback, a note, a file, a colleague's turn, a failed turn, a job and parked mail.
func (f *markedFleet) serve(mark, letter string) {
	f.send(mark, "note", letter, "--attach", fileOf(f.t, mark+".txt", "the file of "+mark), "--reply-to", "callback:shop")
	for _, verb := range []string{"pass", "break", "ask"} {
		f.send(mark, verb, letter)
	}
	f.await(f.node, 1, `{ jobs { edges { node { question } } } }`, mark)
	f.await(f.node, 2, `{ turns(handle: "clerk") { edges { node { completion { reply } } } } }`, mark)
	fleettest.Eventually(f.t, time.Minute, "the callback arrives", func() bool { return f.posted.Count(mark) > 0 })
	f.await(f.node, 1, `{ waitingMail(handle: "desk") { edges { cursor } } }`, `"edges":\[\]`)
	position := f.send(mark, "fail", letter) // last, since a completed turn clears the seat's error
	f.await(f.node, 1, `{ waitingMail(handle: "desk") { edges { node { lastError { why } } } } }`, "fail "+mark)
	fleettest.Eventually(f.t, time.Minute, "the mail is dropped between two attempts", func() bool {
		_, _, code := f.node.tenure("inbox", "drop", "desk", "--waiting", position, "--reason", "spam of "+mark)
		return code == 0
	})
}

// inChat calls the web chat as the visitor.
func (f *markedFleet) inChat(ctx context.Context, method, path, body string, header ...string) *http.Response {
	return openURL(ctx, f.t, method, f.chat+path, body, append(header, "Origin", "https://shop.example", "Authorization", "Bearer "+f.visitor)...)
}

// write sends a message in the web chat, and returns the transcript up to its reply.
func (f *markedFleet) write(id, text string) []byte {
	ctx, cancel := context.WithTimeout(f.t.Context(), fleettest.Patiently(time.Minute))
	defer cancel()
	var pass struct{ Token string }
	_ = json.Unmarshal(drained(f.inChat(ctx, http.MethodPost, "visitor", "")), &pass) //nolint:bodyclose // drained does
	f.visitor = pass.Token
	resp := f.inChat(ctx, http.MethodPost, "messages", `{"text":"`+text+`"}`, "Idempotency-Key", id, "Content-Type", "application/json") //nolint:bodyclose // drained does
	if said := drained(resp); resp.StatusCode >= http.StatusBadRequest {
		f.t.Fatalf("the web chat answers %s", said)
	}
	f.await(f.node, 1, `{ turns { edges { node { completion { reply } } } } }`, text)
	return readUntil(f.t, f.inChat(ctx, http.MethodGet, "events", ""), text) //nolint:bodyclose // readUntil does
}

// learnValues finds the arguments with which queries reach the customers' data.
func (f *markedFleet) learnValues() {
	quoted := func(list ...string) (all []string) {
		for _, text := range list {
			all = append(all, strconv.Quote(text))
		}
		return all
	}
	ids := func(query string) []string { return quoted(f.await(f.node, 1, query, `"id":"([^"]+)"`)...) }
	jobs := ids(`{ jobs { edges { node { id } } } }`)
	f.values = map[string][]string{
		"handle": quoted("desk", "clerk"), "eventId": quoted(f.mail...), "id": quoted("up"), "path": quoted("p"), "decided": {"true"}, "flaggedConversations.kinds": {"[GOOD, BAD, NOTED]"}, "tool": quoted("send"), "arguments": quoted("{}"),
		"position": quoted("1", "2", "3", "4"), "query": quoted("note"), "search": quoted(erasedMark), "conversation": quoted("note by " + erasedMark),
		"at": {fmt.Sprintf("{time: %q}", time.Now().Format(time.RFC3339Nano))}, "usage.at": nil, "topUsage.at": nil, "job.id": jobs, "jobLog.id": jobs,
		"memoryRow.id": ids(`{ a: memory(handle: "desk") { edges { node { id } } } b: memory(handle: "clerk") { edges { node { id } } } }`),
	}
}

func (f *markedFleet) sweep(p *running) sweep {
	s := sweep{}
	p.sweepQueries(s, f.values)
	p.sweepRoutes(s, []string{"desk", "clerk"}, f.mail, []string{events.Digest("the file of " + erasedMark), events.Digest("the file of " + keptMark)})
	return s
}

// subscribe follows FLEET behind a cursor, or from now on.
func (f *markedFleet) subscribe(ctx context.Context, after string) *http.Response {
	return f.node.open(ctx, http.MethodPost, "/graphql", graphBody(`subscription { events`+after+` { node { type reason data } } }`), "Accept", "text/event-stream")
}

func TestAnErasedCustomerIsInNoAnswer(t *testing.T) {
	t.Parallel()
	f := newMarkedFleet(t)
	ctx, cancel := context.WithTimeout(t.Context(), fleettest.Patiently(8*time.Minute))
	defer cancel()
	down := f.start("down", "--node-roles", "api")
	defer f.subscribe(ctx, "").Body.Close() // while there is a subscriber, the node keeps events for later ones
	start := fmt.Sprintf("(after: %q)", f.await(f.node, 1, `{ asOf { cursor } }`, `"cursor":"(.+?)"`)[0])
	f.serve(keptMark, "b")
	f.write("w1", "hello from "+erasedMark)
	f.serve(erasedMark, "a")
	visitor := f.await(f.node, 1, `{ turns { edges { node { conversation } } } }`, `"(web:desk:[^"]+)"`)[0]
	f.await(down, 1, `{ turns { edges { node { completion { reply } } } } }`, "note "+erasedMark)
	f.await(down, 2, `{ parkedMail(handle: "desk", decided: true) { edges { node { decided { how } } } } }`, "DROPPED")
	down.stop()
	f.node.must(nil, "seat", "pause", "clerk", "--reason", "so that mail waits")
	f.node.must(nil, "send", "clerk", "--from", "email:"+erasedMark+"@example.org", "--data", `{"text":"`+erasedMark+` waits"}`)
	f.learnValues()
	usage := `{ usage { handle tokens turns } }`
	spent := f.await(f.node, 1, usage, `.+`)[0]
	older := filepath.Join(t.TempDir(), "older")
	f.node.must(nil, "backup", "create", "--file", older)

	f.node.must(nil, "erase", "--sender", "email:"+erasedMark+"@example.org", "--dry-run")
	before := f.sweep(f.node)
	for _, source := range strings.Fields(`/attachments /backup /completions /events /transcript attempts completion events job jobs
		memory parkedContent parkedMail recall seat turnRecord turns waitingMail`) {
		if !slices.Contains(before.holding(erasedMark), source) {
			t.Errorf("before the erasure, the search does not find the marker in %s: %.300s", source, before[source])
		}
	}
	f.eraseAndCheckReceipts(visitor)

	after := f.sweep(f.node)
	after["subscription"] = readUntil(t, f.subscribe(ctx, start), "erasure-completed")                               //nolint:bodyclose // readUntil does
	after["tail"] = readUntil(t, f.node.open(ctx, http.MethodGet, "/events?follow=true", ""), `"erasure-completed"`) //nolint:bodyclose // readUntil does
	after.wantNo(t, erasedMark, "after the erasure")
	for _, source := range before.holding(keptMark) {
		was, is := strings.Count(string(before[source]), keptMark), strings.Count(string(after[source]), keptMark)
		// The holder drops the calls of finished work every half minute, and the broker settled mail.
		shrinks := strings.HasPrefix(source, "/events") || strings.HasPrefix(source, "/backup")
		if gone := source == "calls" || strings.HasSuffix(source, " MAIL") || strings.HasSuffix(source, " CURSOR"); !gone && (is == 0 || is < was && !shrinks) {
			t.Errorf("%s had the other customer %d times, and has her %d times", source, was, is)
		}
	}
	if now := f.await(f.node, 1, usage, `.+`)[0]; now != spent {
		t.Errorf("usage was %s, and is %s", spent, now)
	}
	f.checkComingBack()
	f.node.must(nil, "audit")

	down = f.start("down", "--node-roles", "api")
	f.await(down, 2, `{ erasures { edges { node { done } } } }`, "true")
	f.sweep(down).wantNo(t, erasedMark, "on the node that was down")
	newer := filepath.Join(t.TempDir(), "newer")
	f.node.stop() // so that the restored seats wait for no lease
	down.must(nil, "backup", "create", "--file", newer)
	down.stop()
	f.checkDisks()
	f.checkRestores(older, newer)
}

func (f *markedFleet) eraseAndCheckReceipts(visitor string) {
	var e model.Erasure
	f.node.must(&e, "erase", "--sender", "email:"+erasedMark+"@example.org", "--reason", "request 1", "-o", "json")
	f.node.must(nil, "erase", "--conversation", visitor, "--reason", "request 2")
	for _, want := range []string{"memory", "records", "attachments", "waiting", "parked", "jobs", "completions"} {
		if !slices.ContainsFunc(e.Found, func(c *model.ErasedCount) bool { return c.Place == want }) {
			f.t.Errorf("the receipt counts no %s: %+v", want, e.Found)
		}
	}
	receipt := f.node.must(nil, "erasure", "show", *e.ID)
	if !regexp.MustCompile(`(?s)seats +clerk, desk\n.*parked mails: 1\n.*reply addresses: until 2.*cannot reach.*what an agent repeated.*backups and exports`).MatchString(receipt) {
		f.t.Errorf("the receipt is\n%s", receipt)
	}
	if list := f.node.must(nil, "erasure", "ls"); !regexp.MustCompile(`(?s)request 2.*request 1`).MatchString(list) {
		f.t.Errorf("the list is\n%s", list)
	}
	if _, said, code := f.node.tenure("erase", "--sender", "nobody", "--dry-run"); code != 0 || !strings.Contains(said, "nothing matched the sender nobody") {
		f.t.Errorf("for a name that is not known: exit code %d, %s", code, said)
	}
}

// wantRefusedAsErased sends mail with an erased mail's id.
func (f *markedFleet) wantRefusedAsErased(p *running, flags ...string) {
	f.t.Helper()
	if out, errs, code := p.tenure(append([]string{"send", "desk"}, flags...)...); code == 0 || !strings.Contains(errs, "was erased") {
		f.t.Errorf("erased mail that is sent again exits with %d, and gets\n%s%s", code, out, errs)
	}
}

// checkComingBack checks that erased mail neither runs again nor gives its reply away, and that new mail is served.
func (f *markedFleet) checkComingBack() {
	f.wantRefusedAsErased(f.node, "--id", "pass-a", "--conversation", "again", "--data", `{"text":"second try"}`, "--reply-to", "callback:shop")
	f.node.must(nil, "send", "desk", "--conversation", "again", "--data", `{"text":"afterwards"}`, "--reply-to", "callback:shop")
	fleettest.Eventually(f.t, time.Minute, "later mail is answered", func() bool { return f.posted.Count("afterwards") > 0 })
	if posted, _ := f.posted.From(0); f.posted.Count(erasedMark) != 1 || len(posted) != 3 {
		f.t.Errorf("callbacks: %q", posted)
	}
	f.wantRefusedAsErased(f.node, "--id", "note-a", "--wait")
	sweep{"the web chat": f.write("w2", "back again")}.wantNo(f.t, erasedMark, "when the visitor returns")
}

// mayRemain matches the files in which docs/reference/erasure.md says that a customer's bytes may stay.
var mayRemain = regexp.MustCompile(`^broker/.*/streams/CREWLET_(FLEET|WORK|CURSOR|MAIL|BLOBS|CHATS|MEMORIES)/msgs/\d+\.blk$|^\w+/badger/\d+\.(sst|vlog|mem)$`)

func (f *markedFleet) checkDisks() {
	if n := f.node.Log.Count(erasedMark); n > 0 {
		f.t.Errorf("%d lines of the node log have the marker", n)
	}

	holding := sweepFiles(f.t, f.dir).holding(erasedMark)
	if others := slices.DeleteFunc(slices.Clone(holding), mayRemain.MatchString); len(others) > 0 || len(holding) == 0 {
		f.t.Errorf("the marker is in %q; of these the manual does not name %q", holding, others)
	}
}

func (f *markedFleet) checkRestores(older, newer string) {
	servers := newLogServers(f.t, 1)
	dry := servers.launch(f.t, "backup", "restore", "--file", older, "--forget-from", newer, "--dry-run")
	wantExits(f.t, dry, 0, "repeat the erasure of a sender .*request 1")
	wantExits(f.t, servers.restore(f.t, newer), 0, "customers who were erased after the backup return")
	p := servers.start(f.t, f.flags[2:4]...)[0]
	p.awaitHeld(0, 2, time.Minute)
	p.awaitReady()
	restored := f.sweep(p)
	restored.wantNo(f.t, erasedMark, "after a restore")
	if kept := restored.holding(keptMark); !slices.Contains(kept, "completion") || !slices.Contains(kept, "memory") {
		f.t.Errorf("after a restore, the other customer is only in %v", kept)
	}
	f.wantRefusedAsErased(p, "--id", "pass-a", "--wait")
	p.must(nil, "audit")
	p.stop()
	sweepFiles(f.t, servers[0][1]).wantNo(f.t, erasedMark, "on the disk after a restore")
}
