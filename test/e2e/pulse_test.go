package e2e_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// A holdup keeps the requests to a mock waiting, from hold until release.
type holdup struct {
	t       *testing.T
	mu      sync.Mutex
	open    chan struct{} // nil before the first hold
	arrived int           // since the last hold
}

func (h *holdup) hold() (release func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	open := make(chan struct{})
	h.open, h.arrived = open, 0

	return sync.OnceFunc(func() { close(open) })
}

func (h *holdup) pass() {
	h.mu.Lock()
	open := h.open
	h.arrived++
	h.mu.Unlock()

	if open != nil {
		select {
		case <-open:
		case <-h.t.Context().Done():
		}
	}
}

func (h *holdup) await(requests int) {
	h.t.Helper()
	fleettest.Eventually(h.t, fleetLimit, "the requests wait", func() bool {
		h.mu.Lock()
		defer h.mu.Unlock()
		return h.arrived >= requests
	})
}

// payments is a bank that counts, and a model that has it pay once for each mail.
type payments struct {
	bank      *mcptest.Server
	providers string // and servers, of a company file
	paid      atomic.Int64

	deciding   holdup // the model, before it asks for the call
	connecting holdup // the bank, before it opens a session
	paying     holdup // the bank, after it has paid
}

// payer is the part of a role that makes payments.
const payer = "servers: [bank], runner: {model: {provider: mock, name: mock, prompt: Pay.}}"

func newPayments(t *testing.T) *payments {
	t.Helper()
	p := &payments{deciding: holdup{t: t}, connecting: holdup{t: t}, paying: holdup{t: t}}
	p.bank = mcptest.New(t, mcptest.Handlers{
		"initialize": func(r *mcptest.Request) {
			p.connecting.pass()
			r.Reply(`{"protocolVersion":"2025-11-25","capabilities":{"tools":{}}}`)
		},
		"tools/call": func(r *mcptest.Request) {
			p.paid.Add(1)
			p.paying.pass()
			r.Reply(mcptest.Text("paid"))
		},
	})

	model := httptest.NewServer(modeltest.New(llm.ChatCompletions, func(r modeltest.Request) modeltest.Answer {
		if last := r.Last(); last.Role == llm.Tool && strings.Contains(last.Content, "paid") {
			return modeltest.Answer{Text: "It is paid."}
		}
		p.deciding.pass()
		return modeltest.Answer{Calls: []modeltest.Call{{Name: "bank__pay"}}}
	}))
	t.Cleanup(model.Close)
	p.providers = fmt.Sprintf("providers: {mock: {api: openai-chat, url: %q}}\nservers: {bank: {url: %q}}\n", model.URL+"/v1", p.bank.URL)

	return p
}

// pulses returns the epoch of each node's pulse, or 0 if that has ended, and the newest claim of each seat that is held.
func pulses(fleet []events.Recorded) (nodes map[string]uint64, seats map[string]events.LeaseClaimed) {
	nodes = map[string]uint64{}
	seats = map[string]events.LeaseClaimed{}
	for _, r := range fleet {
		switch e := r.Event.(type) {
		case events.PulseRevoked:
			nodes[e.Lease.ID] = 0
		case events.LeaseClaimed:
			if e.Lease.Kind == events.KindPulse {
				nodes[e.Lease.ID] = e.Epoch
			}
			if e.Lease.Kind == events.KindSeat {
				seats[e.Lease.ID] = e
			}
		case events.LeaseReleased:
			if e.Lease.Kind == events.KindSeat {
				delete(seats, e.Lease.ID)
			}
		}
	}

	return nodes, seats
}

// awaitQuick waits until so many nodes have a pulse, and these seats are held under one.
func (p *running) awaitQuick(nodes int, seats ...string) (fleet []events.Recorded) {
	p.t.Helper()
	fleettest.Eventually(p.t, fleetLimit, "the nodes have pulses, and the seats are quick", func() bool {
		fleet = exportOf(p.t, p)
		epochs, claims := pulses(fleet)
		for _, epoch := range epochs {
			if epoch == 0 {
				return false
			}
		}

		return len(epochs) == nodes && !slices.ContainsFunc(seats, func(seat string) bool {
			c := claims[seat]
			return c.Pulse == 0 || c.Pulse != epochs[c.Owner.NodeID()]
		})
	})

	return fleet
}

// stopped reports whether a signal has stopped the process.
func stopped(pid int) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // it may have ended
	return strings.Contains(string(status), "\nState:\tT")
}

