package cases_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
	"github.com/seat-tenure/tenure/internal/node"
)

func TestFit(t *testing.T) {
	const (
		mcp = `{url: "https://crm.example/mcp"}`
		api = `{url: "https://crm.example", operations: {pay: {method: POST, path: /pay}}}`
	)
	payingWith := func(schema string) string {
		return "tools: {crm__pay: {args: {type: object, " + schema + "}}}\n" + oneCase("expect: {no_calls: {tool: crm__pay, args: {eur: a}}}")
	}
	for _, c := range []struct{ server, role, doc, warning, refusal string }{
		{api, "approve: [crm__pay]", oneCase(""), "", ""},
		{api, "approve: [crm__play]", oneCase(""), "", `"crm__play" matches no tool`},
		{api, "rules: [{tool: crm__play, then: deny}]", oneCase(""), "", `"crm__play" matches no tool`},
		{mcp, "approve: [crm__play]", crmTools + oneCase(""), `"crm__play" matches no tool`, ""},
		{mcp, "", oneCase(""), "gets no tool of the server crm", ""},
		{api, "", "cases:\n  - name: a\n    say: Where is order #17", "is a comment", ""},

		{mcp, "", payingWith(""), "", ""},
		{mcp, "", payingWith("properties: {usd: {}}, additionalProperties: true"), "", ""},
		{mcp, "", payingWith("properties: {usd: {}}, additionalProperties: false"), "", `no argument "eur"`},
		{mcp, "", payingWith("properties: {eur: {type: integer}}"), "", "is a number"},
	} {
		const doc = "company: {name: Shop}\nservers: {crm: %s}\nroles: [{handle: ada, kind: human}, " +
			"{handle: a, runner: {model: {prompt: Help., style: chat}}, servers: [crm], supervisor: ada, %s}]"
		shop, err := company.Parse("shop", fmt.Appendf(nil, doc, c.server, c.role))
		if err != nil {
			t.Fatal(err)
		}
		file, err := cases.Parse("f", []byte(c.doc))
		if err != nil {
			t.Fatal(err)
		}
		_, warnings, err := file.Fit(t.Context(), node.RehearsedSeat(shop, shop.Roles[1], &provider.Pool{Chat: calling().Chat("m")}))
		if (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("%+v: got the error %v", c, err)
		}
		if (len(warnings) == 0) != (c.warning == "") || !strings.Contains(fmt.Sprint(warnings), c.warning) {
			t.Errorf("%+v: got the warnings %q", c, warnings)
		}
	}
}

func TestASeatWithABrokenOperationDoesNotFit(t *testing.T) {
	file, seat, err := fit(t, oneCase(""), calling())
	if err != nil {
		t.Fatal(err)
	}
	seat.Role.Servers[0].Operations = []rest.Operation{{Name: "pay", Method: "POST", Path: "/pay", Args: []byte(`[`)}}
	if _, _, err := file.Fit(t.Context(), seat); !strings.Contains(fmt.Sprint(err), "the operation pay") {
		t.Errorf("got %v", err)
	}
}
