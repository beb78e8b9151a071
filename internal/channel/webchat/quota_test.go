package webchat_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestOneSenderGetsAShareOfTheDaysFiles(t *testing.T) {
	s := &webchat.Store{Broker: newCounted(t)}
	limits := company.WebLimits{Visitor: 9, Address: 9, Day: 9, Files: 2 * webchat.MaxUpload}
	full := webchat.LimitError("files")
	for _, c := range []struct {
		visitor, address string
		bytes            int64
		want             error
	}{
		{"kim", "192.0.2.1", -1, nil}, // the refund of yesterday's file gives no room
		{"kim", "192.0.2.1", webchat.MaxUpload, nil},
		{"new id", "192.0.2.1", 1, full},
		{"kim", "192.0.2.2", 1, full},
		{"lee", "192.0.2.2", webchat.MaxUpload, nil},
		{"max", "192.0.2.3", 1, full}, // of all
		{"kim", "192.0.2.1", 0, nil},
	} {
		v := webchat.Visitor{Seat: "support", ID: c.visitor}
		if err := s.Charge(t.Context(), company.WebChat{Limits: limits}, v, c.address, c.bytes); !errors.Is(err, c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestAnonymousVisitorsLeaveRoomForUsers(t *testing.T) {
	s := &webchat.Store{Broker: newCounted(t)}
	web := company.WebChat{Secret: "site", Limits: company.WebLimits{Visitor: 1, Address: 1, Day: 10, Files: 5 * webchat.MaxUpload}}
	sent := 0
	// fill sends messages from new addresses until one is refused, and returns how many were taken.
	fill := func(user bool, bytes int64) (taken int) {
		for ; ; taken++ {
			sent++
			v := webchat.Visitor{Seat: "support", ID: fmt.Sprint(sent), User: user}
			if s.Charge(t.Context(), web, v, fmt.Sprint("192.0.2.", sent), bytes) != nil {
				return taken
			}
		}
	}
	if got := fmt.Sprint(fill(false, webchat.MaxUpload), fill(false, 0), fill(true, webchat.MaxUpload), fill(true, 0)); got != "4 4 1 1" {
		t.Errorf("visitors and then users sent %s messages with and without files, want 4 4 1 1", got)
	}
}

func TestAnUploadOutlastsALoweredLimitOnMessages(t *testing.T) {
	s, kim := &webchat.Store{Broker: newCounted(t)}, webchat.Visitor{Seat: "support", ID: "kim"}
	web := company.WebChat{Limits: company.WebLimits{Visitor: 9, Address: 9, Day: 9, Files: webchat.MaxUpload}}
	err := errors.Join(s.Charge(t.Context(), web, kim, "192.0.2.1", 0), s.Charge(t.Context(), web, kim, "192.0.2.1", 0))
	web.Limits.Visitor = 1
	if err := errors.Join(err, s.ChargeFiles(t.Context(), web, kim, "192.0.2.1", 1)); err != nil {
		t.Error(err)
	}
}
