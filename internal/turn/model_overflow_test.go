package turn_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/turn"
)

// earlierTurns is a memory that has those turns of the conversation.
type earlierTurns []events.EpisodeRecorded

func (e earlierTurns) Episodes() []events.EpisodeRecorded { return e }
func (earlierTurns) Scope() string                        { return "" }
func (earlierTurns) Keeps(string) bool                    { return true }
func (earlierTurns) Forgot(string) bool                   { return false }
func (earlierTurns) Omit([]string)                        {}

// longTurn is a turn in which the model calls one tool. Its parts have so many bytes.
type longTurn struct {
	history, mail, args, result int
	files                       int    // how many the mail has, of 2000 bytes each
	fallback                    string // the names of further models at the same endpoint
	fenced                      bool   // the seat is lost

	requests, calls int
	answered        string // the request that got the reply
	log             strings.Builder
}

const hangUp = -1

// run has the endpoint fail a request with the status that fails returns for it, unless that is 0.
func (l *longTurn) run(t *testing.T, fails func(request string) int) (err error) {
	words := func(n int) string { return strings.Repeat("row ", n/4) }
	endpoint := limitedEndpoint(func(r *http.Request) (*http.Response, error) {
		body, _ := io.ReadAll(r.Body)
		l.requests++
		switch status := fails(string(body)); {
		case status == hangUp:
			return nil, io.ErrUnexpectedEOF
		case status != 0:
			return response(status, `{"message":"no"}`), nil
		case !strings.Contains(string(body), "tool_call_id"):
			return response(http.StatusOK, fmt.Sprintf(`{"choices":[{"message":{"tool_calls":[{"function":{"name":"shop","arguments":{"a":%q}}}]}}]}`, words(l.args))), nil
		}
		l.answered = string(body)
		return response(http.StatusOK, `{"choices":[{"message":{"content":"Done."}}]}`), nil
	})
	var earlier earlierTurns
	for i := range 10 {
		e := events.EpisodeRecorded{Asked: fmt.Sprint("part ", i, words(l.history/10)), Began: time.Unix(int64(i), 0)}
		e.Origin.WorkKey = fmt.Sprint("w", i)
		earlier = append(earlier, e)
	}
	data, _ := json.Marshal(words(l.mail))
	req := turn.Request{Attempt: 1, Events: []turn.TriggerEvent{{Data: data, Conversation: "c"}}, Tools: []tool.Tool{{Name: "shop"}}, Recollection: earlier}
	req.Events[0].Attachments = make([]events.Attachment, l.files)
	req = req.WithFilesOf([]byte(words(2000)))
	m := turn.Model{
		Chat:    &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: endpoint}}},
		History: 32_000, Log: slog.New(slog.NewTextHandler(&l.log, nil)),
	}
	chats := []*llm.Chat{m.Chat}
	for name := range strings.FieldsSeq(l.fallback) {
		next := *m.Chat
		next.Model = name
		chats = append(chats, &next)
	}
	m.Models = provider.Of(chats...)
	does := func(string, json.RawMessage) (json.RawMessage, error) {
		l.calls++
		return json.Marshal(words(l.result))
	}
	synctest.Test(t, func(t *testing.T) { _, err = m.Run(t.Context(), req, asks{does, func() bool { return l.fenced }}) })
	return err
}

func TestRequestIsShortenedWhateverItsRefusalSays(t *testing.T) {
	t.Parallel()
	for _, status := range []int{400, 403, 422, 500, 502, hangUp} {
		for _, l := range []*longTurn{{history: 60_000}, {mail: 60_000}, {args: 60_000}, {result: 60_000}} {
			err := l.run(t, func(request string) int {
				if len(request) > 20_000 {
					return status
				}
				return 0
			})
			// What was shortened for the first round stays so for the second.
			if err != nil || l.calls != 1 || l.requests > 12 || len(l.answered) < 7000 || strings.Count(l.log.String(), "model_request_shortened") != 1 {
				t.Errorf("%d: %v after %d calls and %d requests; it read %d bytes, and logged %q", status, err, l.calls, l.requests, len(l.answered), &l.log)
			}
		}
	}
}

// TestOutageShortensNothing: however it falls among the requests, the model reads all of the conversation.
func TestOutageShortensNothing(t *testing.T) {
	t.Parallel()
	for name, statuses := range map[string]string{ // of the requests after the call, by their first digit
		"a moment":                   "5",
		"a longer time":              "5555555",
		"at random":                  "52525",
		"while it was shortened":     "5252525" + strings.Repeat("5", 22),
		"and a limit during a trial": "52525254",
	} {
		l := &longTurn{history: 30_000, mail: 8000, args: 8000, result: 8000}
		err := l.run(t, func(string) int {
			if n := l.requests - 2; n >= 0 && n < len(statuses) {
				return map[byte]int{'5': 500, '4': 429}[statuses[n]]
			}
			return 0
		})
		if err != nil || !strings.Contains(l.answered, "part 0") || strings.Contains(l.answered, "shortened") || l.log.Len() > 0 {
			t.Errorf("%s: %v; it read %d bytes, and logged %q", name, err, len(l.answered), &l.log)
		}
	}
}

