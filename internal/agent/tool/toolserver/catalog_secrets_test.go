package toolserver_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/config/secret"
)

func TestCatalogHasNoSecret(t *testing.T) {
	t.Parallel()
	const listed = `{"tools":[{"name":"pay","title":"KEY","description":"KEY","annotations":{"title":"KEY"},
		"inputSchema":{"type":"object","properties":{"auth":{"type":"string","default":"Bearer KEY","enum":["\u0068unter2hunter2"]}}}}]}`
	spec := bankAt(mcptest.New(t, mcptest.Handlers{"tools/list": replies(strings.ReplaceAll(listed, "KEY", "hunter2hunter2"))}))
	spec.Hide = secret.Hide("hunter2hunter2")
	offered := upWith(t, spec).Tools("writer")[0]
	if got := fmt.Sprint(offered.Title, offered.Does, offered.Args, string(offered.Hints)); strings.Count(got, "[secret]") != 5 {
		t.Errorf("got %s", got)
	}
}
