package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
	"github.com/seat-tenure/tenure/internal/lib/units"
	"github.com/seat-tenure/tenure/internal/node"
)

type restoreFlags struct {
	act
	file, forgetFrom string
	stoppedAt        string
	epochFloor       uint64
	join             bool
	identity         identityFlag
	archive          archiveFlags
	acceptDamage     bool
}

func (c *cli) backupRestoreCommand() *cobra.Command {
	var r restoreFlags
	cmd := &cobra.Command{
		Use:   "restore",
		Short: "restore a backup onto empty servers",
		Long: `Stop all nodes first. Run this with --file on one server, and with --join on the other servers
of a cluster. All exit when the restore has finished; then start the nodes as usual. The
command reads the node's configuration as "tenure run" does. It overwrites nothing but an
unfinished restore, which no node serves.

Mail accepted after the backup is lost. The command prints a floor, and all new epochs are at
or above it. A restore does not stop the old fleet, so make sure that it no longer runs anywhere.

Work that the old fleet may have done waits for you. Mail that was open at the backup is parked,
and jobs that were under way are stuck. E-mail, events in repositories and due times of schedules
from before the restore are parked too. With --stopped-at, what came after that time runs as
usual. If that is the backup's time, everything runs.

The command lists the open mail and jobs. With --archive and --key they go on, and it also
lists the calls since the backup. Those count as earlier attempts of their work, so an agent's
repeat waits for a person, who is warned of the earlier call. Customers who were erased
since are erased again when the nodes start. A bucket is reached as s3 in the node file says,
or the --s3 flags.`,
		Example: `  tenure backup restore --config node.yaml --file fleet.backup --reason 'the disks are lost'
  tenure backup restore --file fleet.age --identity backup.key --archive evidence --key keys.pub --reason fire
  tenure backup restore --config node.yaml --join`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return withRefusalCode(c.restore(cmd, &r)) },
	}
	flags := cmd.Flags()
	addLogFlags(flags)
	for _, name := range []string{"s3-url", "s3-region", "s3-credentials-file"} {
		flags.Lookup(name).Hidden = false
	}
	r.add(cmd)
	r.identity.add(cmd)
	r.archive.addLocation(cmd)
	flags.BoolVar(&r.acceptDamage, "accept-damage", false, "if the archive is damaged, use only the segments that verify")
	r.archive.dependent = append(r.archive.dependent, "accept-damage")

	flags.StringVarP(&r.file, "file", "f", "", "the backup")
	flags.BoolVar(&r.join, "join", false, "host a replica for the server that has the file")
	flags.StringVar(&r.forgetFrom, "forget-from", "", "omit the memories that this later export or backup shows as forgotten")
	flags.StringVar(&r.stoppedAt, "stopped-at", "", "when the old fleet stopped, as a time or how long ago; what came later is not parked")
	flags.Uint64Var(&r.epochFloor, "epoch-floor", 0, "issue no epoch below this, even if the time in milliseconds is lower")
	for _, other := range []string{"file", "forget-from", "stopped-at", "epoch-floor", "dry-run", "identity", "archive", "key"} {
		cmd.MarkFlagsMutuallyExclusive("join", other)
	}
	return cmd
}

func (r *restoreFlags) validate(cfg nodeconfig.Config) error {
	switch info, err := os.Stat(r.file); {
	case r.join && !cfg.Clustered():
		return exitcode.Usagef("--join is for the servers of an embedded cluster; other nodes need no restore of their own")
	case r.join:
		return nil
	case r.file == "":
		return exitcode.Usagef("name the backup with --file on one server, and use --join on the others")
	case r.file == "-" || err == nil && !info.Mode().IsRegular():
		return exitcode.Usagef("--file: name a regular file; it is read twice")
	case r.epochFloor > backup.MaxEpochFloor:
		return exitcode.Usagef("--epoch-floor: write at most %d, so that epochs stay exact in JSON", uint64(backup.MaxEpochFloor))
	}
	return r.check()
}

// stopped returns the last time at which the old fleet may have worked.
func (r *restoreFlags) stopped(now time.Time) (time.Time, error) {
	if r.stoppedAt == "" {
		return now, nil
	}
	at, err := units.PastTime(r.stoppedAt, now)
	if err != nil {
		return at, exitcode.Usagef("--stopped-at: %v", err)
	}
	if at.After(now) {
		return at, exitcode.Usagef("--stopped-at: %s is in the future; check the time zone", utc(&at))
	}
	return at, nil
}

func (c *cli) restore(cmd *cobra.Command, r *restoreFlags) error {
	cfg, _, err := configFromFlags(cmd.Flags())
	if err != nil {
		return err
	}
	if err := r.validate(cfg); err != nil {
		return err
	}
	if err := r.archive.check(cmd); err != nil {
		return err
	}
	r.archive.s3 = objectstore.S3(cfg.S3)

	if err := node.CheckRestore(cfg); err != nil {
		return err
	}
	if r.join {
		return c.runRestore(cmd, cfg, nil, nil)
	}
	plan, err := c.planRestore(cmd, r, cfg.Stream.Prefix)
	if err != nil {
		return err
	}

	if r.dryRun {
		fmt.Fprintln(cmd.ErrOrStderr(), "dry run: nothing was restored")
		noteWait(cmd.ErrOrStderr(), plan, cfg)
		return c.printRestore(cmd, plan.TakenAt, plan.EpochFloor, plan)
	}
	if err := c.confirmStopped(cmd, r, plan); err != nil {
		return err
	}
	file, err := os.Open(r.file)
	if err != nil {
		return err
	}
	defer file.Close()
	return c.runRestore(cmd, cfg, plan, file)
}

