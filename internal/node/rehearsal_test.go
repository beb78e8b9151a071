package node_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
)

type plannedTurn struct{ EventID, Conversation, Skipped string }

type rehearsedRun struct {
	Reply string
	Calls []struct{ Tool, Fate, Rule string }
}

type rehearsed struct {
	State, Why    string
	Before, After rehearsedRun
	SameCalls     *bool
	Approximate   []string
}

// fates returns the calls after the change, as "tool FATE".
func (r rehearsed) fates() string {
	var all []string
	for _, c := range r.After.Calls {
		all = append(all, c.Tool+" "+c.Fate)
	}
	return strings.Join(all, ", ")
}

// askAPI decodes the only field of a query's answer.
func (s *posterShop) askAPI(into any, query string, variables map[string]any) {
	s.t.Helper()
	body, _ := json.Marshal(map[string]any{"query": query, "variables": variables})
	data := s.api("POST /graphql", string(body), `200 {"data":{"\w+":(.*)}}$`, "Content-Type", "application/json")[1]
	if err := json.Unmarshal([]byte(data), into); err != nil {
		s.t.Fatal(err)
	}
}

// plan returns support's turns, oldest first.
func (s *posterShop) plan(choice string) []plannedTurn {
	s.t.Helper()
	var plan struct{ Turns []plannedTurn }
	s.askAPI(&plan, `{ rehearsalPlan(handle: "support" `+choice+`) { turns { eventId conversation skipped } } }`, nil)
	slices.Reverse(plan.Turns)
	return plan.Turns
}

const rehearsedFields = `{ state why sameCalls approximate before { reply calls { tool fate rule } } after { reply calls { tool fate rule } } }`

// rehearse runs a turn under the company with these replacements in its text.
func (s *posterShop) rehearse(t plannedTurn, oldNew ...string) (r rehearsed) {
	s.t.Helper()
	variables := map[string]any{"id": t.EventID, "draft": map[string]string{"company": strings.NewReplacer(oldNew...).Replace(s.doc)}}
	for r.State = "RUNNING"; r.State == "RUNNING"; {
		s.askAPI(&r, `mutation($id: ID!, $draft: Draft) { rehearseTurn(handle: "support", eventId: $id, draft: $draft, id: "x") `+rehearsedFields+` }`, variables)
	}
	return r
}

func (s *posterShop) revise(oldNew ...string) {
	s.doc = strings.NewReplacer(oldNew...).Replace(s.doc)
	s.node.apply(s.t, []byte(s.doc))
	s.Advance(5 * time.Second)
}

// stored describes all that the streams have, apart from usage and leases. It first lets the seat write what it owes.
func (s *posterShop) stored() map[events.Stream]string {
	s.Advance(2 * time.Minute)
	all := map[events.Stream]string{}
	for _, stream := range streams.All() {
		info, err := s.Conn.Stream(stream).Info(s.t.Context())
		if err != nil {
			s.t.Fatal(stream, err)
		}
		all[stream] = fmt.Sprint(info.First, info.Last, info.Bytes)
	}
	subjects, err := s.Conn.Stream(events.StreamFleet).Subjects(s.t.Context(), s.Subjects.Prefix()+".fleet.>")
	if err != nil {
		s.t.Fatal(err)
	}
	maps.DeleteFunc(subjects, func(subject string, _ uint64) bool { return strings.Contains(subject, ".lease.") })
	all[events.StreamFleet] = fmt.Sprint(subjects)
	delete(all, events.StreamUsage)
	return all
}

