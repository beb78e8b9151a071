package recorder_test

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/archive/archiver"
	"github.com/seat-tenure/tenure/internal/history/archive/archivetest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// More roles than the example has, for what it would never do. Nobody runs archive.
const (
	designer = "  - {handle: designer, title: Designer, runner: {model: {prompt: You design posters.}}, price: *price, sandbox: {command: [render]}}\n"
	intern   = "  - {handle: intern, title: Intern, runner: {model: {prompt: You read proofs.}}, price: *price, supervisor: ada, sandbox: {command: [render]}}\n"
	temp     = "  - {handle: temp, title: Seasonal help, runner: {echo: {}}}\n"
	printer  = "  - {handle: printer, title: Printer, runner: {model: {prompt: You print.}}, price: *price, budget: {turns: {day: 2}}, sandbox: {command: [render]}}\n"
	archive  = "  - {handle: archive, title: Archive, runner: {echo: {}}, placement: {node: node-4}}\n"
)

// archiveOn may follow the last role.
const archiveOn = "archive: {keep: {shop__refund: [eur, order]}}\n"

// TestRecordTheShop plays a week in the shop, and writes its history.
func TestRecordTheShop(t *testing.T) {
	if os.Getenv("TENURE_RECORD") == "" {
		t.Skip("TENURE_RECORD=1 rewrites testdata/histories/shop.jsonl")
	}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 4, 2, 5, 58, 0, 0, time.UTC))) // two minutes before the morning report
		f := &fleet{Fleet: seattest.New(t, 30*time.Second), outside: newOutside(t), t: t, nodes: map[string]*member{}, embeddings: embedder()}
		defer f.stopAll()
		defer close(f.recorded)
		f.start(nodeIDs...)
		f.apply("we open", intern, temp)
		for _, act := range []func(){f.syncHelp, f.refundThroughAKill, f.serveCustomers, f.stepIn, f.fixTheCart, f.workInTheOffice, f.parkMail, f.moveSeats, f.retireSeats, f.closeForEaster, f.erase, f.blockSpammers, f.cancelAnOrder, f.loseANode, f.removeANode, f.leaveTaken, f.leaveWorkOpen} {
			act()
		}
		f.save("shop")
	})
}

// apply applies the example with a designer, a printer and these roles, and lets the seats spread.
func (f *fleet) apply(reason string, roles ...string) {
	example, err := os.ReadFile("../../../examples/shop/company.yaml")
	f.must(err)
	doc, _ := json.Marshal(strings.NewReplacer(
		"imaps://imap.shop.example", "imap://localhost", "smtps://smtp.shop.example", "smtp://localhost", // the stand-in has no public certificate
		"https://shop.example/api", "http://shop.example/api",
		"    lease_ttl: 6s", "    # lease_ttl: 6s", // without support, the seats divide evenly, and no node has room for a move
		"\nroles:\n", "\nintegrations:\n  accounts: {exec: [sync-accounts], every: 24h}\n\nroles:\n",
	).Replace(string(example)) + "\n" + designer + printer + strings.Join(roles, ""))
	answer, err := f.other(nil).ask("ops", fmt.Sprintf(`mutation {applyCompany(document: %s, reason: %q) {revision problems {message}}}`, doc, reason))
	if err != nil || !strings.Contains(string(answer), `"problems":[]`) {
		f.t.Fatalf("apply the company: %s %v", answer, err)
	}
	f.Advance(15 * time.Second)
}

// send sends mail through the API.
func (f *fleet) send(seat, id, conversation, text string) {
	f.do(`sendMessage(handle: %q, id: %q, conversation: %q, type: "task_assigned", data: {text: %q})`, seat, id, conversation, text)
}

// post publishes mail at the broker, where nothing refuses it.
func (f *fleet) post(seat, id, kind string) {
	_, err := f.Op.Send(f.t.Context(), events.Mail{Handle: seat, Mailbox: events.Inbox, ID: id, Type: kind, Time: time.Now(), Data: []byte(`{"text":"Paper is dearer."}`)})
	f.must(err)
}

// customer has somebody write to support through the shop's website.
func (f *fleet) customer(name, text string) {
	f.do(`sendMessage(handle: "support", id: "%s-1", conversation: "ticket-%[1]s", sender: {platform: "site", id: %[1]q}, type: "external_notification", data: {text: %q})`, name, text)
}

