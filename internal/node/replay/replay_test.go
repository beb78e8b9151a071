package replay_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/node/replay"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const token = "0123456789abcdef"

// open opens an export.
func open(t testing.TB, text []byte) (*replay.Replay, error) {
	t.Helper()
	in := bytes.NewReader(text)
	return replay.Open(t.Context(), in, io.NewSectionReader(in, 0, in.Size()), filepath.Join(t.TempDir(), "views"))
}

// serve serves an export for the test, and returns its address.
func serve(t testing.TB, text []byte) string {
	t.Helper()
	r, err := open(t, text)
	if err != nil {
		t.Fatal(err)
	}
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	served := make(chan error, 1)
	go func() { served <- r.Serve(ctx, l, token, slog.New(slog.DiscardHandler)) }()
	t.Cleanup(func() {
		http.DefaultClient.CloseIdleConnections()
		cancel()
		if err := <-served; err != nil {
			t.Error(err)
		}
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	})
	return "http://" + l.Addr().String()
}

func send(t testing.TB, method, url, body string) (status int, answer string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Content-Type", "application/json")
	got, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer got.Body.Close()
	text, err := io.ReadAll(got.Body)
	if err != nil {
		t.Fatal(err)
	}
	return got.StatusCode, string(text)
}

func ask(t testing.TB, url, query string) string {
	t.Helper()
	body, err := json.Marshal(map[string]string{"query": query})
	if err != nil {
		t.Fatal(err)
	}
	_, answer := send(t, http.MethodPost, url+"/graphql", string(body))
	return answer
}

func histories(t *testing.T) map[string][]byte {
	t.Helper()
	files, err := filepath.Glob("../../../testdata/histories/*.jsonl")
	if err != nil || len(files) == 0 {
		t.Fatal("no histories", err)
	}
	found := map[string][]byte{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		found[strings.TrimSuffix(filepath.Base(file), ".jsonl")] = text
	}
	return found
}

// TestEveryHistoryOpens proves that the console and what it asks for work over each recorded
// history without a fleet, and that nothing can be changed.
func TestEveryHistoryOpens(t *testing.T) {
	for name, text := range histories(t) {
		t.Run(name, func(t *testing.T) {
			url := serve(t, text)
			seat := map[bool]string{true: "support", false: "ops"}[name == "shop"]
			if status, page := send(t, http.MethodGet, url+"/", ""); status != http.StatusOK || !strings.Contains(page, "<html") {
				t.Errorf("the console: %d %s", status, page)
			}
			for _, query := range []string{
				`{ asOf { position copy } fleet { nodes { id state presenceExpiresAt seats { edges { node { handle } } } } heldCount } }`,
				`{ seats { edges { node { handle state lastError { why } } } } sagas { edges { node { id } } } }`,
				`{ tenures(first: 500) { edges { node { handle nodeId claimedAt end } } } }`,
				`{ events(first: 500) { edges { node { position type data } } } }`,
				`{ company { revision document } companyRevisions { edges { node { revision } } } }`,
				`{ memory(handle: "ops") { edges { node { id } } } calls(handle: "ops") { edges { node { tool } } } memoryOverview { edges { node { handle } } } }`,
				`{ parkedMail(handle: "ops") { edges { node { id } } } }`,
			} {
				if answer := ask(t, url, strings.ReplaceAll(query, `"ops"`, `"`+seat+`"`)); strings.Contains(answer, `"errors"`) || !strings.Contains(answer, `"edges":[{`) && !strings.Contains(query, "parkedMail") {
					t.Errorf("%s\ngot %.600s", query, answer)
				}
			}
			refused := ask(t, url, `mutation { pauseSeat(handle: "ops", reason: "to see") { __typename } }`)
			if !strings.Contains(refused, "in which nothing can be changed") {
				t.Errorf("an act: got %s", refused)
			}
			if mail := ask(t, url, `{ waitingMail(handle: "ops") { edges { node { id } } } }`); !strings.Contains(mail, `an export does not have the mail`) {
				t.Errorf("mail that waited: got %s", mail)
			}
			var streams []string
			for _, found := range regexp.MustCompile(`"stream":"(\w+)"`).FindAllSubmatch(text[:bytes.IndexByte(text, '\n')], -1) {
				streams = append(streams, "stream="+string(found[1]))
			}
			if status, export := send(t, http.MethodGet, url+"/events?"+strings.Join(streams, "&"), ""); status != http.StatusOK || export != string(text) {
				t.Errorf("an export of it is another one: %d, %d bytes of %d", status, len(export), len(text))
			}
		})
	}
}