// pastSituations are those of TestWhatAChatModelReads, and some that need more of the past.
func pastSituations() map[string]func(*posterShop) {
	all := map[string]func(*posterShop){
		"memory-changes-later": func(s *posterShop) {
			s.revise("memory: {scope: conversation}", "memory: {scope: sender}")
			kim, lee := s.newVisitor(), s.newVisitor()
			s.will(`person {"learned":"Kim has A2 frames."}`+"\n"+`remember {"text":"Frames <A2> & more."}`, "Noted.", "Hello Lee.")
			s.chat(kim, "My frames are A2")
			s.chat(lee, "Hello")
			s.will(`recall {"query":"frames"}`+"\n"+`person {}`, "A2.", `person {"learned":"Kim has moved to Oslo."}`+"\n"+`remember {"text":"Frames are A1 now."}`, "Noted.")
			s.chat(kim, "Which frames")
			s.chat(kim, "I moved and have A1 frames")
		},
		"two-pauses": func(s *posterShop) {
			kim := s.newVisitor()
			s.will(lookUpA17, `ask {"to":"ada","question":"May I?"}`, refundA17, "It is refunded.", "Bye.")
			s.chat(kim, "Order A-17 arrived torn")
			s.settle(`answerJob(id: %q, text: "yes")`)
			s.settle("approveJob(id: %q)")
			s.chat(kim, "Thanks")
		},
		"history-is-purged": func(s *posterShop) {
			s.revise("prompt: You answer", "history: 500, prompt: You answer")
			kim := s.newVisitor()
			for i := range 8 {
				s.will(strings.Repeat("Long answer. ", 20))
				s.chat(kim, fmt.Sprint("Question ", i))
			}
		},
		"markup": func(s *posterShop) {
			s.will("Fine.")
			s.node.Hooks.(*memoryListener).request("POST /chat/support/messages", `{"text":"Is 1 < 2 & \\u003c?"}`, withKey(s.newVisitor()))
			s.Advance(2 * time.Second)
		},
		"page-changes-later": func(s *posterShop) {
			s.withDocuments()
			s.startDataNode()
			s.graphql(`mutation {writePage(path: "help/torn.md", text: "A torn poster is <b>refunded</b>.") {version}}`, `"version":1`)
			s.will(refundA17, "Refunded.")
			s.chat(s.newVisitor(), "Torn")
			s.graphql(`mutation {writePage(path: "help/torn.md", text: "A torn poster is replaced.", version: 1) {version}}`, `"version":2`)
			s.settle("approveJob(id: %q)")
		},
		"all-tools": func(s *posterShop) {
			s.revise("seat_tools: [ask, remember, recall, person, withdraw]", "escalate_to: ada\n    seat_tools: [ask, send, seat_status, remember, recall, forget, person, skill, "+
				"conversation, withdraw, add_task, get_task, update_task, claim_task, list_tasks, read_page, write_page, list_paths, search, put_file, get_file]\nestate: {}")
			s.startDataNode()
			s.will(`add_task {"title":"Print"}`+"\n"+`list_tasks {}`+"\n"+`send {"to":"store"}`+"\n"+`seat_status {"seat":"store"}`, "Done.")
			s.chat(s.newVisitor(), "Print it")
		},
		"file": func(s *posterShop) {
			const form = "--b\r\nContent-Disposition: form-data; name=data\r\n\r\n{\"text\":\"See\"}\r\n" +
				"--b\r\nContent-Disposition: form-data; name=file; filename=a.txt\r\n\r\nOrder A-17\r\n--b--\r\n"
			s.will(refundA17, "Refunded.")
			s.api("POST /seats/support/mail?conversation=c&wait=5s", form, "200", "Content-Type", "multipart/form-data; boundary=b")
			s.settle("approveJob(id: %q)")
		},
		"two-customers-in-a-turn": func(s *posterShop) {
			s.graphql(`mutation {pauseSeat(handle: "support", reason: "r") {__typename}}`, "Accepted")
			s.Advance(time.Second) // the holder learns of the pause
			for _, who := range []string{"kim", "lee"} {
				s.graphql(`mutation {sendMessage(handle: "support", type: "external_notification", conversation: "c", data: {text: "Hi"}, sender: {platform: "shop", id: "`+who+`"}) {id}}`, "id")
			}
			s.will("Hello, both.")
			s.graphql(`mutation {resumeSeat(handle: "support", reason: "r") {__typename}}`, "Accepted")
			s.Advance(10 * time.Second)
		},
		"total-is-reached": func(s *posterShop) {
			s.revise("approve: [shop__refund]", "rules: [{tool: shop__refund, total: {day: 1}, then: deny}]")
			s.will(refundA17, "Refunded.", refundA17, "Not today.")
			s.chat(s.newVisitor(), "Refund")
			s.chat(s.newVisitor(), "Refund")
		},
	}
	for _, c := range situations {
		all[c.name] = c.play
	}
	return all
}

