package node_test

import (
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

const (
	lookUpA17 = `shop__get_order {"order":"A-17"}`
	refundA17 = `shop__refund {"order":"A-17"}`
)

// situations are ordinary ones. testdata/requests has all that a model reads in each, so that a change is seen in review.
var situations = []struct {
	name, seatTools string
	apis            []llm.API
	play            func(*posterShop)
}{
	{"question", "[]", modelAPIs[:1], func(s *posterShop) {
		kim := s.newVisitor()
		s.will(lookUpA17, "It is on its way.", "38 euros.")
		s.chat(kim, "Where is order A-17")
		s.chat(kim, "What did I pay")
	}},
	{"approval", "[]", modelAPIs, func(s *posterShop) {
		kim := s.newVisitor()
		s.will(refundA17, "It is refunded.", "You are welcome.")
		s.chat(kim, "Order A-17 arrived torn")
		s.settle("approveJob(id: %q)")
		s.chat(kim, "Thank you")
	}},
	{"denial-after-another-turn", "[withdraw]", modelAPIs[:1], func(s *posterShop) {
		kim := s.newVisitor()
		s.will(refundA17, "Not yet.", "Sorry, we need a photo first.", "Goodbye.")
		s.chat(kim, "Order A-17 arrived torn")
		s.chat(kim, "Any news")
		s.closeFor(2 * time.Hour)
		s.settle(`denyJob(id: %q, reason: "No photo.")`)
		s.chat(kim, "I will send one")
	}},
	{"email-and-memory", "[remember]", modelAPIs[:1], func(s *posterShop) {
		write := func(key, text string) {
			m := email.MailOf("support", email.Heading{From: "kim@c.example", Name: "Kim Lee", Subject: "Poster sizes", Key: key, Thread: "t"}, email.Content{Text: text})
			m.Time, m.Baggage = time.Now(), events.Baggage{}
			if _, err := s.Op.Send(s.t.Context(), m); err != nil {
				s.t.Fatal(err)
			}
			s.Advance(5 * time.Second)
		}
		s.will(`remember {"text":"Kim's frames are A2."}`, "Noted.", "A2, as your frames.")
		write("1", "Hello,\n\nmy frames are A2.\n\nKim")
		s.closeFor(24 * time.Hour)
		write("2", "Which size do I need?")
	}},
	{"slack-thread", "[]", modelAPIs[:1], func(s *posterShop) {
		s.will("Which order?", "I will look.")
		thread := s.mention("U1", "C1", "", "A parcel is late")
		s.mention("U2", "C1", thread, "It is A-17")
	}},
	{"webhook-and-colleague", "[ask]", modelAPIs[:1], func(s *posterShop) {
		s.will(`ask {"to":"store","question":"How many maps are left?"}`, "The order can be filled.")
		header := http.Header{"Authorization": {"Bearer signing"}, "Content-Type": {"application/json"}}
		s.node.Hooks.(*memoryListener).request("POST /hooks/orders", `{"order": "B-22", "maps": 5}`, header)
		s.Advance(5 * time.Second)
	}},
}

func TestWhatAChatModelReads(t *testing.T) {
	t.Parallel()
	for _, c := range situations {
		for _, api := range c.apis {
			name := c.name + "." + string(api)
			t.Run(name, func(t *testing.T) {
				inPosterShop(t, api, c.seatTools, func(s *posterShop) {
					c.play(s)
					var all strings.Builder
					for i, r := range s.requests() {
						fmt.Fprintf(&all, "# request %d\n%s\n", i+1, bodyText(r.Body))
					}
					seattest.Golden(s.t, "testdata/requests/"+name+".txt", numberIDs(all.String()))
				})
			})
		}
	}
}

// bodyText has a line for each member of a request, and for each element of its lists.
func bodyText(body map[string]any) string {
	var b strings.Builder
	enc := plainjson.NewEncoder(&b)
	for _, key := range slices.Sorted(maps.Keys(body)) {
		list, isList := body[key].([]any)
		if !isList {
			b.WriteString(key + ": ")
			enc.Encode(body[key])
			continue
		}
		b.WriteString(key + ":\n")
		for _, element := range list {
			b.WriteString("  ")
			enc.Encode(element)
		}
	}
	return b.String()
}

// randomIDs are those of calls, jobs and rows of the memory.
var randomIDs = regexp.MustCompile(`(id":"|job-|note[:/-])[\w-]+`)

func numberIDs(text string) string {
	var seen []string
	return randomIDs.ReplaceAllStringFunc(text, func(match string) string {
		prefix := randomIDs.FindStringSubmatch(match)[1]
		if !slices.Contains(seen, match) {
			seen = append(seen, match)
		}
		return fmt.Sprint(prefix, "ID", slices.Index(seen, match)+1)
	})
}
