package acp

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	sdk "github.com/coder/acp-go-sdk"
)

const (
	maxText  = 256 << 10 // bytes that are kept of a message, at least
	maxCalls = 256       // tool calls that are followed at once
)

// progress folds the updates of one turn.
type progress struct {
	text    []byte
	cut     bool
	lost    bool // a piece of the answer was too long to be read
	stale   bool // a tool was used after the text
	message sdk.MessageId

	calls   map[sdk.ToolCallId]*toolCall
	uses    int
	denials int
	denied  []string // kinds
	usd     float64
}

// change is what an update means for an Observer.
type change struct {
	reset bool
	text  string
	began string
	used  *Use
}

func (p *progress) apply(u sdk.SessionUpdate, tools []string, now time.Time) change {
	switch {
	case u.AgentMessageChunk != nil && u.AgentMessageChunk.Content.Text != nil:
		return p.write(*u.AgentMessageChunk)
	case u.UsageUpdate != nil && u.UsageUpdate.Cost != nil && u.UsageUpdate.Cost.Currency == "USD":
		p.usd = max(p.usd, u.UsageUpdate.Cost.Amount)
	case u.ToolCall != nil:
		t := u.ToolCall
		if old := p.calls[t.ToolCallId]; old != nil && old.announced { // some models number their calls anew in each answer
			delete(p.calls, t.ToolCallId)
		}
		call := p.call(t.ToolCallId, now) // its request for permission may have come first
		call.announced, call.ofSeat = true, titleNamesSeat(t.Title, t.Kind, tools)
		return p.report(call, sdk.ToolCallUpdate{
			ToolCallId: t.ToolCallId, Meta: sdk.PatchSet(t.Meta), Name: sdk.PatchFromPtr(t.Name), Title: sdk.PatchSet(t.Title), Kind: sdk.PatchSet(t.Kind),
			Status: sdk.PatchSet(t.Status), RawInput: sdk.PatchSet(t.RawInput), RawOutput: sdk.PatchSet(t.RawOutput), Content: sdk.PatchSet(t.Content),
		}, now)
	case u.ToolCallUpdate != nil && p.calls[u.ToolCallUpdate.ToolCallId] != nil:
		t := u.ToolCallUpdate
		return p.report(p.calls[t.ToolCallId], sdk.ToolCallUpdate{
			ToolCallId: t.ToolCallId, Meta: t.Meta, Name: t.Name, Title: t.Title, Kind: t.Kind,
			Status: t.Status, RawInput: t.RawInput, RawOutput: t.RawOutput, Content: t.Content,
		}, now)
	}
	return change{}
}

// write adds a piece to the message.
func (p *progress) write(chunk sdk.SessionUpdateAgentMessageChunk) (c change) {
	if c.text = chunk.Content.Text.Text; c.text == "" {
		return c
	}
	var retried bool
	_ = chunk.Meta.Get("reset", &retried) // Gemini CLI marks the first piece after it has asked its model again
	p.lost = p.lost && !retried
	if p.stale || retried {
		c.reset, p.text, p.cut, p.stale = len(p.text) > 0, nil, false, false
	}
	if id := chunk.MessageId; id != nil && *id != p.message {
		if p.message = *id; len(p.text) > 0 {
			c.text = "\n\n" + c.text
		}
	}
	if p.text = append(p.text, c.text...); len(p.text) > 2*maxText {
		p.text, p.cut = slices.Clone(p.text[len(p.text)-maxText:]), true
	}
	return c
}

// answer returns what the agent has said since it last used a tool.
func (p *progress) answer() string {
	if p.stale {
		return ""
	}
	return strings.TrimSpace(strings.ToValidUTF8(string(p.text), ""))
}

// incomplete reports whether the answer lacks a part.
func (p *progress) incomplete() bool { return p.lost || (p.cut && !p.stale) }

// call returns the call with that id, which may be a new one.
func (p *progress) call(id sdk.ToolCallId, now time.Time) *toolCall {
	call := p.calls[id]
	if call == nil {
		p.uses++
		p.lost = false
		call, p.stale = &toolCall{number: p.uses, began: now}, true
		if len(p.calls) < maxCalls {
			p.calls[id] = call
		}
	}
	return call
}

// report takes in what the agent says of a call. The turn itself reports the calls of the seat's tools.
func (p *progress) report(call *toolCall, u sdk.ToolCallUpdate, now time.Time) (c change) {
	call.merge(u)
	status, _ := u.Status.Value()
	ended := status == sdk.ToolCallStatusCompleted || status == sdk.ToolCallStatusFailed
	if ended {
		delete(p.calls, u.ToolCallId)
	}
	if call.ofSeat || call.ended {
		return c
	}
	if (status == sdk.ToolCallStatusInProgress || status == sdk.ToolCallStatusCompleted) && call.begin() {
		c.began = call.toolName()
	}
	if status == sdk.ToolCallStatusFailed {
		c.used = new(call.end(cmp.Or(call.output, "it failed"), now))
	} else if ended {
		c.used = new(call.end("", now))
	}
	return c
}

// asked returns the call that a request for permission is about. Some agents send its id alone.
func (p *progress) asked(u sdk.ToolCallUpdate, now time.Time) *toolCall {
	call := p.call(u.ToolCallId, now)
	call.merge(u)
	return call
}

func (p *progress) deny(kind string) {
	if p.denials++; !slices.Contains(p.denied, kind) {
		p.denied = append(p.denied, kind)
	}
}

// unfinished ends the uses whose end the agent has not reported, in order.
func (p *progress) unfinished(now time.Time) (uses []Use) {
	for _, call := range slices.SortedFunc(maps.Values(p.calls), func(a, b *toolCall) int { return a.number - b.number }) {
		if !call.ofSeat && !call.ended {
			uses = append(uses, call.end("its outcome is unknown", now))
		}
	}
	return uses
}