func withKey(v chatVisitor) http.Header {
	h := http.Header(v).Clone()
	h.Set("Idempotency-Key", "k")
	return h
}

func TestARehearsedRequestEqualsTheRecordedOne(t *testing.T) {
	t.Parallel()
	doubts := map[string]string{"slack-thread": "Slack thread", "history-is-purged": "purged", "total-is-reached": "total"}
	for name, play := range pastSituations() {
		for i, style := range []string{"chat", "json"} {
			t.Run(name+"."+style, func(t *testing.T) {
				inPosterShop(t, modelAPIs[(len(name)+i)%len(modelAPIs)], "[ask, remember, recall, person, withdraw]", func(s *posterShop) {
					s.revise("style: chat", "style: "+style)
					play(s)
					s.Advance(time.Minute)
					s.failOverToModel()
					live, before, exact := s.requests(), s.stored(), 0
					s.next = slices.Clone(s.given)
					for _, turn := range s.plan("") {
						from := len(s.requests())
						r := s.rehearse(turn)
						if r.State != "DONE" || !*r.SameCalls || r.After.Reply != r.Before.Reply {
							s.t.Errorf("%s: %+v", turn.EventID, r)
						}
						doubt := strings.Join(r.Approximate, "; ")
						if doubt != "" && (doubts[name] == "" || !strings.Contains(doubt, doubts[name])) {
							s.t.Errorf("%s is approximate: %s", turn.EventID, doubt)
						}
						if doubt != "" && name != "total-is-reached" {
							continue
						}
						exact++
						for i, got := range s.requests()[from:] {
							if got, want := numberIDs(bodyText(got.Body)), numberIDs(bodyText(live[from-len(live)+i].Body)); got != want {
								s.t.Errorf("%s asks\n%s\nand had asked\n%s", turn.EventID, got, want)
							}
						}
					}
					if exact == 0 && name != "slack-thread" {
						s.t.Error("no turn was rebuilt exactly")
					}
					if after := s.stored(); !maps.Equal(before, after) {
						s.t.Errorf("the streams had\n%v\nand have\n%v", before, after)
					}
				})
			})
		}
	}
}

// failOverToModel kills the node, and waits for a new one, which knows only what the log has.
func (s *posterShop) failOverToModel() {
	s.node.twin.Kill()
	s.start(nil)
}

func inShopWithTurns(t *testing.T, test func(*posterShop, []plannedTurn)) {
	inPosterShop(t, llm.ChatCompletions, "[ask, send, remember, recall, forget]", func(s *posterShop) {
		kim := s.newVisitor()
		s.will(`remember {"text":"Kim collects maps."}`, "Hello Kim.", lookUpA17, "It is on its way.", refundA17)
		s.chat(kim, "I collect maps")
		s.chat(kim, "Where is order A-17")
		s.chat(kim, "Refund it")
		test(s, s.plan(""))
	})
}

