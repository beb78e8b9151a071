package company_test

import (
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestThePageForATeamEndsWithItsExample(t *testing.T) {
	page, err := os.ReadFile("../../../docs/howto/team.md")
	if err != nil {
		t.Fatal(err)
	}
	example, err := os.ReadFile("../../../examples/coding/team.yaml")
	if err != nil {
		t.Fatal(err)
	}

	_, body, _ := strings.Cut(string(example), "\n") // its first line points to the page
	if !strings.HasSuffix(string(page), "```yaml\n"+body+"```\n") {
		t.Error("the page does not end with the example")
	}

	if _, err := company.Parse("team.yaml", example); err != nil {
		t.Fatal(err)
	}
	if got := company.Warnings("team.yaml", example); len(got) != 1 || !strings.Contains(got.Error(), "propose") {
		t.Errorf("got the warnings %v, want only that of propose, which the page explains", got)
	}
}