// frozenPair is two nodes with leases of ten minutes, so that only a revoked pulse moves a frozen one's seat.
type frozenPair struct {
	*payments
	t     *testing.T
	dir   string // of the programs
	nodes map[string]*running
}

// waiter waits in each attempt until the test lets it go on. Only then does it act, by noting its process id.
const waiter = `read -r turn
echo $$ >>"$0.begun"
until [ -e "$0.go" ]; do sleep 0.05; done
echo $$ >>"$0.acted"
echo '{"type":"done"}'
`

// TestFrozenNodeLosesItsQuickSeats: a frozen node's quick seats move long before their leases are over, and nothing that it does
// when it is thawed repeats an effect.
func TestFrozenNodeLosesItsQuickSeats(t *testing.T) {
	t.Parallel()
	f := &frozenPair{payments: newPayments(t), t: t, dir: t.TempDir(), nodes: map[string]*running{}}
	company := fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
%sroles:
  - {handle: clerk, %s}
  - {handle: hasty, failover: quick, runner: {exec: [sh, -c, %[3]q, %[4]q]}}
  - {handle: steady, runner: {exec: [sh, -c, %[3]q, %[5]q]}}
`, f.providers, payer, waiter, filepath.Join(f.dir, "hasty"), filepath.Join(f.dir, "steady")))
	url := externalBroker(t)
	for _, id := range []string{"a", "b"} {
		f.nodes[id] = startNode(t, fleetNode(t, id, url, company, "--coordination-lease-ttl-seconds", "600")...)
	}

	f.freezeBeforeTheCall()
	f.freezeAfterCallBegun()
	f.freezeDuringTheCall()
	f.freezeQuickProgram()
	f.freezePatientProgram()

	history := f.nodes["a"].must(nil, "event", "export")
	for _, id := range []string{"deciding", "connecting", "paying", "hasty", "steady"} {
		if n := strings.Count(history, `"event_id":"`+id+`","event_ids"`); n != 1 {
			t.Errorf("the mail %s has %d completions", id, n)
		}
	}
	f.nodes["a"].must(nil, "audit")
}

func (f *frozenPair) send(seat, id string) {
	f.nodes["a"].awaitQuick(len(f.nodes), "clerk", "hasty")
	f.nodes["a"].must(nil, "send", seat, "--id", id)
}

// freeze stops the seat's node. thaw lets it go on, and waits until it has given up what it held under its pulse.
func (f *frozenPair) freeze(seat string) (heir *running, thaw func()) {
	id, _ := tenureOf(f.t, f.nodes, seat)
	victim := f.nodes[id]
	mark := victim.mark()
	victim.Signal(syscall.SIGSTOP)
	fleettest.Eventually(f.t, fleetLimit, "the node is frozen", func() bool { return stopped(victim.Cmd.Process.Pid) })

	return f.nodes[other(id)], func() {
		victim.Signal(syscall.SIGCONT)
		victim.awaitFrom(mark, fleetLimit, "msg=node_pulse_lost")
		victim.awaitQuick(len(f.nodes), "clerk", "hasty")
	}
}

// awaitTakeover waits until the heir has the seat, which it must have claimed for a revoked pulse.
func (f *frozenPair) awaitTakeover(heir *running, seat string) {
	var claim events.LeaseClaimed
	fleettest.Eventually(f.t, fleetLimit, seat+" has moved", func() bool {
		_, claims := pulses(exportOf(f.t, heir))
		claim = claims[seat]
		return f.nodes[claim.Owner.NodeID()] == heir
	})

	if claim.Over == nil || claim.Over.Revoked == 0 {
		f.t.Errorf("%s was claimed over %+v, want a revoked pulse", seat, claim.Over)
	}
}

// wantPaidOnce waits for the mail's turn, which must have heard of the one payment since the last check.
func (f *frozenPair) wantPaidOnce(via *running, id string) {
	reply := via.must(nil, "send", "clerk", "--id", id, "--wait=2m")
	if paid := f.paid.Swap(0); paid != 1 || !strings.Contains(reply, "It is paid.") {
		f.t.Errorf("%s: the bank has paid %d times, and the reply is %s", id, paid, reply)
	}
}

// freezeBeforeTheCall: the answer that asks for the call waits in the frozen node's socket, while the heir makes the call.
func (f *frozenPair) freezeBeforeTheCall() {
	release := f.deciding.hold()
	f.send("clerk", "deciding")
	f.deciding.await(1)
	heir, thaw := f.freeze("clerk")
	release()

	f.awaitTakeover(heir, "clerk")
	heir.must(nil, "send", "clerk", "--id", "deciding", "--wait=2m")
	thaw()
	f.wantPaidOnce(heir, "deciding")
}

// freezeAfterCallBegun: the bank has forgotten its sessions, so the node opens one between the call's record and the call.
func (f *frozenPair) freezeAfterCallBegun() {
	decide := f.deciding.hold()
	f.send("clerk", "connecting")
	f.deciding.await(1)
	connect := f.connecting.hold()
	f.bank.Restart(http.StatusNotFound)
	decide()
	f.connecting.await(1)
	heir, thaw := f.freeze("clerk")
	connect()

	f.awaitTakeover(heir, "clerk")
	if history := heir.must(nil, "event", "export"); !strings.Contains(history, `"call-begun"`) || f.paid.Load() != 0 {
		f.t.Errorf("want a call that has begun and is not made; the bank has paid %d times", f.paid.Load())
	}
	thaw()
	f.wantPaidOnce(heir, "connecting")
}

// freezeDuringTheCall: the bank has paid, and only the frozen node can hear of it.
func (f *frozenPair) freezeDuringTheCall() {
	release := f.paying.hold()
	f.send("clerk", "paying")
	f.paying.await(1)
	heir, thaw := f.freeze("clerk")
	release()

	f.awaitTakeover(heir, "clerk")
	thaw()
	f.wantPaidOnce(heir, "paying")
}

// pids returns the programs that have noted themselves in a file.
func (f *frozenPair) pids(name string) (all []int) {
	text, _ := os.ReadFile(filepath.Join(f.dir, name)) // none may have yet
	for word := range strings.FieldsSeq(string(text)) {
		all = append(all, int(epochOf(f.t, word)))
	}

	return all
}

// awaitProgram sends mail, and returns the program that works on it.
func (f *frozenPair) awaitProgram(seat string) (program descendant) {
	f.send(seat, seat)
	fleettest.Eventually(f.t, fleetLimit, "the program of "+seat+" runs", func() bool {
		id, _ := tenureOf(f.t, f.nodes, seat)
		for _, program = range descendantsOf(f.t, f.nodes[id].Cmd.Process.Pid) {
			if slices.Contains(f.pids(seat+".begun"), program.pid) {
				return true
			}
		}

		return false
	})

	return program
}

// freezeQuickProgram: the keeper stops the program before the next one starts. It would act at once if it ever ran again.
func (f *frozenPair) freezeQuickProgram() {
	first := f.awaitProgram("hasty")
	heir, thaw := f.freeze("hasty")
	fleettest.Eventually(f.t, fleetLimit, "the next program runs", func() bool { return slices.Index(f.pids("hasty.begun"), first.pid) < len(f.pids("hasty.begun"))-1 })
	if !stopped(first.pid) {
		f.t.Error("the next program has started, and the first is not stopped")
	}
	f.awaitTakeover(heir, "hasty")

	writeFile(f.t, filepath.Join(f.dir, "hasty.go"), "")
	heir.must(nil, "send", "hasty", "--id", "hasty", "--wait=2m")
	thaw()
	awaitEnd(f.t, first.pidfd)
	if acted := f.pids("hasty.acted"); slices.Contains(acted, first.pid) || len(acted) == 0 {
		f.t.Errorf("the programs %v have acted, and the first was %d", acted, first.pid)
	}
}

// freezePatientProgram: the seat outlasts its node's pulse, and its program goes on meanwhile.
func (f *frozenPair) freezePatientProgram() {
	program := f.awaitProgram("steady")
	id, epoch := tenureOf(f.t, f.nodes, "steady")
	heir, thaw := f.freeze("steady")
	fleettest.Eventually(f.t, fleetLimit, "the heir has all quick seats", func() bool {
		epochs, claims := pulses(exportOf(f.t, heir))
		return epochs[id] == 0 && claims["clerk"].Owner.NodeID() == other(id) && claims["hasty"].Owner.NodeID() == other(id)
	})

	writeFile(f.t, filepath.Join(f.dir, "steady.go"), "")
	fleettest.Eventually(f.t, fleetLimit, "the program acts", func() bool { return slices.Contains(f.pids("steady.acted"), program.pid) })
	thaw()

	var done completionJSON
	heir.must(&done, "send", "steady", "--id", "steady", "--wait=2m", "-o", "json")
	if c := done.Completion; c.Attempts != 1 || epochOf(f.t, c.Epoch) != epoch {
		f.t.Errorf("got %+v, want the first attempt at epoch %d", c, epoch)
	}
}
