package refusal_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

type typed struct{}

func (typed) Error() string         { return "m" }
func (typed) Refusal() refusal.Code { return refusal.Moving }

// TestOf: a refusal is found however deep it stands, also one that has a type of its own.
func TestOf(t *testing.T) {
	for _, c := range []struct {
		err  error
		want refusal.Code
	}{
		{refusal.New(refusal.NoRoom, "%s", "m"), refusal.NoRoom},
		{fmt.Errorf("asked: %w", refusal.New(refusal.NoRoom, "m")), refusal.NoRoom},
		{errors.Join(errors.New("disk"), typed{}), refusal.Moving},
	} {
		if got := refusal.Of(c.err); got == nil || got.Code != c.want || got.Message != "m" || !refusal.Is(c.err, refusal.Held, c.want) {
			t.Errorf("%v: got %+v, want %s", c.err, got, c.want)
		}
	}
	if got := refusal.Of(errors.New("disk")); got != nil || refusal.Is(nil, refusal.Held) {
		t.Errorf("a fault is the refusal %+v", got)
	}
}
