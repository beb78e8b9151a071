package node_test

import (
	"bytes"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/backup"
)

const deskDoc = "company: {name: Acme}\nroles: [{handle: desk, runner: {echo: {}}}]\n"

func timeLiteral(t time.Time) string { return `"` + t.UTC().Format(time.RFC3339Nano) + `"` }

// wantHolding checks what holding says of desk at a time, and what fleet(at:) says of node a.
func (h *hosted) wantHolding(t *testing.T, at time.Time, certainty, state string) {
	t.Helper()
	when := "at: {time: " + timeLiteral(at) + "}"
	h.wantAnswer(t, `{holding(handle: "desk", `+when+`) {certainty tenure {nodeId} why}}`, http.StatusOK, `"certainty":"`+certainty+`","tenure":{"nodeId":"a"}`)
	h.wantAnswer(t, `{fleet(`+when+`) {nodes {id state lapse {heldUntil lapsedBy}}}}`, http.StatusOK, `"id":"a","state":"`+state+`"`)
}

// heldForAWhile starts the node a, and returns when it has renewed desk several times.
func heldForAWhile(t *testing.T, f *seattest.Fleet, doc string) *hosted {
	a := boot(t, f, "a", []byte(doc), nil)
	f.Until(func() bool { return a.held() == 1 })
	f.Advance(2 * f.TTL)
	return a
}

// killNow kills a node, and returns the time.
func killNow(h *hosted) time.Time {
	h.twin.Kill()
	h.stop = func() { _ = h.twin.Stop() } // it ends with an error
	return time.Now()
}

func pruneRenewals(t *testing.T, f *seattest.Fleet, below uint64) {
	t.Helper()
	if err := f.Conn.Stream(events.StreamFleet).Purge(t.Context(), f.Subjects.Renewals(), below); err != nil {
		t.Fatal(err)
	}
}

func lastRenewalOfDesk(t *testing.T, f *seattest.Fleet) events.Message {
	t.Helper()
	m, err := f.Conn.Stream(events.StreamFleet).Last(t.Context(), f.Subjects.Renewal(events.SeatLease("desk")))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestPastOfAKilledNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a := heldForAWhile(t, f, deskDoc)
		b := boot(t, f, "b", nil, nil)
		f.Advance(2 * f.TTL)
		died := killNow(a)
		last := lastRenewalOfDesk(t, f)

		f.Advance(f.TTL / 2)
		b.wantAnswer(t, `{holding(handle: "desk") {certainty tenure {lapse {lapsedBy}}}}`, http.StatusOK, `"UNKNOWN","tenure":{"lapse":{"lapsedBy":null}}`)
		f.Until(func() bool { return b.held() == 1 })
		b.wantAnswer(t, `{holding(handle: "desk") {certainty tenure {nodeId lapse {lapsedBy}}}}`, http.StatusOK, `"HELD","tenure":{"nodeId":"b","lapse":null}`)

		b.wantHolding(t, last.At, "HELD", "READY")
		b.wantHolding(t, died.Add(time.Second), "UNKNOWN", "UNKNOWN")
		b.wantHolding(t, last.At.Add(f.TTL), "LAPSED", "LAPSED")
		b.wantAnswer(t, `{holderAt(handle: "desk", at: {time: `+timeLiteral(died)+`}) {lapse {heldUntil}}}`, http.StatusOK, timeLiteral(last.At))

		// The taker's claim still dates the last renewal to within a second.
		pruneRenewals(t, f, last.Seq+1)
		b.wantHolding(t, last.At.Add(-time.Second), "HELD", "READY")
		b.wantHolding(t, died.Add(time.Second), "UNKNOWN", "UNKNOWN")
	})
}

