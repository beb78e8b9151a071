package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/prune"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/node"
)

const (
	stepsDoc = `company: {name: Shop}
roles:
  - {handle: ada, kind: human}
  - {handle: other, runner: {echo: {}}, placement: {node: a}}
  - handle: dev
    placement: {node: a}
    concurrency: 10
    runner: {sandbox: {}}
    confine: bwrap
    network: none
    sandbox: {command: [work], placement: any, retries: 1, lost_after: 1m, timeout: 1h, model_provider: openai}
`
	stepsTokens = memoryToken + ` admin
mine:token-that-reads-the-seat-dev read seats=dev
theirs:token-that-reads-another-seat read seats=other
judge:token-that-only-decides-jobs decide`
)

// stepsDesk is a placingDesk whose launches have steps.
type stepsDesk struct {
	*placingDesk
	files   map[string][]byte // by sandbox
	writes  atomic.Int32      // of steps of launches
	failing atomic.Bool       // no step of a launch can be stored
	hanging atomic.Bool       // nor is such a write answered
}

type stepsStore struct {
	broker.Store
	d *stepsDesk
}

func (s stepsStore) Stream(st events.Stream) broker.Stream {
	return stepsStream{s.Store.Stream(st), s.d}
}

type stepsStream struct {
	broker.Stream
	d *stepsDesk
}

func (s stepsStream) Append(ctx context.Context, w events.Write) (uint64, error) {
	ofLaunch := strings.HasSuffix(w.Subject, ".launch")
	if ofLaunch {
		s.d.writes.Add(1)
	}
	if ofLaunch && s.d.hanging.Load() {
		<-ctx.Done()
		return 0, events.ErrUnknown
	}
	if ofLaunch && s.d.failing.Load() {
		return 0, events.ErrUnavailable
	}
	return s.Stream.Append(ctx, w)
}

func atStepsDesk(t *testing.T, test func(*testing.T, *stepsDesk)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		tokens, err := graph.ParseTokens("tokens", stepsTokens)
		if err != nil {
			t.Fatal(err)
		}

		d := &stepsDesk{files: map[string][]byte{}}
		d.placingDesk = newPlacingDesk(t, stepsDoc, func(g *node.Given) {
			g.Store = stepsStore{g.Store, d}
			g.API.Tokens = func() *graph.Tokens { return tokens }
		})
		test(t, d)
	})
}

// write adds bytes to the file of a launch.
func (d *stepsDesk) write(l events.JobLaunch, text string) {
	d.t.Helper()
	d.files[l.ID] = append(d.files[l.ID], text...)
	if !d.machines[l.Node].Write(l.ID, sandbox.StepsFile, d.files[l.ID]) {
		d.t.Fatalf("%v is gone", l)
	}
}

// say adds an answer for each text to a task's running launch.
func (d *stepsDesk) say(task string, texts ...string) {
	d.t.Helper()
	l := d.job(task).Sandbox
	for _, text := range texts {
		number := strings.Count(string(d.files[l.ID]), "\n") + 1
		line, _ := json.Marshal(events.TurnStep{Number: number, Kind: events.StepAnswer, At: time.Now(), Text: text})
		d.write(l, string(line)+"\n")
	}
}

type stepsPage struct {
	Steps []struct {
		Attempt, Number int
		Kind, Text      string
	}
	Cursor, Unrecorded string
	More, Ended        bool
}

func (d *stepsDesk) page(task, arguments, token string) *stepsPage {
	d.t.Helper()
	query := fmt.Sprintf(`{jobSteps(id: %q %s) {steps {attempt number kind text at} cursor more ended unrecorded}}`, d.jobs[task], arguments)
	body := d.api("POST /graphql", fmt.Sprintf(`{"query":%q}`, query), `200 ({"data".*)`, "Content-Type", "application/json", "Authorization", "Bearer "+token)

	var got struct{ Data struct{ JobSteps *stepsPage } }
	if err := json.Unmarshal([]byte(body[1]), &got); err != nil {
		d.t.Fatal(err)
	}

	return got.Data.JobSteps
}

