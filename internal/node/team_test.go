package node_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
)

const (
	payPaper   = `bank__pay {"why":"paper"}`
	approvesIt = `, approve: [bank__pay]`
)

func waitFor(seconds int) string { return fmt.Sprintf(`wait {"seconds":%d}`, seconds) }

// inEachLead runs a test with and without a journal.
func inEachLead(t *testing.T, leadKeys string, test func(d *team, lead string)) {
	t.Helper()
	t.Parallel()
	for _, lead := range []string{"lead", "plain"} {
		t.Run(lead, func(t *testing.T) {
			inTeam(t, "", leadKeys, func(_ *testing.T, d *team) { test(d, lead) })
		})
	}
}

func TestAFunctionAsksPaysAndWaitsThroughCrashes(t *testing.T) {
	inTeam(t, "", approvesIt, func(_ *testing.T, d *team) {
		d.order("lead", "m", "think 1", askAll("r1 slow 60", "r2 now"), `ask {"to":"r3","question":"alone"}`, payPaper, waitFor(300), "think 2")
		d.expectJobs("QUESTIONS WAITING")
		d.restart(time.Second)
		d.Advance(time.Minute)
		d.expectJobs("APPROVAL WAITING")
		d.decide(`approveJob(id: %q)`)
		d.expectJobs("TIMER WAITING")
		d.restart(time.Second)
		d.Advance(4 * time.Minute)

		d.expect("lead", "m", `done [{"answers":[{"question":"slow 60","reply":"r1 on slow 60","to":"r1"},{"question":"now","reply":"r2 on now","to":"r2"}],*},`+
			`{*"question":"alone","reply":"r3 on alone"*},{"content":[{"type":"text","text":"paid"}]},{*"kind":"timer","now":"20*","outcome":"done"}]`)
		d.expectDone("think", "r1 slow 60", "r2 now", "r3 alone", "pay paper", "think")
		d.expectJobs("")
	})
}

func TestATimerFiresAtItsTimeAndLeavesTheSeatFree(t *testing.T) {
	inEachLead(t, ", decide_within: 1m", func(d *team, lead string) {
		due := time.Now().Add(5 * time.Minute)
		d.order(lead, "m", fmt.Sprintf(`wait {"until":%q}`, due.In(time.FixedZone("", -5*3600)).Format(time.RFC3339Nano)))
		d.order(lead, "other")
		d.expect(lead, "other", "done []")
		d.restart(time.Minute)

		d.Advance(time.Until(due) - time.Millisecond)
		d.expectOpen(lead, "m")
		d.Advance(2 * time.Second)
		if got := d.result(lead, "m"); !strings.Contains(got, `"outcome":"done"`) {
			d.t.Errorf("two seconds after its time, the work has the result %q", got)
		}
	})
}

func TestAnAnswerEndsAWaitEarly(t *testing.T) {
	inEachLead(t, "", func(d *team, lead string) {
		d.order(lead, "m", waitFor(86400))
		d.decide(`answerJob(id: %q, text: "go on")`)
		d.expect(lead, "m", `done *"outcome":"answered","reply":"go on"}*`)
	})
}

func TestBadWaitsAndQuestionsAreRefused(t *testing.T) {
	inTeam(t, "", "", func(_ *testing.T, d *team) {
		for i, c := range [][2]string{
			{`wait {}`, "either seconds or until"},
			{`wait {"seconds":1,"until":"2030-01-01T00:00:00Z"}`, "either seconds or until"},
			{`wait {"seconds":-1}`, "must be from 0"},
			{`wait {"seconds":31536001}`, "365 days"},
			{`wait {"seconds":"1"}`, "write a number"},
			{`wait {"until":"9999-01-01T00:00:00Z"}`, "365 days"},
			{`wait {"until":"tomorrow"}`, "not a time"},
			{askAll(), "write 1 to 32"},
			{askAll(slices.Repeat([]string{"r1 a"}, 33)...), "write 1 to 32"},
			{askAll("r1 a", "nobody b"), "no seat"},
			{askAll("r1 a", "ada b"), "a person is asked alone"},
			{askAll("r1 a", "lead b"), "your own seat"},
			{askAll("r1 a", "r2"), "write what you want to know"},
			{askAll("r1 " + strings.Repeat("a", 64<<10)), "the limit is 65536"},
			{within(-1, askAll("r1 a")), "must be from 0"},
		} {
			d.order("lead", fmt.Sprint(i), c[0])
			d.expect("lead", fmt.Sprint(i), `done ["error: *`+c[1]+`*"]`)
		}
		d.expectDone()
	})
}

