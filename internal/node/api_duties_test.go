package node_test

import (
	"errors"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
)

func TestDutiesAreListed(t *testing.T) {
	withAskFleet(t, "", func(t *testing.T, f *askFleet) {
		const query = `{duties {name holder epoch result lastPass why}}`
		b := f.start("b", nil)
		f.Advance(askTick)
		b.wantAnswer(t, query, 200, `"maintenance","holder":"a","epoch":"1","result":"ok","lastPass":"2000-`)
		b.wantAnswer(t, query, 200, `"integration-reconcile","holder":null,"epoch":null,"result":"idle","lastPass":null`)

		f.a.twin.Kill()
		b.wantAnswer(t, query, 200, `"maintenance","holder":"a","epoch":"1","result":"unknown","lastPass":null,"why":"ask node a`)
		f.Advance(30 * time.Second)
		b.wantAnswer(t, query, 200, `"maintenance","holder":"b","epoch":"2","result":"ok"`)
		b.wantAnswer(t, query, 200, `"learning","holder":null`) // lapsed, and not due yet

		b.twin.Conn.Faults.Refuse(events.StreamDead, f.Subjects.Prefix()+".>", 1000, errors.New("no room"))
		f.Op.Send(t.Context(), events.Mail{Handle: "sales", Mailbox: events.Inbox, ID: "q", Type: events.A2ARequest, Source: "workshop", Data: []byte(`{}`)})
		f.Advance(askTimeout + 3*askTick)
		b.wantAnswer(t, `{duties {name result why}}`, 200, `"maintenance","result":"failed","why":"time out questions to sales`)
	})
}
