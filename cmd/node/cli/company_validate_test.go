package cli

import (
	"bytes"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// TestCompanyValidate proves that a document is judged without a node, all that
// is wrong with it is listed with line and column, and a good one is told so.
func TestCompanyValidate(t *testing.T) {
	good := companyFile(t, "good.yaml", seatLine("lead", ""), "handle: boss, kind: human")
	bad := companyFile(t, "bad.yaml", seatLine("team.lead", ""), seatLine("Team", ""), seatLine("a b", ""), seatLine("übung", ""),
		seatLine("dev", ""), seatLine("dev", ""), "handle: ops, runner: {echo: {}}, colour: red")
	for _, tt := range []struct {
		args []string
		code int
		says []string
	}{
		{[]string{good}, exitcode.Fine, []string{"Acme", "seats    1", "humans   1"}},
		{[]string{bad}, exitcode.BadConfig, []string{"bad.yaml:4:", "bad.yaml:5:", "bad.yaml:6:", "bad.yaml:7:", "bad.yaml:9:", "bad.yaml:10:", "dev is used twice, at line 8 and line 9", "colour"}},
		{[]string{bad, "-o", "json"}, exitcode.BadConfig, []string{`"line": 4`, `"line": 10`, `"fix":`}},
		{[]string{good + ".missing"}, exitcode.Failed, []string{"no such file"}},
		{nil, exitcode.Usage, []string{"one company file"}},
	} {
		var stdout, stderr strings.Builder
		code := Run(t.Context(), append([]string{"company", "validate"}, tt.args...), strings.NewReader(""), &stdout, &stderr)
		for _, want := range tt.says {
			if all := stdout.String() + stderr.String(); !strings.Contains(all, want) {
				t.Errorf("%v does not say %q:\n%s", tt.args, want, all)
			}
		}
		if code != tt.code {
			t.Errorf("%v ended with %d, want %d", tt.args, code, tt.code)
		}
	}
}

// People copy the README's company before they read anything about isolation.
func TestReadmeSampleHasNoWarning(t *testing.T) {
	_, rest, _ := strings.Cut(read(t, "../../../README.md"), "<<'END'\n")
	sample, _, _ := strings.Cut(rest, "END\n")
	if _, err := company.Parse("company.yaml", []byte(sample)); err != nil {
		t.Fatal(err)
	}
	if warnings := company.Warnings("company.yaml", []byte(sample)); len(warnings) > 0 {
		t.Errorf("validate warns: %v", warnings)
	}
}

// TestShopExample: the example draws no warning, and its report is due at 8:00 in Berlin.
func TestShopExample(t *testing.T) {
	const shopFile = shopDir + "company.yaml"
	for args, want := range map[string]string{
		"company validate " + shopFile: "Shop",
		"schedule next " + shopFile + " reporter report --from 2027-07-01T00:00:00Z --count 1 -o jsonl": "2027-07-01T06:00:00Z",
	} {
		var out, errs bytes.Buffer
		if code := Run(t.Context(), strings.Fields(args), nil, &out, &errs); code != 0 || errs.Len() > 0 || !strings.Contains(out.String(), want) {
			t.Errorf("%s: exit %d: %s%s", args, code, &out, &errs)
		}
	}
}