// A taker that starts late notices the last renewal late. That must not make the dead node look alive until then.
func TestPastOfANodeThatDiedAlone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		died := killNow(heldForAWhile(t, f, deskDoc))
		last := lastRenewalOfDesk(t, f)
		f.Advance(4 * f.TTL)
		b := boot(t, f, "b", nil, nil)
		f.Until(func() bool { return b.held() == 1 })

		b.wantHolding(t, died.Add(2*f.TTL), "LAPSED", "LAPSED")
		pruneRenewals(t, f, last.Seq+1)
		b.wantHolding(t, died.Add(2*f.TTL), "UNKNOWN", "UNKNOWN")
	})
}

// No other node may run the seat, so its tenure stays open until the node is back. By then the renewals are pruned, and
// the new claim tells the age of the old one instead.
func TestPastOfASeatThatNobodyTookOver(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a := heldForAWhile(t, f, strings.Replace(deskDoc, "runner:", "placement: {node: a}, runner:", 1))
		b := boot(t, f, "b", nil, nil)
		died := killNow(a)
		f.Advance(2 * f.TTL)
		b.wantHolding(t, died.Add(f.TTL), "LAPSED", "LAPSED")

		pruneRenewals(t, f, lastRenewalOfDesk(t, f).Seq+1)
		b.wantHolding(t, died.Add(f.TTL), "UNKNOWN", "UNKNOWN")
		b.wantAnswer(t, `{holding(handle: "desk") {certainty}}`, http.StatusOK, "LAPSED")

		again := boot(t, f, "a", nil, nil)
		f.Until(func() bool { return again.held() == 1 })
		b.wantHolding(t, died.Add(f.TTL), "UNKNOWN", "UNKNOWN")
	})
}

// restoredFrom returns a new log with a backup in it.
func restoredFrom(t *testing.T, file []byte) *seattest.Fleet {
	t.Helper()
	verified, err := backup.Verify(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	plan, err := verified.Plan(seattest.Prefix, "fire", 0, time.Now())
	if err != nil {
		t.Fatal(err)
	}

	f := newFleet(t)
	if err := plan.Load(t.Context(), bytes.NewReader(file), f.Conn, ""); err != nil {
		t.Fatal(err)
	}

	return f
}

func TestPastBetweenABackupAndItsRestore(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		h := heldForAWhile(t, f, deskDoc)
		h.wantAnswer(t, `{fleet {archive {head} backup {age} restore {reason}}}`, http.StatusOK, `{"data":{"fleet":{"archive":null,"backup":null,"restore":null}}}`)

		var taken []time.Time
		for range 2 { // the second backup has the first restore in it
			var file bytes.Buffer
			if err := h.Backup(t.Context(), &file, "ada"); err != nil {
				t.Fatal(err)
			}
			taken = append(taken, time.Now())
			f.Advance(time.Minute)
			h.wantAnswer(t, `{fleet {backup {age}}}`, http.StatusOK, `"PT1M"`)

			h.stop()
			f = restoredFrom(t, file.Bytes())
			h = heldForAWhile(t, f, deskDoc)
		}

		h.wantAnswer(t, `{fleet {restores {reason}}}`, http.StatusOK, `[{"reason":"fire"},{"reason":"fire"}]`)
		for _, at := range taken {
			ask := func(query string, after time.Duration, want string) {
				t.Helper()
				h.wantAnswer(t, fmt.Sprintf(query, "at: {time: "+timeLiteral(at.Add(after))+"}"), http.StatusOK, want)
			}
			const holding = `{holding(handle: "desk", %s) {certainty tenure {nodeId} restore {reason}}}`
			ask(holding, -time.Second, `"HELD","tenure":{"nodeId":"a"},"restore":null`)
			ask(holding, time.Second, `"UNKNOWN","tenure":null,"restore":{"reason":"fire"}`)
			ask(holding, 70*time.Second, `"FREE","tenure":null,"restore":null`) // the new node waits for the fenced lease
			ask(`{fleet(%s) {restore {reason} nodes {state}}}`, time.Second, `"restore":{"reason":"fire"},"nodes":[{"state":"UNKNOWN"}]`)
			ask(`{holderAt(handle: "desk", %s) {restore {backupAt}}}`, time.Second, at.UTC().Format("2006-01-02T15:04:05"))
		}
	})
}

