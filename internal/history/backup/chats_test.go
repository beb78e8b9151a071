package backup_test

import (
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel/webchat"
)

func TestWebChatsAreRestored(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", twoSeats)
		kim, want := webchat.Visitor{Seat: "ping", ID: "kim"}, []string{"one", "two"}
		for _, text := range want {
			f.check((&webchat.Store{Broker: f.Conn}).Append(f.t.Context(), kim, webchat.Entry{ID: text, Text: text}))
		}
		file := f.backup()
		if report := verified(file).Audit; !report.OK() || report.ForeignCount > 0 {
			f.t.Errorf("the audit has %+v", report)
		}
		var got []string
		must((&webchat.Store{Broker: f.restore(file, nil).Conn}).Read(f.t.Context(), kim, 0, func(e webchat.Entry) error {
			got = append(got, e.Text)
			return nil
		}))
		if !slices.Equal(got, want) {
			f.t.Errorf("got %q", got)
		}
	})
}