func TestEachQuestionHasItsOwnAnswerOrFailure(t *testing.T) {
	inEachLead(t, "", func(d *team, lead string) {
		d.order(lead, "m", within(30, askAll("r1 one", "r1 two", "r2 break", "r3 slow 60")))
		d.expect(lead, "m", `done *[{"question":"one","reply":"r1 on one","to":"r1"},{"question":"two","reply":"r1 on two","to":"r1"},`+
			`{"failed":"*breaks*","question":"break","to":"r2"},{"failed":"no answer came within*","question":"slow 60","to":"r3"}]*`)

		d.Advance(3 * time.Minute)
		d.expectDone("r1 one", "r1 two", "r3 slow 60")
		if completions := len(slices.DeleteFunc(d.History(events.StreamWork), func(r events.Recorded) bool {
			c, _ := r.Event.(events.TurnCompleted)
			return c.Handle != lead
		})); completions != 2 {
			d.t.Errorf("the late answer has had a turn: the lead has %d completions", completions)
		}
	})
}

func TestAnswersInTimeCountWhileTheLeadIsBusy(t *testing.T) {
	inEachLead(t, "", func(d *team, lead string) {
		d.order(lead, "m", within(30, askAll("r1 slow 10", "r2 slow 100")))
		d.order(lead, "other", "busy")
		d.Advance(2 * time.Minute)
		d.expect(lead, "m", `done *"reply":"r1 on slow 10"*{"failed":"no answer came within*`)
	})
}

func TestLongRepliesAreCutAndMarked(t *testing.T) {
	inTeam(t, "", "", func(t *testing.T, d *team) {
		for id, questions := range map[string][]string{
			"one":  {"r1 long 70000", "r2 long 60000"},
			"many": append(slices.Repeat([]string{"r1 long 60000"}, 31), "r2 long 100"),
		} {
			d.order("plain", id, askAll(questions...))
			var got struct {
				Answers []struct {
					Reply string
					Cut   bool
				}
			}
			result := strings.TrimPrefix(d.expect("plain", id, "done *"), "done ")
			if err := json.Unmarshal([]byte(result), &got); err != nil || len(got.Answers) != len(questions) {
				t.Fatalf("%s: %v %.200s", id, err, result)
			}

			first, last := got.Answers[0], got.Answers[len(questions)-1]
			if !first.Cut || len(first.Reply) > 64<<10 || len(first.Reply) < 16<<10 || last.Cut {
				t.Errorf("%s: the first reply has %d bytes (cut: %v), and the last %d (cut: %v)", id, len(first.Reply), first.Cut, len(last.Reply), last.Cut)
			}
		}
	})
}

func TestAFanOutThatFansOutAgainMeetsTheLoopLimit(t *testing.T) {
	inTeam(t, ", loop_limit: 9", "", func(t *testing.T, d *team) {
		d.order("plain", "m", askAll("r1 fan", "r2 fan", "r3 fan"))
		d.expect("plain", "m", `done *mail_loop*`)
		if d.expectJobs(""); len(d.done) != 9 {
			t.Errorf("%d questions were asked, want 9", len(d.done))
		}
	})
}

