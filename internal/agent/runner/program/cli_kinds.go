package program

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/runner/session"
)

// CLIKinds are the agents that a company document can name.
var CLIKinds = map[string]CLIKind{
	"claude-code": {
		Program: []string{
			"claude", "-p", "--mcp-config", "{config}", "--strict-mcp-config", "--permission-mode", "dontAsk", "--allowedTools=mcp__seat",
			"--output-format", "stream-json", "--include-partial-messages", "--verbose",
		},
		Env: []string{
			"ENABLE_TOOL_SEARCH=false", // the model is shown all tools
			"CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC=1", "CLAUDE_CODE_DISABLE_AUTO_MEMORY=1",
		},
		Config: claudeConfig, Says: claudeSays, answerMark: `"type":"result"`,
		event: claudeEvent, interruptible: true, dollarFlag: "--max-budget-usd", dirFlag: "--add-dir",
		defaults: []string{
			"CLAUDE_CODE_DISABLE_FILE_MENTIONS=1",
			"CLAUDE_CODE_MAX_MCP_DESCRIPTION_LENGTH=65536", // the instructions of all servers are one text, which it would cut at 4,096
		},
		forSeat: claudeForSeat, layout: session.Claude, inSession: claudeInSession,
	},
	"codex": {
		Program: []string{
			"codex", "exec", "--json", "--skip-git-repo-check", "--ignore-user-config",
			"-c", "mcp_servers.seat.url={url}", "-c", "mcp_servers.seat.bearer_token_env_var=SEAT_MCP_TOKEN", "-c", "mcp_servers.seat.required=true",
			"-c", "mcp_servers.seat.tool_timeout_sec=900", "-c", `mcp_servers.seat.default_tools_approval_mode="approve"`,
			"-c", `shell_environment_policy.exclude=["SEAT_*"]`, "-c", "analytics.enabled=false", "--disable", "plugins",
			"-c", `mcp_servers.seat.omit_tools_from=["deferred","code_mode"]`, // else only its JavaScript reaches them, which rounds numbers
			"-c", "agents.enabled=false", // it does not report what sub-agents use
			"-c", "tools.experimental_request_user_input.enabled=false", // nobody would get the question
			"-c", "features.unbounded_connection_retries=false", // unlike --disable, this yields to the role's --enable
		},
		Env:  []string{"SEAT_MCP_TOKEN={token}", "RUST_BACKTRACE=0"}, // its errors come first, and matter
		Says: codexSays, answerMark: `"type":"agent_message"`, event: codexEvent, forSeat: codexForSeat, layout: session.Codex, inSession: codexInSession,
	},
}

// OtherCLI is an agent that a company document describes. What it writes to stdout is its answer, unless it
// submits one. In config, {url} and {token} are where it finds its tools.
func OtherCLI(program []string, env map[string]string, config string) CLIKind {
	k := CLIKind{Program: program, Plain: true, layout: session.Folder, Says: func(line []byte) (text, failed string) { return string(line), "" }}
	for _, name := range slices.Sorted(maps.Keys(env)) {
		k.Env = append(k.Env, name+"="+env[name])
	}
	if config != "" {
		k.Config = func(url, token string) []byte {
			return []byte(strings.NewReplacer("{url}", url, "{token}", token).Replace(config))
		}
	}
	return k
}

// With returns the same kind, run with further arguments.
func (k CLIKind) With(args []string) CLIKind {
	k.Program = append(k.Program[:len(k.Program):len(k.Program)], args...)
	return k
}

func claudeConfig(url, token string) []byte {
	type server struct {
		Type    string            `json:"type"`
		URL     string            `json:"url"`
		Headers map[string]string `json:"headers"`
		Timeout int               `json:"timeout"` // ms; without it a call is cut after a minute
	}
	config, _ := json.Marshal(map[string]map[string]server{"mcpServers": { // strings and numbers always encode
		"seat": {"http", url, map[string]string{"Authorization": "Bearer " + token}, 900_000},
	}})
	return config
}

func claudeSays(line []byte) (text, failed string) {
	var said struct {
		Type    string `json:"type"`
		Result  string `json:"result"`
		IsError bool   `json:"is_error"`
		Subtype string `json:"subtype"`
		Errors  []any  `json:"errors"`
	}
	if json.Unmarshal(line, &said) != nil || said.Type != "result" {
		return "", ""
	}
	if said.IsError || said.Subtype != "success" {
		failed = cmp.Or(said.Result, said.Subtype, "it reports an error and does not say which")
		for _, e := range said.Errors {
			failed += fmt.Sprint(": ", e)
		}
		return "", failed
	}
	return said.Result, ""
}

func codexSays(line []byte) (text, failed string) {
	var said struct {
		Type string `json:"type"`
		Item struct {
			Type string `json:"type"`
			Text string `json:"text"`
		} `json:"item"`
		Error struct {
			Message string `json:"message"`
		} `json:"error"`
	}
	if json.Unmarshal(line, &said) != nil {
		return "", ""
	}
	switch {
	case said.Type == "item.completed" && said.Item.Type == "agent_message":
		return said.Item.Text, ""
	case said.Type == "turn.failed" && strings.Contains(said.Error.Message, "status 401"):
		return "", said.Error.Message + "; unless it is logged in, Codex takes OpenAI's key from CODEX_API_KEY, not from OPENAI_API_KEY"
	case said.Type == "turn.failed":
		return "", cmp.Or(said.Error.Message, "it reports an error and does not say which")
	}
	return "", ""
}