// job waits for a job of the seat that is in that state, and has the words in its conversation.
func (f *fleet) job(seat, words string, state events.JobState) (id string) {
	f.t.Helper()
	f.until(fmt.Sprintf("the job of %s about %q is %s", seat, words, state), func() bool {
		subjects, _ := f.Conn.Stream(events.StreamMemories).Subjects(f.t.Context(), f.Subjects.Job(seat, "*"))
		for subject := range subjects {
			m, _ := f.Conn.Stream(events.StreamMemories).Last(f.t.Context(), subject)
			r, _ := events.Decode(f.Subjects, m)
			if j, _ := r.Event.(events.JobRecorded); j.Kind != events.JobContinuation && j.State == state && strings.Contains(j.Conversation, words) {
				id = j.ID()
			}
		}
		return id != ""
	})
	return id
}

func (f *fleet) decide(as, verb, id, more string) {
	f.t.Helper()
	f.mutate(f.other(nil), as, fmt.Sprintf(`%sJob(id: %q, %s)`, verb, id, more))
}

// syncHelp gives support a document, as tenure page sync does.
func (f *fleet) syncHelp() {
	f.do(`syncPage(path: "help/returns.md", text: "A misprinted order is refunded.", to: "help/", document: "returns.md", stamp: "1")`)
}

// refundThroughAKill is the mail anna-1: its work asks a colleague, needs an approval, and loses its node.
func (f *fleet) refundThroughAKill() {
	f.customer("anna", "Order A-17 is misprinted.")
	id := f.job("support", "anna", events.JobWaiting)
	f.Advance(20 * time.Second)
	victim := f.holder("support")
	f.decide("ada", "approve", id, `reason: "our fault"`)
	f.until("the model words its answer", func() bool { return len(f.thinking) > 0 })
	f.Advance(time.Second)
	f.kill(victim)
	f.job("support", "anna", events.JobEnded)
	f.start(victim.ID)
	f.Advance(30 * time.Second)
}

// mention has somebody write to support on Slack, and returns the message's timestamp. thread is "" for a new one.
func (f *fleet) mention(user, thread, text string) string {
	said := f.slack.Say(f.t.Context(), user, "C0SUPPORT", thread, text)
	event := slacktest.Event("app_mention", "C0SUPPORT", said)
	_, err := f.other(nil).hooks.request("POST /slack/support", event, slacktest.Sign(signingSecret, event, time.Now()))
	f.must(err)
	return said.TS
}

func (f *fleet) serveCustomers() {
	f.mention("U0BEN", "", "Order B-22 arrived broken.")
	f.decide("ada", "deny", f.job("support", "C0SUPPORT", events.JobWaiting), `reason: "refunded by hand"`)
	f.job("support", "C0SUPPORT", events.JobEnded)

	f.provider.Deliver(supportAddress, "From: carla@customer.example\nMessage-ID: <1@customer.example>\nSubject: Order\n\nOrder C-33 arrived broken.")
	f.decide("ops", "approve", f.job("support", "", events.JobWaiting), `reason: "ada is away"`)

	f.customer("dora", "Order D-44 is late. May I have a discount?")
	f.decide("ada", "answer", f.job("support", "dora", events.JobWaiting), `text: "Ten percent."`)

	// He is erased later. The id of his mail will stay, so it does not name him.
	f.do(`sendMessage(handle: "support", id: "message-5", conversation: "ticket-emil", sender: {platform: "site", id: "emil"}, type: "external_notification", data: {text: "Order E-55 arrived broken."})`)
	f.decide("ada", "approve", f.job("support", "emil", events.JobWaiting), `reason: "see the photo"`)
	f.customer("finn", "Order F-66 arrived broken.") // nobody decides
	f.job("support", "finn", events.JobWaiting)
}

// stepIn has the agent escalate a conversation, and ada answer it. The customer's last message waits for the return.
func (f *fleet) stepIn() {
	thread := f.mention("U0JANA", "", "Order J-10 is wrong, and I want a real person.")
	f.job("support", thread, events.JobWaiting)
	in := fmt.Sprintf(`handle: "support", conversation: "slack:C0SUPPORT:%s"`, thread)
	f.mention("U0JANA", thread, "It is the wrong size.")
	f.Advance(20 * time.Second)
	f.mutate(f.other(nil), "ada", `replyToConversation(`+in+`, text: "We print it again today.", id: "reprint")`)
	f.Advance(5 * time.Second)
	f.mention("U0JANA", thread, "Thank you. When will it arrive?")
	f.Advance(5 * time.Second)
	posted := f.expect("reply-posted", "support")
	f.do(`returnConversation(%s)`, in)
	posted()
}

