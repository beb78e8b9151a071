package program

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// agentEvent is what one line of an agent's output says about usage and limits.
type agentEvent struct {
	session     string
	message     string         // id of the model's answer; several lines may have the same
	provisional budget.Report  // of that answer
	totals      *budget.Report // of the session
	worked      bool           // the model has answered
	tools       []string       // that the agent is about to use
	denied      []string       // tools that it was not permitted to use
	limited     bool           // a rate or usage limit is reached
	unpaid      bool           // the account is out of credit; the result that follows does not say so
	unreported  bool           // it has started work whose usage it does not report
	resets      time.Time      // when, if the line says so
	text        string         // that the agent itself says
	finished    bool           // its last message ended the turn
	words       *agentWords    // for previews
	uses        []ownUse       // of its own tools
	outOfMoney  bool           // it stopped at its own dollar limit
}

// actsOutside reports whether an agent's own tool, by the name in its output, may have effects that its folder does not
// show: a shell, or a tool of an MCP server that is not the seat's.
func actsOutside(name string) bool {
	ofServer := strings.HasPrefix(name, "mcp__") && !strings.HasPrefix(name, "mcp__seat__")
	return ofServer || slices.Contains([]string{"Bash", "PowerShell", "Monitor", "command_execution"}, name)
}

// claudeLine is a line of Claude Code's output.
type claudeLine struct {
	Type, Subtype, Result string
	Error                 any
	Event                 json.RawMessage
	Session               string `json:"session_id"`
	Parent                string `json:"parent_tool_use_id"` // set on delegated work
	StopReason            string `json:"stop_reason"`
	Message               struct {
		ID      string
		Model   string
		Content []claudeBlock
		Usage   struct {
			Input   int64 `json:"input_tokens"`
			Read    int64 `json:"cache_read_input_tokens"`
			Written int64 `json:"cache_creation_input_tokens"`
			Output  int64 `json:"output_tokens"`
		}
	}
	ModelUsage map[string]struct{ InputTokens, CacheReadInputTokens, CacheCreationInputTokens, OutputTokens int64 }
	Cost       float64 `json:"total_cost_usd"`
	Denials    []struct {
		Tool string `json:"tool_name"`
	} `json:"permission_denials"`
	Status      int `json:"api_error_status"`
	RetryStatus int `json:"error_status"` // while it retries by itself
	Limit       struct {
		Status   string
		ResetsAt int64
	} `json:"rate_limit_info"`
}

func claudeEvent(line []byte) (e agentEvent) {
	var l claudeLine
	if json.Unmarshal(line, &l) != nil {
		return e
	}
	e.session, e.limited = l.Session, l.Status == http.StatusTooManyRequests || l.RetryStatus == http.StatusTooManyRequests
	e.unpaid = l.Error == "billing_error" || l.Status == http.StatusPaymentRequired
	switch l.Type {
	case "assistant":
		u := l.Message.Usage
		e.message, e.provisional = l.Message.ID, budget.Report{Input: u.Input + u.Read + u.Written, Cached: u.Read, Written: u.Written, Output: u.Output}
		e.worked = e.provisional.Input > 0 // it also writes its errors as messages, without usage
		for _, block := range l.Message.Content {
			if block.Type == "tool_use" {
				e.tools = append(e.tools, block.Name)
			} else if l.Parent == "" {
				e.text += block.Text
			}
		}
		if e.uses = claudeUses(l.Message.Content); l.Parent == "" && l.Error == nil && l.Message.Model != "<synthetic>" {
			e.words = &agentWords{text: e.text, whole: true}
		}
	case "user":
		e.uses = claudeUses(l.Message.Content)
	case "stream_event":
		if l.Parent == "" {
			e.words = claudePiece(l.Event)
		}
	case "result":
		e.finished = l.StopReason == "end_turn"
		e.limited = e.limited || l.Status == http.StatusBadRequest && strings.Contains(l.Result, "usage limit") // a workspace's spend limit
		e.totals, e.outOfMoney = &budget.Report{USD: l.Cost, Priced: l.Cost > 0}, l.Subtype == "error_max_budget_usd"
		for _, u := range l.ModelUsage { // unlike usage, this includes delegated work
			e.totals.Input += u.InputTokens + u.CacheReadInputTokens + u.CacheCreationInputTokens
			e.totals.Cached += u.CacheReadInputTokens
			e.totals.Written += u.CacheCreationInputTokens
			e.totals.Output += u.OutputTokens
		}
		for _, d := range l.Denials {
			e.denied = append(e.denied, runner.Clip(d.Tool, runner.MaxToolName))
		}
	case "rate_limit_event":
		if l.Limit.Status == "rejected" {
			e.resets = time.Unix(l.Limit.ResetsAt, 0)
		}
	}
	return e
}

// Codex reports a limit in prose alone.
var (
	codexLimit = lazy.Regexp(`(?i)(usage|rate)[ _]limit|status:? (402|429)|quota exceeded|out of credits`)
	codexReset = lazy.Regexp(`(?i)try again at (?:(\w{3} \d+)\w*(, \d{4}) )?(\d+:\d\d [AP]M)`)
)

func codexEvent(line []byte) (e agentEvent) {
	var l struct {
		Type   string
		Thread string `json:"thread_id"`
		Item   struct{ Type string }
		Error  struct{ Message string }
		Usage  struct {
			Input   int64 `json:"input_tokens"`
			Cached  int64 `json:"cached_input_tokens"`
			Written int64 `json:"cache_write_input_tokens"`
			Output  int64 `json:"output_tokens"` // includes reasoning
		}
	}
	if json.Unmarshal(line, &l) != nil {
		return e
	}
	if strings.HasPrefix(l.Type, "item.") {
		e.words, e.uses = codexItem(line, l.Type == "item.completed")
	}
	switch e.session = l.Thread; {
	case l.Type == "turn.completed":
		e.worked, e.totals = true, &budget.Report{Input: l.Usage.Input, Cached: l.Usage.Cached, Written: l.Usage.Written, Output: l.Usage.Output}
	case l.Type == "turn.failed":
		e.limited, e.resets = codexLimit.MatchString(l.Error.Message), codexResets(l.Error.Message, time.Now())
	case strings.HasPrefix(l.Type, "item.") && !slices.Contains([]string{"agent_message", "reasoning", "error"}, l.Item.Type):
		e.tools, e.unreported = []string{l.Item.Type}, l.Item.Type == "collab_tool_call"
	}
	return e
}

// codexResets reads "Try again at Dec 28th, 2026 3:40 AM", which is local time and has no date if that is today.
func codexResets(message string, now time.Time) time.Time {
	const day = "Jan 2, 2006"
	m := codexReset.FindStringSubmatch(message)
	if m == nil {
		return time.Time{}
	}
	if m[1] == "" {
		m[1] = now.Format(day)
	}
	t, err := time.ParseInLocation(day+" 3:04 PM", m[1]+m[2]+" "+m[3], now.Location())
	if err != nil {
		return time.Time{}
	}
	return t.Add(time.Minute) // the seconds are cut off
}
