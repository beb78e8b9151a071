package realmodel_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
)

// A tap stands between a loop and the model, so that every loop is limited and observed in one way.
// It speaks openai-chat.
type tap struct {
	model // what the loop is to ask

	mu        sync.Mutex
	rounds    int // requests since the model last replied
	exchanges []exchange
}

// An exchange is a request and the model's answer.
type exchange struct {
	Request json.RawMessage `json:"request"`
	Answer  answer          `json:"answer"`
}

type answer struct {
	Text         string `json:"text"`
	Calls        []call `json:"calls"`
	Ended        string `json:"ended"`
	PromptTokens int    `json:"prompt_tokens"` // 0 if the server does not say
}

type call struct {
	ID       string `json:"id"`
	Type     string `json:"type"`
	Function struct {
		Name      string `json:"name"`
		Arguments string `json:"arguments"`
	} `json:"function"`
}

func startTap(t *testing.T, m model) *tap {
	p := &tap{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !p.admit() {
			http.Error(w, "too many rounds", http.StatusBadRequest)
		} else if err := p.forward(w, r, m.url); err != nil {
			t.Errorf("this is no fault of the model: %v", err)
			http.Error(w, err.Error(), http.StatusBadRequest)
		}
	}))
	t.Cleanup(server.Close)
	p.model = model{server.URL, m.name}
	return p
}

func (p *tap) admit() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rounds++
	return p.rounds <= *maxRounds
}

// forward holds an answer back until it is recorded, so a loop that has ended finds all of them.
func (p *tap) forward(w http.ResponseWriter, r *http.Request, url string) error {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	request, _ := http.NewRequestWithContext(r.Context(), http.MethodPost, url+r.URL.Path, bytes.NewReader(body))
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	said, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return errors.Join(fmt.Errorf("%s answers %s: %.500s", url, response.Status, said), err)
	}
	p.record(exchange{body, readAnswer(said)})
	w.Header().Set("Content-Type", response.Header.Get("Content-Type"))
	w.Write(said)
	return nil
}

func (p *tap) record(e exchange) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.exchanges = append(p.exchanges, e)
	if len(e.Answer.Calls) == 0 {
		p.rounds = 0
	}
}

func (p *tap) seen() []exchange {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.exchanges)
}

// readAnswer reads a whole answer, or a stream of its pieces. It shares no code with the product's client.
func readAnswer(body []byte) (a answer) {
	pieces := [][]byte{body}
	if !json.Valid(body) {
		pieces = bytes.Split(body, []byte("\n"))
	}
	for _, text := range pieces {
		type message struct {
			Content string
			Calls   []call `json:"tool_calls"`
		}
		var piece struct {
			Choices [1]struct {
				Message, Delta message
				Ended          string `json:"finish_reason"`
			}
			Usage struct {
				Prompt int `json:"prompt_tokens"`
			}
		}
		if json.Unmarshal(bytes.TrimPrefix(text, []byte("data:")), &piece) != nil {
			continue
		}
		choice := piece.Choices[0]
		a.Text += choice.Message.Content + choice.Delta.Content
		a.Ended += choice.Ended
		a.PromptTokens = max(a.PromptTokens, piece.Usage.Prompt)
		for _, c := range append(choice.Message.Calls, choice.Delta.Calls...) {
			if c.Function.Name == "" && len(a.Calls) > 0 {
				a.Calls[len(a.Calls)-1].Function.Arguments += c.Function.Arguments
			} else {
				a.Calls = append(a.Calls, c)
			}
		}
	}
	return a
}
