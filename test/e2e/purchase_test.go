package e2e_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// What the outside world of examples/purchase gets, besides the model's tasks.
const (
	payment      = "payment"
	startedAgain = "start after the payment" // of the lead's program, whose call has been made but has not returned yet
)

var (
	researchers = []string{"price", "quality", "delivery"}
	research    = []string{"Research price", "Research quality", "Research delivery"}
	modelTask   = regexp.MustCompile(`"content": ?"([\w ]+): `)
)

// A purchaseGate stands between the nodes and standins.py. It counts requests, and holds some of them, so that a node dies at a known step.
type purchaseGate struct {
	standIns http.Handler

	mu     sync.Mutex
	counts map[string]int
	holds  []string
	opened chan struct{}
}

func (g *purchaseGate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // the node may have been killed
	r.Body = io.NopCloser(bytes.NewReader(body))
	task := modelTask.FindSubmatch(body)
	switch {
	case task != nil:
		g.pass(r, string(task[1]))
		g.standIns.ServeHTTP(w, r)
	case r.URL.Path != "/started":
		g.pass(r, payment)
		g.standIns.ServeHTTP(w, r)
	case g.count(payment) > 0:
		g.pass(r, startedAgain)
	}
}

func (g *purchaseGate) pass(r *http.Request, what string) {
	g.mu.Lock()
	g.counts[what]++
	held := slices.Contains(g.holds, what)
	opened := g.opened
	g.mu.Unlock()

	if held {
		select {
		case <-opened:
		case <-r.Context().Done():
		}
	}
}

// reset forgets the counts, and holds these requests until open is called.
func (g *purchaseGate) reset(holds []string) (open func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	opened := make(chan struct{})
	g.counts = map[string]int{}
	g.holds = holds
	g.opened = opened

	return sync.OnceFunc(func() { close(opened) })
}

func (g *purchaseGate) count(what string) int {
	g.mu.Lock()
	defer g.mu.Unlock()

	return g.counts[what]
}

// A purchaseFleet is the three nodes of examples/fleet with the company of examples/purchase.
type purchaseFleet struct {
	t     *testing.T
	dir   string
	gate  *purchaseGate
	nodes map[string]*running
	asked *running // a node that is alive and ready
}

func startPurchaseFleet(t *testing.T) *purchaseFleet {
	t.Helper()
	dir, _ := exampleFleet(t)
	err := errors.Join(
		os.CopyFS(filepath.Join(dir, "examples/purchase"), os.DirFS("../../examples/purchase")),
		os.CopyFS(filepath.Join(dir, "sdk/python/src"), os.DirFS("../../sdk/python/src")))
	if err != nil {
		t.Fatal(err)
	}

	standIns := &running{t: t, Process: launcher.Run(t, exec.Command("python3", "../../examples/purchase/standins.py", "0"), launcher.WholeLog)}
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: loopback.FindString(standIns.await(startLimit, "^listening"))})
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	f := &purchaseFleet{t: t, dir: dir, gate: &purchaseGate{standIns: proxy}, nodes: map[string]*running{}}
	gate := httptest.NewServer(f.gate)
	t.Cleanup(gate.Close)

	company := filepath.Join(dir, "examples/purchase/company.yaml")
	writeFile(t, company, loopback.ReplaceAllString(read(t, company), gate.Listener.Addr().String()))
	// Python runs this file at each start.
	writeFile(t, filepath.Join(dir, "sdk/python/src/sitecustomize.py"), fmt.Sprintf("import urllib.request\nurllib.request.urlopen(%q).close()\n", gate.URL+"/started"))
	for i := range 3 {
		f.start(fmt.Sprint("node-", i+1))
	}

	return f
}

func (f *purchaseFleet) start(node string) {
	f.nodes[node] = launchIn(f.t, f.dir, quickly[:1], "run", "--config", node+".yaml", "--company", "examples/purchase/company.yaml")
}

// awaitWhole waits until the fleet can lose a node again.
func (f *purchaseFleet) awaitWhole() {
	for _, node := range f.nodes {
		node.awaitAPI(fleetLimit)
		node.awaitReady()
		f.asked = node
	}
}

// holder waits until a live node holds the seat.
func (f *purchaseFleet) holder(seat string) string {
	node, _ := tenureOf(f.t, f.nodes, seat)

	return node
}

// separate makes sure that the seat is not on the lead's node.
func (f *purchaseFleet) separate(seat string) {
	fleettest.Eventually(f.t, fleetLimit, seat+" and the lead have different holders", func() bool {
		leads := f.holder("lead")
		if f.holder(seat) != leads {
			return true
		}
		for node := range f.nodes {
			if node != leads {
				f.asked.tenure("seat", "move", seat, "--to", node, "--reason", "test", "--yes", "--wait") // refused while it moves anyway
				break
			}
		}

		return false
	})
}

// killHolder kills the seat's node, and starts it again once another node has the seat.
func (f *purchaseFleet) killHolder(seat string) {
	victim := f.holder(seat)
	f.nodes[victim].Kill()
	delete(f.nodes, victim)
	f.asked = f.nodes[f.holder(seat)]
	f.start(victim)
}

// jobs returns the ids of the jobs that match the flags of `job ls`.
func (f *purchaseFleet) jobs(flags ...string) []string {
	return regexp.MustCompile(`(?m)^job-\S+`).FindAllString(f.asked.must(nil, append([]string{"job", "ls", "--seat", "lead"}, flags...)...), -1)
}

