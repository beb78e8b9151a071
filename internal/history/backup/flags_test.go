package backup_test

import (
	"context"
	"reflect"
	"testing"

	"github.com/seat-tenure/tenure/internal/mail/flags"
)

// The replaced mark leaves a gap in CHATS, and a restored note can be replaced like any other.
func TestFlagsAreRestored(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", twoSeats)
		reply := flags.Reply{Seat: "ping", Conversation: "c", Mail: "m"}
		good, bad := flags.Flag{Reply: reply, Kind: flags.Good}, flags.Flag{Reply: reply, Kind: flags.Bad}
		rude, curt := flags.Flag{Reply: reply, Kind: flags.Noted, Note: "rude"}, flags.Flag{Reply: reply, Kind: flags.Noted, Note: "curt"}
		store := &flags.Store{Broker: f.Conn}
		set := func(flag flags.Flag) {
			f.check(store.Set(f.t.Context(), flag, func(context.Context) (bool, error) { return true, nil }))
		}
		expect := func(want ...flags.Flag) {
			f.t.Helper()
			if got := must(store.OfConversation(f.t.Context(), "ping", "c", "")); !reflect.DeepEqual(got, want) {
				f.t.Errorf("got %+v, want %+v", got, want)
			}
		}
		set(rude)
		set(good)
		set(bad)
		file := f.backup()
		if report := verified(file).Audit; !report.OK() || report.ForeignCount > 0 {
			f.t.Errorf("the audit has %+v", report)
		}
		store.Broker = f.restore(file, nil).Conn
		expect(rude, bad)
		set(curt)
		expect(bad, curt)
	})
}