func TestWhatACallGetsInARehearsal(t *testing.T) {
	inShopWithTurns(t, func(s *posterShop, turns []plannedTurn) {
		before := s.stored()
		const approve = "approve: [shop__refund]"
		for _, c := range []struct {
			turn        int
			answers     []string
			draft       []string
			state, want string
			same        bool
		}{
			{1, []string{lookUpA17, "Soon."}, nil, "DONE", "shop__get_order RECORDED", true},
			{1, []string{`shop__get_order {"order":"B-22"}`, "Soon."}, nil, "DONE", "shop__get_order OTHER_ARGUMENTS", false},
			{1, []string{"No idea."}, nil, "DONE", "", false},
			{0, []string{lookUpA17}, nil, "UNFINISHED", "shop__get_order NO_RESULT", false},
			{1, []string{lookUpA17, "I may not."}, []string{approve, "rules: [{tool: shop__get_order, then: deny}]"}, "DONE", "shop__get_order DENIED", false},
			{1, []string{lookUpA17}, []string{approve, "approve: [shop__get_order]"}, "DONE", "shop__get_order NEEDS_APPROVAL", false},
			{2, []string{refundA17}, nil, "DONE", "shop__refund NEEDS_APPROVAL", true},
			{2, []string{refundA17}, []string{approve, ""}, "UNFINISHED", "shop__refund NO_RESULT", false},
			{2, []string{`send {"to":"store","data":1}` + "\n" + `send {"to":"nobody"}` + "\n" + `remember {"text":"New."}`, `ask {"to":"ada","question":"Well?"}`},
				nil, "DONE", "send SIMULATED, send REFUSED, remember SIMULATED, ask SIMULATED", false},
			{2, []string{`recall {"query":"maps"}`, `ask {"to":"store","question":"Well?"}`},
				[]string{"prompt: You", "history: 500, prompt: You"}, "DONE", "recall SIMULATED, ask SIMULATED", false},
		} {
			s.will(c.answers...)
			if r := s.rehearse(turns[c.turn], c.draft...); r.State != c.state || r.fates() != c.want || *r.SameCalls != c.same {
				s.t.Errorf("%q under %q: %+v", c.answers, c.draft, r)
			}
		}
		if after := s.stored(); !maps.Equal(before, after) {
			s.t.Errorf("the streams had\n%v\nand have\n%v", before, after)
		}
	})
}

func TestARehearsalKnowsNothingLaterOrForgotten(t *testing.T) {
	inShopWithTurns(t, func(s *posterShop, turns []plannedTurn) {
		s.will(`recall {"query":"maps order refund"}`, "Hello.")
		s.rehearse(turns[0])
		if read := s.read(); strings.Contains(read, "A-17") || strings.Contains(read, "Kim collects") || strings.Contains(read, "Refund") {
			s.t.Errorf("the first turn reads\n%s", read)
		}
		note := s.graphql(`{ memory(handle: "support", kinds: [NOTE]) { edges { node { id } } } }`, `"(note-[^"]+)"`)[1]
		s.graphql(fmt.Sprintf(`mutation { forgetMemory(handle: "support", id: %q, reason: "wrong") { ... on Refused { message } } }`, note), `:{}`)
		s.Advance(5 * time.Second)
		s.will(`recall {"query":"Kim collects"}`, "Soon.")
		if r := s.rehearse(turns[1]); strings.Contains(s.read(), "Kim collects maps") || !strings.Contains(fmt.Sprint(r.Approximate), "forgotten") {
			s.t.Errorf("%+v after reading\n%s", r, s.read())
		}
		if r, now := s.rehearse(turns[0]), s.plan(""); r.State != "SKIPPED" || len(now) != 3 || now[0].Skipped == "" || now[1].Skipped != "" {
			s.t.Errorf("the turn that the note came from: %+v in %+v", r, now)
		}
	})
}

