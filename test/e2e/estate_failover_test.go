package e2e_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// wireFault changes the messages that a broker sends to one node. It must keep the length of a body.
type wireFault struct {
	pattern *regexp.Regexp
	replace string
}

// faultyLink relays connections to a broker, and applies the fault that is set.
type faultyLink struct {
	url   string
	fault atomic.Pointer[wireFault]
}

func newFaultyLink(t *testing.T, broker string) *faultyLink {
	u, err := url.Parse(broker)
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := &faultyLink{url: strings.Replace(broker, u.Host, listener.Addr().String(), 1)}
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			node, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", u.Host)
			if err != nil {
				_ = node.Close()
				continue
			}
			wg.Go(func() { _, _ = io.Copy(server, node); _ = server.Close() })
			wg.Go(func() { l.forward(node, bufio.NewReader(server)); _ = node.Close() })
		}
	})
	t.Cleanup(func() { _ = listener.Close(); wg.Wait() })
	return l
}

func (l *faultyLink) set(pattern, replace string) {
	l.fault.Store(&wireFault{regexp.MustCompile("(?s)" + pattern), replace})
}

func (l *faultyLink) forward(node io.Writer, server *bufio.Reader) {
	for {
		frame, err := server.ReadString('\n')
		if err == nil && (strings.HasPrefix(frame, "MSG ") || strings.HasPrefix(frame, "HMSG ")) {
			var size int
			_, _ = fmt.Sscan(frame[strings.LastIndex(frame, " "):], &size)
			body := make([]byte, size+len("\r\n"))
			_, err = io.ReadFull(server, body)
			frame += string(body)
		}
		if f := l.fault.Load(); f != nil {
			frame = f.pattern.ReplaceAllString(frame, f.replace)
		}
		if _, failed := io.WriteString(node, frame); err != nil || failed != nil {
			return
		}
	}
}

// deleteNewestTaskEvent removes an event from ESTATE, as a purge would, once replace has written its successor.
func deleteNewestTaskEvent(t *testing.T, broker string, replace func()) {
	nc, err := nats.Connect(broker)
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	js, _ := jetstream.New(nc, jetstream.WithDefaultTimeout(time.Minute))
	stream, err := js.Stream(t.Context(), "CREWLET_ESTATE")
	if err != nil {
		t.Fatal(err)
	}
	event, err := stream.GetLastMsgForSubject(t.Context(), "crewlet.estate.task.*")
	if replace(); err == nil {
		err = stream.DeleteMsg(t.Context(), event.Sequence)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// awaitOutput repeats a command until it exits with that code and prints the pattern.
func (p *running) awaitOutput(t *testing.T, code int, pattern string, args ...string) (out string) {
	t.Helper()
	matched := false
	defer func() {
		if !matched {
			t.Logf("%q last printed:\n%s", args, out)
		}
	}()
	fleettest.Eventually(t, time.Minute, fmt.Sprintf("%q prints %q", args, pattern), func() bool {
		stdout, stderr, got := p.tenure(args...)
		out = stdout + stderr
		matched = got == code && regexp.MustCompile(pattern).MatchString(out)
		return matched
	})
	return out
}

// The copy of one of two processes goes wrong in each of the six ways (C2, C3, C5).
func TestEstateFailsOverFromEachWrongCopy(t *testing.T) {
	t.Parallel()
	const event, info = `^HMSG crewlet\.estate\.`, `"name":"CREWLET_ESTATE".*`
	broker := externalBroker(t)
	link := newFaultyLink(t, broker)
	company := fileOf(t, "company.yaml", "company: {name: Acme}\nestate: {}\nroles:\n  - {handle: ann, failover: patient, placement: {node: a}, runner: {echo: {}}}\n")
	a := startNode(t, fleetNode(t, "a", link.url, company, "--estate-deferral-grace", "1s", "--estate-stall-after", "1s")...)
	b := startNode(t, fleetNode(t, "b", broker, company)...)
	a.awaitHeld(0, 1, fleetLimit)
	b.awaitOutput(t, 0, `(?s)CURRENT.*CURRENT`, "estate", "status")
	var before, after struct{ Seat struct{ Owner, Epoch string } }
	a.awaitOutput(t, 0, `"owner": "a:`, "seat", "show", "ann", "-o", "json")
	a.must(&before, "seat", "show", "ann", "-o", "json")
	task := strings.Fields(b.must(nil, "task", "add", "Survive"))[1]
	write := func() { b.must(nil, "task", "update", task, "--title", "Changed") }
	admin := func(verb, node string) { b.must(nil, "estate", verb, node, "--reason", "test") }
	for _, c := range []struct {
		reason string
		spoil  func()
	}{
		{"stopped", func() { link.set(`(`+event+`.*)\{"id"`, `$1}"id"`) }},
		{"undecodable", func() { link.set(`(`+event+`.*schema-version: )1`, "${1}9") }},
		{"wrong_stream", func() { link.set(`(`+info+`"created":")2`, "${1}1") }},
		{"evicted", func() { admin("evict", "a") }},
		{"stalled", func() { link.set(event+".*", "") }},
		{"below_floor", func() {
			// One event never arrives. The list of subjects is garbled, so that the rebuild cannot finish.
			link.set(event+`.*"Purged".*|(`+info+`"subjects")(:)(\{)`, "$1$3$2")
			b.must(nil, "task", "update", task, "--title", "Purged")
			deleteNewestTaskEvent(t, broker, write)
		}},
	} {
		mark := a.mark()
		c.spoil()
		write()
		a.awaitFrom(mark, time.Minute, "estate_copy_not_served.*reason="+c.reason)
		b.awaitOutput(t, 0, `"id":"a","state":"\w+","reason":"`+c.reason, "estate", "status", "-o", "jsonl")
		a.must(nil, "task", "update", task, "--title", c.reason)
		a.awaitOutput(t, 0, c.reason, "task", "ls")

		admin("evict", "b")
		for _, call := range [][]string{{"task", "ls"}, {"search", "x"}, {"task", "add", "Refused"}, {"task", "claim", "--as", "ann"}, {"file", "put", "f", "--file", company}} {
			a.awaitOutput(t, 1, "a: "+c.reason+"; b: evicted.*ESTATE_NOT_SERVED", call...)
		}
		a.awaitReady()

		mark = a.mark()
		link.fault.Store(nil)
		admin("readmit", "a")
		admin("readmit", "b")
		a.awaitFrom(mark, time.Minute, "estate_copy_served")
		b.awaitOutput(t, 0, `"records":1,.*CURRENT.*"lag":0.*CURRENT`, "estate", "status", "-o", "jsonl")
	}
	admin("evict", "b")
	a.awaitOutput(t, 0, "open.*below_floor", "task", "ls")
	if a.must(&after, "seat", "show", "ann", "-o", "json"); after != before {
		t.Errorf("the seat went from %+v to %+v", before, after)
	}
}
