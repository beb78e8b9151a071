// Package wrapper runs a command in a checkout of a repository, and packs the command's work for the seat's holder.
//
// One rule decides what is packed: all that the command has changed, and nothing else. Where that is impossible, the Report names
// what was left out or added, or says why nothing is to be pushed.
//
// The wrapper runs inside the sandbox, because git runs programs that a tree's settings name. So it guards against a command's
// mistakes, and not against its intent. The holder trusts nothing that it writes.
//
// "git add --all" would not follow that rule: it takes conflict markers for a resolution, and turns a nested repository into
// a link to nothing. Refusing uncommitted work would not do either, since many agents never commit. And the holder cannot
// check the work alone, because it sees neither the index's conflicts nor the files that were not added. So the wrapper
// builds the commit in an index of its own, where the command's locks do not matter and a failed try changes nothing. It
// compares bytes and not timestamps, because a merge rewrites files that the command never opened.
//
// A checkpoint follows the same rules, and leaves the command's repository untouched. It keeps the index, the stash and each
// branch apart, or an abandoned attempt would be pushed later. None is made during a conflict or a rebase, because restored
// markers would look like finished work. If the command exits in one, the wrapper takes that back first. A launch that has
// changed nothing makes none, and so cannot replace an earlier launch's.
package wrapper

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"
)

// Files in the command's temporary directory.
const (
	UnreadyFile = "job-unready" // exists while the repository is being cloned
	SetupFile   = "job-setup"   // is not empty from the start of the setup until that of the command
	ChangedFile = "job-changed" // is not empty if the command has changed a checkout whose work is not to be pushed
	ReportFile  = "job-report"  // has the Report, once the command has succeeded
	BundleFile  = "job-bundle"  // has the commits that are to be pushed; it is empty if there are none

	CheckpointFile = "job-checkpoint" // has the newest checkpoint
	SavingFile     = "job-saving"     // has a Saving, and is written after the CheckpointFile
	ResumeFile     = "job-resume"     // has the checkpoint of an earlier launch, until it is restored
)

const (
	// Arg is the first argument of a binary that is to call Main. A Plan in JSON follows it, and then the command line.
	Arg = "tenure-checkout"
	// SecretsVariable has texts that no commit may add, one in each line. The command does not get it.
	SecretsVariable = "JOB_SECRETS"
)

// A Plan says what to check out, and where the work goes.
type Plan struct {
	Git, URL string
	Seat     string   // the author of commits
	Start    string   // the commit that is checked out
	Branch   string   // "" if the work is not to be pushed
	Base     string   // the branch that replaces the default branch, or ""
	Dir, Tmp string   // the checkout, and the command's temporary directory
	Setup    []string // a program that runs in a new checkout

	// Only with a Branch.
	Every   time.Duration // between checkpoints; 0 for none
	Resume  bool          // there is a ResumeFile
	Pushed  bool          // the forge has the branch already
	Subject string        // of the commit for uncommitted work; "" for a neutral one

	secrets  []string
	earlier  memory
	prepared prepared
	shelved  bool // see saveUnfinished
}

// Main runs the wrapper with the arguments that follow Arg, and returns the command's exit code.
func Main(args []string) int {
	runtime.GOMAXPROCS(1) // its threads count towards the role's limit of processes

	var p Plan
	if err := json.Unmarshal([]byte(args[0]), &p); err != nil {
		return fail(err)
	}
	p.secrets = strings.FieldsFunc(os.Getenv(SecretsVariable), func(r rune) bool { return r == '\n' })
	if err := os.Unsetenv(SecretsVariable); err != nil {
		return fail(err)
	}

	s, err := p.begin()
	if broken, ok := errors.AsType[*setupError](err); ok {
		return broken.code
	}
	if err != nil {
		return fail(err)
	}

	if p.Branch == "" {
		return s.plan.watch(shell(args[1:]))
	}

	return s.supervise(shell(args[1:]))
}

// shell returns a command for a program. The shell runs a script that has no #! line, and explains a program that cannot start.
func shell(program []string) *exec.Cmd {
	return exec.Command("sh", append([]string{"-c", `exec "$@"`, "tenure"}, program...)...) //nolint:noctx // the keeper ends the sandbox
}

// supervise runs a command whose work is to be pushed, and returns its exit code.
func (s *saver) supervise(cmd *exec.Cmd) int {
	p := s.plan
	cmd.Stdin = os.Stdin
	if preface := s.preface(); preface != "" {
		cmd.Stdin = io.MultiReader(strings.NewReader(preface), os.Stdin)
		cmd.WaitDelay = time.Second // a process that the command leaves behind may hold its input open, and never read it
	}

	finishSaving := func() {}
	if p.Every > 0 {
		s.tell()
		finishSaving = s.start()
	}
	defer s.saveUnfinished() // last, since the report has to name the conflict

	if code := run(cmd, os.Stdout, os.Stderr); code != 0 {
		finishSaving() // the next job continues from here
		return code
	}

	// From here on no failure is the command's. The first report stands if the wrapper is killed. If the disk has no room for
	// a report, the keeper says that it is missing.
	p.store(Failure(errors.New("it was interrupted")))
	finishSaving()
	p.store(p.collect())

	return 0
}

// run returns the exit code of a command, as a shell would.
func run(cmd *exec.Cmd, stdout, stderr *os.File) int {
	cmd.Stdout = stdout
	cmd.Stderr = stderr

	err := cmd.Run()
	if cmd.ProcessState == nil {
		return fail(err)
	}
	if status, ok := cmd.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return 128 + int(status.Signal())
	}

	return cmd.ProcessState.ExitCode()
}

func fail(err error) int {
	fmt.Fprintln(os.Stderr, "tenure:", err)
	return 1
}

func (p Plan) store(r Report) {
	if err := p.create(ReportFile, func(w io.Writer) error { return json.NewEncoder(w).Encode(r) }); err != nil {
		fail(err)
	}
}

// mark makes a file in the temporary directory that is not empty.
func (p Plan) mark(name string) error {
	return p.create(name, func(w io.Writer) error {
		_, err := fmt.Fprintln(w)
		return err
	})
}

// create writes a file in the temporary directory, in place of whatever the command has left there.
func (p Plan) create(name string, write func(io.Writer) error) error {
	path := filepath.Join(p.Tmp, name)
	if err := os.RemoveAll(path); err != nil {
		return err
	}
	f, err := os.Create(path)
	if err != nil {
		return err
	}

	return errors.Join(write(f), f.Close())
}
