package attach_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

func TestPartiesGetTheirShareOfTheStore(t *testing.T) {
	const size = 300_000
	s := newStore(t)
	s.Blobs.Limit = func() int64 { return 10 * size }
	s.Allowance = allowance.Policy{Anonymous: 45}.Check
	expect := func(party, id, want string) {
		t.Helper()
		mail := newMail(id)
		mail.Baggage.Party = party
		if got := add(t, s, &mail, "a.txt", "", strings.NewReader(strings.Repeat("x", size))).LeftOut; got != want {
			t.Errorf("the file of %s in %s: left out as %q, want %q", party, id, got, want)
		}
	}
	expect("sender:desk:bob", "1", "")
	expect("sender:sales:bob", "2", "")
	expect("sender:desk:bob", "3", attach.OverAllowance)
	expect("sender:desk:bob", "2", "") // a repeat stores nothing
	if err := s.Remove(t.Context(), "desk", "1"); err != nil {
		t.Fatal(err)
	}
	expect("sender:desk:bob", "3", "")
	expect("sender:desk:ada", "4", "")
	expect("address:desk:kim", "5", "")
	expect("address:desk:lee", "6", attach.NoRoom)
	expect("user:desk:42", "7", "")
	expect("", "8", "")
}

func TestFilesToWhichNoAllowanceAppliesAreStored(t *testing.T) {
	limit, refuse := func() int64 { return 1 << 20 }, func(allowance.Request) *allowance.Refusal { return new(allowance.Refusal) }
	for name, c := range map[string]struct {
		party     string
		limit     func() int64
		allowance func(allowance.Request) *allowance.Refusal
	}{
		"the company's own":       {"", limit, refuse},
		"a store without a limit": {"sender:desk:bob", nil, refuse},
		"nobody to ask":           {"sender:desk:bob", limit, nil},
	} {
		s := newStore(t)
		mail := newMail("m")
		s.Blobs.Limit, s.Allowance, mail.Baggage.Party = c.limit, c.allowance, c.party
		if why := add(t, s, &mail, "a.txt", "", strings.NewReader("x")).LeftOut; why != "" {
			t.Errorf("%s: %s", name, why)
		}
	}
}
