package program_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/acp"
	"github.com/seat-tenure/tenure/internal/agent/runner/acp/acptest"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
)

func init() {
	behaviours["acp-inflated"] = func(player, []string) {
		(&acptest.Agent{}).Serve(context.Background(), os.Stdin, inflating{})
	}
	behaviours["cli-inflated"] = func(p player, args []string) {
		written["lines"] = strings.ReplaceAll(inflate(args[2]), "NUL", "\x00") + "\n"
		agentCLI(p, []string{args[0], args[1], "lines"})
	}
}

// inflate makes each line with the word HUGE too long for any runner.
func inflate(text string) string {
	if !strings.Contains(text, "HUGE") {
		return text
	}

	return strings.ReplaceAll(text, "HUGE", strings.Repeat("x", acp.MaxLine+100_000))
}

// inflating is a stdout that inflates its lines.
type inflating struct{}

func (inflating) Write(p []byte) (int, error) {
	_, err := os.Stdout.WriteString(inflate(string(p)))
	return len(p), err
}

func wantFinal(t *testing.T, err error) {
	t.Helper()
	if !errors.Is(err, runner.ErrTooLong) || errors.As(err, new(*runner.WaitError)) {
		t.Errorf("the turn would run again after %T %.300v", err, err)
	}
}

func TestTooLongFromAProgram(t *testing.T) {
	for _, program := range [][]string{{"line", fmt.Sprint(2 * runner.MaxLine)}, {"say", `{"type":"failed","too_long":true}`}} {
		e, _ := execOf(t, program...)
		_, err := e.Run(t.Context(), runnertest.Request(), &witness{t: t})
		wantFinal(t, err)
	}

	e, _ := execOf(t, "say", `{"type":"failed","why":"too long"}`)
	if _, err := e.Run(t.Context(), runnertest.Request(), &witness{t: t}); errors.Is(err, runner.ErrTooLong) {
		t.Errorf("an ordinary failure is final: %v", err)
	}
}

func wantRetry(t *testing.T, err error) {
	t.Helper()
	if err == nil || errors.Is(err, runner.ErrTooLong) {
		t.Errorf("the turn would not run again after %.300v", err)
	}
}

const (
	writesLong = `head -c 2000000 /dev/zero | tr '\0' x`
	ifHuge     = `case $turn in *'"id":"huge"'*) ` + writesLong + `; echo; exit; esac`
)

// Other mail keeps using the seat's program, so each retry finds one that has had a turn.
func TestTooLongFromAKeptProgram(t *testing.T) {
	for multiplex, runs := range map[bool]int{false: 2, true: 3} {
		k := keptRunner(t, loop, ifHuge, ":")
		k.Multiplex = multiplex
		req := runnertest.Request()
		req.Events[0].ID = "huge"

		for run := 1; run <= runs; run++ {
			pidOf(t, k, req.Seat)
			_, err := k.Run(t.Context(), req, &witness{t: t})
			if run < runs {
				wantRetry(t, err)
			} else {
				wantFinal(t, err)
			}
		}
	}
}

func TestALongLineOfTheLastTurnCostsNoAttempt(t *testing.T) {
	k := keptRunner(t, loop, `[ $n = 1 ] || `+writesLong, ":")
	pidOf(t, k, runnertest.Request().Seat)

	if _, err := k.Run(t.Context(), runnertest.Request(), &witness{t: t}); !errors.As(err, new(*runner.WaitError)) {
		t.Errorf("got %.300v", err)
	}
	pidOf(t, k, runnertest.Request().Seat)
}

func TestALongLineOfAnotherIsACrash(t *testing.T) {
	for _, line := range []string{
		`HUGE`, `{"run":"over","type":"done","reply":"HUGE"}`, `HUGE{RUN,"type":"done"}`, `{"log":"HUGE"}{RUN,"type":"done"}`,
		`log {RUN} HUGE`, "\x00{RUN}",
	} {
		only := holdTurn(t, multiplexRunner(t), "writer", "write "+line)
		only.release()
		<-only.over
		wantRetry(t, only.err)
	}
}

func TestTooLongFailsOnlyItsTurnOfAMultiplexedProgram(t *testing.T) {
	for _, line := range []string{`{RUN,"type":"done","reply":"HUGE"}`, `{"reply":"HUGE",RUN}`} {
		k := multiplexRunner(t)
		other := holdTurn(t, k, "writer", "other")
		<-other.begun

		guilty := holdTurn(t, k, "writer", "write "+line)
		guilty.release()
		<-guilty.over
		wantFinal(t, guilty.err)

		other.release()
		<-other.over
		if errors.Is(other.err, runner.ErrTooLong) || !errors.As(other.err, new(*runner.WaitError)) {
			t.Errorf("the other turn got %v", other.err)
		}
	}
}

