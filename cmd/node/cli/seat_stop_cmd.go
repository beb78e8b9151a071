package cli

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) seatStopCommand() *cobra.Command {
	var drop, all bool
	var conversation string
	var cmd *cobra.Command
	cmd = c.seatCommandOf("stop", "end what a seat's agent does, now",
		`Ends the turns that a seat runs, on any node and whatever the agent is doing. A turn's
program is killed within three seconds, with all processes that it started. The mail of
the turn is recorded as stopped and is not run again.

The seat stays paused, and its waiting mail is kept, until "tenure seat resume".
--drop-mail drops that mail, too. --all stops every seat of the company, and takes no handle.

--conversation pauses nothing, so the conversation's next mail starts as usual. It cancels the
open work of that conversation on all seats, as "tenure work cancel" does, also while that work
waits for a job or a colleague. Below feature level 7 it ends only the running turn.

The command says what it ended. Its exit code is 4 if the command cannot tell, or if a
program of a turn still runs.`,
		`  tenure seat stop writer
  tenure seat stop writer --drop-mail --reason 'sends the same mail again and again'
  tenure seat resume writer --reason 'repaired'
  tenure seat stop support --conversation order-17
  tenure seat stop --all --reason 'the bank is down'`,
		func(v *seatVerb) error {
			switch {
			case !cmd.Flags().Changed("conversation"):
				v.act, v.dropMail, v.arguments["stopTurn"] = "pauseSeat", drop, true
			case all:
				return exitcode.Usagef("a conversation belongs to one seat; name that seat in place of --all")
			case conversation == "": // an unset variable in a script must not stop the whole seat
				return exitcode.Usagef("--conversation is empty; `tenure inbox ls %s` shows the conversations that run", v.handle)
			case drop:
				return exitcode.Usagef("--drop-mail drops the mail of all conversations; leave it out, and drop this one's with `tenure inbox drop %s --waiting`", v.handle)
			default:
				v.act, v.arguments["conversation"] = stopConversation, conversation
				v.verb = fmt.Sprintf("stop conversation %q of", conversation)
			}
			return nil
		}, func(cmd *cobra.Command) {
			cmd.Flags().BoolVar(&drop, "drop-mail", false, "drop the waiting mail, too")
			cmd.Flags().StringVar(&conversation, "conversation", "", "cancel the work of this conversation, and pause nothing")
		})
	orAllSeats(cmd, &all)
	cmd.SuggestFor = []string{"kill", "abort", "cancel", "interrupt", "terminate", "end", "halt"}
	return unasked(cmd, "stopped by hand") // a person in a hurry need not give a reason
}

// orAllSeats lets a command on one seat take --all in place of the handle.
func orAllSeats(cmd *cobra.Command, all *bool) {
	verb := cmd.Name()
	cmd.Flags().BoolVar(all, "all", false, verb+" every seat")
	cmd.Use = verb + " (HANDLE | --all)"
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if *all && len(args) > 0 {
			return exitcode.Usagef("--all %ss every seat; leave out either --all or the handle", verb)
		}
		if *all {
			return nil
		}

		return oneHandle(cmd, args)
	}
}

// onAllSeats stops or resumes every seat of the company. It pauses them all before it waits for any turn, and goes on after a failure.
func (c *cli) onAllSeats(cmd *cobra.Command, a *act, v seatVerb) error {
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}

	var handles []string
	_, _, err = cl.Seats(cmd.Context(), nil, func(page []client.Seat) error {
		for _, s := range page {
			if s.State != "REMOVED" {
				handles = append(handles, s.Handle)
			}
		}

		return nil
	})
	if err != nil {
		return err
	}

	stops := v.act == "pauseSeat"
	what := v.verb + " " + display.Count(len(handles), "seat")
	if stops {
		what = "stop and pause " + display.Count(len(handles), "seat")
	}
	if v.dropMail {
		what += ", and drop their waiting mail"
	}
	if !a.dryRun {
		if err := c.confirm(cmd, a, what); err != nil {
			return err
		}
	}

	var errs []error
	paused := map[string]client.Accepted{}
	for _, handle := range handles {
		v.handle = handle
		v.arguments["handle"] = handle
		if a.dryRun {
			errs = append(errs, c.seatOperation(cmd, a, v))
			continue
		}

		v.arguments["reason"] = a.reason
		op, err := cl.Operate(cmd.Context(), v.act, v.arguments)
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("%s seat %s: %w", v.verb, handle, err))
		case stops:
			paused[handle] = op
		default:
			errs = append(errs, c.output(cmd).accepted(v.verb+" seat "+handle, op))
		}
	}
	for _, v.handle = range slices.Sorted(maps.Keys(paused)) {
		errs = append(errs, c.paused(cmd, cl, a, v, paused[v.handle]))
	}

	return errors.Join(errs...)
}