// expectSteps reads all pages. Each step is written as LAUNCH.NUMBER and the start of its text, and the end as "end".
func (d *stepsDesk) expectSteps(task string, want ...string) {
	d.t.Helper()
	var got []string
	for after := ""; ; {
		page := d.page(task, "first: 2"+after, memoryToken)
		for _, s := range page.Steps {
			got = append(got, strings.TrimSpace(fmt.Sprintf("%d.%d %.14s", s.Attempt, s.Number, s.Text)))
		}
		if page.Ended {
			got = append(got, "end")
		}
		if !page.More {
			break
		}
		after = fmt.Sprintf(", after: %q", page.Cursor)
	}

	if !slices.Equal(got, want) {
		d.t.Fatalf("the steps of %s are %q, want %q", task, got, want)
	}
}

func (d *stepsDesk) stored() (texts []string) {
	for _, r := range d.History(events.StreamTurns) {
		e, _ := r.Event.(events.LaunchRecorded)
		for _, s := range e.Steps {
			texts = append(texts, s.Text)
		}
	}
	return texts
}

func (d *stepsDesk) shop() *sagaShop { return &sagaShop{Fleet: d.Fleet, t: d.t, nodes: d.nodes} }

// dropJob removes the record of a task's job, as its expiry does.
func (d *stepsDesk) dropJob(task string) {
	key, _ := events.JobKey(d.jobs[task])
	if _, err := prune.Erase(d.t.Context(), d.Conn.Stream(events.StreamMemories), d.Subjects.Job("dev", key), 1<<62); err != nil {
		d.t.Fatal(err)
	}
}

func TestStepsShowWhileTheLaunchRunsAndOutlastTheJob(t *testing.T) {
	atStepsDesk(t, func(t *testing.T, d *stepsDesk) {
		d.give("t1")
		d.expectRunning("b:t1")
		d.expectSteps("t1")

		d.say("t1", "one", "two", "three")
		d.write(d.job("t1").Sandbox, `{"number":4,"kind":"answer",`)
		d.Advance(2100 * time.Millisecond)
		d.expectSteps("t1", "1.1 one", "1.2 two", "1.3 three")

		d.write(d.job("t1").Sandbox, `"text":"four"}`+"\n")
		d.exit("t1", sandbox.Status{Stdout: "done"})
		d.expectReply("t1", "done")
		d.expectRunning()
		all := []string{"1.1 one", "1.2 two", "1.3 three", "1.4 four", "end"}
		d.expectSteps("t1", all...)

		d.graphql(`{attempts {edges {node {number}}}}`, `"edges":\[{"node":{"number":1}},{"node":{"number":1}}\]`)
		d.graphql(`{turnRecord(handle: "dev", eventId: "t1") {attempt {number}}}`, `:\[{"attempt":{"number":1}}\]`)
		d.shop().expectLegal()

		past, stop := replayed(t, []byte(strings.TrimPrefix(d.shop().export("a"), "200 ")+"\n"))
		answer, _ := askerAt(past)(fmt.Sprintf(`{jobSteps(id: %q) {steps {text} ended}}`, d.jobs["t1"]))
		stop()
		if !strings.Contains(string(answer), `{"text":"four"}],"ended":true`) {
			t.Errorf("a replay answers %s", answer)
		}

		for range 2 {
			if d.page("t1", "", "token-that-reads-the-seat-dev") == nil || d.page("t1", "", "token-that-reads-another-seat") != nil {
				t.Error("the steps are not shown by the rights on their seat")
			}
			d.api("POST /graphql", fmt.Sprintf(`{"query":%q}`, `{jobSteps(id: "`+d.jobs["t1"]+`") {ended}}`), `.*FORBIDDEN`,
				"Content-Type", "application/json", "Authorization", "Bearer token-that-only-decides-jobs")

			d.dropJob("t1")
			d.expectSteps("t1", all...)
		}

		d.api("POST /graphql", `{"query":"{jobSteps(id: \"x\", after: \"e30x\") {ended}}"}`, `.*not a cursor`, "Content-Type", "application/json")
	})
}

