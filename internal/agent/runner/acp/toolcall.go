package acp

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	sdk "github.com/coder/acp-go-sdk"

	"github.com/seat-tenure/tenure/internal/config/runners"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// serverName is what agents call the MCP server that has the seat's tools.
const serverName = "seat"

// maxDetail is how much is kept of a call's input, and of its output, in bytes.
const maxDetail = 32 << 10

// Use is one use of a tool of the agent's own.
type Use struct {
	Tool         string          // its name if the agent gives one, else its kind
	Args         json.RawMessage // as the agent reports them, else its title for the call
	Result       string
	Error        string // "" if it succeeded
	Began, Ended time.Time
	Acts         bool // see toolCall.acts
	Denied       bool // the agent asked for permission, and got none
}

// toolCall is what an agent has said of one call.
type toolCall struct {
	number              int
	began               time.Time
	name, title, output string
	kind                sdk.ToolKind
	input               json.RawMessage

	ofSeat                    bool // it calls one of the seat's tools
	announced, running, ended bool
}

func (t *toolCall) merge(u sdk.ToolCallUpdate) {
	name, _ := u.Name.Value()
	title, _ := u.Title.Value()
	kind, _ := u.Kind.Value()
	input, _ := u.RawInput.Value()
	t.name, t.title, t.kind = cmp.Or(clip(name), t.name), cmp.Or(clip(title), t.title), cmp.Or(kind, t.kind)
	if len(input) > len("null") && len(input) <= maxDetail {
		t.input = input
	}
	t.output = cmp.Or(clip(outputOf(u)), t.output)
	if server, named := serverOf(u); named {
		t.ofSeat = server == serverName
	}
}

func outputOf(u sdk.ToolCallUpdate) string {
	var parts []string
	content, _ := u.Content.Value()
	for _, c := range content {
		if c.Content != nil && c.Content.Content.Text != nil {
			parts = append(parts, c.Content.Content.Text.Text)
		} else if c.Diff != nil {
			parts = append(parts, "changes "+c.Diff.Path)
		}
	}
	raw, _ := u.RawOutput.Value()
	var text string
	if raw != nil && json.Unmarshal(raw, &text) != nil {
		text = string(raw)
	}
	return cmp.Or(strings.Join(parts, "\n"), text)
}

// serverOf returns the MCP server of a call, "" for none, if the agent says so in a field that its model cannot write.
// The protocol has no such field, so each agent has its own.
func serverOf(u sdk.ToolCallUpdate) (server string, named bool) {
	meta, _ := u.Meta.Value()
	var gemini struct {
		MCP struct {
			Server string `json:"server_name"`
		}
	}
	if meta.Get("gemini-cli", &gemini) == nil && gemini.MCP.Server != "" {
		return gemini.MCP.Server, true
	}
	var isMCP bool
	var codex struct{ Server string }
	if input, _ := u.RawInput.Value(); meta.Get("is_mcp_tool_call", &isMCP) == nil && isMCP && json.Unmarshal(input, &codex) == nil && codex.Server != "" {
		if name, _ := u.Name.Value(); !strings.HasPrefix(name, "mcp__") { // else the input is the model's
			return codex.Server, true
		}
	}
	name, _ := u.Name.Value()
	if rest, is := strings.CutPrefix(name, "mcp__"); is { // Claude
		server, _, _ = strings.Cut(rest, "__")
		return server, true
	}
	return "", false
}

// titleForms are the titles that agents give to a call of a tool of an MCP server.
var titleForms = []string{"%s_%s", "mcp_%s_%s", "mcp__%s__%s", "%s__%s", "%s: %s", "%s/%s", "%[2]s (%[1]s MCP Server)"}

// titleNamesSeat reports whether a call is announced as one of the seat's tools. A model chooses the titles of its
// commands and files, so only a whole title counts, and only for a call that has no kind.
func titleNamesSeat(title string, kind sdk.ToolKind, tools []string) bool {
	if kind != "" && kind != sdk.ToolKindOther || !strings.Contains(title, serverName) {
		return false
	}
	return slices.ContainsFunc(tools, func(tool string) bool {
		return slices.ContainsFunc(titleForms, func(form string) bool { return title == fmt.Sprintf(form, serverName, tool) })
	})
}

// kindName returns the call's kind as runner.permit spells it.
func (t *toolCall) kindName() string {
	if slices.Contains(runners.ToolKinds, string(t.kind)) {
		return string(t.kind)
	}
	return string(sdk.ToolKindOther)
}

// acts reports whether the call may have effects that the agent's folder does not show. The tools of an agent's own MCP
// servers have no kind.
func (t *toolCall) acts() bool {
	return !t.ofSeat && (t.kind == sdk.ToolKindExecute || t.kindName() == string(sdk.ToolKindOther))
}

// toolName never returns the title, which has the call's arguments.
func (t *toolCall) toolName() string { return cmp.Or(t.name, t.kindName()) }

// begin reports whether the call was not known to run.
func (t *toolCall) begin() (first bool) {
	first, t.running = !t.running, true
	return first
}

// end returns the use. failure is "" for one that succeeded.
func (t *toolCall) end(failure string, now time.Time) Use {
	t.ended = true
	use := Use{Tool: t.toolName(), Args: t.input, Error: failure, Began: t.began, Ended: now, Acts: t.acts()}
	if use.Args == nil {
		use.Args, _ = json.Marshal(map[string]string{"title": t.title}) // texts always encode
	}
	if failure == "" {
		use.Result = t.output
	}
	return use
}

func clip(text string) string { return shorten.Bytes(text, maxDetail, shorten.Ellipsis) }