// The node had long been dead when its disk was backed up, and the restore fences its tenure.
func TestPastOfANodeThatWasFencedDead(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a := heldForAWhile(t, f, deskDoc)
		wrote := time.Now()
		a.wantAnswer(t, `mutation {pauseSeat(handle: "desk", reason: "r") {__typename} resumeSeat(handle: "desk", reason: "r") {__typename}}`, http.StatusOK, "Accepted")
		f.Advance(f.TTL)
		died := killNow(a)
		last := lastRenewalOfDesk(t, f)

		f.Advance(4 * f.TTL)
		var file bytes.Buffer
		if err := (backup.Source{Store: f.Conn, Self: "op:00000000"}).Create(t.Context(), &file, "ada"); err != nil {
			t.Fatal(err)
		}
		f = restoredFrom(t, file.Bytes())
		b := boot(t, f, "b", nil, nil)
		f.Until(func() bool { return b.held() == 1 })
		f.Advance(f.TTL / 2) // it renews on the same subject

		b.wantHolding(t, last.At, "HELD", "READY")
		b.wantHolding(t, died.Add(2*f.TTL), "LAPSED", "LAPSED")
		pruneRenewals(t, f, last.Seq+1)
		b.wantHolding(t, wrote, "HELD", "READY")
		b.wantHolding(t, died.Add(2*f.TTL), "UNKNOWN", "UNKNOWN")
	})
}

// pagedMail returns the mail ids of a list, which it reads one item at a time.
func (w *rightsWorld) pagedMail(field, arguments, selection string) string {
	w.t.Helper()
	var ids []string
	for after := "null"; ; {
		got := w.graphql("viewer", fmt.Sprintf(`{%s(handle: "shop" first: 1 after: %s %s) {edges {node {%s}} pageInfo {hasNextPage endCursor}}}`, field, after, arguments, selection))
		if id := regexp.MustCompile(`"eventIds":\["(\w+)`).FindStringSubmatch(got); id != nil {
			ids = append(ids, id[1])
		}
		if w.want(got, `"hasNextPage":(\w+)`) == "false" {
			return strings.Join(ids, " ")
		}
		after = w.want(got, `"endCursor":("[^"]+")`)
	}
}

func TestPastIsListedByTime(t *testing.T) {
	inRightsWorld(t, func(t *testing.T, w *rightsWorld) {
		var before []string
		for i := range 4 {
			before = append(before, timeLiteral(time.Now()))
			w.job("shop", fmt.Sprint("m", i), "send")
			w.job("hiddenseat", fmt.Sprint("hidden", i), "send")
			w.Advance(time.Minute)
		}

		lists := map[string]string{"turnsBetween": "completion {eventIds}", "attemptsBetween": "eventIds", "callsBetween": "eventIds", "jobsBetween": "eventIds"}
		for field, selection := range lists {
			for _, c := range []struct{ arguments, want string }{
				{"", "m3 m2 m1 m0"},
				{"since: " + before[1] + " until: " + before[3], "m2 m1"},
				{"since: " + before[3], "m3"},
				{"until: " + before[1], "m0"},
				{"until: " + before[0], ""},
				{`since: "9999-01-01T00:00:00Z"`, ""},
			} {
				if got := w.pagedMail(field, c.arguments, selection); got != c.want {
					t.Errorf("%s(%s) lists %q, want %q", field, c.arguments, got, c.want)
				}
			}

			w.want(w.graphql("admin", fmt.Sprintf(`{%s(handle: "shop" since: %s until: %s) {__typename}}`, field, before[1], before[0])), "is not after since")
			w.want(w.graphql("admin", `{`+field+`(handle: "shop" after: "c3RlcDp4") {__typename}}`), "not a cursor of this list")
		}

		for _, field := range []string{"attemptsBetween", "callsBetween"} {
			w.want(w.graphql("viewer", `{`+field+`(handle: "shop" since: "1999-01-01T00:00:00Z") {recordsBegin}}`), `"recordsBegin":"2000-01-01T00:00:00`)
			w.want(w.graphql("viewer", `{`+field+`(handle: "shop" since: `+before[1]+`) {recordsBegin}}`), `^200 {"data":.*"recordsBegin":null`)
		}
		w.want(w.graphql("admin", `{callsBetween(handle: "shopp") {__typename}}`), "unknown_seat")
	})
}

