package node_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// eventsMirror replies with the events of its turn.
type eventsMirror struct{}

func (eventsMirror) Traits() runner.Traits { return runner.Traits{} }

func (eventsMirror) Run(_ context.Context, req runner.Request, _ runner.Calls) (runner.Reply, error) {
	reply, err := json.Marshal(req.Events)
	return runner.Reply{JSON: reply}, err
}

func TestMailKeepsItsOrigin(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		h := boot(t, f, "a", fleettest.Echoes(1, ""), func(g *node.Given) {
			g.Runner = func(company.Role) runner.Runner { return eventsMirror{} }
		})
		h.wantAnswer(t, `mutation{sendMessage(handle:"s000",id:"api",type:"task_assigned",data:1,sender:{handle:"ada"},wait:"PT1M"){completion{reply}}}`,
			200, `"sender":"ada","actor":"ops"}`)
		if done, _, err := f.Op.Completed(t.Context(), "s000", "api"); done.Origins["api"] != (events.MailOrigin{Actor: "ops", Sender: "ada"}) {
			t.Errorf("the history has %+v, %v", done.Origins, err)
		}
		for _, source := range []string{"/shop", "/shop", "/billing"} {
			event := `{"specversion":"1.0","id":"1","type":"task_assigned","subject":"order","source":"` + source + `"}`
			if _, err := f.Conn.Stream(events.StreamMail).Append(t.Context(), events.Write{Subject: f.Subjects.Mail("s000", events.Inbox), Data: []byte(event)}); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Minute)
		if done, _, err := f.Op.Completed(t.Context(), "s000", "1"); !strings.Contains(string(done.Reply), `"source":"/shop","subject":"order"`) {
			t.Errorf("the agent read %s, %v", done.Reply, err)
		}
		if h.logs.Count(`mail_id_reused`) != 1 || h.logs.Count(`WARN msg=mail_id_reused .*source=/billing first_source=/shop`) != 1 {
			t.Error("want one warning, about the other source")
		}
	})
}
