package cli

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/service/servicetest"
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

// repeatAfterACrash has a service make some calls for the mail m, and all of them again on a second node. That attempt then
// makes the extra calls. Each call is a tool and its arguments.
func (r *rental) repeatAfterACrash(calls, extra [][2]string) {
	r.service.Agent = func(t *servicetest.Turn) {
		for _, call := range calls {
			t.Call(call[0], call[1])
		}
		if t.Attempt == 1 {
			<-t.Context.Done()
			return
		}

		for _, call := range extra {
			t.Call(call[0], call[1])
		}
		t.Done("done")
	}
	r.doc = strings.NewReplacer(
		"{model: {prompt: Help., provider: main, name: big}}", `{service: {url: "ws://localhost/support"}}`,
		"    approve: [velo__waive]\n", "",
	).Replace(r.doc)
	r.apply(r.doc)
	r.Advance(5 * time.Second)

	r.ask("root", `mutation { sendMessage(handle: "support", id: "m", type: "task_assigned", data: {text: "go"}) { id } }`, `"id"`)
	r.Advance(5 * time.Second)
	r.node.Kill()
	r.start("b")
	r.Advance(10 * time.Second)
}

var sendToOther = [2]string{"send", `{"to":"other","data":"pay"}`}

func TestTurnShowMarksARepeat(t *testing.T) {
	inRental(t, func(r *rental) {
		r.repeatAfterACrash([][2]string{{"velo__waive", "{}"}, sendToOther}, [][2]string{sendToOther})

		text := regexp.MustCompile(`(?m)^ +\d+  call .*$`).FindAllString(r.printed("turn show support m"), -1)
		const made, repeat = `made  \S+\n`, `made  \S+  answered from the record\n`
		r.match("the text", strings.Join(text, "\n")+"\n", "^.*waive  "+made+".*send  "+made+".*waive  "+repeat+".*send  "+repeat+".*send  "+made+"$")
		if got := r.printed("turn show support m -o jsonl"); strings.Count(got, `"replayed":true`) != 2 {
			r.t.Errorf("want two repeats in %s", got)
		}
	})
}

func TestARepeatedSendIsListedOnce(t *testing.T) {
	for name, c := range map[string]struct {
		calls, extra [][2]string
		lostSteps    bool
		want         string
	}{
		"repeated":                {calls: [][2]string{sendToOther}, want: "made"},
		"its first step is lost":  {calls: [][2]string{sendToOther}, lostSteps: true, want: "made"},
		"meant twice":             {calls: [][2]string{sendToOther, sendToOther}, want: "made made"},
		"again after the restart": {calls: [][2]string{sendToOther}, extra: [][2]string{sendToOther}, want: "made made"},
	} {
		t.Run(name, func(t *testing.T) {
			inRental(t, func(r *rental) {
				if c.lostSteps {
					r.node.Conn.Faults.Refuse(events.StreamTurns, ">", 1<<30, events.ErrUnavailable)
				}
				r.repeatAfterACrash(c.calls, c.extra)

				for range 2 { // later, only an episode has the calls
					for _, flags := range []string{"--since 24h", "--since 24h --outcome made", ""} {
						r.match("call ls "+flags, r.pastCalls(flags), "^"+c.want+"$")
					}
					if got := r.printed("call ls support --since 24h"); strings.Count(got, "REFUSED") != len(c.calls) {
						r.t.Errorf("want each repeat once in %s", got)
					}
					r.Advance(5 * time.Minute)
				}
			})
		})
	}
}

// pastCalls returns the outcomes that `tenure call ls` lists, without refusals.
func (r *rental) pastCalls(flags string) string {
	return strings.ToLower(strings.Join(regexp.MustCompile(`MADE|UNKNOWN`).FindAllString(r.printed("call ls support "+flags), -1), " "))
}

// printed returns the output of a command that a reader runs.
func (r *rental) printed(command string) string {
	var out, warnings strings.Builder
	c := &cli{now: time.Now, node: r.client("reader")}
	if code := c.run(r.t.Context(), strings.Fields(command), nil, &out, &warnings); code != 0 {
		r.t.Fatalf("exit code %d: %s", code, &warnings)
	}

	return out.String()
}
