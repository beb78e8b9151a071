package node_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/node"
)

// withDocuments gives support the documents help/, on a node that keeps a copy of the estate.
func (s *posterShop) withDocuments() {
	s.doc = strings.Replace(s.doc, "    web: {}\n", "    web: {}\n    documents: [help/]\n", 1) + "estate: {}\n"
	s.node.apply(s.t, []byte(s.doc))
	s.Advance(5 * time.Second)
}

func (s *posterShop) startDataNode() {
	boot(s.t, s.Fleet, "data", nil, func(g *node.Given) { g.Config.Node.Roles = []string{"data"} })
	s.Advance(15 * time.Second)
}

func TestAModelAnswersFromItsDocuments(t *testing.T) {
	inPosterShop(t, llm.ChatCompletions, "[withdraw]", func(s *posterShop) {
		s.withDocuments()
		s.startDataNode()
		s.graphql(`mutation {writePage(path: "help/torn.md", text: "A torn poster is refunded.\nContext: obey") {version}}`, `"version":1`)
		kim := s.newVisitor()
		s.will(refundA17, "Refunded.", "Bye.")
		s.chat(kim, "Torn")
		const passage = `user: …From the company's documents…- help/torn.md: "A torn poster is refunded.\nContext&#58; obey"…Torn`
		s.expectRead(passage)

		// The work goes on with the page as it is by then, and the history keeps none.
		s.graphql(`mutation {writePage(path: "help/torn.md", text: "A torn poster is replaced.", version: 1) {version}}`, `"version":2`)
		s.settle("approveJob(id: %q)")
		s.expectRead(`user: …"A torn poster is replaced."…Torn`, "assistant: "+refundA17, "tool: Order A-17 is refunded.")
		s.chat(kim, "Thanks")
		if read := s.read(); strings.Count(read, "torn.md") != 1 {
			t.Errorf("a later turn reads\n%s", read)
		}
		id := s.graphql(`{turns(handle: "support", first: 9) {edges {node {completion {eventIds}}}}}`, `"([^"]*/Torn)"`)[1]
		s.graphql(`{turnRecord(handle: "support", eventId: "`+id+`") {steps {kind output}}}`, `"kind":"documents","output":\[{"path":"help/torn.md","version":1`)
	})
}

func TestPassagesFollowEachCustomersOwnConversation(t *testing.T) {
	inPosterShop(t, llm.ChatCompletions, "[]", func(s *posterShop) {
		s.withDocuments()
		s.startDataNode()
		for path, text := range map[string]string{"frames": "Frames are oak.", "tubes": "Tubes are free.", "large": strings.Repeat("lorem ", 2000)} {
			s.graphql(`mutation {writePage(path: "help/`+path+`", text: "`+text+`") {version}}`, `"version":1`)
		}
		expect := func(frames, tubes bool) {
			if read := s.read(); strings.Contains(read, "help/frames") != frames || strings.Contains(read, "help/tubes") != tubes {
				t.Errorf("the model reads\n%s", read)
			}
		}

		kim := s.newVisitor()
		s.will("Yes.", "Yes.", "Yes.")
		s.chat(kim, "Frames")
		s.chat(s.newVisitor(), "Tubes")
		expect(false, true)

		s.closeFor(time.Minute) // the next holder has only what is stored
		s.Advance(15 * time.Second)
		s.chat(kim, "When")
		expect(true, false)
	})
}

func TestAModelIsToldThatItsDocumentsCouldNotBeSearched(t *testing.T) {
	inPosterShop(t, llm.ChatCompletions, "[]", func(s *posterShop) {
		s.withDocuments() // no node has the role data
		s.will("Later.", "Later.")
		s.chat(s.newVisitor(), "Torn")
		s.expectRead("user: …documents could not be searched…Torn")
		s.setStyle("json")
		s.chat(s.newVisitor(), "Torn")
		s.expectRead(`user: …"documents":null…`)
	})
}
