package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/test/bench/nodes"
)

var (
	faultCount = flag.Int("faults", 20, "how many a trial has")
	loadFor    = flag.Duration("load", 10*time.Minute, "how long TestLoadMovesNoSeat lasts")
)

// TestChatsSurviveFaults proves that 200 web chats with outside calls lose, repeat and reorder nothing while holders
// of quick seats are killed, frozen and cut off.
func TestChatsSurviveFaults(t *testing.T) {
	ctx, n, bank := t.Context(), trialNetwork(t), newBank(t)
	provider := must(n.serve(ctx, modeltest.New(llm.ChatCompletions, payEach)))(t)
	top := fmt.Sprintf("servers: {bank: {url: %q, timeout: 10s}}", must(n.serve(ctx, bank))(t))
	f := trialFleet(t, n, company(provider, servers, "servers: [bank], web: {limits: {day: 100000}}", top))

	chats := make([]*chat, 200)
	quiet, hush := context.WithCancel(ctx)
	var writing sync.WaitGroup
	defer writing.Wait()
	defer hush()
	for i := range chats {
		chats[i] = &chat{fleet: f, number: i}
		writing.Go(func() {
			if err := chats[i].write(ctx, quiet); err != nil {
				t.Errorf("%v: %v", chats[i], err)
			}
		})
	}
	for i := range *faultCount {
		retry.Sleep(ctx, 2*time.Second)
		victim := anyHolder(t, f)
		// Some faults end before the pulse lapses, and most after it.
		fault, lasts := faults[i%len(faults)], 500*time.Millisecond+rand.N(8*time.Second)
		t.Logf("%s fault %d: %s of %s for %.1f s", time.Now().Format(time.TimeOnly), i+1, fault, victim.id, lasts.Seconds())
		heal := must(victim.suffer(ctx, fault))(t)
		retry.Sleep(ctx, lasts)
		if err := heal(); err != nil {
			t.Fatal(err)
		}
	}
	anyHolder(t, f)
	hush()
	writing.Wait()

	// A conversation whose call has an unknown outcome waits for the fleet's TTL, perhaps more than once.
	patience, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for _, c := range chats {
		_ = poll.For(patience, recovery, time.Second, func() error { return c.check(ctx) }) // it is checked again below
	}
	messages, calls := 0, 0
	for _, c := range chats {
		if err := c.check(ctx); err != nil {
			t.Errorf("%v: %v", c, err)
		}
		paid := bank.paid(c.number)
		if !rising(paid) {
			t.Errorf("%v: calls were repeated or out of order: %v", c, paid)
		}
		messages, calls = messages+c.sent, calls+len(paid)
	}
	// The model makes no new call while its chat has an interrupted one, which lasts for the fleet's TTL after each fault.
	if t.Logf("%d messages, %d calls; epochs: %v", messages, calls, epochs(t, f)); calls < messages*2/3 || calls == 0 {
		t.Error("too few calls were made")
	}
	audit := exec.Command(*program, "audit", "--addr", f.machines[0].ip+apiPort, "--token-file", "token")
	audit.Dir = n.dir
	verdict, err := audit.CombinedOutput()
	if t.Logf("%s", verdict); err != nil {
		t.Errorf("tenure audit: %v", err)
	}
}

