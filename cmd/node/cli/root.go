package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/google/uuid"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/seat-tenure/tenure/cmd/node/demo"
	"github.com/seat-tenure/tenure/cmd/node/dev"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/asyncwriter"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

// cli is what the commands share: the global flags, and what a test replaces.
type cli struct {
	addr      string
	tokenFile string
	format    outputFormat
	timeout   time.Duration

	began bool           // a command is at work: its flags and arguments were in order
	node  *client.Client // nil until the command needs it

	now   func() time.Time
	newID func() string
	// terminal says whether somebody sits at one; nil looks at the streams.
	terminal func() bool
}

// Run is the whole program: it returns the exit code.
func Run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	c := &cli{now: time.Now, newID: uuid.NewString}
	return c.run(ctx, args, stdin, stdout, stderr)
}

// lastWordFor is how long the program waits for somebody to read why it ends.
const lastWordFor = 5 * time.Second

func (c *cli) run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	root := c.rootCommand() //nolint:contextcheck // a command gets its context when it is run, below
	root.SetArgs(args)
	root.SetIn(stdin)
	root.SetOut(stdout)
	root.SetErr(stderr)
	err := root.ExecuteContext(ctx)
	if c.node != nil {
		c.node.Close()
		c.node = nil
	}
	if err != nil && !c.began {
		err = asUsage(err)
	}
	text := fmt.Sprintf("tenure: %v\n", err)
	switch {
	case err == nil, outputClosed(err):
		return exitcode.Fine // the reader of our output has seen enough
	case exitcode.CodeOf(err) == exitcode.BadConfig:
		text = fmt.Sprintln(err) // lines of file:line:column, which editors follow
	}
	asyncwriter.Within(lastWordFor, func() { fmt.Fprint(stderr, text) })
	return exitcode.CodeOf(err)
}

// outputClosed reports whether the reader of our output went away. A connection that breaks gives EPIPE
// too, and is a failure.
func outputClosed(err error) bool {
	var connection *net.OpError
	return errors.Is(err, io.ErrClosedPipe) || errors.Is(err, syscall.EPIPE) && !errors.As(err, &connection)
}

const rootLong = `Tenure decides which node of a fleet runs which agent, and makes sure that no
two ever hold the same one. This program runs a node, and has the commands that
show and control a fleet.

Start a node on this machine with "tenure dev". Commands ask the node at --addr. Results
go to stdout, and messages to stderr.

For a coding agent, each labelled issue of its repository becomes a conversation. The issue,
and each later review or comment, starts a job that runs the agent in a sandbox. The node
then pushes the agent's changes, and opens or updates a pull request. To follow that:

  tenure conversation ls       the issues, with their state, pull request and cost
  tenure job ls                the jobs that are open; --all adds those that have ended
  tenure job show ID --steps   the agent's commands and their results

Exit codes: 0 success, 1 failure, 2 wrong usage, 3 stopped by force (its
seats lapse after one lease TTL), 4 timed out, 75 the node stalled or found damage (restart it),
78 bad configuration (a restart does not help).`

const rootExample = `  tenure dev
  tenure send writer --data '{"text":"hello"}' --wait
  tenure fleet
  tenure seat stop writer
  tenure event tail`

func (c *cli) rootCommand() *cobra.Command {
	root := group(&cobra.Command{
		Use:           "tenure",
		Short:         "run AI agents on many nodes, each on one at a time",
		Long:          rootLong,
		Example:       rootExample,
		Version:       buildVersion(),
		SilenceErrors: true,
		SilenceUsage:  true,
	})
	root.SetVersionTemplate("tenure {{.Version}}\n")
	root.SetFlagErrorFunc(flagError)
	c.addGlobalFlags(root.PersistentFlags())
	root.AddCommand(
		withoutArgs(dev.Command(buildVersion())), runCommand(),
		c.openCommand(), c.sendCommand(), c.scheduleCommand(), c.slackCommand(), c.fleetCommand(), c.usageCommand(), c.nodeCommand(), c.seatCommand(), c.companyCommand(), c.integrationCommand(), c.dutyCommand(),
		c.sagaCommand(), c.inboxCommand(), c.mailboxCommand(), c.memoryCommand(), c.turnCommand(), c.workCommand(), c.callCommand(), c.jobCommand(),
		c.taskCommand(), c.pageCommand(), c.fileCommand(), c.searchCommand(), c.estateCommand(), c.retentionCommand(),
		c.eventCommand(), c.auditCommand(), c.archiveCommand(), c.backupCommand(), c.replayCommand(), group(configCommand()), c.mcpCommand(), c.versionCommand(),
	)
	root.AddCommand(c.initCommand(), c.serverCommand(), c.providerCommand(), c.eraseCommand(), c.erasureCommand(), c.senderCommand(), c.conversationCommand(), c.rehearseCommand(), c.readyCommand())
	root.AddCommand(demo.Commands()...)
	arrangeHelp(root)
	c.watch(root)
	wrapDurationFlags(root)
	return root
}

