package program_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/mail/journal"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// tellsItsModel has the test ask the model in its place, during a call. The node would hide the token as it is spelled.
const tellsItsModel = `while read -r turn; do
	printf '{"type":"call","id":"1","tool":"ask","args":{"URL":"%s","Token":"%s"}}\n' "$OPENAI_BASE_URL" "$(echo "$OPENAI_API_KEY" | tr A-Z a-z)"
	read -r result; echo '{"type":"done"}'
done`

// A modelUser is the calls of such a program. Its model repeats each question in its reasoning.
type modelUser struct {
	runnertest.Calls
	URL, Token string

	t      *testing.T
	during func()
	fence  error
	paid   int
	thinks func() // if not nil, the model calls it before it answers
}

func (u *modelUser) runner() *program.KeptExec {
	l, err := new(net.ListenConfig).Listen(u.t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		u.t.Fatal(err)
	}
	g := gateway.New(l)
	var serving sync.WaitGroup
	serving.Go(func() { _ = g.Serve(u.t.Context()) })
	u.t.Cleanup(serving.Wait)

	k := keptRunner(u.t, tellsItsModel)
	k.Env = func(context.Context) (program.Env, error) {
		return program.Env{Model: &modelproxy.Config{API: "openai-chat", URL: "http://model.invalid/chat/completions"}}, nil
	}
	k.Model = program.Model{Gateway: g, Transport: runnertest.Endpoint(func(r *http.Request) (*http.Response, error) {
		u.paid++
		if u.thinks != nil {
			u.thinks()
		}
		asked, _ := io.ReadAll(r.Body)
		return runnertest.Response(200, fmt.Sprintf(`{"choices":[{"message":{"content":"yes","reasoning_content":%q}}]}`, asked)), nil
	})}

	return k
}

func (u *modelUser) Call(_ context.Context, _, _ string, args json.RawMessage) (json.RawMessage, error) {
	err := json.Unmarshal(args, u)
	u.Token = strings.ToUpper(u.Token)
	u.during()

	return nil, err
}

func (u *modelUser) FenceOfTenure() error { return u.fence }

func (u *modelUser) post(path, token, text string) (status int, body []byte) {
	r, _ := http.NewRequestWithContext(u.t.Context(), http.MethodPost, u.URL+path, strings.NewReader(`{"stop":"`+text+`"}`))
	r.Header.Set("Authorization", "Bearer "+token)
	r.Close = true
	got, err := new(http.Transport).RoundTrip(r)
	if err != nil {
		return 0, []byte(err.Error())
	}
	defer got.Body.Close()

	body, _ = io.ReadAll(got.Body)

	return got.StatusCode, body
}

func (u *modelUser) ask(token, text string, want int) {
	u.t.Helper()
	if status, body := u.post("/chat/completions", token, text); status != want {
		u.t.Errorf("%s: got %d %s, want %d", text, status, body, want)
	}
}

func TestAProgramAsksItsModelOnlyDuringATurnOfItsTenure(t *testing.T) {
	u := &modelUser{t: t}
	k := u.runner()
	for _, during := range []func(){
		func() { u.ask(u.Token, "the first turn", 200); u.ask("other", "another token", 401) },
		func() { u.ask(u.Token, "the second turn", 200) },
		func() { u.fence = runner.ErrFenced; u.ask(u.Token, "after the fence", 402) },
	} {
		u.during = during
		if _, err := k.Run(t.Context(), runnertest.Request(), u); err != nil {
			t.Fatal(err)
		}
		u.ask(u.Token, "between turns", 401)
	}

	if u.paid != 2 {
		t.Errorf("the provider has had %d requests", u.paid)
	}
}

// keptSteps is a steps.Shell.
type keptSteps []events.TurnStep

func (k *keptSteps) TurnWrite(e events.Event) (events.Write, error) {
	*k = append(*k, e.(events.TurnRecorded).Steps...)
	return events.Write{}, nil
}

func (*keptSteps) AppendTurns(context.Context, []events.Write) error { return nil }

func TestAnAnswerWithASecretIsNotKept(t *testing.T) {
	const password = "a-password-of-the-node"
	var kept keptSteps
	writer := steps.NewWriter(&kept, slog.New(slog.DiscardHandler))
	writer.Hider = func() func(string) string { return secret.Hide(password) }
	writing, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = writer.Run(writing) })

	recorder := writer.Begin("writer", events.TurnAttempt{}, nil)
	req := runnertest.Request()
	req.Journal = journal.New(nil, recorder)
	u := &modelUser{t: t}
	u.during = func() { u.ask(u.Token, password, 200); u.ask(u.Token, "harmless", 200) }
	_, err := u.runner().Run(steps.With(t.Context(), recorder), req, u)
	stop()
	running.Wait()

	if err != nil || len(kept) != 2 {
		t.Fatalf("%v: the record has %+v", err, kept)
	}
	usable := journal.Fold([]steps.Attempt{{Steps: kept}}, "")
	if kept[0].Body != nil || usable[kept[1].Digest].Body == nil || len(usable) != 1 {
		t.Errorf("the record has %+v", kept)
	}
}

func TestAnAnswerThatComesAfterTheProgramHasDiedIsKept(t *testing.T) {
	var kept []events.TurnStep
	recorder := steps.Collect(func(s events.TurnStep) { kept = append(kept, s) })
	req := runnertest.Request()
	req.Journal = journal.New(nil, recorder)

	u := &modelUser{t: t}
	asked := make(chan struct{})
	u.thinks = func() { // until the turn's token has ended
		close(asked)
		for status := http.StatusForbidden; status == http.StatusForbidden; {
			status, _ = u.post("/embeddings", u.Token, "")
		}
	}
	var asking sync.WaitGroup
	u.during = func() {
		asking.Go(func() { u.ask(u.Token, "slow", 200) })
		<-asked
	}
	k := u.runner()
	k.Program[2] = strings.Replace(tellsItsModel, `echo '{"type":"done"}'`, "kill -9 $$", 1)

	_, err := k.Run(steps.With(t.Context(), recorder), req, u)
	asking.Wait()
	if err == nil || len(kept) != 1 || kept[0].Body == nil || req.Journal.Suspects() != "" {
		t.Errorf("%v: the record has %+v, and the next attempt will lack %q", err, kept, req.Journal.Suspects())
	}
}

func TestAClientOfTheOtherProtocolIsToldSo(t *testing.T) {
	u := &modelUser{t: t}
	u.during = func() {
		if status, body := u.post("/messages", u.Token, ""); status != 403 || !strings.Contains(string(body), "openai-chat, and this request anthropic") {
			t.Errorf("got %d %s", status, body)
		}
	}
	k := u.runner()
	k.Program[2] = strings.Replace(tellsItsModel, `echo '{"type":"done"}'`, "echo Set ANTHROPIC_API_KEY >&2; exit 1", 1)

	if _, err := k.Run(t.Context(), runnertest.Request(), u); !strings.Contains(fmt.Sprint(err), "has the protocol openai-chat") {
		t.Errorf("got %v", err)
	}
}
