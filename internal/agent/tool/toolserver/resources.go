package toolserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// resourceTool names the tool that is added for a server with resources. As a tool, reading them passes the fence and
// the role's choice, and works for agents that do not speak MCP.
const resourceTool = "read_resource"

// resources completes t as that tool.
func (s *server) resources(t tool.Tool) tool.Tool {
	t.Does = "Reads a resource of the server " + s.Name + ", such as one that a result links to. Without a uri, lists its resources."
	t.Args = map[string]any{"type": "object", "properties": map[string]any{"uri": map[string]any{"type": "string"}}}
	t.Hints, t.Resources = json.RawMessage(`{"readOnlyHint":true}`), true
	return tool.OfServer(t, func(ctx context.Context, raw json.RawMessage) (json.RawMessage, error) {
		var args struct{ URI string }
		if json.Unmarshal(raw, &args) != nil {
			return nil, tool.Refuse(t.Name, "uri must be a string")
		}
		return s.serve(ctx, t.Name, func() (json.RawMessage, error) {
			if args.URI == "" {
				return s.listResources(ctx)
			}
			return s.readResource(ctx, args.URI)
		})
	})
}

// readResource returns a result in which the contents of the resource are embedded.
func (s *server) readResource(ctx context.Context, uri string) (json.RawMessage, error) {
	raw, err := s.request(ctx, "resources/read", map[string]any{"uri": uri})
	if err != nil {
		return nil, err
	}
	var read struct{ Contents []json.RawMessage }
	if json.Unmarshal(raw, &read) != nil {
		return nil, errors.New("it sent something other than a resource")
	}
	r := result{Content: make([]json.RawMessage, len(read.Contents))}
	for i, content := range read.Contents {
		r.Content[i] = fmt.Appendf(nil, `{"type":"resource","resource":%s}`, content)
	}
	return json.Marshal(r)
}

// listResources returns a result whose text is a JSON object with resources and resourceTemplates.
func (s *server) listResources(ctx context.Context) (_ json.RawMessage, err error) {
	lists := map[string][]json.RawMessage{}
	for key, method := range map[string]string{"resources": "resources/list", "resourceTemplates": "resources/templates/list"} {
		if lists[key], err = s.pages(ctx, method, key); err != nil {
			return nil, err
		}
	}
	text, err := json.Marshal(lists)
	if err != nil {
		return nil, err
	}
	return json.Marshal(textResult(string(normalize(text))))
}
