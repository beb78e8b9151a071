package sandbox

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/job/sandbox/wrapper"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// addSetup puts the setup before the command of a new sandbox that has no repository. With one, the wrapper runs it.
func (k *keeper) addSetup(program *subprocess.Program) error {
	setup := k.Ref.Spec.Setup
	isNew := k.Ref.Launch == 1 || slices.Contains(k.Env, "JOB_RESEEDED=1")
	if len(setup) == 0 || k.Checkout != nil || !isNew {
		return nil
	}

	command, err := exec.LookPath(program.Command[0]) // on the node's PATH, as without a setup
	if err != nil {
		return err
	}

	// The script gets both programs as arguments, so nothing needs quoting.
	var words strings.Builder
	for i := range setup {
		fmt.Fprintf(&words, ` "${%d}"`, i+2)
	}
	logged := fmt.Sprintf(`(echo %q && (exec%s) && echo %q) </dev/null >&2`, wrapper.SetupBegins, &words, wrapper.SetupEnds)
	script := fmt.Sprintf(`echo >"$1" && %s && : >"$1" && shift %d && exec "$@"`, logged, 1+len(setup))
	shell := []string{"/bin/sh", "-c", script, "tenure", filepath.Join(k.Home.Tmp, wrapper.SetupFile)}
	program.Command = slices.Concat(shell, setup, []string{command}, program.Command[1:])

	return nil
}

// withFailedSetup returns the status of a launch that has ended before its command began. So its log is the setup's output.
func withFailedSetup(s Status) Status {
	why := fmt.Sprintf("the command was not started, because sandbox.setup failed with exit code %d", s.ExitCode)
	if s.Why != "" { // such as the memory limit
		why += ": " + s.Why
	}

	s.Why = why
	if output := strings.TrimPrefix(s.Stderr, wrapper.SetupBegins); strings.TrimSpace(output) != "" {
		s.Stdout = "The end of the setup's output:\n\n" + wrapper.Quote(output)
	}

	return s
}
