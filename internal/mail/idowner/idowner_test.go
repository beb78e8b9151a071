package idowner_test

import (
	"context"
	"errors"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/mail/idowner"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

func TestWhichPlacesAreRead(t *testing.T) {
	says := func(v mailid.Verdict, err error) idowner.Place {
		return func(context.Context) (mailid.Verdict, error) { return v, err }
	}
	free := says(mailid.Free, nil)
	taken := says(mailid.Taken, nil)

	for name, c := range map[string]struct {
		places idowner.Places
		want   mailid.Evidence
		err    error
	}{
		"all": {
			places: idowner.Places{Completed: free, Kept: free, Parked: free, Waiting: taken},
			want:   mailid.Evidence{Completed: mailid.Free, Kept: mailid.Free, Parked: mailid.Free, Waiting: mailid.Taken},
		},
		"none below a claim": {
			places: idowner.Places{Kept: says(mailid.Own, nil), Parked: taken, Waiting: taken},
			want:   mailid.Evidence{Kept: mailid.Own},
		},
		"those below one that does not know": {
			places: idowner.Places{Kept: says(mailid.Unknown, nil), Parked: taken},
			want:   mailid.Evidence{Parked: mailid.Taken},
		},
		"none below a failure, which is not free": {
			places: idowner.Places{Completed: free, Parked: says(mailid.Free, events.ErrUnavailable), Waiting: free},
			want:   mailid.Evidence{Completed: mailid.Free},
			err:    events.ErrUnavailable,
		},
	} {
		if got, err := c.places.Read(t.Context()); !errors.Is(err, c.err) || got != c.want {
			t.Errorf("%s: got %+v, %v; want %+v, %v", name, got, err, c.want, c.err)
		}
	}
}

// A completion of release 0.6.0 has no digests. While the record of its turn cannot be read, a repeat is not refused.
func TestARecordThatCannotBeReadRefusesNothing(t *testing.T) {
	for failure, want := range map[error]mailid.Verdict{
		nil: mailid.Unproven, steps.ErrTooLarge: mailid.Unproven, events.ErrUnavailable: mailid.Unknown,
	} {
		d := idowner.Digests{Attempts: func(context.Context, string, string) ([]steps.Attempt, error) { return nil, failure }}

		got, err := d.AgainstRecord(t.Context(), mailid.Owner{Content: "c", Exact: true}, events.TurnCompleted{EventID: "m"})
		if errors.Is(err, idowner.ErrOwnerUnread) != (want == mailid.Unknown) || got != want {
			t.Errorf("after %v the verdict is %v, with %v", failure, got, err)
		}
	}
}
