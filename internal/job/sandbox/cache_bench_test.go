package sandbox_test

import (
	"fmt"
	"os/exec"
	"strconv"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// testService writes a small service and tests it twice. It prints the user and system time of each run, and after the first how
// many packages were compiled.
const testService = `set -e
printf 'module shop\n\ngo 1.22\n' >go.mod
cat >main.go <<END
package main

import "net/http"

func main() { http.ListenAndServe(":8080", http.HandlerFunc(greet)) }
END
cat >greet.go <<END
package main

import "net/http"

func greet(w http.ResponseWriter, _ *http.Request) { w.Write([]byte("hello $JOB_ID")) }
END
cat >greet_test.go <<END
package main

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestGreet(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(greet))
	defer server.Close()
	if _, err := http.Get(server.URL); err != nil {
		t.Fatal(err)
	}
}
END
trap 'tail log >&2' EXIT
TIMEFORMAT='%U %S'
{ time go test -x ./... &>log; } 2>&1
grep -c '/compile .* -p ' log
{ time go test -count=1 ./... &>log; } 2>&1`

// BenchmarkSecondRun compares the processor time of a Go service's tests in two confined sandboxes of a role with a cache. The
// second has another working directory, another HOME and a changed file. rerun-cpu-s is for the same tests once more in there,
// which is the least that any cache could achieve.
func BenchmarkSecondRun(b *testing.B) {
	if _, err := exec.LookPath("go"); err != nil {
		b.Skip(err)
	}
	if err := subprocess.CanIsolateNetwork(); err != nil {
		b.Skip(err)
	}

	var spent, again, compiled [2]float64
	for b.Loop() {
		n := startNode(b, b.TempDir(), true)
		for i := range 2 {
			ref := shell(testService)
			ref.Job = "job-" + strconv.Itoa(i)
			ref.Spec.Command[0] = "bash"
			ref.Spec.Cache = 20e9
			ref.Spec.Confine = true
			ref.Spec.Network = &events.NetworkSpec{}
			ref.Spec.LostAfter *= 30
			start(b, n, ref, sandbox.Input{})
			<-n.mail

			var user, system, userAgain, systemAgain float64
			s := pollUntil(b, n, ref, ended)
			if _, err := fmt.Sscan(s.Stdout, &user, &system, &compiled[i], &userAgain, &systemAgain); err != nil || s.ExitCode != 0 {
				b.Fatalf("got %+v", s)
			}
			spent[i] += user + system
			again[i] += userAgain + systemAgain
		}
	}

	b.ReportMetric(spent[0]/float64(b.N), "first-cpu-s")
	b.ReportMetric(spent[1]/float64(b.N), "second-cpu-s")
	b.ReportMetric(again[1]/float64(b.N), "rerun-cpu-s")
	b.ReportMetric(spent[1]/spent[0], "second/first")
	b.ReportMetric(compiled[0], "first-compiled")
	b.ReportMetric(compiled[1], "second-compiled")
}
