package e2e_test

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// pageWriter replaces version 1 of the page plan, and replies with the tool's result.
const pageWriter = `read -r _
echo '{"type":"call","id":"1","tool":"write_page","args":{"path":"plan","text":"agent","version":1}}'
read -r result
printf '{"type":"done","reply":%s}\n' "$result"
`

// The node that is asked keeps no copy, so every call is routed.
func TestEstateCommands(t *testing.T) {
	t.Parallel()
	dir, url, tokens := t.TempDir(), externalBroker(t), ""
	company := fileOf(t, "company.yaml", fmt.Sprintf("company: {name: Acme}\nestate: {}\nroles:\n  - {handle: ada, kind: human}\n  - {handle: writer, runner: {exec: [sh, -c, %q]}}\n", pageWriter))
	for name, role := range map[string]string{"ada": "operate", "eve": "read", "root": "admin"} {
		writeFile(t, filepath.Join(dir, name), strings.Repeat(name, 12))
		tokens += fmt.Sprintf("%s:%s %s\n", name, strings.Repeat(name, 12), role)
	}
	writeFile(t, filepath.Join(dir, "text"), "Zebras\r\n<b>")
	writeFile(t, filepath.Join(dir, "binary"), "\xff\x00")
	data := startNode(t, fleetNode(t, "a", url, company)...)
	api := startNode(t, fleetNode(t, "api", url, company, "--node-roles", "api", "--api-tokens", fileOf(t, "tokens", tokens))...)
	api.awaitReady()
	var first records.Result
	data.must(&first, "task", "add", "First", "--label", "a, b", "-o", "json")
	fill := strings.NewReplacer("FIRST", first.Task.ID, "DIR", dir)
	for _, c := range []struct {
		line string // the token's name, and the arguments
		code int
		want string
	}{
		{"ada task add Second --needs FIRST --op k", 0, "blocked"},
		{"ada task add Second --needs FIRST --op k", 0, "blocked"},
		{"eve task ls --limit 2 -o json", 0, `"next": null`},
		{"eve task ls --limit 1", 0, "--after"},
		{"eve task add Third", 1, "role operate"},
		{"ada task add Third --priority 4", 1, `refused: priority: .* \(BAD_ARGUMENTS\)`},
		{"ada task add caf\xe9", 1, `refused: title: .* \(BAD_ARGUMENTS\)`},
		{"ada task claim --as ada --label b", 0, "FIRST"},
		{"ada task claim --as ada -o jsonl", 0, `{"task":null}`},
		{"ada task claim FIRST --as writer", 1, "ada.*TASK_TAKEN"},
		{"ada task update FIRST --state done --note Finished", 0, "person:ada.*Finished"},
		{"eve task ls --ready", 0, "Second"},
		{"ada task rm FIRST --reason r", 1, "role admin"},
		{"root task rm FIRST --dry-run", 0, "would"},
		{"root task rm FIRST --reason r", 0, "accepted"},
		{"eve task show FIRST", 1, "UNKNOWN_RECORD"},
		{"ada page put plan --file DIR/binary", 1, `refused: text: .* \(BAD_ARGUMENTS\)`},
		{"ada page put plan --file DIR/text", 0, "1, by person:ada"},
		{"eve page get plan", 0, "^Zebras\r\n<b>version 1"},
		{"eve search zebra", 0, "page +plan"},
		{"eve file put x.html --file DIR/binary", 1, "role operate"},
		{"ada file put x.html --file DIR/binary -o jsonl", 0, `"size":2`},
		{"eve file get x.html --file DIR/saved", 0, "version 1"},
		{"eve file ls -o jsonl", 0, `^{"kind":"file","path":"x.html","version":1}\n$`},
		{"root retention reanchor --from a --reason r", 1, "STILL_SERVED"},
		{"root estate evict a --reason r", 0, "accepted"},
		{"eve page ls", 1, "a: evicted.*ESTATE_NOT_SERVED"},
		{"eve estate status -o jsonl", 0, `"records":null.*"state":"OUT_OF_SERVICE","reason":"evicted"`},
		{"root estate readmit a --reason r", 0, "accepted"},
		{"eve estate status -o jsonl", 0, `"records":3`},
		{"eve retention status", 0, "ESTATE +0"},
		{"eve audit", 0, "0 violations"},
	} {
		args := strings.Fields(fill.Replace(c.line))
		out, errs, code := api.tenure(append(args[1:], "--token-file", filepath.Join(dir, args[0]))...)
		if code != c.code || !regexp.MustCompile(fill.Replace(c.want)).MatchString(out+errs) {
			t.Errorf("%s: exit %d, want %d with %q\n%s%s", c.line, code, c.code, c.want, out, errs)
		}
	}
	if saved, _ := os.ReadFile(filepath.Join(dir, "saved")); string(saved) != "\xff\x00" {
		t.Errorf("the file came back as %q", saved)
	}
	filesAreAttachments(t, api, strings.Repeat("eve", 12))
	oneWriterWins(t, data, filepath.Join(dir, "text"))
	cl := fleettest.Client(t, data.url)
	if got, err := client.Ask[any](t.Context(), cl, `mutation { claimTask(as: "ada", id: "") { id } }`, nil); !strings.Contains(fmt.Sprint(err), "refused: id: is empty; leave it out to claim the next ready task (BAD_ARGUMENTS)") {
		t.Errorf("a claim with an empty id: got %v, %v", got, err)
	}
	fleettest.Eventually(t, time.Minute, "the fleet counts each node's copies", func() bool {
		got, _ := client.Ask[struct {
			Fleet struct {
				Nodes []struct{ Copies, CopiesCurrent int }
			}
		}](t.Context(), cl, `{ fleet { nodes { copies copiesCurrent } } }`, nil)
		return fmt.Sprint(got.Fleet.Nodes) == "[{4 4} {3 3}]"
	})
}