// TestHolderAtInAnExport proves that an export tells who held a seat before and after its node was killed.
func TestHolderAtInAnExport(t *testing.T) {
	url := serve(t, histories(t)["killed-node"])
	for at, node := range map[int]string{60: "node-3", 100: "node-"} {
		answer := ask(t, url, fmt.Sprintf(`{ holderAt(handle: "writer", at: {position: "%d"}) { nodeId } }`, at))
		if !strings.Contains(answer, `"nodeId":"`+node) {
			t.Errorf("at %d: got %s, want %s", at, answer, node)
		}
	}
}

// TestDamagedExportsAreRefused proves that what may never have happened is not shown.
func TestDamagedExportsAreRefused(t *testing.T) {
	whole := string(histories(t)["killed-node"])
	lines := strings.SplitAfter(whole, "\n")
	var bare strings.Builder
	w, err := audit.NewWriter(&bare, audit.ExportHeader{Prefix: "crewlet", Streams: []audit.StreamHeader{{Stream: events.StreamWork}}})
	if err == nil {
		_, err = w.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	for want, text := range map[string]string{
		"line 9 does not fit":            strings.Join(append(lines[:8:8], lines[9:]...), ""),
		"line 2 does not fit":            strings.Replace(whole, "node-3", "node-2", 1),
		"it is not whole":                strings.Join(lines[:40], ""),
		"the file is empty":              "",
		"not an export that this build":  "{}\n",
		"ends in the middle of the line": whole[:len(whole)-9],
		"it has nothing of FLEET":        bare.String(),
	} {
		if r, err := open(t, []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
			if r != nil {
				_ = r.Close()
			}
		}
	}
}

// TestAClaimsOwnTTLInAReplay proves that the TTL in a claim of release 0.6.0 counts for that seat, and is not taken for the fleet's TTL.
func TestAClaimsOwnTTLInAReplay(t *testing.T) {
	const query = `{ fleet { leaseTtl } reviewer: seat(handle: "reviewer") { expiresAt } writer: seat(handle: "writer") { expiresAt } }`
	type answer struct {
		Fleet            struct{ LeaseTTL string }
		Reviewer, Writer struct{ ExpiresAt time.Time }
	}
	answerOf := func(lines []string) answer {
		var got struct{ Data answer }
		text := ask(t, serve(t, chained(lines)), query)
		if err := json.Unmarshal([]byte(text), &got); err != nil || got.Data.Reviewer.ExpiresAt.IsZero() {
			t.Fatalf("got %s (%v)", text, err)
		}
		return got.Data
	}
	lines := unchained(histories(t)["killed-node"])
	want := answerOf(lines)
	want.Reviewer.ExpiresAt = want.Reviewer.ExpiresAt.Add(-9 * time.Second)
	const newestClaim = 81 // of reviewer
	lines[newestClaim] = strings.Replace(lines[newestClaim], `"ttl_ms":15000`, `"ttl_ms":6000`, 1)
	if got := answerOf(lines); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestAPulsesTTLIsNotTakenForTheFleets(t *testing.T) {
	lines := unchained(histories(t)["killed-node"])
	const newestClaim = 81 // of reviewer
	lines[newestClaim] = strings.NewReplacer("seat.reviewer", "pulse.node-1", "seat-claimed", "pulse-claimed", `"ttl_ms":15000`, `"ttl_ms":1500`).Replace(lines[newestClaim])
	if got := ask(t, serve(t, chained(lines)), `{ fleet { leaseTtl } }`); !strings.Contains(got, "PT15S") {
		t.Errorf("got %s", got)
	}
}