func TestWorkWaitsNoMoreOftenThanTheLoopLimit(t *testing.T) {
	inTeam(t, ", loop_limit: 2", "", func(_ *testing.T, d *team) {
		d.order("lead", "m", waitFor(1), askAll("r1 a"), waitFor(1), waitFor(1))
		d.expect("lead", "m", `done [{*"timer"*"questions"*"timer"*},"error: wait refused: this work has waited 2 times*"]`)
	})
}

func TestQuestionsOfATurnThatWasCutOffAreAskedOnce(t *testing.T) {
	inTeam(t, "", "", func(_ *testing.T, d *team) {
		d.order("plain", "m", askAll("r1 aNOW"), "busy")
		d.restart(time.Second)
		d.expect("plain", "m", `done *"reply":"r1 on a1"*`)
		d.expectDone("r1 a1")
	})
}

func TestAFunctionAsksAtMostFiftyTimes(t *testing.T) {
	inTeam(t, "", "", func(t *testing.T, d *team) {
		d.order("lead", "m", slices.Repeat([]string{askAll("r1 again")}, 51)...)
		d.expect("lead", "m", `done *"error: ask_all refused: 50 questions*"]`)
		if len(d.done) != 50 {
			t.Errorf("%d questions were asked", len(d.done))
		}
	})
}

func TestQuestionsWaitForTheApprovalOfSend(t *testing.T) {
	inEachLead(t, ", approve: [send]", func(d *team, lead string) {
		d.order(lead, "no", askAll("r1 denied"))
		d.decide(`denyJob(id: %q, reason: "too dear")`)
		d.expect(lead, "no", `done *too dear*`)

		d.order(lead, "yes", askAll("r1 a", "r2 b"))
		d.expectJobs("APPROVAL WAITING")
		d.expectDone()
		d.decide(`approveJob(id: %q)`)
		d.expect(lead, "yes", `done *"reply":"r1 on a"*"reply":"r2 on b"*`)
		d.expectDone("r1 a", "r2 b")
		d.expectJobs("")
	})
}

func TestARuleForSendJudgesEachQuestion(t *testing.T) {
	inEachLead(t, `, rules: [{tool: send, when: "args.to == 'r2'", then: deny}, {tool: send, total: {day: 3}, then: deny}]`, func(d *team, lead string) {
		for i, c := range [][2]string{
			{askAll("r1 a", "r2 b"), `["error: ask_all refused: *args.to*"]`},
			{askAll("r1 c", "r3 d"), `*"reply":"r3 on d"*`},
			{askAll("r1 e", "r3 f"), `["error: ask_all refused: *a total*"]`},
			{askAll("r1 g"), `*"reply":"r1 on g"*`},
		} {
			d.order(lead, fmt.Sprint(i), c[0])
			d.expect(lead, fmt.Sprint(i), "done "+c[1])
		}
		d.expectDone("r1 c", "r3 d", "r1 g")
	})
}

func TestADecisionReturnsInsideTheFunction(t *testing.T) {
	for name, c := range map[string]struct{ call, decision, result, done string }{
		"denied":  {payPaper, `denyJob(id: %q, reason: "too dear")`, `"error: bank__pay was denied: too dear"`, ""},
		"failed":  {`bank__pay {"why":"broken"}`, `approveJob(id: %q)`, `"error: *the bank says no"`, "pay broken"},
		"changed": {payPaper, `approveChangedJob(id: %q, changes: "{\"why\":\"ink\"}")`, `{"content":[{"text":"The approver changed*ink*"paid"}]}`, "pay ink"},
		"asked":   {`ask {"to":"ada","question":"which?"}`, `answerJob(id: %q, text: "A2")`, `{*"outcome":"answered","question":"which?","reply":"A2"}`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			inTeam(t, "", approvesIt, func(_ *testing.T, d *team) {
				d.order("lead", "m", c.call, waitFor(1))
				d.decide(c.decision)
				d.expect("lead", "m", "done ["+c.result+`,{*"kind":"timer"*}]`)
				d.expectDone(slices.DeleteFunc([]string{c.done}, func(s string) bool { return s == "" })...)
			})
		})
	}
}

