package lazy_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// The tests of all other packages rely on this to prove that their patterns compile.
func TestBadPatternFailsATestBeforeItIsUsed(t *testing.T) {
	defer func() {
		if got := fmt.Sprint(recover()); !strings.Contains(got, "missing closing )") {
			t.Errorf("got the panic %s, want one that names the mistake", got)
		}
	}()

	lazy.Regexp(`(a`)
}

func TestPatternCanIncludeAnother(t *testing.T) {
	digits := lazy.Regexp(`\d+`)
	if got := lazy.Regexp(`#`+digits.String()).ReplaceAllString("7 is #12", "it"); got != "7 is it" {
		t.Errorf("got %q", got)
	}
}