func TestARehearsalNamesErasedAndFlaggedTurns(t *testing.T) {
	inShopWithTurns(t, func(s *posterShop, turns []plannedTurn) {
		s.graphql(fmt.Sprintf(`mutation { flagReply(handle: "support", eventId: %q, note: "curt") { kind } }`, turns[1].EventID), "NOTED")
		if flagged := s.plan("flagged: true"); !slices.Equal(flagged, turns[1:2]) {
			s.t.Errorf("flagged: %v", flagged)
		}
		hers := s.graphql(`{ findConversations { edges { node { conversation } } } }`, `"(web:[^"]+)"`)[1]
		s.will("Hello Lee.")
		s.chat(s.newVisitor(), "Hello")
		if got := s.plan(fmt.Sprintf("conversation: %q, last: 2", hers)); !slices.Equal(got, turns[1:]) {
			s.t.Errorf("her last two: %v", got)
		}
		s.graphql(fmt.Sprintf(`mutation { erase(sender: %q, reason: "asked") { done } }`, hers), `"done":true`)
		var skipped []string
		for _, turn := range s.plan("") {
			if turn.Conversation == hers {
				s.t.Errorf("the plan names her: %v", turn)
			}
			if turn.Skipped != "" {
				skipped = append(skipped, turn.Skipped)
			}
		}
		if r := s.rehearse(turns[1]); len(skipped) != 3 || !strings.Contains(skipped[0], "erased") || r.State != "SKIPPED" || r.Before.Reply != "" {
			s.t.Errorf("skipped %q, and then %+v", skipped, r)
		}
	})
}

func TestARehearsalCountsTokensButNoTurnsAndStopsBeforeACap(t *testing.T) {
	inShopWithTurns(t, func(s *posterShop, turns []plannedTurn) {
		const usage = `{ usage(handle: "support") { tokens turns } }`
		s.revise("budget: {turns: {day: 100}}", "budget: {turns: {day: 3}, tokens: {day: 10000}}")
		s.graphql(usage, `"tokens":5250,"turns":3`)
		s.will("One.", "Two.")
		var states []string
		for range 4 {
			states = append(states, s.rehearse(turns[0], "tokens: {day: 10000}", "tokens: {day: 99999}").State)
		}
		if got := fmt.Sprint(states); got != "[DONE DONE STOPPED STOPPED]" {
			s.t.Error(got)
		}
		s.graphql(usage, `"tokens":7350,"turns":3`)
	})
}

func TestARehearsalsFailuresLeaveTheLiveSeatAlone(t *testing.T) {
	inShopWithTurns(t, func(s *posterShop, turns []plannedTurn) {
		s.next = []modeltest.Answer{{Fault: modeltest.RateLimit}, {Text: "Hello."}, {Fault: modeltest.NoCredit}}
		if r := s.rehearse(turns[0]); r.State != "DONE" {
			s.t.Errorf("after a rate limit: %+v", r)
		}
		if r := s.rehearse(turns[0]); r.State != "FAILED" || r.Why == "" || r.SameCalls != nil {
			s.t.Errorf("without credit: %+v", r)
		}
		lee := s.newVisitor()
		s.will("Hello Lee.")
		s.chat(lee, "Hello")
		s.expectChat(lee, "Hello Lee.")
	})
}

func TestARehearsedMessageHasItsEarlierOnesAndLeavesNothing(t *testing.T) {
	inShopWithTurns(t, func(s *posterShop, _ []plannedTurn) {
		before := s.stored()
		s.will(refundA17)
		var r rehearsed
		s.askAPI(&r, `mutation { rehearseMessage(handle: "support", text: "Refund A-17", earlier: [{text: "Hi", reply: "Hello, you."}], draft: {prompt: "Be curt."}, id: "x") `+rehearsedFields+` }`, nil)
		all := s.requests()
		if read := s.read(); r.State != "DONE" || r.fates() != "shop__refund NEEDS_APPROVAL" || !strings.HasPrefix(all[len(all)-1].System, "Be curt.") ||
			!strings.Contains(read, "assistant: Hello, you.") || strings.Contains(read, "maps") {
			s.t.Errorf("%+v after reading\n%s", r, read)
		}
		if after := s.stored(); !maps.Equal(before, after) {
			s.t.Errorf("the streams had\n%v\nand have\n%v", before, after)
		}
	})
}

