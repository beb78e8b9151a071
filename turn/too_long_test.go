package turn_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/acp"
	"github.com/seat-tenure/tenure/internal/agent/acp/acptest"
	"github.com/seat-tenure/tenure/turn"
)

func init() {
	behaviours["acp-inflated"] = func(program, []string) {
		(&acptest.Agent{}).Serve(context.Background(), os.Stdin, inflating{})
	}
	behaviours["cli-inflated"] = func(p program, args []string) {
		written["lines"] = inflate(args[2]) + "\n"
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
	if !errors.Is(err, turn.ErrTooLong) || errors.As(err, new(*turn.WaitError)) {
		t.Errorf("the turn would run again after %T %.300v", err, err)
	}
}

func TestTooLongFromAProgram(t *testing.T) {
	for _, program := range [][]string{{"line", fmt.Sprint(2 * turn.MaxLine)}, {"say", `{"type":"failed","too_long":true}`}} {
		e, _ := runner(t, program...)
		_, err := e.Run(t.Context(), request(), &witness{t: t})
		wantFinal(t, err)
	}

	e, _ := runner(t, "say", `{"type":"failed","why":"too long"}`)
	if _, err := e.Run(t.Context(), request(), &witness{t: t}); errors.Is(err, turn.ErrTooLong) {
		t.Errorf("an ordinary failure is final: %v", err)
	}
}

func TestTooLongFromAKeptProgram(t *testing.T) {
	for _, multiplex := range []bool{false, true} {
		k := keptRunner(t, loop, `[ $n = 1 ] || { head -c 2000000 /dev/zero | tr '\0' x; echo; exit; }`, ":")
		k.Multiplex = multiplex
		pidOf(t, k, "writer")

		_, err := k.Run(t.Context(), request(), &witness{t: t})
		wantFinal(t, err)
	}
}

func TestTooLongFailsOnlyItsTurnOfAMultiplexedProgram(t *testing.T) {
	for _, line := range []string{`{RUN,"type":"done","reply":"HUGE"}`, `{"reply":"HUGE","x":{RUN}}`} {
		k := multiplexRunner(t)
		other := holdTurn(t, k, "writer", "other")
		<-other.begun

		guilty := holdTurn(t, k, "writer", "write "+line)
		guilty.release()
		<-guilty.over
		wantFinal(t, guilty.err)

		other.release()
		<-other.over
		if errors.Is(other.err, turn.ErrTooLong) || !errors.As(other.err, new(*turn.WaitError)) {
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
		"a tool after the message": {"codex", fmt.Sprintf(says, "Found.") + `{"output":"HUGE"}`, `{"text":"Found."}`},
	} {
		t.Run(name, func(t *testing.T) {
			scripted, req := acpAgent(t)
			e, _ := runner(t, "cli-inflated", "{url}", "{token}", c.lines)
			agent := turn.CLI{Exec: scripted.Exec, Kind: turn.CLIKinds[c.kind], Gateway: scripted.Gateway}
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
	for name, c := range map[string]struct {
		steps []string
		reply string
	}{
		"the answer":      {[]string{"say HUGE"}, ""},
		"a part of it":    {[]string{"say Dear", "say HUGE"}, `{"text":"A part of this answer is missing`},
		"a request":       {[]string{`ask {"toolCallId":"1","title":"HUGE"}`}, ""},
		"the response":    {[]string{`end {"stopReason":"end_turn","x":"HUGE"}`}, ""},
		"a tool's output": {[]string{`update {"sessionUpdate":"tool_call","rawOutput":"HUGE"}`, "say Found."}, `{"text":"Found."}`},
	} {
		t.Run(name, func(t *testing.T) {
			agent, req := acpAgent(t, c.steps...)
			e, _ := runner(t, "acp-inflated")
			agent.Program = e.Program

			reply, err := agent.Run(t.Context(), req, &witness{t: t})
			if c.reply == "" {
				wantFinal(t, err)
			} else if err != nil || !strings.HasPrefix(string(reply.JSON), c.reply) {
				t.Errorf("got %s, %v", reply.JSON, err)
			}
		})
	}
}

// A tool may well answer with less the next time.
func TestTooLongResultIsAnOrdinaryError(t *testing.T) {
	e, _ := runner(t)
	e.Program = []string{"sh", "-c", `read -r turn; echo '{"type":"call","id":"1","tool":"chat"}'; read -r result
		echo "{\"type\":\"done\",\"reply\":$result}"`}

	reply, err := e.Run(t.Context(), request(), &witness{t: t, answer: func(context.Context, string, json.RawMessage) (json.RawMessage, error) {
		return json.Marshal(inflate("HUGE"))
	}})
	if got := string(reply.JSON); err != nil || !strings.Contains(got, `"ok":false`) || strings.Contains(got, "too_long") {
		t.Errorf("got %s, %v", reply.JSON, err)
	}
}
