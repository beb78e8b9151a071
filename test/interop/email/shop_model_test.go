package email_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
)

var (
	orderIn   = regexp.MustCompile(`\bA-\d\d\b`)
	addressIn = regexp.MustCompile(`([a-z0-9]+)@customers\.example`)
	parcelIn  = regexp.MustCompile(`parcel-a-\d\d`)
	outcomeIn = regexp.MustCompile(`"refund":"(\w+)"`)
	postageIn = regexp.MustCompile(`the rest of the EU \|[^|]*\| (\d+ EUR)`)
)

// A reading is what the model finds in a request of support.
type reading struct {
	user, assistant, tool string // the messages of each role
	all                   string // those and the system's
	order, name, parcel   string
}

// answer is the model. It keeps no state, so it can say only what the request brings along.
func (w *world) answer(r modeltest.Request) modeltest.Answer {
	if !strings.HasPrefix(r.System, "You answer the customers") {
		return modeltest.Answer{Text: "Nothing new."} // a reflection
	}
	text := map[string]string{} // by role
	for _, m := range r.Messages {
		text[m.Role] += m.Content + "\n"
	}
	read := reading{user: text["user"], assistant: text["assistant"], tool: text["tool"]}
	read.all = r.System + read.user + read.assistant + read.tool
	orders, address := slices.Compact(orderIn.FindAllString(read.all, -1)), addressIn.FindStringSubmatch(read.user)
	if len(orders) != 1 || address == nil || len(slices.Compact(addressIn.FindAllString(read.all, -1))) != 1 {
		w.t.Errorf("a request is not about exactly one customer:\n%s", read.all)
		return modeltest.Answer{Text: "I am confused."}
	}
	read.order, read.name, read.parcel = orders[0], address[1], parcelIn.FindString(read.tool)
	if slices.ContainsFunc(r.Messages, showsPhoto) {
		w.seen.Add("photo " + read.order)
	}
	if read.parcel == "" {
		return call("shop__get_order", `{"order":%q,"email":%q}`, read.order, address[0])
	}

	answer := read.answer()
	if strings.Contains(r.System, signReplies) {
		w.seen.Add("rehearsing " + read.order)
		<-w.lateGate.Done()
		answer.Text += signature
		return answer
	}
	w.hold(read.order)
	return answer
}

// hold waits at the order's gate, if it has one.
func (w *world) hold(order string) {
	early, held := w.early[order]
	if !held {
		return
	}
	w.seen.Add("holding " + order)
	if early {
		<-w.earlyGate.Done()
	} else {
		<-w.lateGate.Done()
	}
}

// answer returns what the model says once it has looked the order up.
func (r reading) answer() modeltest.Answer {
	switch {
	case strings.Contains(r.user, broken), strings.Contains(r.user, lost):
		return r.refund()
	case strings.Contains(r.user, toFrance):
		return r.postage()
	case strings.Contains(r.user, aPerson):
		return call("escalate", `{"reason":"She wants a person for order %s."}`, r.order)
	}
	var reply []string
	for _, qa := range [][2]string{{whereIs, shipped(r.name, r.parcel)}, {wrapIt, wrapped(r.order)}} {
		if strings.Contains(r.user, qa[0]) && !strings.Contains(r.assistant, qa[1]) {
			reply = append(reply, qa[1])
		}
	}
	return modeltest.Answer{Text: strings.Join(reply, " ")}
}

func (r reading) refund() modeltest.Answer {
	if outcome := outcomeIn.FindStringSubmatch(r.tool); outcome != nil {
		return modeltest.Answer{Text: refunded(r.name, r.order, outcome[1])}
	}
	if strings.Contains(r.tool, "We cannot refund more today.") { // the reason of the rule with the total
		return modeltest.Answer{Text: notToday(r.name)}
	}
	answer := call("shop__refund", `{"order":%q,"eur":%d}`, r.order, paid)
	if strings.Contains(r.user, broken) {
		answer.Text = "The photo of " + r.name + " shows a tear."
	}
	return answer
}

func (r reading) postage() modeltest.Answer {
	if price := postageIn.FindStringSubmatch(r.all); price != nil {
		return modeltest.Answer{Text: postage(price[1])}
	}
	if strings.Contains(r.all, "documents could not be searched") { // as may happen while the servers elect leaders
		return call("read_page", `{"path":"help/shipping.md"}`)
	}
	return modeltest.Answer{Text: "I do not know."}
}

// call returns an answer that calls a tool, with arguments that are formatted as by [fmt.Sprintf].
func call(tool, format string, args ...any) modeltest.Answer {
	return modeltest.Answer{Calls: []modeltest.Call{{Name: tool, Args: fmt.Sprintf(format, args...)}}}
}

func showsPhoto(m llm.ChatMessage) bool {
	return slices.Contains(m.Images, llm.Image{MediaType: "image/png", Data: photo()})
}
