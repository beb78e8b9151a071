package runner_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"runtime"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

func parameters(t tool.Tool) json.RawMessage {
	return runner.FunctionsOf([]tool.Tool{t})[0].Parameters.(json.RawMessage)
}

func TestASchemaIsEncodedOnce(t *testing.T) {
	ours := tool.New("a", "", false, func(context.Context, tool.Call, struct{ B, A int }) (any, error) { return "", nil })
	served := tool.Tool{Hints: json.RawMessage("{}"), Args: map[string]any{"type": "object"}}
	for _, one := range []tool.Tool{ours, served} {
		if first, second := parameters(one), parameters(one); &first[0] != &second[0] {
			t.Errorf("%s was encoded twice", first)
		}
	}
}

// A server's new list of tools makes new schemas, and a program may change one of its own.
func TestAModelGetsTheSchemaThatAToolHasNow(t *testing.T) {
	own := map[string]any{}
	for i := range 200 {
		if i%50 == 0 {
			runtime.GC()
		}
		own["title"] = i
		for _, one := range []tool.Tool{{Args: own}, {Args: &own}, {Hints: json.RawMessage("{}"), Args: maps.Clone(own)}} {
			if got, want := string(parameters(one)), fmt.Sprintf(`{"properties":{},"title":%d,"type":"object"}`, i); got != want {
				t.Fatalf("got %s, want %s", got, want)
			}
		}
	}
}
