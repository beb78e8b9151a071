package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func (c *cli) seatLogsCommand() *cobra.Command {
	var follow bool
	cmd := &cobra.Command{
		Use:   "logs HANDLE",
		Short: "what a seat's agent writes to stderr, wherever it runs",
		Long: `Prints what the agent of a seat wrote to stderr, the oldest first, and when each turn
began and how it ended. For Claude Code and Codex it also prints their tool calls. The
nodes that ran the agent keep its newest lines in memory until they stop, even after the
turn has ended or the seat has moved. The command says which nodes do not answer, and how
many lines are missing.

With -f it prints new lines as they come, until Ctrl-C, and follows the seat when it moves.`,
		Example: "  tenure seat logs writer\n  tenure seat logs writer -f\n  tenure seat logs writer -o jsonl",
		Args:    oneHandle,
		RunE: func(cmd *cobra.Command, args []string) error {
			return c.seatLogs(cmd, args[0], follow)
		},
	}
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "print new lines as they come")
	return cmd
}

func (c *cli) seatLogs(cmd *cobra.Command, handle string, follow bool) error {
	if c.format == formatJSON {
		return exitcode.Usagef("--output: the output is lines, not one JSON document; write -o jsonl")
	}
	if err := validName(handle); err != nil {
		return err
	}
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}
	out, empty := c.output(cmd), true
	err = cl.Transcript(cmd.Context(), handle, follow, func(e client.TranscriptEntry) error {
		empty = false
		if out.format == formatJSONL {
			return out.json(e)
		}
		if e.At == nil { // of no moment of the agent's
			cl.Warn(noteOf(e))
			return nil
		}
		_, err := fmt.Fprintln(out.w, e.At.UTC().Format("2006-01-02T15:04:05.000Z"), "", display.Text(e.Node()), "", writtenOf(e))
		return err
	})
	if follow && cmd.Context().Err() != nil {
		return nil // Ctrl-C is how a follow ends
	}
	if err == nil && empty {
		cl.Warn("no node has output of this seat's agent: it has not run since the nodes started")
	}
	return err
}

// noteOf is an entry that tells of the answer, not of the agent.
func noteOf(e client.TranscriptEntry) string {
	if e.Kind == "silent" {
		return fmt.Sprintf("no lines from %s just now: %s", display.Text(e.Node()), display.Text(e.Text))
	}
	return display.Text(e.Text)
}

// writtenOf is an entry as text. Dashes tell what the node says from what the agent wrote.
func writtenOf(e client.TranscriptEntry) string {
	text := display.Text(strings.ReplaceAll(e.Text, "\t", "    "))
	switch e.Kind {
	case "line":
		if e.Cut {
			text += " … (the line is longer)"
		}
		return text
	case "began":
		return fmt.Sprintf("--- %s (epoch %d, event %s)", text, e.Epoch, display.Text(e.Event))
	case "ended":
		return "--- the turn ended: " + text
	}
	return "--- " + text
}
