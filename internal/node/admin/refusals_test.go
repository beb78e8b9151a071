package admin_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node/admin"
	"github.com/seat-tenure/tenure/sagas"
)

// TestRefusedBy: another node's refusal reaches the operator with its code. A fault of
// that node never does: it would read as final.
func TestRefusedBy(t *testing.T) {
	for sent, want := range map[errcode.Code]errcode.Code{
		errcode.NoRoom: errcode.NoRoom, errcode.UnknownCommand: errcode.UnknownCommand, errcode.OtherIncarnation: errcode.NotHeld,
		errcode.Panicked: "", errcode.Failed: "", errcode.ReplyUnusable: "", errcode.IDReused: "", errcode.Unreadable: "",
	} {
		if got := code(admin.RefusedBy(fmt.Errorf("asked: %w", errcode.New(sent, "no")), "b")); got != want {
			t.Errorf("another node's %s: got %q, want %q", sent, got, want)
		}
	}
	if got := code(admin.RefusedBy(events.ErrUnknown, "b")); got != "" {
		t.Errorf("a lost answer: got the refusal %q", got)
	}
}

// TestRefusedRetirements: whatever says no to a retirement reaches the operator as a
// refusal with its code, and what another moment tells otherwise as unavailable, not
// as a fault of the node.
func TestRefusedRetirements(t *testing.T) {
	for name, tc := range map[string]struct {
		err  error
		want errcode.Code // "" for no refusal
	}{
		"the company moved on":      {commands.ErrCompanyMoved, "SEAT_PRESENT"},
		"no company":                {duty.ErrNoCompany, "UNKNOWN_MAILBOX"},
		"held":                      {&duty.RetirementHeldError{Handle: "dev", Refused: events.RefusedHeld}, "HELD"},
		"an older build":            {&duty.RetirementHeldError{Handle: "dev", Refused: events.RefusedProtocol}, "OLDER_PROTOCOL"},
		"the seat is back meantime": {errors.Join(&aggregates.FencedError{Handle: "dev"}, errors.New("unmarked")), "HELD"},
		"taken over meanwhile":      {&sagas.NotMineError{Handle: "dev"}, "RETIRING"},
		"another MAIL":              {events.ErrSwapped, "MAIL_SWAPPED"},
		"no answer":                 {events.ErrUnavailable, ""},
		"a fault of somebody":       {errors.New("disk"), ""},
	} {
		if got := code(admin.NotRetired(fmt.Errorf("asked: %w", tc.err))); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
	var shown *model.Error
	for _, why := range []error{&duty.BehindError{Have: 6, Newest: 7}, duty.ErrSweeping} {
		if err := admin.NotRetired(why); !errors.As(err, &shown) || shown.Code != model.Unavailable {
			t.Errorf("%v: %v", why, err)
		}
	}
	if err := admin.NotRetired(duty.ErrTooLong); !errors.Is(err, events.ErrUnknown) {
		t.Errorf("one that took too long: %v", err)
	}
}

func code(err error) errcode.Code {
	if refused := errcode.Of(err); refused != nil {
		return refused.Code
	}
	return ""
}