func TestTooLongFromACodingAgent(t *testing.T) {
	const says = `{"type":"item.completed","item":{"type":"agent_message","text":"%s"}}` + "\n"
	for name, c := range map[string]struct{ kind, lines, reply string }{
		"a result":                 {"claude-code", `{"subtype":"success","result":"HUGE","type":"result"}`, ""},
		"the last message":         {"codex", fmt.Sprintf(says+says, "Let me look.", "HUGE"), ""},
		"an earlier message":       {"codex", fmt.Sprintf(says+says, "HUGE", "Found."), `{"text":"Found."}`},
		"NUL after the message":    {"codex", fmt.Sprintf(says, "Found.") + `NUL{"type":"agent_message"}`, `{"text":"Found."}`},
		"a tool after the message": {"codex", fmt.Sprintf(says, "Found.") + `{"output":"HUGE"}`, `{"text":"Found."}`},
	} {
		t.Run(name, func(t *testing.T) {
			scripted, req := acpAgent(t)
			e, _ := execOf(t, "cli-inflated", "{url}", "{token}", c.lines)
			agent := program.CLI{Exec: scripted.Exec, Kind: program.CLIKinds[c.kind], Gateway: scripted.Gateway}
			agent.Kind.Program = e.Program

			reply, err := agent.Run(t.Context(), req, &witness{t: t})
			if c.reply == "" {
				wantFinal(t, err)
			} else if err != nil || string(reply.JSON) != c.reply {
				t.Errorf("got %s, %v", reply.JSON, err)
			}
		})
	}
}

func TestTooLongFromAnACPAgent(t *testing.T) {
	const (
		final   = "final"
		retried = "retried"
		found   = `{"text":"Found."}`
		partial = `{"text":"A part of this answer is missing`
		tool    = `update {"sessionUpdate":"tool_call","toolCallId":"1","title":"ls","status":"completed"}`
		ends    = `end {"stopReason":"end_turn"}`
		again   = `update {"sessionUpdate":"agent_message_chunk","content":{"type":"text","text":"Found."},"_meta":{"reset":true}}`
		inner   = `raw {"jsonrpc":"2.0","method":"session/update","params":{"sessionId":"inner",` +
			`"update":{"sessionUpdate":"agent_message_chunk","content":{"type":"text","text":"HUGE"}}}}`
	)

	for name, c := range map[string]struct {
		steps []string
		want  string
	}{
		"the answer":                {[]string{"say HUGE"}, final},
		"the answer after a tool":   {[]string{"say Wait.", tool, "say HUGE", ends, "say HUGE"}, final},
		"an answer to the reminder": {[]string{tool, "say HUGE", ends, "say Found."}, found},
		"a part of it":              {[]string{"say Dear", "say HUGE"}, partial},
		"its beginning":             {[]string{"say Wait.", tool, "say HUGE", "say Bye."}, partial},
		"a message before a tool":   {[]string{"say HUGE", tool, "say Found."}, found},
		"and no answer":             {[]string{"say HUGE", tool}, retried},
		"a message that is reset":   {[]string{"say HUGE", again}, found},
		"a sub-agent's message":     {[]string{inner, "say Found."}, found},
		"a request":                 {[]string{`ask {"toolCallId":"1","title":"HUGE"}`}, retried},
		"the response":              {[]string{`end {"stopReason":"end_turn","x":"HUGE"}`}, retried},
		"an id at the end":          {[]string{`raw {"result":{"x":"HUGE"},"id":3,"jsonrpc":"2.0"}`, "say Found."}, retried},
		"a notification":            {[]string{`raw {"jsonrpc":"2.0","method":"_log","params":{"id":1,"x":"HUGE","y":{"id":2}}}`, "say Found."}, found},
		"a tool's output":           {[]string{`update {"sessionUpdate":"tool_call","rawOutput":"HUGE"}`, "say Found."}, found},
	} {
		t.Run(name, func(t *testing.T) {
			agent, req := acpAgent(t, c.steps...)
			e, _ := execOf(t, "acp-inflated")
			agent.Program = e.Program

			reply, err := agent.Run(t.Context(), req, &witness{t: t})
			switch {
			case c.want == final:
				wantFinal(t, err)
			case c.want == retried:
				wantRetry(t, err)
			case err != nil || !strings.HasPrefix(string(reply.JSON), c.want):
				t.Errorf("got %s, %v", reply.JSON, err)
			}
		})
	}
}

// A tool may well answer with less the next time.
func TestTooLongResultIsAnOrdinaryError(t *testing.T) {
	e, _ := execOf(t)
	e.Program = []string{"sh", "-c", `read -r turn; echo '{"type":"call","id":"1","tool":"chat"}'; read -r result
		echo "{\"type\":\"done\",\"reply\":$result}"`}

	reply, err := e.Run(t.Context(), runnertest.Request(), &witness{t: t, answer: func(context.Context, string, json.RawMessage) (json.RawMessage, error) {
		return json.Marshal(inflate("HUGE"))
	}})
	if err != nil || !strings.Contains(string(reply.JSON), `"ok":false`) || strings.Contains(string(reply.JSON), "too_long") {
		t.Errorf("got %s, %v", reply.JSON, err)
	}
}