const stopConversation = "stopConversation"

// stoppedConversation prints what the stop of one conversation found.
func (o output) stoppedConversation(v seatVerb, op client.Accepted) error {
	if op.Turn == nil {
		op.Turn = &client.PausedTurn{State: unknownTurn, Mail: []string{}, Detail: new("the node did not say")}
	}
	t := pausedTurn(*op.Turn)
	became := t.became(v.handle)
	rows := [][]string{{"accepted", v.verb + " seat " + v.handle}, {"turn", became}}
	switch settled := t.State != unknownTurn && t.State != "ENDING"; {
	case settled && t.Detail != nil:
		rows = append(rows, []string{"work", display.Text(*t.Detail)})
	case t.State == "NONE":
		rows[1][1] = "none runs in this conversation, so nothing was ended; `tenure inbox ls " + v.handle + "` shows what runs and waits, and `tenure job cancel` ends a sandbox"
	}
	var err error
	if o.format != formatText {
		err = o.json(op)
	} else {
		err = o.table(nil, rows)
	}
	if err == nil && (t.State == unknownTurn || t.State == "ENDING") {
		return &exitcode.Error{Code: exitcode.TimedOut, Err: fmt.Errorf("something of the turn may still run; `tenure inbox ls %s` shows when it has ended", v.handle)}
	}
	return err
}

const pausedTurnQuery = `query($handle: ID!, $position: Position!) {
  pausedTurn(handle: $handle, position: $position) { ` + client.PausedTurnFields + ` }
}`

// pausedTurn is the API's answer about the turns that a pause found.
type pausedTurn client.PausedTurn

const unknownTurn = "UNKNOWN"

// paused prints what a pause found, after it has dropped the waiting mail if that was asked for.
func (c *cli) paused(cmd *cobra.Command, cl *client.Client, a *act, v seatVerb, op client.Accepted) error {
	got, err := ask[struct {
		PausedTurn pausedTurn `json:"pausedTurn"`
	}](cmd.Context(), cl, pausedTurnQuery, map[string]any{"handle": v.handle, "position": op.Position})
	t := got.PausedTurn
	if err != nil { // the pause is in force all the same
		why := err.Error()
		t = pausedTurn{State: unknownTurn, Detail: &why}
	}
	dropped, dropErr := 0, error(nil)
	if v.dropMail {
		dropped, dropErr = c.dropWaiting(cmd, cl, v.handle, a.reason)
	}
	if err := c.output(cmd).paused(v, op, t, dropped); err != nil {
		return err
	}
	if dropErr != nil {
		return fmt.Errorf("seat %s is paused, and not all of its mail was dropped; `tenure inbox drop %s --waiting --all` drops the rest: %w", v.handle, v.handle, dropErr)
	}
	if v.arguments["stopTurn"] != true {
		return nil
	}
	switch t.State {
	case unknownTurn:
		return &exitcode.Error{Code: exitcode.TimedOut, Err: fmt.Errorf("the turn may still run; seat %s is paused, so nothing new starts. "+
			"Its node ends the turn when it reads the log. If the node does not answer, end its process. To look again: tenure seat stop %s", v.handle, v.handle)}
	case "ENDING":
		return &exitcode.Error{Code: exitcode.TimedOut, Err: fmt.Errorf("something of the turn still runs; seat %s is paused, so nothing new starts", v.handle)}
	}
	return nil
}

