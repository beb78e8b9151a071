package node_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
)

func TestErasureNamesTheConversationsThatMayQuoteHer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 1, "seat")
		inTicket := func(m *events.Mail) { m.Conversation = "the shop's ticket" }
		s.write("carl", "support", "before", "refund")
		s.write("dora", "support", "ticket", "hello", inTicket)
		s.write("zelda", "support", "ticket", "apples", inTicket)
		s.write("zelda", "support", "alone", "refund apples")
		s.write("boris", "support", "reads", "recall")

		const fields = `{ id copies { conversations { shared jobs command } } }`
		command, _ := json.Marshal(`tenure erase --conversation 'the shop'"'"'s ticket'`)
		want := regexp.MustCompile(`\[{"shared":false,"jobs":\["job-\w+"\],"command":"tenure erase --conversation 'boris-reads'"},` +
			regexp.QuoteMeta(`{"shared":true,"jobs":[],"command":`+string(command)+`}]`))
		dry := s.mutate("a", `erase(sender: "zelda@c.example", reason: "asked", dryRun: true) `+fields)
		receipt := s.mutate("a", `erase(sender: "zelda@c.example", reason: "asked") `+fields)
		show := fmt.Sprintf(`{ erasure(id: %q) %s }`, regexp.MustCompile(`era-\w+`).FindString(receipt), fields)
		for _, got := range []string{dry, receipt, s.graphql("a", show)} {
			if !want.MatchString(got) {
				t.Errorf("got %s", got)
			}
		}

		if strings.Contains(fmt.Sprint(s.History(events.StreamFleet)), "boris") {
			t.Error("VIOLATION: a permanent event names a conversation")
		}
		s.Advance(11 * time.Minute)
		if got := s.graphql("a", show); !strings.Contains(got, `"copies":null`) {
			t.Errorf("the node keeps the names: %s", got)
		}
	})
}
