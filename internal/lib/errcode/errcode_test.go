package errcode_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

type typed struct{}

func (typed) Error() string         { return "m" }
func (typed) Refusal() errcode.Code { return errcode.Moving }

// TestOf: a refusal is found however deep it stands, also one that has a type of its own.
func TestOf(t *testing.T) {
	for _, c := range []struct {
		err  error
		want errcode.Code
	}{
		{errcode.New(errcode.NoRoom, "%s", "m"), errcode.NoRoom},
		{fmt.Errorf("asked: %w", errcode.New(errcode.NoRoom, "m")), errcode.NoRoom},
		{errors.Join(errors.New("disk"), typed{}), errcode.Moving},
	} {
		if got := errcode.Of(c.err); got == nil || got.Code != c.want || got.Message != "m" || !errcode.Is(c.err, errcode.Held, c.want) {
			t.Errorf("%v: got %+v, want %s", c.err, got, c.want)
		}
	}
	if got := errcode.Of(errors.New("disk")); got != nil || errcode.Is(nil, errcode.Held) {
		t.Errorf("a fault is the refusal %+v", got)
	}
}