func TestEqualCallsEachWaitForThemselves(t *testing.T) {
	inTeam(t, "", approvesIt, func(_ *testing.T, d *team) {
		d.order("lead", "m", payPaper, askAll("r1 a"), payPaper, askAll("r1 a"))
		for range 2 {
			d.expectJobs("APPROVAL WAITING")
			d.decide(`approveJob(id: %q)`)
		}
		d.expect("lead", "m", "done *")
		d.expectDone("pay paper", "pay paper", "r1 a", "r1 a")
	})
}

func TestAWaitingFunctionOutlastsTheRecordOfTurns(t *testing.T) {
	inTeam(t, "", "", func(t *testing.T, d *team) {
		d.order("lead", "m", "think 600000", payPaper, waitFor(60), "think 2")
		d.Advance(time.Second)
		if err := d.Conn.Stream(events.StreamTurns).Purge(t.Context(), d.Subjects.Prefix()+".turns.>", 1<<40); err != nil {
			t.Fatal(err)
		}

		d.restart(time.Second)
		d.expect("lead", "m", `done [*"paid"*"kind":"timer"*]`)
		d.expectDone("think", "pay paper", "think")
	})
}

func TestWorkThatHasLostItsJournalIsStuck(t *testing.T) {
	inTeam(t, "", "", func(t *testing.T, d *team) {
		d.order("lead", "m", payPaper, waitFor(60))
		if err := d.Conn.Stream(events.StreamMemories).Purge(t.Context(), d.Subjects.JobPart("lead", "*", "*"), 1<<40); err != nil {
			t.Fatal(err)
		}

		d.Advance(3 * time.Minute)
		if d.expectJobs("TIMER STUCK"); d.runs != 1 {
			t.Errorf("the program has run %d times", d.runs)
		}
	})
}

func TestAJournalThatIsTooLargeCannotWait(t *testing.T) {
	inTeam(t, "", "", func(_ *testing.T, d *team) {
		d.order("lead", "m", "think 17000000", waitFor(1))
		d.expect("lead", "m", `done ["error: wait refused: this work cannot wait*"]`)
	})
}

func TestAProgramThatCannotRepeatItsCallDoesNotWaitForEver(t *testing.T) {
	for name, c := range map[string]struct {
		call, stuck string
		approvals   int
		done        []string
	}{
		"wait":      {`wait {"seconds":NOW}`, "TIMER STUCK", 0, nil},
		"questions": {askAll("r1 aNOW"), "QUESTIONS STUCK", 1, []string{"r1 a1", "r1 a2"}},
		"payment":   {`bank__pay {"why":"NOW"}`, "APPROVAL STUCK", 2, []string{"pay 1", "pay 2"}},
	} {
		t.Run(name, func(t *testing.T) {
			inTeam(t, "", approvesIt, func(_ *testing.T, d *team) {
				d.order("lead", "m", c.call)
				for range c.approvals {
					d.expectJobs("APPROVAL WAITING")
					d.decide(`approveJob(id: %q)`)
				}

				d.Advance(time.Minute)
				d.graphql(`{jobs(states: [STUCK]) {edges {node {why}}}}`, "turn.step")
				d.expectJobs(c.stuck)
				d.expectDone(c.done...)
			})
		})
	}
}

func TestCancelListsACallBehindMoreTurnsThanAnExplanationHas(t *testing.T) {
	inTeam(t, "", "", func(_ *testing.T, d *team) {
		many := askAll(slices.Repeat([]string{"r1 a"}, 30)...)
		d.order("lead", "m", many, many, payPaper, waitFor(60))
		d.graphql(cancelMutation("lead", "m", ""), `"tool":"bank__pay","outcome":"made".*"incomplete":false`)
		d.expect("lead", "m", "stopped ")
	})
}

