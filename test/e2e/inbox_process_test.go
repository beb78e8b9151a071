package e2e_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// parkedJSON is what `inbox parked -o json` prints.
type parkedJSON struct {
	Mail []struct {
		Position string `json:"position"`
		ID       string `json:"id"`
		Reason   string `json:"reason"`
		Attempts int    `json:"attempts"`
	} `json:"mail"`
}

// awaitParked waits until so much mail of the seat is parked and undecided.
func (p *running) awaitParked(seat string, n int) (got parkedJSON) {
	p.t.Helper()
	poll.UntilNil(p.t, fleettest.Patiently(30*time.Second), 50*time.Millisecond, "the mail is parked", func() error {
		got = parkedJSON{}
		p.must(&got, "inbox", "parked", seat, "-o", "json")
		if len(got.Mail) != n {
			return fmt.Errorf("got %+v, want %d", got.Mail, n)
		}
		return nil
	})
	return got
}

// TestPlainNATSPublish: whoever speaks plain NATS and puts the documented headers on
// a message gets a turn, once for an id; mail that lacks them, or says no JSON, is set
// aside where it can be seen, replayed, and found again; a client may publish nothing
// but mail.
func TestPlainNATSPublish(t *testing.T) {
	t.Parallel()
	broker := natstest.FreePorts(t, 1)[0]
	p := startNode(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0", "--nats-listen", broker)
	p.awaitHeld(0, 5, startLimit)
	nc, err := nats.Connect("nats://"+broker, nats.Timeout(time.Minute), nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {}))
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	publish := func(id, typ, data string) {
		t.Helper()
		m := nats.NewMsg("crewlet.agent.writer.inbox")
		m.Data = []byte(data)
		for key, value := range map[string]string{"ce-id": id, "ce-type": typ} {
			if value != "" {
				m.Header.Set(key, value)
			}
		}
		ack, err := nc.RequestMsg(m, time.Minute) // the answer says that it is stored
		if err != nil || !strings.Contains(string(ack.Data), `"stream":"CREWLET_MAIL"`) {
			t.Fatalf("publish %s: %v, %s", id, err, ack.Data)
		}
	}
	publish("order-1", events.TaskAssigned, `{"text":"hello"}`)
	publish("order-1", events.TaskAssigned, `{"text":"hello"}`)
	publish("torn", events.TaskAssigned, `{"text":`)
	publish("", events.TaskAssigned, `{}`)
	publish("misspelt", "task_asigned", `{}`)
	publish("order-2", events.ExternalNotification, `{}`)
	var got completionJSON
	p.must(&got, "send", "writer", "--id", "order-1", "--text", "hello", "--wait", "-o", "json")
	if c := got.Completion; c == nil || c.Outcome != "done" || c.Attempts != 1 {
		t.Errorf("order-1: %+v", c)
	}
	p.await(30*time.Second, `msg=turn_completed .*event=order-2`)
	if n := p.Log.Count(`msg=turn_started .*event=order-1`); n != 1 {
		t.Errorf("%d turns on order-1", n)
	}
	parked := p.awaitParked("writer", 3)
	for i, says := range []string{"task_asigned", "ce-id", "not JSON"} { // newest first
		if m := parked.Mail[i]; !strings.Contains(m.Reason, says) || m.Attempts != 0 {
			t.Errorf("parked: %+v, want %q", m, says)
		}
	}
	p.must(nil, "inbox", "replay", "writer", parked.Mail[0].Position, "--reason", "perhaps")
	// Until the view has the decision, it lists the three of before.
	p.awaitOutput(t, exitcode.Fine, "replayed by", "inbox", "parked", "writer", "--decided")
	p.awaitParked("writer", 3) // set aside anew, in a record of its own
	if out := p.must(nil, "inbox", "parked", "writer", "--decided"); strings.Count(out, "task_asigned") < 2 || !strings.Contains(out, "replayed by") {
		t.Errorf("with what was decided:\n%s", out)
	}
	if out := p.must(nil, "inbox", "replay", "writer", "--all", "--dry-run"); !strings.Contains(out, "send again "+parked.Mail[2].Position+",") {
		t.Errorf("dry run:\n%s", out)
	}
	dropped := parked.Mail[1].Position
	p.must(nil, "inbox", "drop", "writer", dropped, "--reason", "a test")
	p.must(nil, "inbox", "drop", "writer", dropped, "--reason", "once more")
	p.awaitParked("writer", 2)
	if _, errs, code := p.tenure("inbox", "replay", "writer", dropped, "--reason", "r"); code != exitcode.Failed || !strings.Contains(errs, "ALREADY_DECIDED") {
		t.Errorf("replay of what was dropped: exit %d, %s", code, errs)
	}
	if out := p.must(nil, "inbox", "parked", "writer", dropped); !strings.Contains(out, "dropped by") {
		t.Errorf("it is not readable any more:\n%s", out)
	}
	if _, err := nc.Request("crewlet.fleet.host.writer", []byte("{}"), 500*time.Millisecond); err == nil {
		t.Error("a client wrote into the fleet's log")
	}
	for _, handle := range []string{"Writer", "wri.ter", "wri ter", "schreibkraft-ü"} {
		for _, verb := range [][]string{{"send", handle}, {"inbox", "ls", handle}, {"inbox", "parked", handle}, {"inbox", "drop", handle, "1", "--reason", "r"}} {
			if _, errs, code := p.tenure(verb...); code != exitcode.Usage || !strings.Contains(errs, "a-z, 0-9") {
				t.Errorf("%q: exit %d, %s", verb, code, errs)
			}
		}
	}
	if _, errs, code := p.tenure("send", "writer", "--data", fmt.Sprintf("%q", strings.Repeat("x", events.MaxMailData))); code != exitcode.Usage || !strings.Contains(errs, "655360") {
		t.Errorf("oversize: exit %d, %.200s", code, errs)
	}
}
