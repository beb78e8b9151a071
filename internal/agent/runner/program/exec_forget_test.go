package program_test

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
)

func TestErasureEndsTheKeptProgramsOfItsSeats(t *testing.T) {
	for _, multiplex := range []bool{false, true} {
		k := keptRunner(t, loop)
		k.Multiplex = multiplex
		hers, other := pidOf(t, k, "writer"), pidOf(t, k, "clerk")
		w := pinned(t, hers)

		if err := k.Programs.Forget(t.Context(), func(seat string) bool { return seat == "writer" }); err != nil {
			t.Fatal(err)
		}

		w.allGone(1, 0)
		if pidOf(t, k, "clerk") != other {
			t.Errorf("multiplex %t: the program of another seat was ended", multiplex)
		}
	}
}

func TestSummariesQuoteNoProgram(t *testing.T) {
	for script, want := range map[string]string{
		`echo $1 >&2; exit 3`:                   "exited with 3",
		`echo '{"type":"failed","why":"'$1'"}'`: "says that it has failed",
		`echo $1`:                               "broke the protocol",
	} {
		e, _ := execOf(t)
		e.Program = []string{"sh", "-c", `set -- "$(printf A%s nn)"; ` + script}
		_, err := e.Run(t.Context(), runnertest.Request(), &witness{t: t})
		if err == nil || !strings.Contains(err.Error(), "Ann") {
			t.Fatalf("%s: got %v", script, err)
		}

		if logged := logsafe.Own(slog.New(slog.DiscardHandler), err); !strings.Contains(logged, want) || strings.Contains(logged, "Ann") {
			t.Errorf("%s: it is logged as %q, want %q", script, logged, want)
		}
	}
}
