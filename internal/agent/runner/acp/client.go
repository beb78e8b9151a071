package acp

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	sdk "github.com/coder/acp-go-sdk"
)

const (
	// initializeTimeout is far below a turn's timeout, because a program that lacks its flag for the protocol waits
	// for the end of its input.
	initializeTimeout = 2 * time.Minute
	maxReminders      = 2 // prompts to an agent that ends its work without an answer
	maxSessionID      = 1024
)

// reminder follows a prompt that ended with a tool. OpenCode and Codex end theirs when a tool is denied.
const reminder = "You have given no answer yet. A tool that was denied stays denied: go on without it, and then give your answer."

// Config says what an agent works with.
type Config struct {
	Dir        string   // its working directory, an absolute path
	URL, Token string   // of the MCP server that has the seat's tools
	Tools      []string // their names
	Files      []File   // of the turn
	Permit     []string // the kinds of its own tools that it may use when it asks
}

// Observer follows an agent's work.
type Observer interface {
	// Text is told each piece of the agent's message.
	Text(piece string)
	// Reset is told that the text so far is not the answer.
	Reset()
	// Admit is asked as the agent begins to use a tool of its own. An error denies it, if the agent asks for permission.
	Admit(ctx context.Context) error
	// Began is told the name of a tool of the agent's own that now runs.
	Began(tool string)
	// Used is told each use of such a tool, once it has ended or was denied.
	Used(Use)
	// Stray is told each line that is no message of the protocol. It reports whether the line stands for a piece of
	// an agent's message that was too long to be read.
	Stray(line []byte) (lostText bool)
}

// Client drives one session of one agent.
type Client struct {
	conn     *conn
	config   Config
	observer Observer

	agent     string // its name for itself
	can       sdk.AgentCapabilities
	session   sdk.SessionId
	prompting bool // before that, updates replay the session's history
	progress  progress
	delegated bool // see Result.Delegated
}

// NewClient returns a client that works until ctx ends. The caller must close it.
func NewClient(ctx context.Context, p Pipes, config Config, o Observer) *Client {
	return &Client{conn: connect(ctx, p), config: config, observer: o, progress: progress{calls: map[sdk.ToolCallId]*toolCall{}}}
}

// Initialize agrees on the protocol.
func (c *Client) Initialize(ctx context.Context) error {
	silent := fmt.Errorf("it did not answer within %v; check that its arguments make it speak the Agent Client Protocol, as in [gemini, --acp]", initializeTimeout)
	ctx, cancel := context.WithTimeoutCause(ctx, initializeTimeout, silent)
	defer cancel()
	r, err := call[sdk.InitializeResponse](ctx, c, sdk.AgentMethodInitialize, sdk.InitializeRequest{
		ProtocolVersion: 1, ClientInfo: &sdk.Implementation{Name: "tenure", Version: "1"},
	}, nil)
	switch {
	case err != nil:
		return err
	case r.ProtocolVersion != 1:
		return fmt.Errorf("it speaks version %d of the Agent Client Protocol, and this build speaks version 1", r.ProtocolVersion)
	case r.AgentInfo != nil:
		c.agent = r.AgentInfo.Name
	}
	c.can = r.AgentCapabilities
	return nil
}

// servers names the seat's MCP server. Every agent must support stdio, but HTTP saves a process.
func (c *Client) servers() ([]sdk.McpServer, error) {
	if c.can.McpCapabilities.Http {
		return []sdk.McpServer{{Http: &sdk.McpServerHttpInline{
			Type: "http", Name: serverName, Url: c.config.URL, Headers: []sdk.HttpHeader{{Name: "Authorization", Value: "Bearer " + c.config.Token}},
		}}}, nil
	}
	self, err := os.Executable()
	return []sdk.McpServer{{Stdio: &sdk.McpServerStdio{
		Name: serverName, Command: self, Args: []string{"mcp"},
		Env: []sdk.EnvVariable{{Name: "SEAT_MCP_URL", Value: c.config.URL}, {Name: "SEAT_MCP_TOKEN", Value: c.config.Token}},
	}}}, err
}

