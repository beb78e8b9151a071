package toolserver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient"
)

const (
	methodList      = "tools/list"
	maxPages        = 1000
	maxListBytes    = 32 << 20
	maxInstructions = 16 << 10
	relistAfter     = time.Minute // for a server at a URL that does not say that its tools change
)

// catalog is what a server offered when it was last asked.
type catalog struct {
	at     time.Time
	info   mcpclient.Info
	listed []json.RawMessage
	tools  []tool.Tool
}

// listedTool is a tool as its server describes it.
type listedTool struct {
	Name, Title, Description string
	InputSchema              any
	Annotations              mcp.ToolAnnotations
	Execution                struct{ TaskSupport string }
}

// outdated reports whether the tools are to be listed again. A server at a URL announces changes on a stream that
// would have to stay open for every seat, so it is asked before a turn instead. So is one without sessions.
func (s *server) outdated(forTurn bool) bool {
	if s.isREST() {
		return false
	}
	tools := s.catalog.info.Capabilities.Tools
	return s.stale.Load() || forTurn && (s.URL != "" || s.catalog.info.Sessionless()) && (tools != nil && tools.ListChanged || time.Since(s.catalog.at) > relistAfter)
}

// list reads the server's catalog. After an error the old one stays, and is outdated.
func (s *server) list(ctx context.Context) error {
	s.stale.Store(false) // first, so that a change meanwhile is not missed
	listed, err := s.pages(ctx, methodList, "tools")
	var l *link
	if err == nil {
		l, err = s.connected(ctx)
	}
	if err != nil {
		s.stale.Store(true)
		return err
	}
	if info := l.session.Info; !reflect.DeepEqual(listed, s.catalog.listed) || !reflect.DeepEqual(info, s.catalog.info) {
		s.catalog = catalog{info: info, listed: listed, tools: s.offer(listed, info)}
	}
	s.catalog.at = time.Now()
	return nil
}

// pages returns the items under key of all pages of a list. A server that has no such list has no items.
func (s *server) pages(ctx context.Context, method, key string) ([]json.RawMessage, error) {
	all, params, seen := []json.RawMessage{}, map[string]any{}, map[string]bool{"": true}
	for size := 0; len(seen) <= maxPages && size <= maxListBytes; {
		raw, err := s.request(ctx, method, params)
		if answer, ok := errors.AsType[*mcpclient.RPCError](err); ok && answer.Code == mcpclient.CodeMethodNotFound {
			return all, nil
		} else if err != nil {
			return nil, err
		}
		var page map[string]json.RawMessage
		var items []json.RawMessage
		if json.Unmarshal(raw, &page) != nil || page[key] != nil && json.Unmarshal(page[key], &items) != nil {
			return nil, fmt.Errorf("its answer to %s is not a list", method)
		}
		all, size = append(all, items...), size+len(raw)
		var cursor string
		if json.Unmarshal(page["nextCursor"], &cursor) != nil || seen[cursor] {
			return all, nil
		}
		params["cursor"], seen[cursor] = cursor, true
	}
	return nil, fmt.Errorf("its answer to %s has more than %d pages or %d MiB", method, maxPages, maxListBytes>>20)
}

// offer returns the listed tools that the role has chosen and agents can use.
func (s *server) offer(listed []json.RawMessage, info mcpclient.Info) []tool.Tool {
	described, errs, names := make([]listedTool, len(listed)), make([]error, len(listed)), make([]string, len(listed))
	for i, raw := range listed {
		described[i], errs[i] = s.describe(raw)
		names[i] = described[i].Name
	}
	if info.Capabilities.Resources != nil {
		names = append(names, resourceTool)
	}
	instructions, _ := s.hide.Beginning(info.Instructions, maxInstructions)
	choice := newChoice(s.Tools)
	var tools []tool.Tool
	seen := map[string]bool{}
	for i, name := range offeredNames(s.Name, names) {
		if !choice.includes(names[i], name, name[len(s.Name+"__"):]) || len(tools) > maxTools {
			continue
		}
		t := tool.Tool{Name: name, Instructions: instructions, Here: s.Here, Timeout: s.callTimeout()}
		if i == len(listed) {
			tools = append(tools, s.resources(t))
		} else if err := errors.Join(errs[i], usable(described[i], seen[names[i]])); err != nil {
			s.leftOut(names[i], err)
		} else {
			tools, seen[names[i]] = append(tools, s.tool(t, described[i])), true
		}
	}
	s.warnUnmatched(choice)
	return tools
}

func (s *server) warnUnmatched(c choice) {
	for _, pattern := range c.unmatched() {
		s.log.Warn("server_tool_unknown", "tool", pattern, "do", "correct the role's tools: the server lists none of this name")
	}
}

// describe decodes a listed tool without the secrets, which a server may quote anywhere, also in a schema's default.
// The name stays as it is, because calls and approvals go by it.
func (s *server) describe(raw json.RawMessage) (listedTool, error) {
	var t listedTool
	var original struct{ Name string }
	dec := json.NewDecoder(strings.NewReader(s.hide.Replace(string(normalize(raw)))))
	dec.UseNumber()
	err := cmp.Or(json.Unmarshal(raw, &original), dec.Decode(&t))
	t.Name = original.Name
	return t, err
}

func (s *server) leftOut(name string, why error) {
	s.log.Warn("server_tool_left_out", "tool", s.brief(name, "one without a name"), "err", s.hidden(why), "do", "ask the server's makers; the seat works without this tool")
}

// tool completes t from its description.
func (s *server) tool(t tool.Tool, d listedTool) tool.Tool {
	t.Title, t.Does, t.Args = d.Title, d.Description, d.InputSchema
	t.Hints, _ = json.Marshal(&d.Annotations) // strings and booleans always encode
	t.Outside = tool.Acts(t.Hints) && !slices.Contains(s.Reads, d.Name)
	return tool.OfServerFor(t, func(ctx context.Context, who events.Requester, args json.RawMessage) (json.RawMessage, error) {
		return s.call(mcpclient.WithSchema(ctx, d.InputSchema), d.Name, args, who)
	})
}

var errDuplicate = errors.New("another tool has this name")

// usable refuses a tool that cannot be called, or that the SDK panics on when it is offered to an agent.
func usable(t listedTool, duplicate bool) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%v", p)
		}
	}()
	switch {
	case t.Name == "":
		return errors.New("it has no name")
	case duplicate:
		return errDuplicate
	case t.Execution.TaskSupport == "required":
		return errors.New("it runs only as an MCP task, and tasks are not supported")
	}
	mcp.NewServer(&mcp.Implementation{Name: "trial", Version: "1"}, nil).AddTool(&mcp.Tool{Name: t.Name, InputSchema: t.InputSchema}, nil)
	return nil
}