// dropWaiting drops all waiting mail, and returns how many mails that were.
func (c *cli) dropWaiting(cmd *cobra.Command, cl *client.Client, handle, reason string) (int, error) {
	positions, err := waitingPositions(cmd, cl, handle, true)
	if err != nil || len(positions) == 0 {
		return 0, err
	}
	d := decision{handle: handle, positions: positions, listed: true, verb: "drop", act: dropMail}
	_, done, err := d.do(cmd, cl, reason)
	return done, err
}

// waitingPositions lists the waiting mail, oldest first. Mail that counts as running is part of it if running is
// true: its node may have died, and the turn with it.
func waitingPositions(cmd *cobra.Command, cl *client.Client, handle string, running bool) (positions []string, err error) {
	for variables := (map[string]any{"handle": handle, "first": maxWaitingPage}); ; {
		l, err := waiting(cmd, cl, waitingQuery, variables)
		if err != nil {
			return nil, err
		}
		for _, m := range l.Mail {
			if running || m.State != model.WaitingMailStateRunning {
				positions = append(positions, cell(m.Position))
			}
		}
		if !l.More {
			return positions, nil
		}
		variables["after"] = l.next
	}
}

func (o output) paused(v seatVerb, op client.Accepted, t pausedTurn, dropped int) error {
	if o.format != formatText {
		return o.json(struct {
			client.Accepted
			Seat    string     `json:"seat"`
			Turn    pausedTurn `json:"turn"`
			Dropped int        `json:"dropped"`
		}{op, v.handle, t, dropped})
	}
	rows := [][]string{{"accepted", v.verb + " seat " + v.handle}, {"position", display.Text(op.Position) + " or later"}, {"turn", t.became(v.handle)}}
	if v.dropMail {
		rows = append(rows, []string{"dropped", display.Count(dropped, "waiting mail")})
	}
	return o.table(nil, append(rows, []string{"paused", "until `tenure seat resume " + v.handle + "`"}))
}

// became says in a line what became of the turn.
func (t pausedTurn) became(handle string) string {
	if t.Turns != nil && *t.Turns > 1 {
		return t.severalBecame(handle)
	}
	switch t.State {
	case "NONE":
		return "none runs"
	case "RUNNING":
		return "still runs, for " + humanISO(t.Ran) + " now: " + t.what() + "; `tenure seat stop " + handle + "` ends it"
	case "STOPPED":
		return "killed after " + humanISO(t.Ran) + ", not run again: " + t.what()
	case "ENDED":
		return "ended by itself after " + humanISO(t.Ran) + ": " + t.what()
	case "ENDING":
		return "not ended yet: " + given(t.Detail)
	default:
		return "not known: " + given(t.Detail)
	}
}

func (t pausedTurn) severalBecame(handle string) string {
	turns := display.Count(*t.Turns, "turn")
	switch t.State {
	case "RUNNING":
		return turns + " ran at the pause, and not all have ended: " + t.what() + "; `tenure seat stop " + handle + "` ends them"
	case "STOPPED":
		return turns + " killed, not run again: " + t.what()
	case "ENDED":
		return turns + " ended by themselves: " + t.what()
	case "ENDING":
		return "not all of " + turns + " have ended yet: " + given(t.Detail)
	default:
		return "not known: " + given(t.Detail)
	}
}

// maxMailNamed is how many ids of mail a line has; -o json has more.
const maxMailNamed = 10

// what names the turns.
func (t pausedTurn) what() string {
	text := "mail " + display.Text(strings.Join(t.Mail[:min(len(t.Mail), maxMailNamed)], ", "))
	if len(t.Mail) > maxMailNamed {
		text += " and more"
	}
	if t.Program == nil {
		return text
	}
	text += ", program " + display.Text(*t.Program)
	if t.Processes != nil {
		text += " (" + display.Count(*t.Processes, "process") + ")"
	}
	return text
}
