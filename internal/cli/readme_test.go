package cli

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/company"
)

// People copy the README's company before they read anything about isolation.
func TestReadmeSampleHasNoWarning(t *testing.T) {
	_, rest, _ := strings.Cut(read(t, "../../README.md"), "```yaml\n")
	sample, _, _ := strings.Cut(rest, "```")
	if _, err := company.Parse("company.yaml", []byte(sample)); err != nil {
		t.Fatal(err)
	}
	if warnings := company.Warnings("company.yaml", []byte(sample)); len(warnings) > 0 {
		t.Errorf("validate warns: %v", warnings)
	}
}