func TestTheCostOfARunKeepsUpWithItsSteps(t *testing.T) {
	atStepsDesk(t, func(_ *testing.T, d *stepsDesk) {
		d.give("t1")
		d.expectRunning("b:t1")

		for version := 1; version <= 3; version++ { // at most one of these times has a poll of the waiter
			count := fmt.Sprintf(`{"input_tokens":999,"settled":{"input_tokens":%d},"version":%d}`, 100*version, version)
			d.machines["b"].Use(d.job("t1").Sandbox.ID, []byte(count))
			d.say("t1", "more")
			d.Advance(3 * time.Second)
			d.graphql(fmt.Sprintf(`{job(id: %q) {usage {tokens exact}}}`, d.jobs["t1"]), fmt.Sprintf(`"tokens":%d,"exact":false`, 100*version))
		}
		d.shop().expectLegal()
	})
}

func TestStepsSurviveFailedWritesAndANewHolder(t *testing.T) {
	atStepsDesk(t, func(t *testing.T, d *stepsDesk) {
		d.give("t1")
		d.expectRunning("b:t1")

		d.failing.Store(true)
		d.say("t1", "one")
		d.Advance(time.Minute) // longer than one write is retried
		d.failing.Store(false)
		d.say("t1", "two")
		d.Advance(3 * time.Second)

		d.node.stop()
		d.say("t1", "three")
		d.node = d.join("a", "0")
		d.Advance(20 * time.Second)

		d.say("t1", "four")
		d.mutate(`cancelJob(id: %q)`, d.jobs["t1"])
		d.expectRunning()
		d.expectSteps("t1", "1.1 one", "1.2 two", "1.3 three", "1.4 four", "end")
		if got := d.stored(); len(got) != 4 {
			t.Errorf("the successor began again: %q", got)
		}
		d.shop().expectLegal()
	})
}

func TestStepsOfALostLaunchAreMarked(t *testing.T) {
	atStepsDesk(t, func(_ *testing.T, d *stepsDesk) {
		d.give("t1")
		d.expectRunning("b:t1")
		d.say("t1", "one")
		d.Advance(3 * time.Second)

		d.machines["b"].Silence(true)
		d.Until(func() bool { return len(d.machines["c"].Launches()) > 0 })
		d.say("t1", "again")
		d.Advance(3 * time.Second)
		d.expectSteps("t1", "1.1 one", "1.2 the last steps", "2.1 again")

		d.machines["c"].Silence(true)
		d.mutate(`cancelJob(id: %q)`, d.jobs["t1"])
		d.expectSteps("t1", "1.1 one", "1.2 the last steps", "2.1 again")
		d.Advance(20 * time.Second)
		d.expectSteps("t1", "1.1 one", "1.2 the last steps", "2.1 again", "2.2 the last steps", "end")
	})
}

func TestRetirementCopiesTheLastSteps(t *testing.T) {
	atStepsDesk(t, func(_ *testing.T, d *stepsDesk) {
		d.give("t1")
		d.expectRunning("b:t1")
		d.revise("handle: dev", "handle: next")
		d.Advance(10 * time.Second)
		d.say("t1", "one")

		d.retire()
		d.expectRunning()
		d.expectSteps("t1", "1.1 one", "end")
		d.shop().expectLegal()
	})
}

func TestAHangingStreamHoldsUpNoResult(t *testing.T) {
	atStepsDesk(t, func(_ *testing.T, d *stepsDesk) {
		d.give("t1")
		d.expectRunning("b:t1")
		d.hanging.Store(true)
		d.say("t1", "one")

		d.exit("t1", sandbox.Status{Stdout: "done"})
		d.expectReply("t1", "done")
		d.Until(func() bool { return len(d.machines["b"].Live()) == 0 })
		d.Advance(time.Second)
		d.expectSteps("t1", "1.1 no step of thi", "end")
	})
}

