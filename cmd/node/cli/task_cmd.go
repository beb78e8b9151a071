package cli

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const (
	taskSummaryFields = "id title state owner priority labels needs ready" + stampFields
	taskFields        = taskSummaryFields + " text notes { by at text }"
	exampleTask       = "t-3f9a1c0b7d2e4a65"
)

func (c *cli) taskCommand() *cobra.Command {
	return group(&cobra.Command{
		Use:   "task",
		Short: "the company's shared task list",
		Long: `Agents and people share one task list. A claim belongs to the seat, so it survives crashes
and moves, and no two seats get the same task. The company file must have "estate: {}".`,
		Example: "  tenure task add 'Write the release notes' --owner writer\n  tenure task ls --ready",
	}, c.taskAddCommand(), c.taskListCommand(), c.taskShowCommand(), c.taskClaimCommand(), c.taskUpdateCommand(),
		c.removeRecordCommand(events.EstateTask, "ID", exampleTask))
}

// taskFlags are those that add and update share.
type taskFlags struct {
	text, owner string
	priority    int
	labels      []string
	op          func() string
}

func (f *taskFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.text, "text", "", "what is to be done")
	flags.StringVar(&f.owner, "owner", "", "the seat that is to do it; an agent is woken once the task is ready")
	flags.IntVar(&f.priority, "priority", 0, "0 (first) to 3 (last); a new task has 2")
	flags.StringSliceVar(&f.labels, "label", nil, "the task's labels; repeat the flag, or separate them with commas")
	f.op = opFlag(cmd)
}

// trimmed drops the spaces that people type after commas.
func trimmed(values []string) []string {
	out := []string{}
	for _, v := range values {
		if v = strings.TrimSpace(v); v != "" {
			out = append(out, v)
		}
	}
	return out
}

func (c *cli) writeTask(cmd *cobra.Command, mutation string, f *taskFlags, arguments map[string]any) error {
	arguments["text"], arguments["owner"] = ifSet(cmd, "text", &f.text), ifSet(cmd, "owner", &f.owner)
	arguments["priority"], arguments["labels"], arguments["op"] = ifSet(cmd, "priority", f.priority), ifSet(cmd, "label", trimmed(f.labels)), f.op()
	for _, name := range []string{"title", "text", "note"} {
		text, _ := arguments[name].(*string)
		if err := records.ValidateText(name, (*records.LongText)(text)); err != nil {
			return refusedLocally(err)
		}
	}
	task, err := askEstate[*records.Task](c, cmd, "mutation", mutation, arguments, taskFields)
	if err != nil {
		return err
	}
	return c.printTask(cmd, records.Update, records.Result{Task: task})
}

func (c *cli) taskAddCommand() *cobra.Command {
	var f taskFlags
	var needs []string
	cmd := &cobra.Command{
		Use:   "add TITLE",
		Short: "add a task",
		Long: `Adds an open task and prints it. It is ready once every task in --needs is closed or deleted.
A task without an owner wakes nobody: agents claim it when they look for work.`,
		Example: "  tenure task add 'Write the release notes' --owner writer --priority 1\n  tenure task add 'Publish them' --needs " + exampleTask,
		Args:    argCount(1, 1, "one title in quotes"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.writeTask(cmd, "addTask", &f, map[string]any{"title": &args[0], "needs": trimmed(needs)})
		},
	}
	f.add(cmd)
	cmd.Flags().StringSliceVar(&needs, "needs", nil, "ids of tasks that must be closed first")
	return cmd
}

func (c *cli) taskUpdateCommand() *cobra.Command {
	var f taskFlags
	var state, title, note string
	var version int
	cmd := &cobra.Command{
		Use:   "update ID",
		Short: "change a task, or add a note",
		Long: `Changes what the flags name. --state open clears the owner, and a new --owner makes the task
open for that seat. done and dropped are final, but notes can still be added.`,
		Example: "  tenure task update " + exampleTask + " --state done --note 'Published.'",
		Args:    argCount(1, 1, "one task id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.writeTask(cmd, "updateTask", &f, map[string]any{
				"id": &args[0], "state": strings.ToLower(state), "title": ifSet(cmd, "title", &title), "note": ifSet(cmd, "note", &note), "version": version,
			})
		},
	}
	f.add(cmd)
	flags := cmd.Flags()
	flags.StringVar(&state, "state", "", "open, done or dropped")
	flags.StringVar(&title, "title", "", "a new title")
	flags.StringVar(&note, "note", "", "a comment to add")
	flags.IntVar(&version, "version", 0, "the version that you read; required with --text")
	return cmd
}

