package turn_test

import (
	"testing"
	"time"
)

// A job's resume and the inbox's mail are in different mailboxes.
func TestMailWaitsForTheCallOfAJobInItsConversation(t *testing.T) {
	t.Parallel()
	const approve = ", approve: [shop__pay]"
	for name, keys := range map[string]string{"lease_ttl kept": withKey + approve, "lease_ttl removed": approve} {
		t.Run(name, func(t *testing.T) {
			atTill(t, withKey+approve, func(t *testing.T, s *till) {
				s.apply(keys)
				s.first.Kill()
				b := s.boot("b")
				s.Until(func() bool { return b.Log.Count("turn_waits_for_call") > 0 })
				sayIn(t, s.Fleet, "ines", "thanks")
				sayIn(t, s.Fleet, "otto", "hello")
				s.Advance(2 * time.Second)
				if s.done("thanks") || !s.done("hello") || b.Log.Count("turn_waits_for_call") != 1 {
					t.Errorf("done: thanks %v, hello %v\n%s", s.done("thanks"), s.done("hello"), b.Log)
				}
				s.Advance(payTimeout)
				s.Until(func() bool { return s.done("thanks") })
			})
		})
	}
}

func TestMailWithoutAConversationWaitsForNoOtherCall(t *testing.T) {
	atTillIn(t, "", withKey, func(t *testing.T, s *till) {
		s.first.Kill()
		b := s.boot("b")
		s.Until(func() bool { return b.Log.Count("turn_waits_for_call") > 0 })
		sayIn(t, s.Fleet, "", "hello")
		s.Advance(2 * time.Second)
		if !s.done("hello") {
			t.Error("it waits")
		}
	})
}
