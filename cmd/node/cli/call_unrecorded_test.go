package cli

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
)

func TestACallWhoseNodeDiedIsListed(t *testing.T) {
	for status, outcome := range map[int]string{200: "made", 500: "unknown"} {
		t.Run(outcome, func(t *testing.T) {
			inRental(t, func(r *rental) {
				waive := func(customer string) {
					r.write(customer, "velo__waive")
					r.Advance(5 * time.Second)
					id := r.ask("maren", `{ jobs { edges { node { id state } } } }`, `(job-\w+)","state":"WAITING`)
					r.ask("maren", fmt.Sprintf(`mutation { approveJob(id: %q) { __typename } }`, id), `Accepted`)
					r.Advance(5 * time.Second)
				}
				waive("kim")
				waive("lee")

				before := time.Now().Format(time.RFC3339)
				r.statuses.Store("rest", status)
				r.node.Conn.Faults.Refuse(events.StreamTurns, ">", 1<<30, events.ErrUnavailable)
				waive("kim")
				r.node.Kill()
				r.start("b")
				r.write("kim", "velo__waive")

				for range 2 { // later, only an episode has the call
					r.Advance(5 * time.Second)
					r.ask("maren", `{ jobs(first: 5) { edges { node { background { earlierCalls { outcome arguments } } } } } }`,
						`\[{"outcome":"made","arguments":"{}"},{"outcome":"`+outcome+`","arguments":null}\]`)
					r.match("the day", r.pastCalls("--since 24h"), "^"+outcome+" made made$")
					r.match("a later period", r.pastCalls("--since 1s"), "^$")
					r.match("an earlier period", r.pastCalls("--until "+before), "^made made$")
					r.match("the newest", r.pastCalls("--since 24h --limit 1 --outcome "+outcome), "^"+outcome+"$")
					r.Advance(5 * time.Minute)
				}
			})
		})
	}
}

// pastCalls returns the outcomes that `tenure call ls` lists, without refusals.
func (r *rental) pastCalls(flags string) string {
	var out, warnings strings.Builder
	c := &cli{now: time.Now, node: r.client("reader")}
	if code := c.run(r.t.Context(), strings.Fields("call ls support "+flags), nil, &out, &warnings); code != 0 {
		r.t.Fatalf("exit code %d: %s", code, &warnings)
	}

	return strings.ToLower(strings.Join(regexp.MustCompile(`MADE|UNKNOWN`).FindAllString(out.String(), -1), " "))
}
