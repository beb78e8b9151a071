package frameworks_test

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/test/interop/trialsite"
)

var (
	program  = flag.String("tenure", "", "absolute path of the program")
	examples = flag.String("examples", "", "absolute path of a copy of examples/frameworks, with its packages and the agents of testdata")
)

const (
	limit      = 2 * time.Minute // of each wait
	adminToken = "the-trials-token-of-ada"
)

// The agent starts through a shell, which adds its variables to a file in the role's dir.
const companyFile = `company: {name: Acme}
providers: {main: {api: %s, url: %q, key: model-key}}
servers: {bank: {url: %q}}
roles:
  - handle: clerk
    servers: [bank]
    dir: %q
    env: {MODEL: scripted, STREAM: %q, LANGSMITH_TRACING: "false", OTEL_SDK_DISABLED: "true", PYDANTIC_AI_NO_BANNER: "1"}
    runner:
      exec: [sh, -c, 'env >>variables; exec "$0" "$1"', %q, %q]
      model_provider: main
      %s
`

type agent struct {
	name, file      string
	api             llm.API
	streams, isKept bool
}

var agents = []agent{
	{name: "langgraph", file: "langgraph_agent.py", api: llm.ChatCompletions, streams: true, isKept: true},
	{name: "ai-sdk", file: "ai_sdk_agent.mts", api: llm.ChatCompletions, streams: true, isKept: true},
	{name: "ai-sdk-anthropic", file: "anthropic_agent.mts", api: llm.Anthropic},
	{name: "pydantic-ai", file: "pydantic_agent.py", api: llm.Anthropic},
	{name: "pydantic-ai-streamed", file: "pydantic_agent.py", api: llm.Anthropic, streams: true, isKept: true},
	{name: "openai-agents", file: "openai_agent.py", api: llm.Responses, isKept: true},
	{name: "openai-agents-streamed", file: "openai_agent.py", api: llm.Responses, streams: true},
}

func (a agent) company(m *mocks, dir string) string {
	var stream, keepAlive string
	if a.streams {
		stream = "1"
	}
	if a.isKept {
		keepAlive = "keep_alive: 5m"
	}
	interpreter := "node"
	if filepath.Ext(a.file) == ".py" {
		interpreter = filepath.Join(*examples, ".venv/bin/python")
	}

	return fmt.Sprintf(companyFile, a.api, m.modelURL, m.bankURL, dir, stream, interpreter, filepath.Join(*examples, a.file), keepAlive)
}

// A trial is one agent on three nodes of its own.
type trial struct {
	trialsite.Site
	agent agent
	mocks *mocks
	entry *trialsite.Node // takes the commands; it is never killed
}

// TestAgentsGoOnWhereTheyStopped kills each agent's node during its sixth request. Another node must finish the work,
// with only that request repeated, and no payment.
func TestAgentsGoOnWhereTheyStopped(t *testing.T) {
	if *program == "" {
		t.Skip("this takes minutes: run `make interop ONLY=frameworks`")
	}
	for _, a := range agents {
		t.Run(a.name, func(t *testing.T) {
			tr := &trial{agent: a, mocks: startMocks(t, a.api)}
			tr.Site = trialsite.New(t, *program, limit, "PATH="+os.Getenv("PATH"))
			holder := tr.startFleet()

			// A program that is kept thus gets the task as its second turn.
			tr.send("greeting", greeting)
			tr.awaitReply("greeting", greeting, greeting)

			tr.send("task", task)
			poll.Until(t, limit, trialsite.Pause, "the sixth request is under way", tr.mocks.hasStalled)
			holder.Kill()
			tr.awaitReply("task", task, lastWords)

			tr.checkRequests()
			tr.checkPayments()
			tr.checkVariables()
			tr.checkRecord()
			tr.checkUsage()
		})
	}
}

// startFleet returns the node that holds the seat.
func (tr *trial) startFleet() *trialsite.Node {
	tr.Write("company.yaml", tr.agent.company(tr.mocks, tr.Path("desk")))
	tr.Write("desk/variables", "")
	tr.Write("ada.token", adminToken)
	tr.Write("tokens", "ada:"+adminToken+" admin\n")
	tr.Write("secrets/model-key", providerKey)

	nodes := tr.StartFleet(trialsite.NodeOptions{AdminToken: adminToken, Settings: "secrets: {dir: secrets}\n"})
	holder := tr.Holder(nodes)
	tr.entry = nodes[(slices.Index(nodes, holder)+1)%len(nodes)]

	tr.T.Cleanup(func() {
		if tr.T.Failed() {
			tr.T.Logf("the model refused %q", tr.mocks.model.Refusals())
		}
	})

	return holder
}

// tenure runs a command as the operator.
func (tr *trial) tenure(args ...string) (string, error) {
	cmd := tr.Command(*program, append([]string{"--addr", tr.entry.Addr}, args...)...)
	cmd.Env = append(cmd.Env, "TENURE_TOKEN_FILE=ada.token")
	return launcher.Output(cmd)
}