func (c *cli) taskClaimCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "claim [ID]",
		Short: "claim a task for a seat",
		Long: `Gives a ready task to the seat in --as, and sets its state to doing. Without an id, it
chooses the seat's own tasks first, then the highest priority, then the oldest. The command
succeeds even if no task is ready.`,
		Example: "  tenure task claim --as ada\n  tenure task claim " + exampleTask + " --as ada",
		Args:    argCount(0, 1, "at most one task id"),
	}
	as, label, op := cmd.Flags().String("as", "", "handle of the seat that claims"), cmd.Flags().String("label", "", "only a task with this label"), opFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *as == "" {
			return exitcode.Usagef("--as is missing: name the seat that claims")
		}
		if len(args) == 1 && args[0] == "" { // an unset variable must not claim just any task
			return exitcode.Usagef("the task id is empty")
		}
		task, err := askEstate[*records.Task](c, cmd, "mutation", "claimTask", map[string]any{"as": *as, "id": cmp.Or(args...), "label": *label, "op": op()}, taskFields)
		if err != nil {
			return err
		}
		return c.printTask(cmd, records.Claim, records.Result{Task: task})
	}
	return cmd
}

func (c *cli) taskShowCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "show ID",
		Short:   "show a task",
		Long:    "Shows a task with its text and notes.",
		Example: "  tenure task show " + exampleTask,
		Args:    argCount(1, 1, "one task id"),
		RunE: func(cmd *cobra.Command, args []string) error {
			task, err := askEstate[records.Task](c, cmd, "query", "task", map[string]any{"id": &args[0]}, taskFields+" lag")
			if err != nil {
				return err
			}
			res := records.Result{Task: &task}
			res.Lag, task.Lag = task.Lag, nil
			c.warnLag(cmd, res.Lag)
			return c.printTask(cmd, records.Get, res)
		},
	}
}

func (c *cli) taskListCommand() *cobra.Command {
	var state, owner, label string
	var ready bool
	l := recordList[records.Task]{
		field: "tasks", selection: taskSummaryFields, header: []string{"ID", "STATE", "OWNER", "PRIORITY", "LABELS", "TITLE"},
		row: func(t records.Task) []string {
			return []string{display.Text(t.ID), taskState(t), given(t.Owner), strconv.Itoa(t.Priority), list(t.Labels), display.Line(t.Title)}
		},
	}
	cmd := &cobra.Command{
		Use:     "ls",
		Short:   "list tasks",
		Long:    "Lists tasks, oldest first. An open task that waits for another is shown as blocked.",
		Example: "  tenure task ls --ready\n  tenure task ls --state doing --owner writer",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return l.run(c, cmd, map[string]any{"state": strings.ToLower(state), "owner": ifSet(cmd, "owner", &owner), "label": label, "ready": ifSet(cmd, "ready", ready)})
		},
	}
	l.addFlags(cmd)
	flags := cmd.Flags()
	flags.StringVar(&state, "state", "", "only tasks in this state: open, doing, done or dropped")
	flags.StringVar(&owner, "owner", "", "only this seat's tasks")
	flags.StringVar(&label, "label", "", "only tasks with this label")
	flags.BoolVar(&ready, "ready", false, "only open tasks that wait for no other")
	return cmd
}

func taskState(t records.Task) string {
	if t.State == records.Open && !t.Ready {
		return "open, blocked"
	}
	return display.Text(t.State)
}

func (c *cli) printTask(cmd *cobra.Command, method records.Method, res records.Result) error {
	out, t := c.output(cmd), res.Task
	if out.format != formatText {
		return out.json(res.Document(method))
	}
	if t == nil {
		fmt.Fprintln(cmd.ErrOrStderr(), "no task is ready")
		return nil
	}
	rows := [][]string{
		{"task", display.Text(t.ID)}, {"title", display.Line(t.Title)}, {"state", taskState(*t)}, {"owner", given(t.Owner)},
		{"priority", strconv.Itoa(t.Priority)}, {"labels", list(t.Labels)}, {"needs", list(t.Needs)}, c.stampRow(t.Stamp),
	}
	paragraph := func(name, text string) {
		for line := range strings.Lines(text) {
			rows, name = append(rows, []string{name, display.Line(strings.TrimRight(line, "\r\n"))}), ""
		}
	}
	if t.Text != nil {
		paragraph("text", *t.Text)
	}
	for _, n := range t.Notes {
		paragraph("note", n.By+", "+ago(&n.At, c.now())+": "+n.Text)
	}
	return out.table(nil, rows)
}
