package realmodel_test

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
	"github.com/seat-tenure/tenure/internal/node"
)

// conversation is a case, with what its notes tell the harness.
type conversation struct {
	cases.Case `json:"-"`

	Good     string // the last reply of a model that does everything right
	Refunded bool   // before the conversation
}

// shop has the cases of testdata/shop.yaml.
type shop struct {
	file          *cases.File
	conversations []conversation
}

func readShop(t *testing.T) shop {
	s := shop{file: parseCases(t, read(t, "testdata/shop.yaml"))}
	for _, one := range s.file.Cases {
		c := conversation{Case: one}
		if err := json.Unmarshal(one.Notes, &c); err != nil {
			t.Fatalf("the notes of %s: %v", one.Name, err)
		}
		s.conversations = append(s.conversations, c)
	}
	return s
}

func heldOut(i int) bool { return i%3 == 2 }

// seat returns the support of testdata/company.yaml, with this model and style.
func (s shop) seat(t *testing.T, m model, style string) rehearsal.Seat {
	edit := strings.NewReplacer("http://127.0.0.1:11434", m.url, "smollm2-1.7b-instruct", m.name,
		"style: chat", "style: "+style, "max_tokens: 128", fmt.Sprint("max_tokens: ", *maxTokens))
	return fit(t, s.file, []byte(edit.Replace(string(read(t, "testdata/company.yaml")))))
}

// fit returns the support of a company, with the tools that a file describes.
func fit(t *testing.T, file *cases.File, doc []byte) rehearsal.Seat {
	c, role := parseSupport(t, doc)
	seat, warnings, err := file.Fit(t.Context(), node.RehearsedSeat(c, role, &provider.Pool{Getenv: os.Getenv}))
	if err != nil || len(warnings) > 0 {
		t.Fatal(err, warnings)
	}
	return seat
}

func parseSupport(t *testing.T, doc []byte) (company.Company, company.Role) {
	c, err := company.Parse("company", doc)
	if err != nil {
		t.Fatal(err)
	}
	role, _ := c.Role("support")
	return c, role
}

func parseCases(t *testing.T, doc []byte) *cases.File {
	file, err := cases.Parse("cases", doc)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func TestPromptIsTheExamples(t *testing.T) {
	_, ours := parseSupport(t, read(t, "testdata/company.yaml"))
	_, example := parseSupport(t, read(t, "../../../examples/shop/company.yaml"))
	if ours.Runner.Model.Prompt != example.Runner.Model.Prompt {
		t.Error("copy the prompt of examples/shop to testdata/company.yaml, and run make interop ONLY=realmodel")
	}
}
