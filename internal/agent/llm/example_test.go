package openai_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// Any endpoint that speaks OpenAI's protocol will do.
func Example() {
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"choices":[{"message":{"role":"assistant","content":"It is on its way."}}]}`)
	}))
	defer endpoint.Close()

	model := openai.Chat{Endpoint: openai.Endpoint{URL: endpoint.URL, Model: "small"}}
	answer, err := model.Answer(context.Background(), []openai.ChatMessage{
		{Role: openai.System, Content: "You answer customers."},
		{Role: openai.User, Content: "Where is my order?"},
	}, nil)
	fmt.Println(answer.Content, err)
	// Output: It is on its way. <nil>
}
