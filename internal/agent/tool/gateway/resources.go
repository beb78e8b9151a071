package gateway

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// Limits of the links whose server a turn remembers.
const (
	maxLinks = 4096
	maxURI   = 4 << 10
)

// contents is what the gateway reads of a server's result.
type contents struct {
	Content []struct {
		Type, Text, URI string
		Resource        *mcp.ResourceContents
	}
}

// resourceList is what a server's resource tool returns without a URI.
type resourceList struct {
	Resources         []*mcp.Resource
	ResourceTemplates []*mcp.ResourceTemplate
}

// readers returns the resource tools of the turn's servers.
func (t *Session) readers() []tool.Tool {
	return slices.DeleteFunc(slices.Clone(t.tools), func(of tool.Tool) bool { return !of.Resources })
}

// resources answers the requests for resources through those tools. URIs stay as their servers wrote them.
func (t *Session) resources(next mcp.MethodHandler) mcp.MethodHandler {
	return func(ctx context.Context, method string, r mcp.Request) (mcp.Result, error) {
		if params, ok := r.GetParams().(*mcp.ReadResourceParams); ok && params != nil && params.URI != "" {
			return t.read(ctx, params.URI)
		}
		result, err := next(ctx, method, r)
		if err != nil {
			return nil, err
		}
		var all resourceList
		switch empty := result.(type) {
		case *mcp.ListResourcesResult:
			all, err = t.list(ctx, t.readers()...)
			empty.Resources = append(empty.Resources, all.Resources...)
		case *mcp.ListResourceTemplatesResult:
			all, err = t.list(ctx, t.readers()...)
			empty.ResourceTemplates = append(empty.ResourceTemplates, all.ResourceTemplates...)
		}
		return result, err
	}
}

func (t *Session) callReader(ctx context.Context, reader tool.Tool, uri string) (c contents, err error) {
	var asked request
	asked.Params.Arguments, _ = json.Marshal(map[string]string{"uri": uri}) // strings always encode
	result, err := t.call(ctx, reader, asked)
	if err == nil {
		err = json.Unmarshal(result, &c)
	}
	return c, err
}

func (t *Session) list(ctx context.Context, readers ...tool.Tool) (all resourceList, _ error) {
	for _, reader := range readers {
		c, err := t.callReader(ctx, reader, "")
		if err != nil {
			return all, err
		}
		var one resourceList
		if len(c.Content) != 1 || json.Unmarshal([]byte(c.Content[0].Text), &one) != nil || slices.Contains(one.Resources, nil) || slices.Contains(one.ResourceTemplates, nil) {
			return all, fmt.Errorf("the server %s lists its resources wrongly, or has more than fit in a result", reader.Server())
		}
		all.Resources = append(all.Resources, one.Resources...)
		all.ResourceTemplates = append(all.ResourceTemplates, one.ResourceTemplates...)
	}
	return all, nil
}

func (t *Session) read(ctx context.Context, uri string) (mcp.Result, error) {
	reader, err := t.readerOf(ctx, uri)
	if err != nil {
		return nil, err
	}
	c, err := t.callReader(ctx, reader, uri)
	if err != nil {
		return nil, err
	}
	result := &mcp.ReadResourceResult{}
	_ = json.Unmarshal([]byte(`{"resultType":"complete","cacheScope":"private"}`), result) // the SDK exports no setter for the type
	result.Contents = make([]*mcp.ResourceContents, len(c.Content))
	for i, content := range c.Content { // a resource that was cut has become a text that says so
		result.Contents[i] = cmp.Or(content.Resource, &mcp.ResourceContents{URI: uri, MIMEType: "text/plain", Text: content.Text})
	}
	return result, nil
}

// readerOf finds the server of a resource: the one that linked to it, lists it, or has the closest template. Servers
// are not simply tried in turn, because a URI may be confidential.
func (t *Session) readerOf(ctx context.Context, uri string) (closest tool.Tool, _ error) {
	readers := t.readers()
	t.mu.Lock()
	linker := t.links[uri]
	t.mu.Unlock()
	for _, reader := range readers {
		if reader.Server() == linker || len(readers) == 1 && linker == "" {
			return reader, nil
		}
	}
	var failed error
	longest := 0
	for _, reader := range readers {
		listed, err := t.list(ctx, reader)
		failed = errors.Join(failed, err)
		if slices.ContainsFunc(listed.Resources, func(r *mcp.Resource) bool { return r.URI == uri }) {
			return reader, nil
		}
		for _, template := range listed.ResourceTemplates {
			if prefix, _, _ := strings.Cut(template.URITemplate, "{"); len(prefix) > longest && strings.HasPrefix(uri, prefix) {
				closest, longest = reader, len(prefix)
			}
		}
	}
	if longest == 0 {
		return closest, cmp.Or(failed, mcp.ResourceNotFoundError(uri))
	}
	return closest, nil
}

// noteLinks remembers which server's result links to which resources: a server need not list them.
func (t *Session) noteLinks(of tool.Tool, result []byte) {
	var c contents
	if !bytes.Contains(result, []byte(`"resource_link"`)) || json.Unmarshal(result, &c) != nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, content := range c.Content {
		if content.Type == "resource_link" && len(content.URI) <= maxURI && len(t.links) < maxLinks {
			t.links[content.URI] = of.Server()
		}
	}
}
