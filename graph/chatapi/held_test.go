package chatapi_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/adapter"
	"github.com/seat-tenure/tenure/graph/chatapi"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

// delayed is a node whose work waits until ends, and then replies "Hello".
type delayed struct {
	chatapi.Node
	waitsFor string // as outcome names it
	ends     time.Time
	untimed  bool // it cannot say when that is
}

func (delayed) Caller(context.Context) identity.Principal {
	return identity.OfToken("ann", identity.Send)
}
func (delayed) Enter(context.Context, string) (func(), error)              { return func() {}, nil }
func (delayed) Send(context.Context, *events.Mail, []adapter.Upload) error { return nil }
func (delayed) Tokens(context.Context, intake.Ref) (events.Usage, bool)    { return events.Usage{}, false }

func (d delayed) WaitOf(context.Context, intake.Ref) *outcome.Wait {
	if d.untimed {
		return outcome.Cause{For: d.waitsFor}.Wait(false)
	}

	return outcome.Cause{For: d.waitsFor, Until: d.ends}.Wait(false)
}

func (delayed) Explain(_ context.Context, err error) *adapter.Problem {
	if p, ok := errors.AsType[*adapter.Problem](err); ok {
		return p
	}
	return &adapter.Problem{Status: http.StatusInternalServerError, Message: err.Error()}
}

func (delayed) Body(_ http.ResponseWriter, r *http.Request, _ int64) ([]byte, func(), error) {
	body, err := io.ReadAll(r.Body)
	return body, func() {}, err
}

func (delayed) Answer(w http.ResponseWriter, _ *http.Request, status int, body []byte) {
	w.WriteHeader(status)
	w.Write(body)
}

func (delayed) Stream(w http.ResponseWriter, _ *http.Request) (func(string) error, func()) {
	return func(text string) error { _, err := io.WriteString(w, text); return err }, func() {}
}

func (d delayed) Wait(_ context.Context, _ intake.Ref, wait time.Duration, show func(preview.Event) error) (projections.Completion, bool, error) {
	if show != nil && d.waitsFor != "" {
		show(preview.Event{Kind: preview.Waiting, Text: preview.ForQueue})
	}
	<-time.After(min(wait, time.Until(d.ends)))
	return projections.Completion{Outcome: events.OutcomeDone, Reply: []byte(`"Hello"`)}, !time.Now().Before(d.ends), nil
}

func TestClientsAreToldOfADelay(t *testing.T) {
	const long = 5 * time.Minute
	for name, c := range map[string]struct {
		node  delayed
		lasts time.Duration
		told  string // "" for nothing but the reply
	}{
		"cap":               {delayed{waitsFor: outcome.ForCap}, long, "reached a budget"},
		"paused":            {delayed{waitsFor: outcome.ForPause}, long, "is paused"},
		"unserved":          {delayed{waitsFor: outcome.ForNode, untimed: true}, long, "no node runs"},
		"failover":          {delayed{waitsFor: outcome.ForNode}, time.Minute, ""},
		"service":           {delayed{waitsFor: outcome.ForService}, long, "cannot be reached"},
		"fault":             {delayed{waitsFor: outcome.ForFault}, long, "cannot begin turns"},
		"short rate limit":  {delayed{waitsFor: outcome.ForCap}, 40 * time.Second, ""},
		"behind other mail": {delayed{waitsFor: outcome.ForQueue}, long, ""},
		"a turn runs":       {delayed{waitsFor: outcome.ForTurn}, long, ""},
		"not known":         {delayed{waitsFor: outcome.ForUnknown}, long, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ask := func(more string, status int, pattern string) (took time.Duration) {
					w, began := httptest.NewRecorder(), time.Now()
					c.node.ends = began.Add(c.lasts)
					chatapi.Handler{Node: c.node}.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/v1/chat/completions", strings.NewReader(request(hi, more))))
					notes := strings.Count(w.Body.String(), "has not ended yet")
					if w.Code != status || !regexp.MustCompile("(?s)"+pattern).Match(w.Body.Bytes()) || notes != min(len(c.told), 1) {
						t.Errorf("got %d %s, want %d %s", w.Code, w.Body, status, pattern)
					}
					return time.Since(began)
				}
				if c.told == "" {
					ask("", http.StatusOK, `"content":"Hello"`)
					ask(`,"stream":true`, http.StatusOK, `"content":"Hello".*DONE`)
					return
				}

				until := ".*to end by 20"
				if c.node.untimed {
					until = ""
				}
				if took := ask("", http.StatusGatewayTimeout, `still_running.*`+c.told+until+`.*GET /seats/desk/completions/`); took != 45*time.Second {
					t.Errorf("a plain client is told after %s", took)
				}
				ask(`,"stream":true`, http.StatusOK, c.told+`.*"content":"\\n\\n---\\n\\nHello".*DONE`)
			})
		})
	}
}

