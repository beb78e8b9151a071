package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/service/servicetest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/node"
)

const serviceDoc = `company: {name: Shop}
archive: {keep: {}}
roles:
  - {handle: ada, kind: human}
  - handle: support
    supervisor: ada
    approve: [shop__waive]
    memory: {scope: conversation}
    secrets: {agent: agent-token}
    concurrency: 20
    runner: {service: {url: "ws://localhost/support", headers: {Authorization: "Bearer ${secret:agent}"}}, timeout: 1m, keep_alive: 5m}
`

const serviceToken = "the-token-of-the-service"

// serviceDesk is a node whose seat has a service. Each call of its shop takes two seconds.
type serviceDesk struct {
	*shopDesk
	service *servicetest.Server
	secrets string
	paid    atomic.Int64
}

// atServiceDesk runs a test. edits are pairs of a text of serviceDoc and its replacement.
func atServiceDesk(t *testing.T, agent func(*servicetest.Turn), test func(*testing.T, *serviceDesk), edits ...string) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		front := &frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t, doc: strings.NewReplacer(edits...).Replace(serviceDoc)}
		d := &serviceDesk{shopDesk: &shopDesk{frontDesk: front}, service: &servicetest.Server{Agent: agent}, secrets: t.TempDir()}
		d.setToken(serviceToken)

		d.start("a")

		test(t, d)
	})
}

func (d *serviceDesk) start(id string) {
	refund := tool.New("shop__refund", "Refunds.", true, d.pay)
	refund.Hints = json.RawMessage(`{}`) // as a server's tool has them

	d.node = boot(d.t, d.Fleet, id, []byte(d.doc), func(g *node.Given) {
		g.Runner = nil
		g.Hooks = newMemoryListener()
		g.Secrets.Dir = d.secrets
		g.ServiceDial = d.service.Dial
		g.Tools = []tool.Tool{refund, tool.New("shop__waive", "Waives.", true, d.pay)}
	})
	d.Until(func() bool { return d.node.held() == 1 })
}

type refundReason struct {
	Why string `json:"why,omitempty"`
}

func (d *serviceDesk) pay(ctx context.Context, _ tool.Call, _ refundReason) (any, error) {
	d.paid.Add(1)
	retry.Sleep(ctx, 2*time.Second)
	return json.RawMessage(`{"content":[{"type":"text","text":"paid"}]}`), ctx.Err()
}

func (d *serviceDesk) setToken(token string) {
	if err := os.WriteFile(filepath.Join(d.secrets, "agent-token"), []byte(token), 0o600); err != nil {
		d.t.Fatal(err)
	}
}

// write sends mail that has the text as its id and its conversation too.
func (d *serviceDesk) write(text string) {
	d.t.Helper()
	d.api("POST /seats/support/mail?conversation="+text, fmt.Sprintf(`{"text":%q}`, text), "202", "Idempotency-Key", text)
}

func (d *serviceDesk) completion(id string) (c events.TurnCompleted) {
	d.t.Helper()
	d.Until(func() (done bool) {
		c, done, _ = d.Op.Completed(d.t.Context(), "support", id)
		return done
	})

	return c
}

// expectEcho checks that a mail is answered with its id, in that attempt.
func (d *serviceDesk) expectEcho(id string, attempt int) {
	d.t.Helper()
	if c := d.completion(id); string(c.Reply) != `"`+id+`"` || c.Attempts != attempt {
		d.t.Errorf("%s: got %s %s in attempt %d, want its id in attempt %d", id, c.Reply, c.Why, c.Attempts, attempt)
	}
}

func (d *serviceDesk) say(texts ...string) {
	d.t.Helper()
	for _, text := range texts {
		d.write(text)
		d.expectEcho(text, 1)
	}
}

func (d *serviceDesk) expectConnections(opened, open int64) {
	d.t.Helper()
	d.Advance(2 * time.Second)
	if s := d.service; s.Opened.Load() != opened || s.Open.Load() != open {
		d.t.Errorf("%d connections were opened and %d are open, want %d and %d", s.Opened.Load(), s.Open.Load(), opened, open)
	}
}

func (d *serviceDesk) explain(id, pattern string) {
	d.t.Helper()
	d.Advance(time.Second)
	d.graphql(fmt.Sprintf(`{explainTurn(handle: "support", eventId: %q) {turns {attempts {version error}} gaps}}`, id), pattern)
}

func echoes(t *servicetest.Turn) { t.Done(t.Text()) }