// NewSession begins a session, and returns its id.
func (c *Client) NewSession(ctx context.Context) (string, error) {
	servers, err := c.servers()
	if err != nil {
		return "", err
	}
	r, err := call[sdk.NewSessionResponse](ctx, c, sdk.AgentMethodSessionNew, sdk.NewSessionRequest{Cwd: c.config.Dir, McpServers: servers}, nil)
	if err != nil {
		return "", err
	}
	if r.SessionId == "" || len(r.SessionId) > maxSessionID {
		return "", fmt.Errorf("the id of its session is missing or over %d bytes", maxSessionID)
	}
	c.session = r.SessionId
	return string(c.session), c.makeAsk(ctx, r.Modes)
}

// ErrNotLoaded means that the agent does not have a session, or cannot read it.
var ErrNotLoaded = errors.New("the agent cannot load its session")

// LoadSession goes on with an earlier session.
func (c *Client) LoadSession(ctx context.Context, id string) error {
	servers, err := c.servers()
	if err != nil {
		return err
	}
	method := sdk.AgentMethodSessionLoad
	if !c.can.LoadSession {
		if method = sdk.AgentMethodSessionResume; c.can.SessionCapabilities.Resume == nil { // which takes the same parameters
			return fmt.Errorf("%w: it supports neither session/load nor session/resume", ErrNotLoaded)
		}
	}
	c.session = sdk.SessionId(id)
	r, err := call[sdk.LoadSessionResponse](ctx, c, method, sdk.LoadSessionRequest{SessionId: c.session, Cwd: c.config.Dir, McpServers: servers}, nil)
	if errors.As(err, new(*AgentError)) || errors.Is(err, ErrClosed) {
		return fmt.Errorf("%w: %w", ErrNotLoaded, err)
	} else if err != nil {
		return err
	}
	return c.makeAsk(ctx, r.Modes)
}

// makeAsk leaves Claude's mode "auto", in which its model gives the permissions.
func (c *Client) makeAsk(ctx context.Context, modes *sdk.SessionModeState) error {
	if modes == nil || modes.CurrentModeId != "auto" || !slices.ContainsFunc(modes.AvailableModes, func(m sdk.SessionMode) bool { return m.Id == "default" }) {
		return nil
	}
	_, err := call[struct{}](ctx, c, sdk.AgentMethodSessionSetMode, sdk.SetSessionModeRequest{SessionId: c.session, ModeId: "default"}, nil)
	return err
}

// Result is what came of a prompt, also of one that failed.
type Result struct {
	Text   string // the agent's last message, or its end
	Cut    bool   // Text lacks a part
	Acted  bool   // it has used a tool
	Denied []string
	Usage  Usage

	Delegated bool // a sub-agent has announced a call that acts, which no Use need show
}

