package e2e_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/cmd/node/cli/clitest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const shopDir = "../../examples/shop/"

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

// echoFile writes a company of n seats that echo to a file.
func echoFile(t *testing.T, n int) (path string) {
	t.Helper()
	return fileOf(t, "company.yaml", string(fleettest.Echoes(n, "")))
}

// patientFile is echoFile for a test that counts tenures or attempts. A busy machine can cost a node its pulse, but not these seats.
func patientFile(t *testing.T, n int) (path string) {
	t.Helper()
	return fileOf(t, "company.yaml", strings.ReplaceAll(string(fleettest.Echoes(n, "")), "runner:", "failover: patient, runner:"))
}
