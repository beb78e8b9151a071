package cli

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// TestCompanyThatNoEventHolds proves that a company which is too large for an event
// once its list of seats is added to the document is refused by the first
// check, not only by the apply itself after a dry run that was fine.
func TestCompanyThatNoEventHolds(t *testing.T) {
	var doc bytes.Buffer
	doc.WriteString("company: {name: Acme}\nroles:\n")
	title, noise := make([]byte, 189), rand.NewChaCha8([32]byte{})
	for i := range 2000 { // titles that nothing packs
		_, _ = noise.Read(title) // never fails, by its documentation
		fmt.Fprintf(&doc, "  - {handle: s%04d, title: t%s, runner: {echo: {}}}\n", i, base64.URLEncoding.EncodeToString(title))
	}
	for _, args := range [][]string{{"validate", "-"}, {"apply", "-", "--dry-run"}} {
		var out, errs strings.Builder
		code := Run(t.Context(), append([]string{"company"}, args...), bytes.NewReader(doc.Bytes()), &out, &errs)
		if want := "packed with its list of seats"; code != exitcode.BadConfig || !strings.Contains(errs.String(), want) {
			t.Errorf("%v ended with %d and does not say %q: %.300s", args, code, want, errs.String())
		}
	}
}
