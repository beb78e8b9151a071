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

// parkUnsent parks mail as the reader of a mailbox does.
func (d *shopDesk) parkUnsent(m events.Mail) {
	d.t.Helper()
	holder := commands.Tenure{Lease: events.SeatLease("support"), Epoch: 1, Owner: d.Boot("other")}
	if err := d.Op.ParkUnsent(d.t.Context(), holder, m, "a test"); err != nil {
		d.t.Fatal(err)
	}
	d.Advance(time.Second)
}

func restored(m events.Mail) events.Mail {
	m.Restored = true
	return m
}

func TestARepeatOfRestoredMailWaitsWithIt(t *testing.T) {
	anns := func() events.Mail { return annsMail(sharedID) }
	colleagues := func(conversation string) events.Mail {
		m := anns()
		m.Conversation = conversation
		m.Baggage = events.Baggage{Chain: "chain", Hops: 1}

		return m
	}

	for name, arrive := range map[string]func(*shopDesk){
		"a client's": func(d *shopDesk) {
			d.deliver(restored(anns()))
			d.deliver(anns())
			d.deliver(anns())
		},
		"an e-mail's": func(d *shopDesk) {
			d.parkUnsent(restored(anns()))
			d.deliver(anns())
		},
		"a colleague's": func(d *shopDesk) {
			d.deliver(restored(colleagues("one")))
			d.deliver(colleagues("one"))
			d.deliver(colleagues("another"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			atIDDesks(t, func(t *testing.T, d *shopDesk) {
				arrive(d)
				if ran := d.ran(); len(ran) > 0 {
					t.Fatalf("%d turns ran before a person had decided", len(ran))
				}

				d.accepted(`replayParked(handle: "support", reason: "a test")`)
				d.Advance(time.Minute)
				if ran := d.ran(); len(ran) != 1 {
					t.Errorf("%d turns ran after the replay, want 1", len(ran))
				}
			})
		})
	}
}

func TestAllParkedMailIsReplayedInTheOrderOfItsArrival(t *testing.T) {
	atIDDesks(t, func(t *testing.T, d *shopDesk) {
		d.deliver(restored(annsMail("1")))
		d.Advance(time.Minute) // until it has left MAIL
		d.parkUnsent(annsMail("2"))

		d.accepted(pauseSupport)
		d.deliver(restored(annsMail("3")))
		d.parkUnsent(annsMail("4"))
		d.deliver(restored(annsMail("5")))
		d.accepted(`resumeSeat(handle: "support", reason: "a test")`)
		d.Advance(time.Minute)

		d.accepted(pauseSupport)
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
		if want := []string{"1", "2", "3", "4", "5"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