func TestPastHasTheDecision(t *testing.T) {
	inRightsWorld(t, func(_ *testing.T, w *rightsWorld) {
		id := w.job("shop", "m", "send")
		job := `{job(id: "` + id + `") {decidedAt}}`
		w.want(w.graphql("ada", job), `"decidedAt":null`)

		w.Advance(time.Minute)
		at := timeLiteral(time.Now())
		w.want(w.graphql("ada", `mutation {approveJob(id: "`+id+`") {__typename}}`), "Accepted")
		w.Advance(2 * time.Minute)
		w.want(w.graphql("ada", job), at)

		const approval = `approval {job by at revision access changed}`
		want := `"job":"` + id + `","by":"ada","at":` + at + `,"revision":1,"access":"decide","changed":false`
		w.want(w.graphql("viewer", `{callsBetween(handle: "shop", outcomes: [MADE]) {edges {node {`+approval+`}}}}`), want+`}}}]`)
		w.want(w.graphql("reader", `{explainTurn(handle: "shop", eventId: "m") {turns {job {decidedAt} attempts {calls {`+approval+`}}}}}`), `"decidedAt":`+at+".*"+want)
	})
}

// followShop returns what a subscription to the completions of shop gets while meanwhile runs.
func (w *rightsWorld) followShop(caller, after string, meanwhile func()) string {
	got := make(chan string)
	go func() {
		got <- w.graphql(caller, `subscription {completions(handle: "shop", after: `+after+`) {cursor conversation completion {erased reply}}}`)
	}()
	synctest.Wait()
	meanwhile()
	return <-got
}

func TestCompletionsAreFollowed(t *testing.T) {
	inRightsWorld(t, func(t *testing.T, w *rightsWorld) {
		send := func(seat, text string) {
			w.want(w.mail("operator", seat, "id"+text[:2], text, "conversation="+text), "^200")
		}
		wantReplies := func(got, want string) {
			t.Helper()
			if replies := strings.Join(regexp.MustCompile(`re: \w+`).FindAllString(got, -1), ", "); replies != want {
				t.Errorf("got %q, want %q, in %s", replies, want, got)
			}
		}

		send("shop", "earlier")
		got := w.followShop("viewer", "null", func() {
			send("shop", "first")
			send("hiddenseat", "hidden")
			send("shop", "secret")
		})
		wantReplies(got, "re: first, re: secret")

		cursor := w.want(got, `"cursor":("[^"]+")`)
		wantReplies(w.followShop("viewer", cursor, func() { send("shop", "third") }), "re: secret, re: third")
		w.want(w.followShop("viewer", `"dHVybjo5OTk5"`, func() {}), "beyond the newest")

		w.want(w.graphql("admin", `mutation {erase(conversation: "secret", reason: "asked") {id}}`), `"id"`)
		w.Advance(time.Minute)
		got = w.followShop("viewer", cursor, func() {})
		wantReplies(got, "re: third")
		w.want(got, `"conversation":null,"completion":{"erased":true`)

		wantReplies(w.followShop("viewer", "null", func() {
			w.setTokens(map[string]string{"operator": "operate"})
			send("shop", "late")
		}), "")
	})
}