func TestAReplyIsGivenEvenIfNoNodeRunsTheSeatNow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := httptest.NewRecorder()
		node := delayed{waitsFor: outcome.ForNode, ends: time.Now().Add(time.Second)}
		chatapi.Handler{Node: node}.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/v1/chat/completions", strings.NewReader(request(hi, ""))))
		if !strings.Contains(w.Body.String(), `"content":"Hello"`) {
			t.Errorf("got %d %s", w.Code, w.Body)
		}
	})
}

// unread is a node whose client has stopped reading, and whose work does not end.
type unread struct{ delayed }

func (unread) Stream(http.ResponseWriter, *http.Request) (func(string) error, func()) {
	return func(string) error { return io.ErrClosedPipe }, func() {}
}

func (unread) Wait(ctx context.Context, _ intake.Ref, wait time.Duration, show func(preview.Event) error) (projections.Completion, bool, error) {
	show(preview.Event{Kind: preview.Text, Text: "Hel"})
	retry.Sleep(ctx, wait)
	return projections.Completion{}, false, ctx.Err()
}

func TestAStreamThatNobodyReadsEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, began := httptest.NewRequest(http.MethodPost, "/v1/chat/completions", strings.NewReader(request(hi, `,"stream":true`))), time.Now()
		chatapi.Handler{Node: unread{}}.ServeHTTP(httptest.NewRecorder(), r)
		if took := time.Since(began); took > 0 {
			t.Errorf("it ended after %s", took)
		}
	})
}

// uneven is a node whose work waited for a cap at first, and whose seat is unserved at every other look.
type uneven struct{ delayed }

func (u uneven) WaitOf(context.Context, intake.Ref) *outcome.Wait {
	if time.Until(u.ends)%(30*time.Second) == 0 {
		return outcome.Cause{For: outcome.ForNode}.Wait(false)
	}
	return outcome.Cause{For: outcome.ForTurn}.Wait(false)
}

func (u uneven) Wait(ctx context.Context, ref intake.Ref, wait time.Duration, show func(preview.Event) error) (projections.Completion, bool, error) {
	if show != nil {
		show(preview.Event{Kind: preview.Waiting, Text: preview.ForCap})
		show(preview.Event{Kind: preview.Reset})
	}
	return u.delayed.Wait(ctx, ref, wait, show)
}

func TestDelaysThatPassAreNotToldOf(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/v1/chat/completions", strings.NewReader(request(hi, `,"stream":true`)))
		chatapi.Handler{Node: uneven{delayed{ends: time.Now().Add(5 * time.Minute)}}}.ServeHTTP(w, r)
		if got := w.Body.String(); strings.Contains(got, "It waits") || !strings.Contains(got, "Hello") {
			t.Errorf("got %s", got)
		}
	})
}

func TestOnlyAStreamIsToldEarlyOfAWaitOfItsConversation(t *testing.T) {
	for more, notes := range map[string]int{"": 0, `,"stream":true`: 1} {
		synctest.Test(t, func(t *testing.T) {
			w := httptest.NewRecorder()
			node := delayed{waitsFor: outcome.ForCall, ends: time.Now().Add(5 * time.Minute)}
			chatapi.Handler{Node: node}.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/v1/chat/completions", strings.NewReader(request(hi, more))))

			if got := w.Body.String(); strings.Count(got, "an outside call") != notes || !strings.Contains(got, "Hello") {
				t.Errorf("got %d %s, want %d notes and the reply", w.Code, got, notes)
			}
		})
	}
}

// overloaded is a node whose looks take two seconds. The first ones find what kinds lists, and the others nothing.
type overloaded struct {
	delayed
	kinds []string
}

func (o *overloaded) WaitOf(ctx context.Context, _ intake.Ref) *outcome.Wait {
	retry.Sleep(ctx, 2*time.Second)
	c := outcome.Cause{For: outcome.ForUnknown}
	if len(o.kinds) > 0 {
		c.For, o.kinds = o.kinds[0], o.kinds[1:]
	}

	return c.Wait(false)
}

func TestSlowLooksNeitherHideADelayNorStretchTheWait(t *testing.T) {
	for want, kinds := range map[time.Duration][]string{
		62 * time.Second:  {outcome.ForPause, outcome.ForUnknown, outcome.ForPause, outcome.ForPause},
		572 * time.Second: nil,
	} {
		synctest.Test(t, func(t *testing.T) {
			w := httptest.NewRecorder()
			began := time.Now()
			node := &overloaded{delayed{ends: began.Add(time.Hour)}, kinds}
			chatapi.Handler{Node: node}.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/v1/chat/completions", strings.NewReader(request(hi, ""))))

			if took := time.Since(began); w.Code != http.StatusGatewayTimeout || took != want {
				t.Errorf("got %d after %s, want 504 after %s", w.Code, took, want)
			}
		})
	}
}
