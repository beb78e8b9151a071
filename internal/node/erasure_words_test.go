package node_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Nothing can be removed from FLEET or the node log, so they must never have an agent's error text.
func TestErrorTextsStayWhereAnErasureReachesThem(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSagaShop(t, 4, "sender")
		s.write("zelda", "support", "break", "break")
		s.write("zelda", "support", "fail", "fail")
		s.write("zelda", "support", "odd", "odd", func(m *events.Mail) { m.Type = "zelda" })

		log := s.nodes["b"].logs
		for _, name := range []string{"turn_broke_after_acting .*turn show support", "turn_failed .*seat logs support", "mail_parked .*inbox parked"} {
			if log.Count("msg="+name) == 0 {
				t.Errorf("the node log has no line %s", name)
			}
		}
		if n := log.Count("level=(INFO|WARN|ERROR) .*zelda"); n > 0 {
			t.Errorf("%d lines of the node log quote her", n)
		}

		fleet := s.Conn.Stream(events.StreamFleet)
		info, _ := fleet.Info(t.Context())
		for seq := info.First; seq <= info.Last; seq++ {
			if m, _ := fleet.Get(t.Context(), seq); strings.Contains(string(m.Data), "zelda") {
				t.Errorf("FLEET has %s", m.Data)
			}
		}

		if got := s.graphql("a", `{ turns { edges { node { completion { why } } } } }`); !strings.Contains(got, "cannot finish zelda") {
			t.Errorf("an operator cannot learn why the turn has failed: %s", got)
		}
	})
}

func TestErasingAPersonBlanksHerWordsInJobs(t *testing.T) {
	t.Parallel()
	for _, held := range []bool{true, false} {
		inBubble(t, fmt.Sprint("held ", held), func(t *testing.T) {
			s := newSagaShop(t, 4, "sender")
			person := s.decideJobsOfBoris()
			if !held {
				s.mutate("a", `drainNode(id: "b", reason: "repair") { ... on Accepted { position } }`)
				s.Until(func() bool { return s.nodes["b"].held() == 0 })
			}
			inJobs := func(text string) []string {
				return slices.DeleteFunc(s.holding(text), func(m string) bool { return !strings.Contains(m, ".job.") && !strings.Contains(m, "._jobs.") })
			}

			erase := fmt.Sprintf(`erase(sender: %q, `, person)
			if got := s.mutate("a", erase+`dryRun: true, `+sagaReceipt); !strings.Contains(got, `{"place":"answers","count":3}`) || len(inJobs("herwords")) < 3 {
				t.Fatalf("a dry run finds %s, and leaves %q", got, inJobs("herwords"))
			}
			if got := s.mutate("a", erase+`reason: "asked") { copies { conversations { conversation } } }`); !strings.Contains(got, `"boris-0"`) {
				t.Errorf("the receipt does not list the conversation in which the agent has read her answer: %s", got)
			}
			s.Until(s.erased)

			if left := inJobs("herwords"); len(left) > 0 {
				t.Errorf("her words are still in %q", left)
			}
			if jobs := s.graphql("a", `{ jobs(states: [ENDED]) { edges { node { id } } } }`); strings.Count(jobs, "job-") != 3 || len(inJobs("boris")) == 0 {
				t.Errorf("the customer's jobs are gone: %s", jobs)
			}
			if n := s.nodes["b"].logs.Count("herwords"); n > 0 {
				t.Errorf("%d lines of the node log quote her", n)
			}
			s.expectLegal()
		})
	}
}

// decideJobsOfBoris answers, denies and cancels a job each, and returns the name under which that is recorded.
func (s *sagaShop) decideJobsOfBoris() (person string) {
	for i, c := range [][2]string{
		{"ask ada may I", `answerJob(id: %q, text: "herwords` + strings.Repeat(" and more", 200) + `")`}, // so long that it is a part
		{"refund", `denyJob(id: %q, reason: "herwords")`},
		{"refund again", `cancelJob(id: %q, reason: "herwords")`},
	} {
		s.write("boris", "support", fmt.Sprint(i), c[0])
		id := regexp.MustCompile(`job-\w+`).FindString(s.graphql("a", `{ jobs(states: [WAITING]) { edges { node { id } } } }`))
		s.mutate("a", fmt.Sprintf(c[1], id)+` { ... on Accepted { position } }`)
		s.Advance(5 * time.Second)
	}

	return regexp.MustCompile(`"by":"([^"]+)"`).FindStringSubmatch(s.graphql("a", `{ jobs(states: [ENDED]) { edges { node { by } } } }`))[1]
}