func (f *purchaseFleet) awaitJob(kind string) (id string) {
	waiting := regexp.MustCompile(`(?m)^(job-\S+) +lead +` + kind + ` +WAITING`)
	fleettest.Eventually(f.t, fleetLimit, "a job of the kind "+kind+" waits", func() bool {
		out, _, _ := f.asked.tenure("job", "ls") // it may fail during an election
		if m := waiting.FindStringSubmatch(out); m != nil {
			id = m[1]
		}

		return id != ""
	})

	return id
}

// questions returns how many different mails the seat has worked on.
func (f *purchaseFleet) questions(seat string) int {
	var turns struct{ Attempts []struct{ EventIDs []string } }
	f.asked.must(&turns, "turn", "ls", seat, "-o", "json")
	mails := map[string]bool{}
	for _, attempt := range turns.Attempts {
		for _, id := range attempt.EventIDs {
			mails[id] = true
		}
	}

	return len(mails)
}

// A purchaseKill says when a seat's holder is killed: while some requests are held, or while a job waits.
type purchaseKill struct {
	when     string
	seat     string
	requests []string
	job      string
}

// buy sends the lead one mail, approves its payment, and returns the last reply.
func (f *purchaseFleet) buy(id string, k purchaseKill) string {
	open := f.gate.reset(k.requests)
	defer open()
	killWhileHeld := func() {
		for _, what := range k.requests {
			fleettest.Eventually(f.t, fleetLimit, "the gate holds: "+what, func() bool { return f.gate.count(what) > 0 })
		}
		f.killHolder(k.seat)
		open()
	}
	send := []string{"send", "lead", "--id", id, "--text", "paper"}
	early := slices.Contains(k.requests, "Plan") || slices.Equal(k.requests, research)

	f.asked.must(nil, send...)
	if early {
		killWhileHeld()
	}

	approval := f.awaitJob("APPROVAL")
	if k.job == "APPROVAL" {
		f.killHolder(k.seat)
	}
	if f.gate.count(payment) > 0 {
		f.t.Errorf("killed %s: the bank was asked before the approval", k.when)
	}
	f.asked.must(nil, "job", "approve", approval)

	if k.job == "TIMER" {
		f.awaitJob("TIMER")
		f.killHolder(k.seat)
	} else if k.job == "" && !early {
		killWhileHeld()
	}

	var done struct{ Completion struct{ Reply string } }
	f.asked.must(&done, append(send, "--wait", "--follow", "-o", "json")...)

	return done.Completion.Reply
}

// TestPurchaseSurvivesAKillAtEachStep: each mail to the lead of examples/purchase loses a node at another step. Each question is asked
// once, there is one approval and one payment, and the sender gets the last reply. Only a request that was cut off is made again.
func TestPurchaseSurvivesAKillAtEachStep(t *testing.T) {
	t.Parallel()
	f := startPurchaseFleet(t)
	for i, k := range []purchaseKill{
		{when: "while the lead plans", seat: "lead", requests: []string{"Plan"}},
		{when: "while the lead waits for the researchers", seat: "lead", requests: research},
		{when: "while a researcher works", seat: "price", requests: research},
		{when: "while the approval waits", seat: "lead", job: "APPROVAL"},
		{when: "right after the payment", seat: "lead", requests: []string{startedAgain}},
		{when: "during the wait", seat: "lead", job: "TIMER"},
		{when: "while the lead writes the reply", seat: "lead", requests: []string{"Report"}},
		{when: "before the bank has answered", seat: "lead", requests: []string{payment}},
	} {
		n := i + 1
		began := time.Now()
		f.awaitWhole()
		if k.seat != "lead" {
			f.separate(k.seat)
		}
		reply := f.buy(fmt.Sprint("order-", n), k)

		want := fmt.Sprintf(`Ordered. Miller asks 90 euros. Miller has the best. Miller delivers tomorrow. {"receipt": "R-%d"}`, n)
		tasks := append([]string{"Plan", "Report"}, research...)
		if slices.Contains(k.requests, payment) { // nobody knows whether the bank has paid, so it is not asked again
			want = "The payment is not confirmed: "
			tasks = slices.Delete(tasks, 1, 2)
		}
		if !strings.HasPrefix(reply, want) {
			t.Errorf("killed %s: the reply is %q, want %q", k.when, reply, want)
		}
		for _, task := range tasks {
			got := f.gate.count(task)
			cutOff := got == 2 && slices.Contains(k.requests, task)
			if got != 1 && !cutOff {
				t.Errorf("killed %s: the model got %d requests for %q", k.when, got, task)
			}
		}
		if got := f.gate.count(payment); got != 1 {
			t.Errorf("killed %s: the bank got %d payments", k.when, got)
		}
		if got := f.jobs("--all", "--kind", "approval"); len(got) != n {
			t.Errorf("killed %s: %d mails have had the approvals %q", k.when, n, got)
		}
		for _, seat := range researchers {
			if got := f.questions(seat); got != n {
				t.Errorf("killed %s: %s got %d questions for %d mails", k.when, seat, got, n)
			}
		}
		t.Logf("killed %s: done after %v", k.when, time.Since(began).Round(time.Second))
	}

	f.awaitWhole()
	f.asked.must(nil, "audit")
}
