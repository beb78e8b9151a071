package modelproxy_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
)

// keepingTurn replays the last answer to each question.
type keepingTurn struct {
	kept    sync.Map
	refusal error
}

func (k *keepingTurn) Replay(question string) ([]byte, bool) {
	kept, found := k.kept.Load(question)
	answer, _ := kept.([]byte)

	return answer, found
}

func (k *keepingTurn) Admit(context.Context) error { return k.refusal }

func (k *keepingTurn) proxy(t testing.TB, api, url string, room budget.Headroom, to http.RoundTripper) *modelproxy.Proxy {
	return modelproxy.New(t.Context(), modelproxy.Config{API: api, URL: url, Header: http.Header{"Anthropic-Version": {"2023-06-01"}}, Secrets: []string{key}, Room: room}, modelproxy.Deps{
		Transport: to, Turn: k, Store: func(budget.Count) error { return nil }, Refused: func(string, string) {}, Changed: func(string) {},
		Record: func(s modelproxy.Step) {
			if s.Sent != nil {
				k.kept.Store(s.Question, s.Sent)
			}
		},
	})
}

const hello = `"model":"m","messages":[{"role":"user","content":"hello"}]`

func TestOnlyWholeAnswersAreReplayed(t *testing.T) {
	for _, c := range []struct{ api, declared, url, path, body string }{
		{"anthropic", "anthropic", messages, messages, hello + `,"max_tokens":99`},
		{"openai-chat", "openai-chat", chat, chat, hello},
		{"openai-chat", "openai-responses", responses, chat, hello},
		{"openai-responses", "openai-chat", chat, responses, `"model":"m","store":false,"input":[{"role":"user","content":"hello"}]`},
	} {
		for _, stream := range []bool{false, true} {
			for fault, paid := range map[modeltest.Fault]int{"": 1, modeltest.Down: 2, modeltest.Failed: 2, modeltest.Ended: 2} {
				if !stream && fault != "" && fault != modeltest.Down {
					continue
				}

				model := modeltest.New(llm.API(c.api), func(modeltest.Request) modeltest.Answer {
					return modeltest.Answer{Text: "Good morning to you, " + key, Fault: fault}
				})
				p := new(keepingTurn).proxy(t, c.declared, "http://model.invalid"+c.url, uncapped, model)
				body := fmt.Sprintf(`{%s,"stream":%t}`, c.body, stream)
				first, second := post(t.Context(), p, c.path, body), post(t.Context(), p, c.path, body)
				p.Close(0)

				same := first.Body.String() == second.Body.String() && first.Header().Get("Content-Type") == second.Header().Get("Content-Type")
				if len(model.Requests()) != paid || (paid == 1 && !same) || strings.Contains(second.Body.String(), key) {
					t.Errorf("%s %s %q: %d requests, refusals %q:\n%s\n%s", c.path, body, fault, len(model.Requests()), model.Refusals(), first.Body, second.Body)
				}
			}
		}
	}
}

func TestWhichRequestsAreTheSame(t *testing.T) {
	const first = `{"model":"m","seed":9007199254740993,"messages":[{"role":"user","content":"<é>"}]}`
	for second, same := range map[string]bool{
		` { "messages": [{"content": "\u003c\u00e9>", "role": "user"}], "seed": 9007199254740993, "model": "m" } `:             true,
		`{"user":"1","prompt_cache_key":"2","safety_identifier":"3","metadata":{"a":4},"client_metadata":{"b":5},` + first[1:]: true,
		strings.Replace(first, "993", "992", 1):         false,
		strings.Replace(first, "<é>", "<é> ", 1):        false,
		strings.Replace(first, `"m"`, `"n"`, 1):         false,
		strings.Replace(first, `"user"`, `"system"`, 1): false,
		`{"stream":true,` + first[1:]:                   false,
	} {
		paid := 0
		p := new(keepingTurn).proxy(t, "openai-chat", "http://model.invalid"+chat, uncapped, endpoint(func(*http.Request) (int, io.Reader) {
			paid++
			return 200, strings.NewReader("{" + chatUsage + "}")
		}))
		post(t.Context(), p, chat, first)
		post(t.Context(), p, chat, second)
		if (paid == 1) != same {
			t.Errorf("%s: %d requests were paid for", second, paid)
		}
	}
}

func TestOnlyATurnMayReferToStoredItems(t *testing.T) {
	for _, body := range []string{
		`{"input":[{"id":"rs_1","type":"item_reference"},{"id":"fc_1","type":"function_call"}]}`, `{"input":[{"id":"msg_1"}]}`, `{"previous_response_id":"resp_1"}`,
	} {
		var got []byte
		provider := endpoint(func(r *http.Request) (int, io.Reader) {
			got, _ = io.ReadAll(r.Body)
			return 200, strings.NewReader("{" + responseUsage + "}")
		})
		ofLaunch := post(t.Context(), proxyTo(t, responses, uncapped, provider), responses, body)
		post(t.Context(), new(keepingTurn).proxy(t, "openai-responses", "http://model.invalid"+responses, uncapped, provider), responses, body)
		if ofLaunch.Code != http.StatusBadRequest || string(got) != body {
			t.Errorf("%s: a launch gets %d, and a turn sends %s", body, ofLaunch.Code, got)
		}
	}
}