// confirmStopped asks whether the old fleet has stopped. It may work until the answer comes.
func (c *cli) confirmStopped(cmd *cobra.Command, r *restoreFlags, plan *backup.Plan) error {
	if err := c.confirm(cmd, &r.act, "are all nodes of the old fleet stopped"); err != nil {
		return err
	}
	if r.stoppedAt == "" {
		plan.StoppedAt = c.now()
	}
	return nil
}

func (c *cli) planRestore(cmd *cobra.Command, r *restoreFlags, prefix string) (*backup.Plan, error) {
	stoppedAt, err := r.stopped(c.now())
	if err != nil {
		return nil, err
	}
	f, err := c.verifyBackup(cmd, r.file, &r.identity)
	if err != nil {
		return nil, err
	}
	plan, err := f.Plan(prefix, r.reason, r.epochFloor, c.now())
	if err != nil {
		return nil, err
	}
	plan.StoppedAt = stoppedAt

	stderr := cmd.ErrOrStderr()
	warnAboutBackup(stderr, f)
	if f.ReadsEmail {
		until := "the restore"
		if r.stoppedAt != "" {
			until = utc(&stoppedAt)
		}
		fmt.Fprintf(stderr, "warning: e-mail that arrived between the backup and %s will be parked, because the old fleet may have answered it; "+
			"`tenure inbox parked SEAT` will list it, and `tenure inbox replay` has it answered\n", until)
	}
	if plan.FloorFromFile() {
		fmt.Fprintln(stderr, "warning: the backup's epochs are ahead of the clock, so those issued after it may repeat; name a higher --epoch-floor")
	}

	if r.archive.given() {
		if err := readSequel(cmd, r, f); err != nil {
			return nil, err
		}
		warnOfSequel(stderr, f)
	}
	noteOpenWork(stderr, f, plan.Open())

	if err := c.forgetFrom(cmd, r, f); err != nil {
		return nil, err
	}
	warnOfErasures(stderr, f)

	return plan, nil
}

func (c *cli) forgetFrom(cmd *cobra.Command, r *restoreFlags, f *backup.File) (err error) {
	if r.forgetFrom == "" {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: memories that were forgotten after the backup return; --forget-from omits them")
		return nil
	}
	var files [2]io.ReadCloser
	for i, name := range []string{r.forgetFrom, r.file} {
		if files[i], _, err = c.history(cmd, name); err != nil {
			return err
		}
		defer files[i].Close()
	}

	report, done := progress(cmd.ErrOrStderr(), "forget", "reading "+r.forgetFrom)
	defer done()
	if err := f.ForgetFrom(&counted{Reader: files[0], report: report}, &counted{Reader: files[1], report: report}); err != nil {
		return fmt.Errorf("--forget-from %s: %w", r.forgetFrom, err)
	}

	return nil
}

func (c *cli) runRestore(cmd *cobra.Command, cfg nodeconfig.Config, plan *backup.Plan, file *os.File) error {
	// Most of the heap is the broker's cache, which has no pointers, so collecting often costs little.
	defer debug.SetGCPercent(debug.SetGCPercent(25))
	stderr, endLine := cmd.ErrOrStderr(), func() {}
	begin := sync.OnceValue(func() func(int64) {
		report, done := progress(stderr, "restore"+sizeOf(file.Name()), "")
		endLine = sync.OnceFunc(done)
		return report
	})
	done, err := node.Restore(cmd.Context(), cfg, plan, &counted{Reader: file, report: func(n int64) { begin()(n) }}, func(what string) {
		endLine()
		fmt.Fprintln(stderr, "waiting "+what)
	})
	if endLine(); err != nil {
		return err
	}
	// A relative data_dir depends on where the command ran, and a node that is started elsewhere founds an empty fleet.
	if dir, err := filepath.Abs(cfg.DataDir); err == nil && cfg.Stream.Type == nodeconfig.StreamEmbedded {
		fmt.Fprintln(stderr, "restored into", display.Text(dir))
	}
	if plan != nil {
		noteWait(stderr, plan, cfg)
	}

	return c.printRestore(cmd, done.TakenAt, done.EpochFloor, plan)
}

func noteWait(w io.Writer, plan *backup.Plan, cfg nodeconfig.Config) {
	if wait := plan.Wait(cfg.TTL()); wait > 0 {
		fmt.Fprintf(w, "note: once the nodes are started, seats wait about %v for the leases that were held at the backup to lapse\n", wait)
		fmt.Fprintln(w, "note: nodes accept mail meanwhile, but may not be ready, so Kubernetes or a load balancer may send them no requests")
	}
}

// printRestore writes the result of a restore. plan is nil on a server that has joined.
func (c *cli) printRestore(cmd *cobra.Command, takenAt time.Time, floor uint64, plan *backup.Plan) error {
	sequel := reportSequel(plan)
	var open []backup.OpenWork
	if plan != nil {
		open = plan.Open()
	}

	out := c.output(cmd)
	if out.format != formatText {
		return out.json(struct {
			EpochFloor uint64            `json:"epochFloor"`
			TakenAt    time.Time         `json:"takenAt"`
			Archive    *sequelReport     `json:"archive,omitempty"`
			Open       []backup.OpenWork `json:"open,omitzero"`
		}{floor, takenAt, sequel, open})
	}
	rows := [][]string{{"taken at", takenAt.Format(time.RFC3339)}, {"epoch floor", strconv.FormatUint(floor, 10)}}
	if err := out.table(nil, rows); err != nil {
		return err
	}
	if err := sequel.printCalls(out); err != nil {
		return err
	}

	return printOpen(out, open)
}