// leaveTaken leaves a conversation with ada, and a message that waits for her.
func (f *fleet) leaveTaken() {
	posted := f.expect("reply-posted", "support")
	thread := f.mention("U0KARL", "", "Do you print on wood?")
	posted()
	f.do(`takeConversation(handle: "support", conversation: "slack:C0SUPPORT:%s", for: "ada")`, thread)
	f.mention("U0KARL", thread, "Or on glass?")
	f.Advance(5 * time.Second)
}

func (f *fleet) fixTheCart() {
	body := `{"action":"opened","repository":{"full_name":"shop/site"},"issue":{"number":2,"title":"Fix the cart","author_association":"MEMBER"}}`
	mac := hmac.New(sha256.New, []byte(signingSecret))
	io.WriteString(mac, body)
	_, err := f.other(nil).hooks.request("POST /hooks/issues", body, http.Header{
		"X-Github-Event": {"issues"}, "X-Github-Delivery": {"2"}, "X-Hub-Signature-256": {fmt.Sprintf("sha256=%x", mac.Sum(nil))},
	})
	f.must(err)

	f.code(1, "cat cart.js", "The old cart is in the way.")
	f.decide("ada", "answer", f.job("dev", "shop/site", events.JobWaiting), `text: "Yes."`)
	f.code(2, "npm test", "The cart is fixed.")
	f.job("dev", "shop/site", events.JobEnded)
}

// code waits for a launch of dev's coder, and writes the steps that its keeper would: a command, and the last words.
func (f *fleet) code(launch int, command, words string) {
	var box string
	f.until(fmt.Sprint("the coder has launch ", launch), func() bool {
		for _, ref := range f.sandboxes.Live() {
			if ref.Seat == "dev" && ref.Launch == launch {
				box = ref.ID
			}
		}
		return box != ""
	})

	var file bytes.Buffer
	for i, step := range []events.TurnStep{
		{Kind: events.StepAnswer, Model: "claude-sonnet-4-6", Calls: 1},
		{Kind: events.StepOwnTool, Tool: "Bash", Input: fmt.Appendf(nil, `{"command":%q}`, command), Output: []byte(`"ok"`)},
		{Kind: events.StepAnswer, Model: "claude-sonnet-4-6", Text: words},
	} {
		step.Number = i + 1
		step.At = time.Now().UTC()
		f.must(json.NewEncoder(&file).Encode(step))
	}
	f.sandboxes.Write(box, sandbox.StepsFile, file.Bytes())
}

func (f *fleet) workInTheOffice() {
	extended := f.expect("chain-extended", "")
	f.send("designer", "proof-1", "proofs", "Proof round 0")
	extended()
	f.send("designer", "style-1", "style", "Learn the house style.")
	f.Advance(10 * time.Second)
	f.do(`teachSkill(handle: "designer", name: "bleed", body: "Leave three millimetres.", reason: "the press cuts them off")`)
	f.do(`forgetMemory(handle: "designer", id: %q, reason: "it is teal")`, f.noteAbout("designer", "old logo"))
	f.do(`writePage(path: "style/posters.md", text: "Posters are printed on matte paper, 170 g.", version: 1)`)
	f.do(`writePage(path: "draft.md", text: "To be deleted.")`)
	f.do(`deleteRecord(kind: "page", id: "draft.md", reason: "a draft")`)
	f.do(`addTask(title: "Order more paper", owner: "designer", labels: ["stock"])`)
	f.do(`addTask(title: "Choose a courier", owner: "ada")`)
	f.do(`pauseSeat(handle: "designer", reason: "a review")`)
	f.Advance(5 * time.Second)
	f.do(`resumeSeat(handle: "designer", reason: "reviewed")`)
}

func (f *fleet) noteAbout(seat, words string) events.RowID {
	for _, r := range f.History(events.StreamMemories) {
		if n, is := r.Event.(events.NoteKept); is && n.Handle == seat && strings.Contains(n.Text, words) {
			return events.IDOf(n)
		}
	}
	f.t.Fatalf("%s has no note about %q", seat, words)
	return ""
}

// parkMail sends mail of a type that starts no turn.
func (f *fleet) parkMail() {
	for i, mutation := range []string{"dropParked", "replayParked"} { // the second is parked again, and stays
		parked := f.expect("mail-parked", "reporter")
		f.post("reporter", fmt.Sprint("news-", i+1), "news")
		f.do(`%s(handle: "reporter", positions: ["%d"], reason: "looked at it")`, mutation, parked().Seq)
	}
}