// watch notes when a command begins, in all of them.
func (c *cli) watch(cmd *cobra.Command) {
	if work := cmd.RunE; work != nil {
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			c.began = true
			return work(cmd, args)
		}
	}
	for _, sub := range cmd.Commands() {
		c.watch(sub)
	}
}

// asUsage makes an error from before a command began wrong usage: cobra gives
// some of them, such as flags that exclude each other, no kind of their own.
func asUsage(err error) error {
	if exitcode.CodeOf(err) != exitcode.Failed {
		return err
	}
	return exitcode.Usagef("%w", err)
}

// group makes of cmd a noun: it has verbs below it and does nothing itself.
// Without its own Args, cobra takes a verb that is not there for no verb at all.
func group(cmd *cobra.Command, verbs ...*cobra.Command) *cobra.Command {
	cmd.AddCommand(verbs...)
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		return unknownVerb(cmd, args[0])
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	return cmd
}

func unknownVerb(cmd *cobra.Command, word string) error {
	if meant := meantBy(cmd, word); len(meant) > 0 {
		return exitcode.Usagef("no command %q under %q; did you mean %s?", word, cmd.CommandPath(), strings.Join(meant, " or "))
	}
	var known []string
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() {
			known = append(known, sub.Name())
		}
	}
	if near := strictyaml.Nearest(word, known, 1); len(near) == 1 {
		return exitcode.Usagef("no command %q under %q; did you mean %q?", word, cmd.CommandPath(), cmd.CommandPath()+" "+near[0])
	}
	return exitcode.Usagef("no command %q under %q, which has %s", word, cmd.CommandPath(), strings.Join(known, ", "))
}

// meantBy finds the commands that have the word as their name or in SuggestFor: first below cmd, then
// below the root. So it finds "tenure seat stop" for "tenure stop".
func meantBy(cmd *cobra.Command, word string) []string {
	for _, from := range []*cobra.Command{cmd, cmd.Root()} {
		for level := from.Commands(); len(level) > 0; {
			var meant []string
			var below []*cobra.Command
			for _, sub := range level {
				if sub.Name() == word || slices.Contains(sub.SuggestFor, word) {
					meant = append(meant, strconv.Quote(sub.CommandPath()))
				}
				below = append(below, sub.Commands()...)
			}
			if len(meant) > 0 {
				return meant
			}
			level = below
		}
	}
	return nil
}

// flagError makes a flag that is not there, or has a wrong value, wrong usage.
func flagError(cmd *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	if errors.As(err, &unknown) {
		if words := cmd.Flags().Args(); cmd.HasSubCommands() && len(words) > 0 {
			return unknownVerb(cmd, words[0]) // the flag is one of the command that was meant
		}
		var known []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) { known = append(known, f.Name) })
		if near := strictyaml.Nearest(unknown.GetSpecifiedName(), known, 1); len(near) == 1 {
			return exitcode.Usagef("no flag %s at %q; did you mean --%s?", dashed(unknown.GetSpecifiedName()), cmd.CommandPath(), near[0])
		}
		return exitcode.Usagef("no flag %s at %q; add --help to see its flags", dashed(unknown.GetSpecifiedName()), cmd.CommandPath())
	}
	return exitcode.Usagef("%w", err)
}

func dashed(flag string) string {
	if len(flag) == 1 {
		return "-" + flag
	}
	return "--" + flag
}

// oneArg takes exactly one argument, such as a "job id".
func oneArg(what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != 1 {
			return exitcode.Usagef("expected one %s, got %d; usage: %s", what, len(args), usage(cmd))
		}
		return nil
	}
}

// oneHandle takes exactly one argument, the handle of a seat.
func oneHandle(cmd *cobra.Command, args []string) error {
	if len(args) == 1 {
		return nil
	}
	// In "--wait 5m" the time is an argument of its own.
	if wait := cmd.Flags().Lookup("wait"); wait != nil && wait.Changed && len(args) == 2 {
		if _, err := units.Duration(args[1]); err == nil {
			return exitcode.Usagef("--wait takes its time after an equals sign; write: --wait=%s", args[1])
		}
	}
	if len(args) == 2 && cmd.Flags().Lookup("data") != nil {
		return exitcode.Usagef("expected one seat handle, got 2; what the mail says goes into --data")
	}
	return exitcode.Usagef("expected one seat handle, got %d; usage: %s", len(args), usage(cmd))
}

// usage is how to call a command.
func usage(cmd *cobra.Command) string { return strings.TrimSuffix(cmd.UseLine(), " [flags]") }

func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return exitcode.Usagef("%q takes no arguments, and %q is one; add --help to see its flags", cmd.CommandPath(), args[0])
	}
	return nil
}

// withoutArgs has a command refuse arguments as all others here do.
func withoutArgs(cmd *cobra.Command) *cobra.Command {
	cmd.Args = noArgs
	return cmd
}