func TestATurnRefusesNewRequestsButNotRecordedOnes(t *testing.T) {
	turn := new(keepingTurn)
	p := turn.proxy(t, "openai-chat", "http://model.invalid"+chat, uncapped, endpoint(func(*http.Request) (int, io.Reader) {
		if turn.refusal != nil {
			t.Error("a refused request has reached the provider")
		}
		return 200, strings.NewReader("{" + chatUsage + "}")
	}))
	post(t.Context(), p, chat, `{"seed":1}`)

	turn.refusal = errors.New("the cap is reached")
	if old, other := post(t.Context(), p, chat, `{"seed":1}`), post(t.Context(), p, chat, `{"seed":2}`); old.Code != 200 || other.Code != 402 {
		t.Errorf("got %d and %d", old.Code, other.Code)
	}
	p.Close(0)
}

func TestRequestsOfATurnWaitForEachOtherNearACap(t *testing.T) {
	for tokens, want := range map[int64]int64{0: 1, 600: 2, budget.MaxAmount: 5} {
		synctest.Test(t, func(t *testing.T) {
			var sent atomic.Int64
			answer := make(chan struct{})
			room := budget.Headroom{Tokens: tokens, MicroUSD: budget.MaxAmount}
			p := new(keepingTurn).proxy(t, "openai-chat", "http://model.invalid"+chat, room, endpoint(func(*http.Request) (int, io.Reader) {
				sent.Add(1)
				<-answer
				return 200, strings.NewReader("{" + chatUsage + "}")
			}))

			var all sync.WaitGroup
			for i := range 5 {
				all.Go(func() { post(t.Context(), p, chat, fmt.Sprintf(`{"max_tokens":500,"seed":%d}`, i)) })
			}
			synctest.Wait()
			atOnce := sent.Load()
			close(answer)
			all.Wait()

			if atOnce != want || sent.Load() != 5 {
				t.Errorf("with room for %d tokens, %d requests ran at once, and %d in all", tokens, atOnce, sent.Load())
			}
		})
	}
}

// Plain clients read choices[0] of each chunk.
func TestAClientGetsTheChunkWithTheUsageOnlyIfItAsks(t *testing.T) {
	const text, usage = `data: {"choices":[{"delta":{"content":"a"}}],"usage":null}`, `data: {"choices":[],` + chatUsage + "}"
	for options, want := range map[string]bool{"": false, `,"stream_options":{"include_usage":true}`: true} {
		p := proxyTo(t, chat, uncapped, func(*http.Request) (int, io.Reader) {
			return 200, strings.NewReader(text + "\n\n" + usage + "\n\ndata: [DONE]\n\n")
		})
		got := post(t.Context(), p, chat, `{"stream":true`+options+"}").Body.String()
		if strings.Contains(got, usage) != want || !strings.Contains(got, text) || p.Count().Usage != exact {
			t.Errorf("%q: counted %+v, and passed %s", options, p.Count().Usage, got)
		}
	}
}

func FuzzRequestOfATurn(f *testing.F) {
	for _, seed := range []string{"", " ", "{}", "[]", `{"a":1,"a":2}`, "{\"a\":\"\xff\"}", "{" + hello + "}"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, body string) {
		paid := 0
		p := new(keepingTurn).proxy(t, "openai-chat", "http://model.invalid"+chat, uncapped, endpoint(func(*http.Request) (int, io.Reader) {
			paid++
			return 200, strings.NewReader("{" + chatUsage + "}")
		}))
		first, second := post(t.Context(), p, chat, body), post(t.Context(), p, chat, body)
		if paid > 1 || first.Code != second.Code {
			t.Errorf("paid for %d requests, with %d and %d", paid, first.Code, second.Code)
		}
	})
}

// BenchmarkReplay measures the node's part of a request that the journal answers.
func BenchmarkReplay(b *testing.B) {
	message := `{"role":"user","content":"` + strings.Repeat(`Where is the parcel for Zoë?\n`, 33) + `"}`
	for _, messages := range []int{1, 100} {
		body := `{"model":"m","messages":[` + strings.Repeat(message+",", messages-1) + message + `]}`
		b.Run(fmt.Sprintf("%dKB", messages), func(b *testing.B) {
			paid := 0
			p := new(keepingTurn).proxy(b, "openai-chat", "http://model.invalid"+chat, uncapped, endpoint(func(*http.Request) (int, io.Reader) {
				paid++
				return 200, strings.NewReader("{" + chatUsage + "}")
			}))
			post(b.Context(), p, chat, body)

			b.ReportAllocs()
			for b.Loop() {
				post(b.Context(), p, chat, body)
			}
			if paid != 1 {
				b.Fatalf("%d requests were paid for", paid)
			}
		})
	}
}

func TestOnlyAMissingKeyOfTheOtherProtocolGetsAdvice(t *testing.T) {
	for _, c := range []struct {
		api, env, output string
		advised          bool
	}{
		{"anthropic", "A=1", "Set the `OPENAI_API_KEY` environment variable", true},
		{"openai-responses", "A=1", "KeyError: 'ANTHROPIC_API_KEY'", true},
		{"anthropic", "OPENAI_API_KEY=own", "OPENAI_API_KEY is wrong", false},
		{"openai-chat", "A=1", "KeyError: 'SHOP_API_KEY'", false},
	} {
		if advice := (modelproxy.Config{API: c.api}).Advice([]string{c.env}, []string{c.output}); (advice != "") != c.advised {
			t.Errorf("%+v: got %q", c, advice)
		}
	}
}