// Prompt has the agent work, and waits until it has finished. done reports whether it has given its answer through a
// tool. Closing stop cancels the work.
func (c *Client) Prompt(ctx context.Context, text string, done func() bool, stop <-chan struct{}) (result Result, err error) {
	c.prompting = true
	prompt := append([]sdk.ContentBlock{sdk.TextBlock(text)}, blocks(c.config.Files, c.agent, c.can.PromptCapabilities)...)
	for reminders := 0; ; reminders++ {
		uses, denials := c.progress.uses, c.progress.denials
		var r sdk.PromptResponse
		r, err = call[sdk.PromptResponse](ctx, c, sdk.AgentMethodSessionPrompt, sdk.PromptRequest{SessionId: c.session, Prompt: prompt}, stop)
		used := c.progress.uses > uses
		result.Usage.add(c.agent, r.Usage, used)
		if err != nil {
			break
		}
		gaveUp := r.StopReason == sdk.StopReasonCancelled && c.progress.denials > denials
		unfinished := gaveUp || r.StopReason == sdk.StopReasonEndTurn && used && c.progress.answer() == ""
		if err = stopError(r.StopReason); !unfinished || reminders == maxReminders || done() || isClosed(stop) {
			break
		}
		c.progress.lost = c.progress.lost && c.progress.answer() != "" // else the answer starts anew
		prompt = []sdk.ContentBlock{sdk.TextBlock(reminder)}
	}
	c.prompting = false
	for _, use := range c.progress.unfinished(time.Now()) {
		c.observer.Used(use)
	}

	p := &c.progress
	result.Text = p.answer()
	result.Cut = p.incomplete()
	result.Acted = p.uses > 0
	result.Denied = p.denied
	result.Delegated = c.delegated
	result.Usage.SessionUSD = p.usd

	return result, err
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// ErrMaxTokens means that the agent's context is full, or its answer was too long.
var ErrMaxTokens = errors.New("it reached its limit of tokens (max_tokens)")

func stopError(reason sdk.StopReason) error {
	switch reason {
	case sdk.StopReasonEndTurn:
		return nil
	case sdk.StopReasonMaxTokens:
		return ErrMaxTokens
	case sdk.StopReasonMaxTurnRequests:
		return errors.New("it reached its limit of requests to its model, or found itself in a loop (max_turn_requests)")
	case sdk.StopReasonRefusal:
		return errors.New("its model refused to go on (refusal)")
	default:
		return fmt.Errorf("it stopped before it had finished (%.64s)", reason)
	}
}

// update takes in a notification. Those of other sessions are its sub-agents'.
func (c *Client) update(ctx context.Context, n sdk.SessionNotification) {
	if t := n.Update.ToolCall; t != nil && c.prompting && n.SessionId != c.session {
		call := toolCall{kind: t.Kind, ofSeat: titleNamesSeat(t.Title, t.Kind, c.config.Tools)}
		c.delegated = c.delegated || call.acts()
	}
	if !c.prompting || n.SessionId != c.session {
		return
	}
	change := c.progress.apply(n.Update, c.config.Tools, time.Now())
	if change.reset {
		c.observer.Reset()
	}
	if change.text != "" {
		c.observer.Text(change.text)
	}
	if change.began != "" {
		_ = c.observer.Admit(ctx) // it did not ask, so only canceling the prompt stops it
		c.observer.Began(change.began)
	}
	if change.used != nil {
		c.observer.Used(*change.used)
	}
}

// permit answers a request for permission.
func (c *Client) permit(ctx context.Context, r sdk.RequestPermissionRequest) sdk.RequestPermissionOutcome {
	if !c.prompting {
		return choose(r.Options, false)
	}
	call := c.progress.asked(r.ToolCall, time.Now())
	if call.ofSeat { // the gateway has its own fence, approvals and caps
		return choose(r.Options, true)
	}
	var why error
	if kind := call.kindName(); !slices.Contains(c.config.Permit, kind) {
		why = fmt.Errorf("denied: runner.permit does not list %s", kind)
		c.progress.deny(kind)
	} else if err := c.observer.Admit(ctx); err != nil {
		why = fmt.Errorf("denied: %w", err)
	}
	if why != nil {
		use := call.end(why.Error(), time.Now())
		use.Denied = !call.running
		c.observer.Used(use)
	} else if call.begin() {
		c.observer.Began(call.toolName())
	}
	return choose(r.Options, why == nil)
}

// choose picks the option for this one call. A lasting one could be written to the agent's settings, where it would
// outlast a change of the role.
func choose(options []sdk.PermissionOption, allow bool) sdk.RequestPermissionOutcome {
	want := sdk.PermissionOptionKindRejectOnce
	if allow {
		want = sdk.PermissionOptionKindAllowOnce
	}
	for _, o := range options {
		if o.Kind == want {
			return sdk.NewRequestPermissionOutcomeSelected(o.OptionId)
		}
	}
	return sdk.NewRequestPermissionOutcomeCancelled()
}
