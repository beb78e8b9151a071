package toolserver_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/config/rest"
)

func TestDescribeChoosesAmongTheListedTools(t *testing.T) {
	listed := []tool.Tool{{Name: "bank__pay"}, {Name: "bank__get_balance"}, {Name: "bank__close"}}
	got, err := toolserver.Describe(toolserver.Spec{Name: "bank", Tools: []string{"get_*", "bank__close"}}, listed)
	if err != nil || len(got) != 2 || got[0].Name != "bank__get_balance" || got[1].Name != "bank__close" {
		t.Errorf("got %+v, %v", got, err)
	}
	if listed[0].Name != "bank__pay" {
		t.Errorf("the list has become %+v", listed)
	}
}

func TestDescribeCompilesTheOperationsOfAnAPI(t *testing.T) {
	spec := toolserver.Spec{Name: "shop", Operations: []rest.Operation{{Name: "orders", Method: "GET", Path: "/orders"}}}
	if got, err := toolserver.Describe(spec, []tool.Tool{{Name: "shop__old"}}); err != nil || len(got) != 1 || got[0].Name != "shop__orders" {
		t.Errorf("got %+v, %v", got, err)
	}
	spec.Operations[0].Args = []byte(`[`)
	if _, err := toolserver.Describe(spec, nil); err == nil {
		t.Error("an operation with a broken schema was described")
	}
}