// moveSeats has handoffs end in each way, and fences leases.
func (f *fleet) moveSeats() {
	move := func(meanwhile func(target *member), ending string) {
		f.Advance(40 * time.Second) // until a declined seat may be offered again
		byLoad := slices.SortedFunc(maps.Values(f.nodes), func(a, b *member) int { return len(a.Held()) - len(b.Held()) })
		target, source, ended := byLoad[0], byLoad[len(byLoad)-1], f.expect(ending, "")
		target.tools.set(0, 2*time.Second)
		requested := f.expect("handoff-requested", "")
		go f.try(source, `moveSeat(handle: %q, to: %q, reason: "to spread the load")`, slices.Max(source.Held()), target.ID)
		requested()
		meanwhile(target)
		ended()
	}
	move(func(*member) {}, "handoff-completed")
	move(func(target *member) { // it hears of the release only when it takes no seats any more
		warmed, released := f.expect("handoff-warmed", ""), f.expect("handoff-released", "")
		f.Advance(time.Second)
		target.Conn.Faults.Deafen(true)
		warmed()
		released()
		go f.try(target, `cordonNode(id: %q, reason: "its disk is failing")`, target.ID)
		f.Advance(time.Second)
		target.Conn.Faults.Deafen(false)
		f.Advance(time.Second)
		f.do(`uncordonNode(id: %q, reason: "it is well again")`, target.ID)
	}, "seat-declined")
	move(func(target *member) { // it crashes
		f.kill(target)
		f.Advance(f.TTL + 5*time.Second)
		f.start(target.ID)
	}, "handoff-abandoned")

	f.Advance(20 * time.Second)
	proven := f.expect("seat-proven", "temp")
	f.holder("temp").tools.set(1, 0)
	f.try(f.other(nil), `releaseSeat(handle: "temp", reason: "to restart its tools")`)
	proven()
	f.Advance(10 * time.Second)
	claimed := f.expect("seat-established", "temp")
	f.do(`fenceSeat(handle: "temp", reason: "it seems stuck")`)
	claimed()
}

// retireSeats has retirements end in each way. The intern's is taken back once, and resumed after a crash.
func (f *fleet) retireSeats() {
	f.send("intern", "catalogue-1", "catalogue", "Redo the catalogue, slowly.")
	f.job("intern", "catalogue", events.JobRunning)
	ticked, returned := f.expect("retirement-ticked", "temp"), f.expect("mailbox-returned", "temp")
	f.apply("the season is over", intern)
	ticked()
	f.apply("not quite", intern, temp)
	returned()
	ticked = f.expect("retirement-ticked", "temp")
	f.apply("now it is")
	ticked()
	f.post("intern", "late-1", events.TaskAssigned)
	f.post("temp", "late-1", events.TaskAssigned)

	const retire = `retireMailbox(handle: %q, now: true, reason: "the seat is gone for good")`
	sweeper := func() *member {
		lease, err := f.Op.Lease(f.t.Context(), events.Lease{Kind: events.KindWorker, ID: mailboxDuty})
		f.must(err)
		return f.nodes[lease.Owner.NodeID()]
	}
	crash := func(seat string) { // while the mail is being deleted
		n, ended := sweeper(), f.expect("retirement-runs-ended", seat)
		n.Conn.Faults.Slow(events.StreamCursor, f.Subjects.Cursor(seat, events.Inbox), 1, 2*time.Second)
		go f.try(n, retire, seat)
		ended()
		f.kill(n)
		f.fence(n)
		f.start(n.ID)
	}
	unmarked := f.expect("retirement-unmarked", "intern")
	sweeper().Conn.Faults.Refuse(events.StreamCursor, f.Subjects.Cursor("intern", events.Inbox), 1, errors.New("the disk is full"))
	f.try(sweeper(), retire, "intern")
	unmarked()
	completed := f.expect("retirement-completed", "intern")
	crash("intern")
	completed()
	takenOver := f.expect("retirement-taken-over", "temp")
	crash("temp")
	f.apply("we need help after all", temp)
	takenOver()
}

const mailboxDuty = "maintenance"

// fence fences a dead node's presence and a duty of its, as an upgrade or a restore does.
func (f *fleet) fence(n *member) {
	for _, lease := range []events.Lease{events.NodeLease(n.ID), {Kind: events.KindWorker, ID: mailboxDuty}} {
		now, err := f.Op.Lease(f.t.Context(), lease)
		f.must(err)
		_, err = f.Op.Fence(f.t.Context(), lease, now.Epoch, "its machine is lost", "ops")
		f.must(err)
	}
	f.Advance(f.TTL + 5*time.Second)
}