func TestARehearsalEndsWhenNobodyAsksOrItsNodeDies(t *testing.T) {
	inShopWithTurns(t, func(s *posterShop, turns []plannedTurn) {
		begin := fmt.Sprintf(`mutation { rehearseTurn(handle: "support", eventId: %q, id: "x") { state } }`, turns[0].EventID)
		s.next = []modeltest.Answer{{Text: "Never whole.", Fault: modeltest.Stalled}, {Text: "Never whole.", Fault: modeltest.Stalled}, {Text: "Hello."}}
		s.graphql(begin, "RUNNING")
		s.Advance(30 * time.Second)
		s.graphql(begin, "RUNNING")
		if len(s.next) != 2 {
			s.t.Errorf("%d answers are left after a repeated question", len(s.next))
		}
		s.Advance(80 * time.Second)
		s.graphql(begin, "RUNNING") // it begins anew
		s.failOverToModel()
		s.graphql(begin, "DONE")
	})
}

func TestContinuedWorkDoesNotBringBackWhatWasForgotten(t *testing.T) {
	inPosterShop(t, llm.ChatCompletions, "[remember, recall]", func(s *posterShop) {
		lee := s.newVisitor()
		s.will(`remember {"text":"Lee has diabetes."}`, "Noted.", `recall {"query":"Lee"}`, refundA17, "Refunded.", "Refunded.")
		s.chat(lee, "A fact")
		s.chat(lee, "Refund")
		s.settle("approveJob(id: %q)")
		note := s.graphql(`{ memory(handle: "support", kinds: [NOTE]) { edges { node { id } } } }`, `"(note-[^"]+)"`)[1]
		s.graphql(fmt.Sprintf(`mutation { forgetMemory(handle: "support", id: %q, reason: "private") { ... on Refused { message } } }`, note), `:{}`)
		s.Advance(5 * time.Second)
		r := s.rehearse(s.plan("")[2])
		if read := s.read(); strings.Contains(read, "diabetes") || !strings.Contains(read, refundA17) || len(r.Approximate) == 0 {
			s.t.Errorf("%+v after reading\n%s", r, read)
		}
	})
}

func TestAPersonsReplyIsNoTurnToRehearse(t *testing.T) {
	inShopWithTurns(t, func(s *posterShop, turns []plannedTurn) {
		s.graphql(fmt.Sprintf(`mutation { replyToConversation(handle: "support", conversation: %q, text: "Ada here.") { __typename } }`, turns[0].Conversation), "Accepted")
		s.Advance(5 * time.Second)
		if got := s.plan("last: 3"); !slices.Equal(got, turns) {
			s.t.Errorf("the plan has %v", got)
		}
	})
}

func TestTheChoiceOfTurns(t *testing.T) {
	inShopWithTurns(t, func(s *posterShop, turns []plannedTurn) {
		s.will("Refunded.", "Go away.")
		s.settle("approveJob(id: %q)")
		resumed := s.plan("last: 1")[0]
		s.graphql(fmt.Sprintf(`mutation { flagReply(handle: "support", eventId: %q, note: "not due") { kind } }`, resumed.EventID), "NOTED")
		if got := s.plan("flagged: true"); !slices.Equal(got, []plannedTurn{turns[2], resumed}) {
			s.t.Errorf("a flagged reply after an approval brings %v", got)
		}
		s.chat(s.newVisitor(), "Spam")
		s.graphql(fmt.Sprintf(`mutation { erase(sender: %q, reason: "asked") { done } }`, s.plan("last: 1")[0].Conversation), `"done":true`)
		if got := s.plan("last: 1"); len(got) != 2 || got[0] != resumed || got[1].Skipped == "" {
			s.t.Errorf("behind an erased turn, the last one is %v", got)
		}
	})
}
