package cli

import (
	"bytes"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/cmd/node/cli/clitest"
)

var (
	fileOf      = clitest.File
	writeFile   = clitest.WriteFile
	read        = clitest.ReadFile
	companyFile = clitest.CompanyFile
	seatLine    = clitest.SeatLine
	selfSigned  = clitest.SelfSigned
	words       = clitest.Words
	chatFlags   = clitest.ChatFlags
)

type writerFunc = clitest.WriterFunc

// expectRun runs a command, and looks for texts in its output, whatever the blanks.
func expectRun(t *testing.T, args, stdin string, code int, want ...string) {
	t.Helper()
	clitest.Expect(t, program().run, args, stdin, code, want...)
}

// runHere runs a command in this process, with nothing on its stdin.
func runHere(t *testing.T, args ...string) (stdout, stderr string, code int) {
	var out, errs bytes.Buffer
	code = Run(t.Context(), args, strings.NewReader(""), &out, &errs)
	return out.String(), errs.String(), code
}
