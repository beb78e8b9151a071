package archtest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const modelPage = "docs/model/README.md"

// /* variant: NAME: kind [with CONFIGURATION]: what it does wrong */
var declaredVariant = regexp.MustCompile(`/\* variant: ([A-Z_]+): (?:assertion|cycle)(?: with ([A-Z_]+))?: .+ \*/`)

// Every unsafe variant changes something in its model, and the page counts them
// all. Needs no spin: `make interop ONLY=model` runs them.
func TestModelVariants(t *testing.T) {
	page, err := os.ReadFile(modelPage)
	if err != nil {
		t.Fatal(err)
	}
	models, err := filepath.Glob("docs/model/*.pml")
	if err != nil || len(models) == 0 {
		t.Fatalf("no models: %v", err)
	}
	declared := 0
	for _, path := range models {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range declaredVariant.FindAllStringSubmatch(string(source), -1) {
			declared++
			used := regexp.MustCompile(`(?m)^#(?:ifn?def ` + m[1] + `$|(?:el)?if .*defined\(` + m[1] + `\))`)
			if !used.Match(source) {
				t.Errorf("%s: variant %s is declared and nothing depends on it", path, m[1])
			}
			// Otherwise the variant's counterexample may be one of the safe model too.
			if m[2] != "" && !strings.Contains(string(source), "\n * configuration: "+m[2]+": ") {
				t.Errorf("%s: variant %s needs configuration %s, which is not declared and so never verified", path, m[1], m[2])
			}
		}
	}
	if want := fmt.Sprintf(" %d unsafe variants", declared); !strings.Contains(string(page), want) {
		t.Errorf("%s does not say that there are%s", modelPage, want)
	}
}