func filesAreAttachments(t *testing.T, p *running, token string) {
	for path, status := range map[string]int{"x.html": 200, "y.html": 404, "a/../x.html": 400, "x.html?version=x": 400} {
		req, _ := http.NewRequest(http.MethodGet, p.url+"/files/"+path, nil)
		req.Header.Set("Authorization", "Bearer "+token)
		req.Close = true
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != status || status == 200 && resp.Header.Get("Content-Disposition") != "attachment; filename=x.html" {
			t.Errorf("%s: got %s with %v, want %d", path, resp.Status, resp.Header, status)
		}
	}
	resp, err := http.Post(p.url+"/files/x.html", "", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer http.DefaultClient.CloseIdleConnections()
	defer resp.Body.Close()
	if body, _ := io.ReadAll(resp.Body); !strings.Contains(string(body), "takes GET and PUT only") {
		t.Errorf("POST: got %s", body)
	}
}

// oneWriterWins has a tool, the command line and GraphQL replace the same version of a page at once.
func oneWriterWins(t *testing.T, p *running, file string) {
	var wg sync.WaitGroup
	var stale atomic.Int32
	cl := fleettest.Client(t, p.url)
	for _, write := range []func() string{
		func() string { return fmt.Sprint(p.tenure("send", "writer", "--wait", "-o", "json")) },
		func() string { return fmt.Sprint(p.tenure("page", "put", "plan", "--version", "1", "--file", file)) },
		func() string {
			return fmt.Sprint(client.Ask[any](t.Context(), cl, `mutation { writePage(path: "plan", text: "api", version: 1) { version } }`, nil))
		},
	} {
		wg.Go(func() {
			if said := write(); strings.Contains(said, "STALE_VERSION") && strings.Contains(said, "page plan is at version 2") {
				stale.Add(1)
			}
		})
	}
	if wg.Wait(); stale.Load() != 2 {
		t.Errorf("%d of three writers lost, want 2", stale.Load())
	}
}

// Two processes meet a damaged event, one of a newer build, a gap and a deleted stream.
func TestEstateWrongCopiesOfProcesses(t *testing.T) {
	t.Parallel()
	url, ctx := externalBroker(t), t.Context()
	company := fileOf(t, "company.yaml", "company: {name: Acme}\nestate: {}\nroles:\n  - {handle: ann, placement: {node: a}, runner: {echo: {}}}\n")
	fast := []string{"--estate-deferral-grace", "1s", "--seat-sweep-interval", "500ms"}
	a, b := startNode(t, fleetNode(t, "a", url, company, fast...)...), startNode(t, fleetNode(t, "b", url, company, fast...)...)
	a.awaitHeld(0, 1, fleetLimit)
	b.must(nil, "task", "add", "Survive")
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	awaitBoth := func(word string) {
		t.Helper()
		fleettest.Eventually(t, time.Minute, "both copies say "+word, func() bool {
			out, _, code := a.tenure("estate", "status") // it gives up while the broker is slow
			return code == 0 && strings.Count(out, word) == 2
		})
		out, errs, _ := b.tenure("task", "ls")
		if want := map[bool]string{true: "Survive", false: "a: " + word}[word == "CURRENT"]; !strings.Contains(out+errs, want) {
			t.Errorf("want %q, got %s%s", want, out, errs)
		}
	}
	nc, err := nats.Connect(url)
	check(err)
	defer nc.Close()
	js, err := jetstream.New(nc)
	check(err)
	stream, err := js.Stream(ctx, "CREWLET_ESTATE")
	check(err)
	event, err := stream.GetLastMsgForSubject(ctx, "crewlet.estate.task.*")
	check(err)
	maps.DeleteFunc(event.Header, func(key string, _ []string) bool { return strings.HasPrefix(key, "Nats-") })
	awaitBoth("CURRENT")
	for reason, version := range map[string]string{"stopped": "1", "undecodable": "99"} {
		event.Header.Set("schema-version", version)
		ack, err := js.PublishMsg(ctx, &nats.Msg{Subject: event.Subject, Header: event.Header, Data: []byte("{")})
		check(err)
		awaitBoth(reason)
		check(stream.DeleteMsg(ctx, ack.Sequence))
		awaitBoth("CURRENT")
	}
	check(js.DeleteStream(ctx, "CREWLET_ESTATE"))
	awaitBoth("wrong_stream")
	a.must(nil, "retention", "reanchor", "--from", "b", "--reason", "test")
	awaitBoth("CURRENT")
	if !a.ready() || a.Log.Count("msg=seat_detached") > 0 {
		t.Error("a wrong copy cost the node its readiness or its seat")
	}
	b.must(nil, "audit")
}