// TestLoadMovesNoSeat proves that quick seats keep their tenures while no core is ever idle.
// The archive is on and each turn makes a call, so attestations compete with renewals for their stream.
func TestLoadMovesNoSeat(t *testing.T) {
	const senders = 64 // for each seat
	n := trialNetwork(t)
	provider := must(n.serve(t.Context(), http.HandlerFunc(payOnce)))(t)
	bank := mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) { r.Reply(mcptest.Text("paid")) }})
	top := fmt.Sprintf("servers: {bank: {url: %q}}\narchive: {keep: {bank__pay: [eur]}}", must(n.serve(t.Context(), bank))(t))
	tick := min(time.Minute, *loadFor/3) // the default if there is time, since large purges delay renewals most
	archive := must(nodes.NewArchive(t.Context(), *program, n.dir))(t)
	f := trialFleet(t, n, company(provider, servers, "servers: [bank]", top), archive.NodeFlags(tick)...)

	before := epochs(t, f)
	began := time.Now()
	loaded, stop := context.WithTimeout(t.Context(), *loadFor)
	defer stop()
	var load sync.WaitGroup
	for range runtime.NumCPU() { // they take what the nodes leave while they wait for the disk
		load.Go(func() {
			if err := nodes.Command(loaded, "sh", "-c", "while :; do :; done").Run(); loaded.Err() == nil {
				t.Errorf("a busy loop ended: %v", err)
			}
		})
	}

	var turns [servers]atomic.Int64 // by seat
	for i := range senders * servers {
		load.Go(func() {
			for loaded.Err() == nil {
				if err := f.ask(t.Context(), f.machines[i%servers], seatName(i/senders)); err != nil {
					t.Error(err)
					return
				}
				turns[i/senders].Add(1)
			}
		})
	}
	load.Wait()
	if after := epochs(t, f); !maps.Equal(before, after) {
		t.Errorf("seats moved: the epochs were %v, and are %v", before, after)
	}
	requireNoServerSick(t, f)

	var total int64
	for i := range turns {
		total += turns[i].Load()
		if err := archive.AwaitCalls(t.Context(), seatName(i), began, max(1, int(turns[i].Load()))); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("%d turns in %v, each with a call in the archive", total, *loadFor)
	t.Log(must(archive.Read(t.Context(), "audit"))(t))
}

// requireNoServerSick fails if load alone has been taken for damage, a slow disk, a bad link or lost mail.
func requireNoServerSick(t *testing.T, f fleet) {
	alarms := regexp.MustCompile(`(?m)^.*msg=(broker_store_damaged|broker_server_sick|broker_lead_given_up|mail_gone) .*$`)
	for _, m := range f.machines {
		log := must(os.ReadFile(filepath.Join(m.dir, m.id+".log")))(t)
		if line := alarms.Find(log); line != nil {
			t.Errorf("%s: %s", m.id, line)
		}
	}
}

// payOnce is a provider that answers at once, with one call in each conversation.
func payOnce(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil || bytes.Contains(body, []byte(`"tool_call_id"`)) {
		instantModel(w, r)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	fmt.Fprint(w, `{"choices":[{"message":{"role":"assistant","tool_calls":[{"id":"c1","type":"function",`+
		`"function":{"name":"bank__pay","arguments":"{\"eur\":9}"}}]},"finish_reason":"tool_calls"}],`+
		`"usage":{"prompt_tokens":100,"completion_tokens":5}}`)
}

// trialNetwork skips the test unless a program is given. A failed test keeps the logs and disks.
func trialNetwork(t *testing.T) *network {
	if *program == "" {
		t.Skip("this takes minutes: run `make interop ONLY=failover` or `make interop ONLY=load`")
	}
	dir := must(os.MkdirTemp("", "tenure-trial-"))(t) //nolint:usetesting // it outlives a failed test
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the logs and disks are in %s", dir)
		} else {
			os.RemoveAll(dir)
		}
	})
	n := must(newNetwork(t.Context(), dir, servers, 0))(t)
	t.Cleanup(n.close)
	return n
}

// trialFleet returns when each node holds a seat.
func trialFleet(t *testing.T, n *network, company string, flags ...string) fleet {
	f := must(startFleet(t.Context(), n, *program, company, flags...))(t)
	must(awaitSpread(t.Context(), f, n.machines))(t)
	return f
}

// anyHolder waits until the fleet is whole, and returns the holder of a random seat.
func anyHolder(t *testing.T, f fleet) (holder *machine) {
	poll.UntilNil(t, recovery, time.Second, "the fleet is whole", func() error {
		seats, err := f.holders(t.Context())
		if err != nil {
			return err
		}
		var all []*machine
		for m, held := range seats {
			for range held {
				all = append(all, m)
			}
		}
		if len(all) != servers {
			return fmt.Errorf("%d seats are held", len(all))
		}
		holder = all[rand.N(len(all))]
		return nil
	})
	return holder
}

// epochs returns the epoch and the holder of each seat.
func epochs(t *testing.T, f fleet) map[string]string {
	api := must(client.New(f.machines[0].ip+apiPort, giveUp))(t)
	defer api.Close()
	api.Token = token
	all := map[string]string{}
	for _, s := range must(api.SeatPage(t.Context(), nil, servers, nil))(t).Nodes() {
		all[s.Handle] = "none"
		if s.Epoch != nil {
			all[s.Handle] = *s.Epoch + " on " + s.Node()
		}
	}
	return all
}

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}