func TestRefusalWithAnotherCauseStands(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		turn     *longTurn
		refused  string
		requests int
	}{
		"of a short request": {&longTurn{}, "", 1},
		"of every request":   {&longTurn{history: 60_000}, "", 2},
		"of this mail":       {&longTurn{mail: 8000}, "row", 10},
		"of many files":      {&longTurn{files: 40}, "attachment", 3 + 32},
	} {
		err := c.turn.run(t, func(request string) int {
			if strings.Contains(request, c.refused) {
				return http.StatusBadRequest
			}
			return 0
		})
		if !errors.Is(err, llm.ErrBadRequest) || strings.Contains(err.Error(), "shorten") || c.turn.requests != c.requests {
			t.Errorf("%s: after %d requests: %v", name, c.turn.requests, err)
		}
	}
}

// TestFewShortRequestsArePaidFor: also if the turn waits for an endpoint that fails for what the conversation says.
func TestFewShortRequestsArePaidFor(t *testing.T) {
	t.Parallel()
	l, probes := &longTurn{mail: 8000}, 0
	err := l.run(t, func(request string) int {
		switch {
		case strings.Contains(request, "test of the connection"):
			probes++
		case l.calls > 0, l.requests == 1: // the first round has a short request too, which does not count for the second
			return http.StatusInternalServerError
		}
		return 0
	})
	if err == nil || probes != 1+6 {
		t.Errorf("after %d short requests: %v", probes, err)
	}
}

func TestARateLimitOnAShortRequestIsForEverybody(t *testing.T) {
	t.Parallel()
	requests := 0
	chat := &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example"}}
	chat.Client.Transport = limitedEndpoint(func(*http.Request) (*http.Response, error) {
		if requests++; requests == 1 {
			return response(http.StatusBadRequest, ""), nil
		}
		limited := response(http.StatusTooManyRequests, "")
		limited.Header = http.Header{"Retry-After": {"60"}}
		return limited, nil
	})
	synctest.Test(t, func(t *testing.T) {
		m := turn.Model{Chat: chat, Models: (&provider.Pool{Chat: chat}).Chain(make([]company.ModelChoice, 2))} // a lone model has no breaker
		for _, size := range []int{2 * provider.Large, 1} {
			data, _ := json.Marshal(strings.Repeat("a", size))
			req := turn.Request{Attempt: 1, Events: []turn.TriggerEvent{{Data: data}}}
			if _, err := m.Run(t.Context(), req, asks{nil, func() bool { return false }}); err == nil || requests != 2 {
				t.Errorf("a mail of %d bytes ends after %d requests with %v", size, requests, err)
			}
		}
	})
}

// One model fails for no known reason, and its fallback limits the large request.
func TestALargeRequestYieldsAfterAShortOneHasFailed(t *testing.T) {
	t.Parallel()
	requests := 0
	chat := &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example"}}
	chat.Client.Transport = limitedEndpoint(func(*http.Request) (*http.Response, error) {
		if requests++; requests%4 == 2 { // each model gets the large request, and then the short one
			return response(http.StatusTooManyRequests, ""), nil
		}
		return response(http.StatusInternalServerError, ""), nil
	})
	synctest.Test(t, func(t *testing.T) {
		data, _ := json.Marshal(strings.Repeat("a", 2*provider.Large))
		req, began := turn.Request{Attempt: 3, Events: []turn.TriggerEvent{{Data: data}}}, time.Now()
		_, err := turn.Model{Models: provider.Of(chat, chat)}.Run(t.Context(), req, asks{nil, func() bool { return false }})
		if took := time.Since(began); !turn.IsLimit(err) || took > time.Minute {
			t.Errorf("after %v: %v", took, err)
		}
	})
}

// The first model answers only the test of the connection, so shortened copies are tried.
func TestARateLimitIsJudgedByTheRequestWhoseFailureStands(t *testing.T) {
	t.Parallel()
	data, _ := json.Marshal(strings.Repeat("a", 2*provider.Large))
	for name, c := range map[string]struct {
		shortened int // the first model's status for a shortened copy
		whole     bool
	}{
		"the copies fail like the whole": {http.StatusInternalServerError, true},
		"a copy meets a limit":           {http.StatusTooManyRequests, false},
	} {
		chat := &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example"}}
		fallback := *chat
		chat.Client.Transport = limitedEndpoint(func(r *http.Request) (*http.Response, error) {
			switch body, _ := io.ReadAll(r.Body); {
			case strings.Contains(string(body), "test of the connection"):
				return response(http.StatusOK, `{"choices":[{"message":{"content":"OK"}}]}`), nil
			case len(body) < len(data):
				return response(c.shortened, ""), nil
			}
			return response(http.StatusInternalServerError, ""), nil
		})
		fallback.Client.Transport = limitedEndpoint(func(*http.Request) (*http.Response, error) {
			return response(http.StatusTooManyRequests, ""), nil
		})
		synctest.Test(t, func(t *testing.T) {
			req, size := turn.Request{Attempt: 1, Events: []turn.TriggerEvent{{Data: data}}}.Sized()
			_, err := turn.Model{Models: provider.Of(chat, &fallback)}.Run(t.Context(), req, asks{nil, func() bool { return false }})
			if !turn.IsLimit(err) || (size() >= len(data)) != c.whole {
				t.Errorf("%s: judged by %d of %d bytes: %v", name, size(), len(data), err)
			}
		})
	}
}

