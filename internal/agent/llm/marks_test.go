package llm_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
)

const markField = "prompt_cache_breakpoint"

var (
	openAIProtocols = []llm.API{"", llm.ChatCompletions, llm.Responses}
	markedText      = regexp.MustCompile(`"` + markField + `":\{"mode":"explicit"\}(?:,"text":"(\w+)")?`)
	agrees          = always(modeltest.Answer{Text: "Yes."})
)

// marksInTurn makes the first request of a conversation's nth turn, and returns the texts that s got with a mark.
func marksInTurn(t *testing.T, s *modeltest.Server, chat *llm.Chat, n int) string {
	t.Helper()
	said := []llm.ChatMessage{{Role: llm.System, Content: "prompt"}}
	for i := range n {
		said = append(said, llm.ChatMessage{Role: llm.User, Content: fmt.Sprint("mail", i+1)}, llm.ChatMessage{Role: llm.Assistant, Content: "Yes."})
	}
	if _, err := chat.Answer(t.Context(), said[:2*n], nil); err != nil {
		t.Fatal(err)
	}

	r := lastRequest(t, s, 0)
	if r.System != "prompt" || len(r.Messages) != 2*n-1 {
		t.Errorf("the model read %q and %+v", r.System, r.Messages)
	}

	var texts []string
	body, _ := json.Marshal(r.Body)
	for _, match := range markedText.FindAllSubmatch(body, -1) {
		texts = append(texts, string(match[1]))
	}

	return strings.Join(texts, " ")
}

func TestATurnMarksWhatTheLastOneHasCached(t *testing.T) {
	for _, api := range openAIProtocols {
		s := modeltest.New(api, agrees)
		for i, want := range []string{"prompt", "prompt mail1", "prompt mail1 mail2", "prompt mail2 mail3"} {
			if got := marksInTurn(t, s, s.Chat("gpt-6-sol"), i+1); got != want {
				t.Errorf("%q, turn %d: marked %q, want %q", api, i+1, got, want)
			}
		}
	}
}

func TestWhichModelsGetMarks(t *testing.T) {
	for _, c := range []struct {
		models, want string
		options      map[string]any
	}{
		{"gpt-5.6 gpt-5.10-mini gpt-6-luna openai/gpt-6.2-sol eu-GPT-7", "prompt", nil},
		{"gpt-5 gpt-5.5-pro gpt-4.1 gpt-35-turbo gpt-oss-120b cerebras-gpt-6.7b qwen3", "", nil},
		{"our-deployment", "prompt", map[string]any{markField: map[string]any{"mode": "explicit"}}},
		{"gpt-6-luna", "", map[string]any{markField: nil}},
	} {
		s := modeltest.New(llm.Responses, agrees)
		for model := range strings.FieldsSeq(c.models) {
			chat := s.Chat(model)
			chat.Options = c.options
			if got := marksInTurn(t, s, chat, 1); got != c.want {
				t.Errorf("%s with %v: marked %q, want %q", model, c.options, got, c.want)
			}
		}
	}
}

func TestMarksAreRefusedOnceAnHour(t *testing.T) {
	for _, api := range openAIProtocols {
		for message, status := range map[string]int{"unknown field " + markField: 500, "messages.0.content: wrong type": 422, "no": 400} {
			synctest.Test(t, func(t *testing.T) {
				t.Cleanup(llm.ForgetRefusedMarks)
				s := modeltest.New(api, agrees)
				chat, refusals := picky(s, has(markField), status, message)

				for hour := 1; hour <= 2; hour++ {
					for n := range 3 {
						marksInTurn(t, s, chat.Of("gpt-6-sol"), n+1)
						time.Sleep(20 * time.Minute)
					}
					if *refusals != hour {
						t.Errorf("%q, %q: %d refusals in %d hours", api, message, *refusals, hour)
					}
				}
			})
		}
	}
}

func TestAnotherRefusalLeavesOtherTurnsTheirMarks(t *testing.T) {
	s := modeltest.New(llm.Responses, agrees)
	chat, _ := picky(s, has(`"phase"`), 400, "no")
	chat.Model = "gpt-6-sol"

	marksInTurn(t, s, chat, 2)
	if got := marksInTurn(t, s, chat, 1); got != "prompt" {
		t.Errorf("marked %q, want the prompt", got)
	}
}
