package program_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
)

// TestTurnsShareReadsOfSecrets: those that come during a read share the next one, which no turn of another role gets.
func TestTurnsShareReadsOfSecrets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		programs := &program.Programs{}
		reads := 0
		var turns sync.WaitGroup
		run := func(role, want string) {
			k := program.KeptExec{Programs: programs, Multiplex: true, Current: func() bool { return role == "new" }}
			k.Env = func(context.Context) (program.Env, error) {
				reads++
				time.Sleep(time.Second)
				return program.Env{}, fmt.Errorf("read %d by %s", reads, role)
			}
			turns.Go(func() {
				if _, err := k.Run(t.Context(), runnertest.Request(), runnertest.Calls{}); err == nil || !strings.HasSuffix(err.Error(), want) {
					t.Errorf("got %v, want %s", err, want)
				}
			})
			synctest.Wait()
		}
		run("new", "read 1 by new")
		for range 100 {
			run("new", "read 2 by new")
		}
		run("old", "read 3 by old")
		run("new", "read 4 by new")
		turns.Wait()
	})
}