// closeForEaster stops all nodes for four days, in which a note expires and an approval times out. They come back without
// embeddings, since a replay has none either.
func (f *fleet) closeForEaster() {
	f.Advance(time.Minute)
	_, err := f.other(nil).call("ops", "POST /backup", "")
	f.must(err)
	f.stopAll()
	f.Advance(time.Until(time.Date(2026, 4, 7, 4, 0, 0, 0, time.UTC)))
	trimmed, skipped := f.expect("memory-trimmed", ""), f.expect("turn-trigger-skipped", "designer")

	f.embeddings = nil
	f.archive = archiver.Target{Store: &f.evidence, Key: archivetest.Key(f.t)}
	f.start(nodeIDs...)
	f.apply("after the holidays", temp, archive, archiveOn)

	f.job("support", "finn", events.JobEnded)
	f.holder("designer")
	f.post("designer", "style-1", events.TaskAssigned) // which has been completed
	skipped()
	f.Advance(2 * time.Hour) // until the duty asks for a pass over the memories
	trimmed()
	f.Advance(2 * time.Minute)
}

func (f *fleet) erase() {
	completed := f.expect("erasure-completed", "")
	answer, err := f.other(nil).ask("ops", `mutation {erase(sender: "site:emil", reason: "he asked for it") {id}}`)
	if err != nil || strings.Contains(string(answer), `"errors"`) {
		f.t.Fatalf("erase: %s %v", answer, err)
	}
	completed()
}

// blockSpammers leaves one sender blocked, and one unblocked again.
func (f *fleet) blockSpammers() {
	answer, err := f.other(nil).ask("ops", `mutation {a: blockSender(id: "site:spam") {digest} b: blockSender(id: "site:ida") {digest} unblockSender(id: "site:ida") {digest}}`)
	if err != nil || strings.Contains(string(answer), `"errors"`) {
		f.t.Fatalf("block: %s %v", answer, err)
	}
}

// cancelAnOrder cancels a request whose refund waits for approval.
func (f *fleet) cancelAnOrder() {
	f.customer("jana", "Order J-11 arrived broken.")
	f.job("support", "jana", events.JobWaiting)
	f.do(`cancelWork(handle: "support", eventId: "jana-1", reason: "the parcel was whole after all")`)
}

// loseANode kills a node whose witness speaks, and starts it again.
func (f *fleet) loseANode() {
	victim := f.holder("designer")
	f.kill(victim)
	f.must(f.other(nil).Up().Host().Ended(f.t.Context(), secretOf(victim.Node)))
	f.holder("designer")
	f.start(victim.ID)
	f.Advance(30 * time.Second)
}

// removeANode removes a node that was started by mistake.
func (f *fleet) removeANode() {
	f.start("node-5")
	f.do(`removeNode(id: "node-5", reason: "a colleague's laptop")`)
	<-f.nodes["node-5"].Ended()
	delete(f.nodes, "node-5")
	f.Advance(30 * time.Second)
}

// leaveWorkOpen leaves what an export has only while it lasts: cursors in each state, calls under way, a job that waits.
func (f *fleet) leaveWorkOpen() {
	f.evidence.Fail(errors.New("the bucket is down")) // so attestations stay in FLEET

	for _, seat := range []string{"designer", "printer"} {
		held := f.expect("cursor-held", seat)
		f.send(seat, "catalogue-1", "catalogue", "Redo the catalogue, slowly.")
		f.job(seat, "catalogue", events.JobRunning)
		f.send(seat, "catalogue-2", "catalogue", "And the price list.")
		held()
	}
	freed := f.expect("cursor-freed", "printer") // and then its budget is spent
	f.decide("ops", "cancel", f.job("printer", "catalogue", events.JobRunning), `reason: "wrong paper"`)
	freed()
	for name, order := range map[string]string{"gina": "G-77", "hugo": "H-88", "ines": "I-99"} {
		f.customer(name, "Order "+order+" arrived broken.")
		f.job("support", name, events.JobWaiting)
	}
	f.Advance(20 * time.Second)
	for _, name := range []string{"gina", "hugo"} {
		f.decide("ada", "approve", f.job("support", name, events.JobWaiting), `reason: "see the photo"`)
	}
	f.Advance(12 * time.Second)
}