func TestALostSeatSendsNoShortRequest(t *testing.T) {
	t.Parallel()
	l := &longTurn{mail: 8000}
	err := l.run(t, func(string) int {
		l.fenced = true
		return http.StatusBadRequest
	})
	if err == nil || l.requests != 1 {
		t.Errorf("after %d requests: %v", l.requests, err)
	}
}

func TestASeatThatIsLostDuringTheCheckOfItsBudgetAsksNoModel(t *testing.T) {
	t.Parallel()
	l, checks := &scriptedModel{answers: []string{`{"content":"Done."}`}}, 0
	m := turn.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: l}}}}
	_, err := m.Run(t.Context(), turn.Request{}, asks{nil, func() bool { checks++; return checks > 1 }})
	if !errors.Is(err, turn.ErrFenced) || l.last != nil {
		t.Errorf("got %v, and the model read %v", err, l.last)
	}
}

func TestAShortRequestCountsTowardsTheCap(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	endpoint := limitedEndpoint(func(*http.Request) (*http.Response, error) {
		if requests.Add(1) == 1 {
			return response(http.StatusBadRequest, ""), nil
		}
		return response(http.StatusOK, `{"choices":[{"message":{"content":"OK"}}],"usage":{"prompt_tokens":19,"completion_tokens":1}}`), nil
	})
	run := func(_ *spender, ctx context.Context, req turn.Request, calls turn.Calls) error {
		_, err := turn.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: endpoint}}}}.Run(ctx, req, calls)
		return err
	}
	spending(t, modelRole+"budget: {tokens: {day: 15}}", 0, run, func(t *testing.T, s *spender) {
		s.after(time.Second)
		s.writeAs(t, "", 0, 8000)
		if _, done := s.after(time.Minute); done != 0 || requests.Load() != 2 {
			t.Errorf("%d turns are done after %d requests", done, requests.Load())
		}
	})
}

// TestAKnownFailureOfAShortenedRequestStands: a refused key is no fault of the mail.
func TestAKnownFailureOfAShortenedRequestStands(t *testing.T) {
	t.Parallel()
	l := &longTurn{mail: 8000}
	err := l.run(t, func(string) int { return map[int]int{1: 400, 3: 400, 4: 401}[l.requests] })
	if !errors.Is(err, llm.ErrKeyRefused) {
		t.Errorf("after %d requests: %v", l.requests, err)
	}
}

func TestEachModelHasItsOwnTriesToShorten(t *testing.T) {
	t.Parallel()
	l, refused := &longTurn{files: 40, fallback: "roomy"}, false
	err := l.run(t, func(request string) int {
		if refused {
			return 0
		}
		refused = strings.Contains(request, "roomy") // once
		return http.StatusRequestEntityTooLarge
	})
	if err != nil {
		t.Errorf("after %d requests: %v", l.requests, err)
	}
}

// overflowsFirst has the first model refuse the result of its call however short that is, and the fallback fail with status.
func overflowsFirst(status int) func(string) int {
	return func(request string) int {
		switch {
		case strings.Contains(request, "roomy"):
			return status
		case strings.Contains(request, "tool_call_id"):
			return http.StatusRequestEntityTooLarge
		}
		return 0
	}
}

func TestFallbackGetsTheWholeOfWhatFitsInNoForm(t *testing.T) {
	t.Parallel()
	l := longTurn{history: 8000, mail: 8000, args: 8000, result: 8000, fallback: "small roomy"}
	if err := l.run(t, overflowsFirst(0)); err != nil || l.calls != 1 {
		t.Fatalf("%d calls, %v", l.calls, err)
	}
	if !strings.Contains(l.answered, "part 0") || strings.Contains(l.answered, "shortened") {
		t.Errorf("the fallback got only %d bytes", len(l.answered))
	}
}

func TestOverflowStandsIfTheFallbackFails(t *testing.T) {
	t.Parallel()
	for _, status := range []int{401, 413, 429, 529} {
		l := longTurn{fallback: "roomy"}
		if err := l.run(t, overflowsFirst(status)); !errors.Is(err, llm.ErrContextLength) || errors.As(err, new(*llm.LaterError)) {
			t.Errorf("%d: %v", status, err)
		}
	}
}
