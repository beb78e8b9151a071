package model_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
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
	endpoint := runnertest.Endpoint(func(r *http.Request) (*http.Response, error) {
		body, _ := io.ReadAll(r.Body)
		l.requests++
		switch status := fails(string(body)); {
		case status == hangUp:
			return nil, io.ErrUnexpectedEOF
		case status != 0:
			return runnertest.Response(status, `{"message":"no"}`), nil
		case !strings.Contains(string(body), "tool_call_id"):
			return runnertest.Response(http.StatusOK, fmt.Sprintf(`{"choices":[{"message":{"tool_calls":[{"function":{"name":"shop","arguments":{"a":%q}}}]}}]}`, words(l.args))), nil
		}
		l.answered = string(body)
		return runnertest.Response(http.StatusOK, `{"choices":[{"message":{"content":"Done."}}]}`), nil
	})
	var earlier earlierTurns
	for i := range 10 {
		e := events.EpisodeRecorded{Asked: fmt.Sprint("part ", i, words(l.history/10)), Began: time.Unix(int64(i), 0)}
		e.Origin.WorkKey = fmt.Sprint("w", i)
		earlier = append(earlier, e)
	}
	data, _ := json.Marshal(words(l.mail))
	req := runner.Request{Attempt: 1, Events: []runner.TriggerEvent{{Data: data, Conversation: "c"}}, Tools: []tool.Tool{{Name: "shop"}}, Recollection: earlier}
	req.Events[0].Attachments = make([]events.Attachment, l.files)
	req = runnertest.WithFiles(req, []byte(words(2000)))
	m := model.Model{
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
	synctest.Test(t, func(t *testing.T) {
		_, err = m.Run(t.Context(), req, asks{do: does, fenced: func() bool { return l.fenced }})
	})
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
	chat.Client.Transport = runnertest.Endpoint(func(*http.Request) (*http.Response, error) {
		if requests++; requests == 1 {
			return runnertest.Response(http.StatusBadRequest, ""), nil
		}
		limited := runnertest.Response(http.StatusTooManyRequests, "")
		limited.Header = http.Header{"Retry-After": {"60"}}
		return limited, nil
	})
	synctest.Test(t, func(t *testing.T) {
		m := model.Model{Chat: chat, Models: (&provider.Pool{Chat: chat}).Chain(make([]company.ModelChoice, 2))} // a lone model has no breaker
		for _, size := range []int{2 * provider.Large, 1} {
			data, _ := json.Marshal(strings.Repeat("a", size))
			req := runner.Request{Attempt: 1, Events: []runner.TriggerEvent{{Data: data}}}
			if _, err := m.Run(t.Context(), req, asks{fenced: func() bool { return false }}); err == nil || requests != 2 {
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
	chat.Client.Transport = runnertest.Endpoint(func(*http.Request) (*http.Response, error) {
		if requests++; requests%4 == 2 { // each model gets the large request, and then the short one
			return runnertest.Response(http.StatusTooManyRequests, ""), nil
		}
		return runnertest.Response(http.StatusInternalServerError, ""), nil
	})
	synctest.Test(t, func(t *testing.T) {
		data, _ := json.Marshal(strings.Repeat("a", 2*provider.Large))
		req := runner.Request{Attempt: 3, Events: []runner.TriggerEvent{{Data: data}}}
		began := time.Now()
		_, err := model.Model{Models: provider.Of(chat, chat)}.Run(t.Context(), req, asks{fenced: func() bool { return false }})
		if took := time.Since(began); !runnertest.IsLimit(err) || took > time.Minute {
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
		chat.Client.Transport = runnertest.Endpoint(func(r *http.Request) (*http.Response, error) {
			switch body, _ := io.ReadAll(r.Body); {
			case strings.Contains(string(body), "test of the connection"):
				return runnertest.Response(http.StatusOK, `{"choices":[{"message":{"content":"OK"}}]}`), nil
			case len(body) < len(data):
				return runnertest.Response(c.shortened, ""), nil
			}
			return runnertest.Response(http.StatusInternalServerError, ""), nil
		})
		fallback.Client.Transport = runnertest.Endpoint(func(*http.Request) (*http.Response, error) {
			return runnertest.Response(http.StatusTooManyRequests, ""), nil
		})
		synctest.Test(t, func(t *testing.T) {
			req := runner.Request{Attempt: 1, Events: []runner.TriggerEvent{{Data: data}}, Sizing: &runner.Sizing{}}
			_, err := model.Model{Models: provider.Of(chat, &fallback)}.Run(t.Context(), req, asks{fenced: func() bool { return false }})
			if !runnertest.IsLimit(err) || (req.Sizing.Size >= len(data)) != c.whole {
				t.Errorf("%s: judged by %d of %d bytes: %v", name, req.Sizing.Size, len(data), err)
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
	m := model.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: l}}}}
	_, err := m.Run(t.Context(), runner.Request{}, asks{fenced: func() bool { checks++; return checks > 1 }})
	if !errors.Is(err, runner.ErrFenced) || l.last != nil {
		t.Errorf("got %v, and the model read %v", err, l.last)
	}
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
