package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

const (
	// holderTimeout is how long a decision is retried while its seat changes hands.
	holderTimeout = time.Minute
	maxJobAnswer  = 64 << 10 // bytes, as the API has it
)

func (c *cli) jobDecisionCommands() []*cobra.Command {
	commands := []*cobra.Command{{
		Use:   "answer ID TEXT",
		Short: "answer a job's question, or end a timer's wait",
		Long: `Answers the question of an agent or of its sandbox. TEXT may have 64 KiB; - reads it from
stdin. If the job is for a person, you need a token with that person's name or a deputy's,
or an admin token.

An answer to a timer ends its wait early, and the agent gets TEXT.`,
		Example: "  tenure job answer ID 'Use the staging database.'\n  cat answer.txt | tenure job answer ID -",
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 2 {
				return nil
			}
			return exitcode.Usagef("expected a job id and the answer in quotes, got %s; usage: %s", display.Count(len(args), "argument"), usage(cmd))
		},
	}, {
		Use:   "approve ID",
		Short: "let a call be made",
		Long: `Has the node make the call at most once, and resume the agent with its result. If the job is
for a person, you need a token with that person's name or a deputy's, or an admin token.
The first decision wins.

--set changes an argument first. If the argument is a string, VALUE is taken as it is.
Otherwise VALUE is read as JSON. The agent is told of the change. If the seat's rules deny
the changed call, the job keeps waiting.`,
		Example: "  tenure job approve ID\n  tenure job approve ID --set amount=50\n  tenure job approve ID --dry-run",
		Args:    oneArg("job id"),
	}, {
		Use:     "deny ID",
		Short:   "refuse a call",
		Long:    "Resumes the agent without making the call. The agent is told the reason. The first decision wins.",
		Example: "  tenure job deny ID --reason 'offer a voucher instead'",
		Args:    oneArg("job id"),
	}, {
		Use:     "cancel ID",
		Short:   "end a job without resuming its agent",
		Long:    "Ends the job and deletes its sandbox. Seats that wait for the agent's answer are told the reason.",
		Example: "  tenure job cancel ID --reason 'no longer needed'",
		Args:    oneArg("job id"),
	}, {
		Use:   "retry ID",
		Short: "resume a stuck job again",
		Long: "Gives a STUCK job a new set of attempts. An approved call is not repeated, nor is a command that has ended.\n" +
			"After a restore, it also lets a waiting timer go on when its time comes.\n\n" +
			"It does not repeat a run that has failed. For that, write a comment on the issue, send the\n" +
			"mail again with a new id, or use \"tenure schedule run\".",
		Example: "  tenure job retry ID",
		Args:    oneArg("job id"),
	}}
	for _, cmd := range commands {
		var a act
		var settings []string
		a.add(cmd)
		if cmd.Name() == "approve" {
			cmd.Flags().StringArrayVar(&settings, "set", nil, "change an argument of the call, as `NAME=VALUE`; may be repeated")
		}
		cmd.RunE = c.connected(func(cmd *cobra.Command, cl *client.Client, args []string) error {
			return c.decideJob(cmd, cl, &a, args, settings)
		})
	}
	return commands
}

func (c *cli) decideJob(cmd *cobra.Command, cl *client.Client, a *act, args, settings []string) error {
	if err := a.check(); err != nil && a.reason != "" { // the reason is optional
		return err
	}
	ctx, mutation := cmd.Context(), cmd.Name()+"Job"
	var j apiJob
	err := throughFailover(ctx, cl, "the job cannot be read now", func() (err error) {
		j, err = getJob(ctx, cl, args[0])
		return err
	})
	if err != nil {
		return err
	}
	if cmd.Name() == "approve" || cmd.Name() == "answer" {
		if j.Why != nil && j.State == model.JobStateWaiting && !j.hasMark(*j.Why) { // only an approval has a mark for it
			cl.Warn(display.Line(*j.Why))
		}
		for _, m := range j.Marks {
			cl.Warn(display.Line(m.Text))
		}
	}
	what, arguments := cmd.Name()+" "+j.ID, map[string]any{"id": j.ID, "reason": a.reason}
	subject := j.subject()
	if len(settings) > 0 {
		changes, err := changesOf(j, settings)
		if err != nil {
			return err
		}
		mutation, arguments["changes"], subject = "approveChangedJob", changes, subject+", changed to "+changes
	}
	if len(args) == 2 {
		arguments["launch"] = j.Launch // so that a retry cannot answer the next question
		arguments["text"], err = answerText(cmd, args[1])
	} else if !a.dryRun {
		err = c.confirm(cmd, a, what+": "+display.Line(subject))
	}
	if err != nil {
		return err
	}
	if a.dryRun {
		return c.would(cmd, cl, mutation, arguments)
	}
	var accepted client.Accepted
	err = throughFailover(ctx, cl, "no node answers for seat "+j.Handle, func() (err error) {
		accepted, err = cl.Operate(ctx, mutation, arguments)
		return err
	})
	if err != nil {
		return err
	}
	return c.output(cmd).accepted(what, accepted)
}

// changesOf turns the values of --set into a JSON object. The node refuses names that the call lacks.
func changesOf(j apiJob, settings []string) (string, error) {
	var now map[string]json.RawMessage
	_ = json.Unmarshal(j.Arguments, &now) // other values have no names
	changes := map[string]any{}
	for _, setting := range settings {
		name, value, ok := strings.Cut(setting, "=")
		switch {
		case !ok || changes[name] != nil:
			return "", exitcode.Usagef("--set: write NAME=VALUE once for each argument, as in --set amount=50")
		case now[name] == nil || now[name][0] == '"':
			changes[name] = value
		case !json.Valid([]byte(value)):
			return "", exitcode.Usagef("--set %s: its value is %s, so write JSON, such as 49.50", display.Text(name), brief(string(now[name])))
		default:
			changes[name] = json.RawMessage(value)
		}
	}
	data, err := plainjson.Marshal(changes)
	return string(data), err
}

// throughFailover repeats a request while it fails as it does after a node's death: the servers elect a leader, and the
// seat has no holder. It warns once, with why.
func throughFailover(ctx context.Context, cl *client.Client, why string, request func() error) error {
	var err error
	warned := false
	interrupted := repeatUntil(ctx, time.After(holderTimeout), func() bool {
		err = request()
		var said *client.APIError
		retry := errcode.Is(err, errcode.NoHolder, errcode.HolderUnavailable) || errors.As(err, &said) && said.Extensions.Code == client.CodeUnavailable
		if retry && !warned {
			cl.Warn(fmt.Sprintf("%s; retrying for up to %s", why, human(holderTimeout)))
			warned = true
		}
		return !retry
	})
	return cmp.Or(interrupted, err)
}

func answerText(cmd *cobra.Command, arg string) (string, error) {
	if arg != "-" {
		return arg, nil
	}
	_, text, err := readWhole(cmd, "answer", arg, maxJobAnswer)
	if len(text) > maxJobAnswer {
		return "", fmt.Errorf("the answer has more than %d bytes; shorten it", maxJobAnswer)
	}
	return strings.TrimRight(string(text), "\r\n"), err
}