func TestBadLinesOfAHostBecomeGaps(t *testing.T) {
	atStepsDesk(t, func(t *testing.T, d *stepsDesk) {
		d.give("t1")
		d.expectRunning("b:t1")

		l := d.job("t1").Sandbox
		d.write(l, "no JSON\n"+`{"number":2,"kind":"call","tool":"shop__refund","approved":true}`+"\n")
		d.write(l, `{"number":1,"kind":"answer","text":"back","at":"2027-01-01T00:00:00+24:00"}`+"\n")
		d.write(l, `{"number":6,"kind":"answer","text":"`+strings.Repeat("long ", 100_000)+`"}`+"\n")
		d.write(l, strings.Repeat("x", 600<<10)+"\n"+`{"kind":"answer","text":"last"}`+"\n")
		d.exit("t1", sandbox.Status{Stdout: "done"})
		d.expectReply("t1", "done")
		d.expectRunning()

		const bad = " a step could n"
		d.expectSteps("t1", "1.1"+bad, "1.2"+bad, "1.3 back", "1.4 steps 4 to 5 h", "1.6 long long long", "1.7"+bad, "1.8"+bad, "1.9 last", "end")
		d.shop().expectLegal()
	})
}

func TestUnrecordedStepsSayWhy(t *testing.T) {
	for want, change := range map[string][2]string{
		"model_provider":  {", model_provider: openai", ""},
		"retention.turns": {"roles:", "retention: {turns: 0}\nroles:"},
	} {
		t.Run(want, func(t *testing.T) {
			atStepsDesk(t, func(t *testing.T, d *stepsDesk) {
				d.revise(change[0], change[1])
				d.give("t1")
				d.expectRunning("b:t1")
				d.say("t1", "one")
				d.exit("t1", sandbox.Status{Stdout: "done"})
				d.expectReply("t1", "done")
				d.expectRunning()

				d.expectSteps("t1", "end")
				if why := d.page("t1", "", memoryToken).Unrecorded; !strings.Contains(why, want) || len(d.stored()) > 0 {
					t.Errorf("got %q, and %q is stored", why, d.stored())
				}
			})
		})
	}
}

func TestErasureRemovesTheStepsOfRuns(t *testing.T) {
	ended := func(d *stepsDesk) {
		d.exit("t1", sandbox.Status{Stdout: "done"})
		d.expectReply("t1", "done")
		d.expectRunning("c:t2")
	}

	for when, before := range map[string]func(*stepsDesk){
		"running": func(d *stepsDesk) { d.say("t1", "zelda's last") },
		"ended":   ended,
		"expired": func(d *stepsDesk) {
			ended(d)
			d.dropJob("t1")
		},
		"unheld": func(d *stepsDesk) {
			d.revise("placement: {node: a}\n    concurrency", "placement: {node: gone}\n    concurrency")
			d.Until(func() bool { return d.node.held() == 1 })
			d.say("t1", "zelda's last")
		},
	} {
		for _, whom := range []string{`sender: "chat:t1"`, `conversation: "t1"`} {
			t.Run(when+" "+whom, func(t *testing.T) {
				atStepsDesk(t, func(t *testing.T, d *stepsDesk) {
					d.give("t1", "t2")
					d.expectRunning("b:t1", "c:t2")
					d.say("t1", "zelda")
					d.say("t2", "boris")
					d.Advance(3 * time.Second)

					files, _ := d.shop().exportSender("chat:t1")
					if records := files["records.json"]; !strings.Contains(records, "zelda") || strings.Contains(records, "boris") {
						t.Errorf("her export has %s", records)
					}

					before(d)
					writes := d.writes.Load()
					d.graphql(`mutation {erase(`+whom+`, reason: "a test") {done}}`, `"done":true`)
					if got := d.stored(); !slices.Equal(got, []string{"boris"}) || d.writes.Load() > writes {
						t.Errorf("%q is left, or steps were copied during the erasure", got)
					}

					d.Advance(30 * time.Second)
					if left := d.shop().holding("zelda"); len(left) > 0 || d.page("t1", "", memoryToken) != nil {
						t.Errorf("her steps are back in %q", left)
					}
					d.expectSteps("t2", "1.1 boris")
				})
			})
		}
	}
}
