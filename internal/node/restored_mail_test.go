package node_test

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
)

func annsMail(id string) events.Mail {
	return events.Mail{
		Handle: "support", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Source: "shop",
		Sender: "chat:ann", Conversation: ann.conversation, Data: json.RawMessage(`{"text":"` + id + `"}`),
	}
}

// deliver stores mail as a client of NATS does.
func (d *shopDesk) deliver(m events.Mail) {
	d.t.Helper()
	w, err := events.EncodeMail(d.Subjects, m, "")
	if err != nil {
		d.t.Fatal(err)
	}

	delete(w.Header, events.HeaderMsgID) // the broker has forgotten it
	if _, err := d.Conn.Stream(events.StreamMail).Append(d.t.Context(), w); err != nil {
		d.t.Fatal(err)
	}
	d.Advance(time.Second)
}

func TestARepeatOfRestoredMailWaitsWithIt(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		first := annsMail(sharedID)
		first.Restored = true
		d.deliver(first)
		for range 2 {
			d.deliver(annsMail(sharedID))
		}
		if ran := d.ran(); len(ran) > 0 {
			t.Fatalf("%d turns ran before a person had decided", len(ran))
		}

		d.accepted(`replayParked(handle: "support", reason: "a test")`)
		d.Advance(time.Minute)
		if ran := d.ran(); len(ran) != 1 {
			t.Errorf("%d turns ran after the replay, want 1", len(ran))
		}
	})
}

func TestAllParkedMailIsReplayedInTheOrderOfItsArrival(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		d.accepted(pauseSupport)
		holder := commands.Tenure{Lease: events.SeatLease("support"), Epoch: 1, Owner: d.Boot("other")}
		if err := d.Op.ParkUnsent(t.Context(), holder, annsMail("later"), "a test"); err != nil {
			t.Fatal(err)
		}
		for _, p := range []events.MailParked{{EventID: "cancel", MailSeq: 1001}, {EventID: "order", MailSeq: 1000}} {
			w, _ := events.EncodeMail(d.Subjects, annsMail(p.EventID), "")
			p.Handle, p.Mailbox, p.Reason = "support", events.Inbox, "a test"
			p.Epoch, p.Owner = holder.Epoch, holder.Owner
			p.Header, p.Data = w.Header, w.Data
			if err := d.Op.Park(t.Context(), holder, p); err != nil {
				t.Fatal(err)
			}
		}
		d.Advance(time.Second)
		d.accepted(`replayParked(handle: "support", reason: "a test")`)

		var got []string
		for from := uint64(1); ; {
			msg, err := d.Conn.Stream(events.StreamMail).Next(t.Context(), d.Subjects.Mail("support", events.Inbox), from)
			if err != nil {
				break
			}
			got = append(got, msg.Header.Get(events.HeaderID))
			from = msg.Seq + 1
		}
		if want := []string{"order", "cancel", "later"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