func (tr *trial) send(id, text string) {
	tr.Until("the "+id+" is sent", func() error {
		_, err := tr.tenure("send", "clerk", "--id", id, "--text", text)
		return err
	})
}

// awaitReply sends the mail again, which only waits for it. It follows no job, so a call that is held for approval as
// a possible repeat fails the trial.
func (tr *trial) awaitReply(id, text, want string) {
	var out string
	tr.Until("the "+id+" is answered", func() (err error) {
		out, err = tr.tenure("send", "clerk", "--id", id, "--text", text, "--wait", "--timeout", "20s", "-o", "json")
		if err != nil {
			logs, _ := tr.tenure("seat", "logs", "clerk") // they only explain the failure
			return fmt.Errorf("%w\n%s", err, logs)
		}

		return nil
	})
	if !strings.Contains(out, fmt.Sprintf(`"reply": %q`, want)) {
		tr.T.Errorf("the %s ended with %s, want the reply %q", id, out, want)
	}
}

// wantRequests counts the greeting, the task's seven, and the one that is repeated.
const wantRequests = 1 + answersBeforeKill + 2 + 1

func (tr *trial) checkRequests() {
	requests := tr.mocks.model.Requests()
	if len(requests) != wantRequests || len(tr.mocks.model.Refusals()) > 0 {
		tr.T.Errorf("the model got %d requests, want %d and no refusal", len(requests), wantRequests)
		for i, r := range requests {
			tr.T.Logf("request %d has %d messages, and begins with %s", i+1, len(r.Messages), r.Messages[0].Content)
		}

		return
	}

	cutOff := requests[1+answersBeforeKill]
	repeat := requests[2+answersBeforeKill]
	if cutOff.System != repeat.System || !reflect.DeepEqual(throughLastAnswer(cutOff), throughLastAnswer(repeat)) {
		tr.T.Errorf("the first request after the kill is\n%v\nwant the one that was cut off:\n%v", repeat.Body, cutOff.Body)
	}
	if streamed := repeat.Body["stream"] == true; streamed != tr.agent.streams {
		tr.T.Errorf("the request was streamed: %t, want %t", streamed, tr.agent.streams)
	}
}

// throughLastAnswer leaves out the results of the last calls. A request does not wait for their steps to be stored, so
// the kill may lose them. The agent then reads anew, and gets a payment's result with a note.
func throughLastAnswer(r modeltest.Request) []llm.ChatMessage {
	messages := r.Messages
	for messages[len(messages)-1].Role == llm.Tool {
		messages = messages[:len(messages)-1]
	}

	return messages
}

func (tr *trial) checkPayments() {
	const want = 2 * (answersBeforeKill + 1)
	ordered, paid := tr.mocks.memos()
	if !slices.Equal(paid, ordered) || len(paid) != want {
		tr.T.Errorf("the bank has paid %q, want each of these %d once: %q", paid, want, ordered)
	}
}

// checkVariables checks that each of the agent's processes had a token, and none the provider's key.
func (tr *trial) checkVariables() {
	variables, err := os.ReadFile(tr.Path("desk/variables"))
	tr.Check(err)
	if strings.Contains(string(variables), providerKey) {
		tr.T.Errorf("the agent had the provider's key:\n%s", variables)
	}

	want := 3 // for the greeting, and for both attempts at the task
	if tr.agent.isKept {
		want = 2
	}
	if got := strings.Count(string(variables), "_API_KEY="); got != want {
		tr.T.Errorf("%d processes got a token, want %d:\n%s", got, want, variables)
	}
}

func (tr *trial) checkRecord() {
	var record string
	tr.Until("the record has the reply", func() (err error) {
		record, err = tr.tenure("turn", "show", "clerk", "task")
		if err != nil {
			return err
		}
		if !strings.Contains(record, lastWords) {
			return errors.New(record)
		}

		return nil
	})
	if strings.Contains(record, "diverged") || strings.Contains(record, providerKey) {
		tr.T.Errorf("the record says diverged, or has the provider's key:\n%s", record)
	}

	_, err := tr.tenure("audit")
	tr.Check(err)
}

// checkUsage checks that each whole answer is charged, and no replayed one. The answer that was cut off may be too.
func (tr *trial) checkUsage() {
	each := int(modeltest.Usage.Input + modeltest.Usage.Output)
	tr.Until("the answers are charged once", func() error {
		out, err := tr.tenure("usage", "clerk", "-o", "json")
		if err != nil {
			return err
		}

		var got struct{ Usage []struct{ Tokens int } }
		tr.Check(json.Unmarshal([]byte(out), &got))
		if len(got.Usage) == 0 || got.Usage[0].Tokens < (wantRequests-1)*each || got.Usage[0].Tokens > wantRequests*each {
			return fmt.Errorf("want %d tokens for each of %d answers: %s", each, wantRequests-1, out)
		}

		return nil
	})
}
