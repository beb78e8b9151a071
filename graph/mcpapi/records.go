package mcpapi

import (
	"context"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
)

type (
	pagingArgs struct {
		Limit *int   `json:"limit,omitempty" jsonschema:"1 to 100; the default is 20"`
		After string `json:"after,omitempty" jsonschema:"the value of next in the previous result"`
	}
	listTasksArgs struct {
		State string  `json:"state,omitempty" jsonschema:"open, doing, done or dropped"`
		Owner *string `json:"owner,omitempty" jsonschema:"handle of a seat"`
		Label string  `json:"label,omitempty" jsonschema:"only tasks with this label"`
		pagingArgs
	}
	taskArgs struct {
		ID string `json:"id" jsonschema:"id of the task"`
	}
	listPagesArgs struct {
		Prefix string `json:"prefix,omitempty" jsonschema:"only paths that begin with this"`
		pagingArgs
	}
	pageArgs struct {
		Path string `json:"path" jsonschema:"such as docs/plan.md: letters, digits and . _ - /"`
	}
	searchArgs struct {
		Query string `json:"query" jsonschema:"words or a question"`
		Limit *int   `json:"limit,omitempty" jsonschema:"1 to 100; the default is 20"`
	}
	opArgs struct {
		Op string `json:"op,omitempty" jsonschema:"a unique key; a call that is repeated with it writes only once"`
	}
	taskFields struct {
		Text     *string  `json:"text,omitempty" jsonschema:"what is to be done"`
		Owner    *string  `json:"owner,omitempty" jsonschema:"handle of the seat that is to do it, which is woken once the task is ready"`
		Priority *int     `json:"priority,omitempty" jsonschema:"0 (first) to 3 (last)"`
		Labels   []string `json:"labels,omitempty" jsonschema:"all its labels, each of a-z, 0-9, _ and -"`
		opArgs
	}
	addTaskArgs struct {
		Title string   `json:"title" jsonschema:"one line, at most 200 bytes"`
		Needs []string `json:"needs,omitempty" jsonschema:"ids of tasks that must be closed first"`
		taskFields
	}
	updateTaskArgs struct {
		taskArgs
		State   string  `json:"state,omitempty" jsonschema:"done or dropped, which are final, or open, which clears the owner"`
		Title   *string `json:"title,omitempty" jsonschema:"replaces the title"`
		Note    *string `json:"note,omitempty" jsonschema:"a comment to add"`
		Version int     `json:"version,omitempty" jsonschema:"the version that you read; required with text"`
		taskFields
	}
	writePageArgs struct {
		pageArgs
		Text    string `json:"text" jsonschema:"the whole text, at most 64 KiB"`
		Version int    `json:"version,omitempty" jsonschema:"the version that you read; omit it to create the page"`
		opArgs
	}
)

func (s server) ask(ctx context.Context, q records.Request, op string) (any, error) {
	res, err := s.node.Records(ctx, q, op)
	return res.Document(q.Method), err
}

func (s server) addReading() {
	add(s, "list_tasks", "Lists the company's tasks, oldest first, without texts and notes.", reads(), func(ctx context.Context, a listTasksArgs) (any, error) {
		return s.ask(ctx, records.Request{Method: records.ListTasks, State: a.State, Owner: a.Owner, Label: a.Label, Limit: a.Limit, After: a.After}, "")
	})
	add(s, "get_task", "Reads a task with its text and notes.", reads(), func(ctx context.Context, a taskArgs) (any, error) {
		return s.ask(ctx, records.Request{Method: records.Get, Kind: events.EstateTask, ID: a.ID}, "")
	})
	add(s, "list_pages", "Lists the company's shared pages.", reads(), func(ctx context.Context, a listPagesArgs) (any, error) {
		return s.ask(ctx, records.Request{Method: records.ListPaths, Kind: events.EstatePage, Prefix: a.Prefix, Limit: a.Limit, After: a.After}, "")
	})
	add(s, "read_page", "Reads one of the company's shared pages.", reads(), func(ctx context.Context, a pageArgs) (any, error) {
		return s.ask(ctx, records.Request{Method: records.Get, Kind: events.EstatePage, ID: a.Path}, "")
	})
	add(s, "search", "Searches the company's tasks, pages and files.", reads(), func(ctx context.Context, a searchArgs) (any, error) {
		return s.ask(ctx, records.Request{Method: records.Search, Query: a.Query, Limit: a.Limit}, "")
	})
}

func (f taskFields) request(m records.Method) records.Request {
	return records.Request{Method: m, Kind: events.EstateTask, Text: (*records.LongText)(f.Text), Owner: f.Owner, Priority: f.Priority, Labels: f.Labels}
}

func (s server) addWriting() {
	add(s, "add_task", "Adds a task to the company's shared list.", mcp.ToolAnnotations{DestructiveHint: new(false)}, func(ctx context.Context, a addTaskArgs) (any, error) {
		q := a.request(records.Add)
		q.Title, q.Needs = &a.Title, a.Needs
		return s.ask(ctx, q, a.Op)
	})
	add(s, "update_task", "Changes a task, or adds a note to it.", mcp.ToolAnnotations{}, func(ctx context.Context, a updateTaskArgs) (any, error) {
		q := a.request(records.Update)
		q.ID, q.State, q.Title, q.Note, q.Version = a.ID, a.State, a.Title, (*records.LongText)(a.Note), a.Version
		return s.ask(ctx, q, a.Op)
	})
	add(s, "write_page", "Creates or replaces one of the company's shared pages.", mcp.ToolAnnotations{OpenWorldHint: new(false)}, func(ctx context.Context, a writePageArgs) (any, error) {
		return s.ask(ctx, records.Request{Method: records.Put, Kind: events.EstatePage, ID: a.Path, Text: (*records.LongText)(&a.Text), Version: a.Version}, a.Op)
	})
}
