package llm_test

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

	model := llm.Chat{Endpoint: llm.Endpoint{URL: endpoint.URL, Model: "small"}}
	answer, err := model.Answer(context.Background(), []llm.ChatMessage{
		{Role: llm.System, Content: "You answer customers."},
		{Role: llm.User, Content: "Where is my order?"},
	}, nil)
	fmt.Println(answer.Content, err)
	// Output: It is on its way. <nil>
}
