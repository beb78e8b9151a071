package schedule_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/schedule"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestARetryFollowsItsSchedule(t *testing.T) {
	c, err := company.Parse("company.yaml", []byte("company: {name: Acme}\nroles: [{handle: a, runner: {echo: {}}, schedules: [{name: kept, every: 1h, data: 2}]}]"))
	if err != nil {
		t.Fatal(err)
	}

	const due = ":2030-01-02T03:00:00Z"
	for name, want := range map[string]struct {
		mail    events.Mail
		data    string
		skipped bool
	}{
		"its schedule has changed": {mail: events.Mail{Handle: "a", ID: "schedule:kept" + due}, data: "2"},
		"it was removed":           {mail: events.Mail{Handle: "a", ID: "schedule:gone" + due}, data: "1", skipped: true},
		"its seat was removed":     {mail: events.Mail{Handle: "b", ID: "schedule:gone" + due}, data: "1"},
		"a person has run it":      {mail: events.Mail{Handle: "a", ID: "schedule:gone:now"}, data: "1"},
		"a caller chose the id":    {mail: events.Mail{Handle: "a", ID: "schedule:gone" + due, Actor: "shop"}, data: "1"},
		"it posted elsewhere": {
			mail: events.Mail{Handle: "a", ID: "schedule:kept" + due, Baggage: events.Baggage{ReplyTo: "slack:C1"}}, data: "1", skipped: true,
		},
		"other mail": {mail: events.Mail{Handle: "a", ID: "order-7"}, data: "1"},
	} {
		want.mail.Data = []byte("1")
		if data, why := schedule.Retry(c, want.mail); string(data) != want.data || (why != "") != want.skipped {
			t.Errorf("%s: got %s and %q", name, data, why)
		}
	}
}