func TestTimersAndQuestionsSurviveARestore(t *testing.T) {
	inEachLead(t, "", func(d *team, lead string) {
		d.order(lead, "later", waitFor(600))
		later := d.graphql(`{jobs {edges {node {id}}}}`, `"(job-[^"]+)"`)[1]
		d.order(lead, "ended", waitFor(600), payPaper)
		d.order(lead, "passed", waitFor(30))
		d.order(lead, "asks", askAll("r1 now", "r2 slow 20"))
		file := auditedBackup(d.t, d.node)
		d.node.twin.Kill()
		d.Advance(time.Minute)
		d.Fleet = restoredFrom(d.t, file)
		d.start(nil)

		// The fleet that was lost may have gone on with any of them, so a person decides.
		d.graphql(`mutation {replayParked(handle: "r2", reason: "lost") {__typename}}`, "Accepted")
		d.Advance(time.Minute)
		d.expectJobs("QUESTIONS STUCK TIMER STUCK TIMER WAITING TIMER WAITING")
		for range 2 {
			id := d.graphql(`{jobs(states: [STUCK]) {edges {node {id}}}}`, `"(job-[^"]+)"`)[1]
			d.graphql(fmt.Sprintf(`mutation {retryJob(id: %q) {__typename}}`, id), "Accepted")
		}
		d.expect(lead, "asks", `done *"reply":"r1 on now"*"reply":"r2 on slow 20"*`)
		d.expect(lead, "passed", `done *"kind":"timer"*`)

		d.graphql(fmt.Sprintf(`{job(id: %q) {why}}`, later), "unless you retry it first")
		d.graphql(fmt.Sprintf(`mutation {retryJob(id: %q, dryRun: true) {... on Accepted {dryRun {would}}}}`, later), "when its time comes")
		d.graphql(fmt.Sprintf(`mutation {retryJob(id: %q) {__typename}}`, later), "Accepted")
		d.graphql(fmt.Sprintf(`{job(id: %q) {why}}`, later), `"why":null`)
		d.Advance(time.Minute)
		d.expectOpen(lead, "later")
		d.Advance(7 * time.Minute)
		d.expect(lead, "later", `done *"kind":"timer"*`)
		d.expectJobs("TIMER STUCK")
		d.expectDone("r1 now", "r2 slow 20")
	})
}

func TestAnErasureEndsTimersAndQuestions(t *testing.T) {
	inEachLead(t, "", func(d *team, lead string) {
		d.order(lead, "zelda", waitFor(100), payPaper)
		d.order(lead, "yara", askAll("r1 slow 100", "r2 now"), payPaper)
		d.order(lead, "boris", waitFor(100))
		for _, sender := range []string{"zelda", "yara"} {
			d.graphql(`mutation {erase(sender: "`+sender+`@c.example", reason: "asked") {id}}`, "era-")
		}

		d.Advance(30 * time.Second)
		d.expectJobs("TIMER WAITING")
		d.expect(lead, "boris", `done *"kind":"timer"*`)
		d.expect(lead, "zelda", "stopped ")
		d.expect(lead, "yara", "stopped ")
		d.expectDone("r2 now")
		for _, r := range d.History(events.StreamMemories) {
			if text, _ := json.Marshal(r.Event); strings.Contains(string(text), "yara") {
				d.t.Errorf("the erasure has left %s", text)
			}
		}
	})
}

func TestAFunctionIsToldOfTheFilesOfAnAnswer(t *testing.T) {
	inTeam(t, "", "", func(t *testing.T, d *team) {
		d.order("lead", "m", `ask {"to":"ada","question":"Which plan?"}`)
		answer := events.Mail{
			Handle: "lead", Mailbox: events.Inbox, ID: "answer", Type: events.TaskAssigned, Time: time.Now(), Conversation: "m", Sender: "ada",
			Data: []byte(`{"text":"This one."}`), Attachments: []events.Attachment{{Name: "plan.pdf", Type: "application/pdf", LeftOut: "it is too large"}},
		}
		if _, err := d.Op.Send(t.Context(), answer); err != nil {
			t.Fatal(err)
		}

		d.expect("lead", "m", `done *"note":"The answer came with files*plan.pdf*This one.*`)
	})
}
