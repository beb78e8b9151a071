package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

const (
	defaultWait = 2 * time.Minute
	maxWait     = 10 * time.Minute // the most that a node waits
	maxData     = events.MaxMailData
)

const sendMutation = `mutation($handle: ID!, $type: String!, $data: JSON!, $id: ID!, $conversation: String, $sender: MessageSender, $replyTo: String) {
  sendMessage(handle: $handle, type: $type, data: $data, id: $id, conversation: $conversation, sender: $sender, replyTo: $replyTo) { id mailSequence }
}`

type sendFlags struct {
	// namesOwner says that from and conversation are all of the mail's owner, and that a person chose its id.
	namesOwner bool

	mailType     string
	data         string
	text         string
	id           string
	conversation string
	from         string
	fromName     string
	wait         time.Duration
	follow       bool
	replyTo      string
	attach       []string
	uploads      []client.Upload // read from attach
}

func (c *cli) sendCommand() *cobra.Command {
	var f sendFlags
	cmd := &cobra.Command{
		Use:   "send HANDLE",
		Short: "send mail to a seat, and wait for the answer",
		Long: `Sends mail to a seat's inbox. The mail is kept even if no node holds the seat now. If you
send it again with the same --id, only one of the two is completed, and the other is
skipped. Other data under that id is refused. A turn that a crash interrupts still runs again.

--data is the content of the mail: JSON, @FILE, or - for stdin. --text TEXT is short for
--data '{"text":"TEXT"}', and needs no JSON quoting. --attach adds a file; a mail can have
10, of 20 MiB each.

With --wait, the command waits until the turn has ended, and prints the reply. The exit
code is 0 if the turn is done, 1 if it failed or the mail was not sent, and 4 if the command
timed out or an answer was lost. After a 4, the seat may still work on the mail: to go on
waiting, repeat the command with the --id from the error. While the command waits, it says on
stderr why an attempt failed, when the next one is due, and what else the mail waits for,
and until when. On a terminal, it also shows there what the agent writes and calls.

If the turn starts a job, as a coding agent's does, the reply is only {"job":ID}. Add
--follow to wait for the result, or use "tenure job wait ID".

Only mail of the types task_assigned, external_notification, a2a_request and a2a_message
runs a turn.`,
		Example: `  tenure send writer --text 'write the release notes'
  tenure send writer --data @task.json --wait
  echo '{"text":"hello"}' | tenure send writer --data - --wait=5m -o json
  tenure send writer --data @task.json --id order-4711 --conversation acme-launch
  tenure send writer --data '{"text":"hello"}' --from chat:ada --from-name 'Ada'
  tenure send writer --data '{"text":"sum this up"}' --attach report.pdf --reply-to callback:shop`,
		Args: oneHandle,
		RunE: func(cmd *cobra.Command, args []string) error { return c.send(cmd, args[0], f) },
	}
	flags := cmd.Flags()
	flags.StringVar(&f.mailType, "type", events.TaskAssigned, "type of the mail")
	flags.StringVar(&f.data, "data", "{}", "content of the mail: JSON, @FILE, or - for stdin")
	flags.StringVar(&f.text, "text", "", "text of the mail, instead of --data; - reads it from stdin")
	flags.StringVar(&f.conversation, "conversation", "", "conversation that the mail belongs to")
	flags.StringVar(&f.from, "from", "", "who wrote the mail: a handle of the company, or PLATFORM:ID")
	flags.StringVar(&f.fromName, "from-name", "", "name of the writer")
	flags.StringArrayVar(&f.attach, "attach", nil, "`FILE` to send with the mail; repeat it for several")
	flags.StringVar(&f.replyTo, "reply-to", "", "post the last reply or the failure to callback:NAME of the company")
	f.addIDAndWait(cmd)
	complete(cmd, "type", []string{events.TaskAssigned, events.ExternalNotification, events.A2ARequest, events.A2AMessage})
	return cmd
}

func (f *sendFlags) addIDAndWait(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.id, "id", "", "event id; once it is completed, a repeat is skipped (default a new UUID)")
	flags.DurationVar(&f.wait, "wait", 0, "wait for the completion: --wait for "+human(defaultWait)+", --wait=5m for another time")
	flags.Lookup("wait").NoOptDefVal = defaultWait.String()
	flags.BoolVar(&f.follow, "follow", false, "with --wait: wait through jobs and questions to other seats, for the last reply")
}

func (c *cli) send(cmd *cobra.Command, handle string, f sendFlags) error {
	variables, err := c.mail(cmd, handle, f)
	if err != nil {
		return err
	}
	if cmd.Flags().Changed("reply-to") {
		if !strings.HasPrefix(f.replyTo, events.CallbackPrefix) {
			return exitcode.Usagef("--reply-to: write callback:NAME, with a name under callbacks in the company file")
		}
		variables["replyTo"] = f.replyTo
	}
	if f.uploads, err = readUploads(cmd, f); err != nil {
		return err
	}
	f.namesOwner = f.id != ""

	return c.submit(cmd, handle, f, sendMutation, variables)
}

// submit runs a mutation that sends mail, and waits as the flags say.
func (c *cli) submit(cmd *cobra.Command, handle string, f sendFlags, mutation string, variables map[string]any) error {
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}
	noTurn := whyNoTurn(cmd.Context(), cl, handle, f)
	var got struct{ SendMessage sendResult }
	if len(f.uploads) > 0 {
		got.SendMessage, err = sendFiles(cmd.Context(), cl, handle, f, variables)
	} else {
		got, err = ask[struct{ SendMessage sendResult }](cmd.Context(), cl, mutation, variables)
	}
	var lost *client.LostError
	if errors.As(err, &lost) {
		return &exitcode.Error{Code: exitcode.TimedOut, Err: fmt.Errorf("%w; the mail may have been stored: send it again with --id %s, and no second turn starts", err, display.Text(fmt.Sprint(variables["id"])))}
	}
	var told *client.APIError
	if errors.As(err, &told) && told.Extensions.Outcome == "unknown" { // the node itself got no answer
		return &exitcode.Error{Code: exitcode.TimedOut, Err: err}
	}
	if err != nil {
		return err
	}
	if noTurn != "" {
		cl.Warn("warning: " + noTurn)
	}
	var unseen error
	if f.wait > 0 {
		data, _ := variables["data"].(json.RawMessage) // a schedule's run has none
		w := turnWait{
			cli: c, client: cl, handle: handle, sent: &got.SendMessage, stderr: cmd.ErrOrStderr(), limit: f.wait, follow: f.follow,
			from: f.from, conversation: f.conversation, content: storedContent(data, f.uploads), choseID: f.namesOwner,
		}
		if unseen = w.runOwn(cmd.Context()); isRefusal(unseen) {
			return unseen
		}
	}
	if done := got.SendMessage.Completion; done != nil && noTurn != "" {
		done.Skipped = true // the seat may not have recorded that yet
	}
	return c.sent(cmd, got.SendMessage, unseen, handle, f.wait)
}

// mail is the mutation's variables. What is wrong with them is wrong usage, and
// nothing was sent.
func (c *cli) mail(cmd *cobra.Command, handle string, f sendFlags) (map[string]any, error) {
	waits := cmd.Flags().Changed("wait")
	switch {
	case events.ValidHandle(handle) != nil:
		return nil, exitcode.Usagef("%w", events.ValidHandle(handle))
	case waits && (f.wait <= 0 || f.wait > maxWait):
		return nil, exitcode.Usagef("--wait: %s is not above zero and at most %s", f.wait, human(maxWait))
	case waits && !events.Ledgered(f.mailType):
		return nil, exitcode.Usagef("--wait: mail of type %q runs no turn, so there is nothing to wait for", f.mailType)
	case f.follow && !waits:
		return nil, exitcode.Usagef("--follow: add --wait")
	case cmd.Flags().Changed("id") && f.id == "":
		return nil, exitcode.Usagef("--id: an event id is not empty; leave the flag out for a new one")
	case cmd.Flags().Changed("conversation") && f.conversation == "":
		return nil, exitcode.Usagef("--conversation is empty, so several customers would share one memory; name one, or leave the flag out")
	case cmd.Flags().Changed("from") && f.from == "":
		return nil, exitcode.Usagef("--from is empty, so several customers would share one memory; name the writer, or leave the flag out")
	case f.from == "" && f.fromName != "":
		return nil, exitcode.Usagef("--from-name: add --from, which says who that is")
	}
	data, err := f.content(cmd)
	if err != nil {
		return nil, err
	}
	variables := map[string]any{"handle": handle, "type": f.mailType, "data": data, "id": f.id}
	if f.id == "" {
		// Minted here and not by the node, so that mail whose answer was lost can
		// be sent again as the same.
		variables["id"] = c.newID()
	}
	if f.conversation != "" {
		variables["conversation"] = f.conversation
	}
	if f.from != "" {
		variables["sender"] = sender(f.from, f.fromName)
	}
	return variables, nil
}

// sender names whose words mail has.
func sender(from, name string) map[string]any {
	s := map[string]any{"handle": from}
	if platform, id, foreign := strings.Cut(from, ":"); foreign {
		s = map[string]any{"platform": platform, "id": id}
	}
	if name != "" {
		s["name"] = name
	}
	return s
}

// content returns the mail's data, from --text or --data.
func (f sendFlags) content(cmd *cobra.Command) (json.RawMessage, error) {
	if !cmd.Flags().Changed("text") {
		return readData(cmd, f.data)
	}
	if cmd.Flags().Changed("data") {
		return nil, exitcode.Usagef("--text and --data both give the content of the mail; keep one")
	}

	text := f.text
	if text == "-" {
		_, read, err := readWhole(cmd, "--text", text, maxData)
		if err != nil {
			return nil, err
		}
		text = string(read)
		if len(read) <= maxData { // what was cut must stay too long
			text = strings.TrimRight(strings.TrimPrefix(text, "\ufeff"), "\r\n")
		}
	}

	data, _ := plainjson.Marshal(map[string]string{"text": text}) // a string always encodes
	switch {
	case len(data) > maxData:
		return nil, exitcode.Usagef("--text is over %d bytes as JSON, the limit for mail; send it with --attach", maxData)
	case !utf8.ValidString(text):
		return nil, exitcode.Usagef("--text is not UTF-8; write it in that encoding")
	case strings.TrimSpace(text) == "":
		return nil, exitcode.Usagef("--text is empty: write what the seat is to read")
	}

	return data, nil
}

// readData reads what --data names and holds it to be one JSON value.
func readData(cmd *cobra.Command, from string) (json.RawMessage, error) {
	name, text := "--data", []byte(from)
	if path, file := strings.CutPrefix(from, "@"); file || from == "-" {
		var err error
		if name, text, err = readWhole(cmd, name, path, maxData); err != nil {
			return nil, err
		}
	}
	if len(text) > maxData {
		return nil, exitcode.Usagef("%s is over %d bytes, the limit for mail", name, maxData)
	}
	if !utf8.Valid(text) {
		return nil, exitcode.Usagef("%s is not UTF-8; write it in that encoding", name)
	}
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	var value json.RawMessage
	if err := json.Unmarshal(text, &value); err != nil {
		var syntax *json.SyntaxError
		if errors.As(err, &syntax) && len(bytes.TrimSpace(text)) > 0 {
			return nil, exitcode.Usagef("%s is not JSON: %w, at byte %d; a text is JSON in double quotes: '\"hello\"'", name, err, syntax.Offset)
		}
		return nil, exitcode.Usagef("%s is not JSON: %w", name, err)
	}
	return value, nil
}

// sent prints what became of the mail, as far as was waited for. unseen is why
// that cannot be told.
func (c *cli) sent(cmd *cobra.Command, r sendResult, unseen error, handle string, wait time.Duration) error {
	out := c.output(cmd)
	if err := out.sent(r, handle); err != nil {
		return err
	}
	switch {
	case unseen != nil:
		return &exitcode.Error{Code: exitcode.TimedOut, Err: fmt.Errorf("the mail is sent and kept, but its result cannot be read: %w; the same command with --id %s goes on waiting", unseen, display.Text(r.ID))}
	case wait == 0:
		return nil
	case r.Completion == nil:
		return &exitcode.Error{Code: exitcode.TimedOut, Err: r.unfinished(handle, wait)}
	case r.Completion.Outcome != string(events.OutcomeDone) && r.Completion.Erased:
		return fmt.Errorf("the turn on %s has %s and is not run again: its work was erased, and a call may already have been made, so check before you send the mail again", display.Text(r.ID), display.Text(r.Completion.Outcome))
	case r.Completion.Outcome == string(events.OutcomeFailed) && r.Completion.WorkKey == nil: // the ledger does not have this end
		return fmt.Errorf("the work on %s has failed; if it is parked or stuck, an operator can still run it, so check before you send it under a new id", display.Text(r.ID))
	case r.Completion.Outcome != string(events.OutcomeDone):
		return fmt.Errorf("the turn on %s has %s and is not run again", display.Text(r.ID), display.Text(r.Completion.Outcome))
	}

	if id := r.Completion.job(); id != "" {
		warn(cmd, fmt.Sprintf("the work goes on as a job; `tenure job wait %s` waits for its result. Next time, --wait --follow does both", id))
	}

	return nil
}

// job returns the id of the job that has taken over the turn's work, or "" if the reply is the result.
func (c completion) job() string {
	var reply map[string]string
	if json.Unmarshal(c.Reply, &reply) != nil || len(reply) != 1 {
		return ""
	}
	if _, ok := events.JobKey(reply["job"]); !ok {
		return ""
	}

	return reply["job"]
}

// unfinished says why a wait has ended without a completion.
func (r sendResult) unfinished(handle string, wait time.Duration) error {
	state := r.state(wait)
	again := "same command with --id " + display.Text(r.ID) + " goes on waiting"

	switch {
	case r.Waiting != nil && r.Waiting.For != outcome.ForUnknown:
		return fmt.Errorf("%s. %s The %s", state, waitLine(*r.Waiting), again)
	case r.person != "":
		return fmt.Errorf("%s, unless it was parked (`tenure inbox parked %s` lists that); the %s", state, handle, again)
	case r.suspended:
		return fmt.Errorf("%s; `tenure job ls --seat %s` lists its jobs, and the %s", state, handle, again)
	case r.gone:
		return fmt.Errorf("the mail no longer waits, and this node knows of no turn that completed on it: the mail was dropped or parked (`tenure inbox parked %s` lists that), or this node has not read yet that its turn ended", handle)
	default:
		return fmt.Errorf("%s; the mail is kept, and the %s. `tenure inbox ls %[3]s` shows the mail, `tenure seat logs %[3]s` what the agent writes, and `tenure seat show %[3]s` who holds the seat and whether it is paused", state, again, handle)
	}
}

// state says how far the work is after a wait.
func (r sendResult) state(wait time.Duration) string {
	switch {
	case r.person != "":
		return fmt.Sprintf("after %s the mail still waits for %s, who has its conversation", human(wait), display.Text(r.person))
	case r.suspended:
		return fmt.Sprintf("after %s the work still waits for a job or another seat", human(wait))
	}

	return "the turn has not completed within " + human(wait)
}

func (o output) sent(r sendResult, handle string) error {
	if o.format != formatText {
		return o.json(r)
	}
	rows := [][]string{{"sent", display.Text(r.ID)}, {"to", handle}, {"mail", display.Text(r.MailSequence)}}
	if done := r.Completion; done != nil {
		rows = append(rows, [][]string{
			{"outcome", display.Text(done.Outcome)},
			{"node", known(done.Node)},
			{"epoch", known(done.Epoch)},
			{"attempts", known(done.Attempts)},
			{"reply", done.reply()},
		}...)
		if outcome.Discarded(json.RawMessage(done.Reply)) {
			rows = append(rows, []string{"warning", outcome.ChangesDiscarded + " " + outcome.HowToKeepChanges})
		}
		if done.Why != nil {
			rows = append(rows, []string{"why", display.Text(*done.Why)})
		}
	}
	return o.table(nil, rows)
}

// reply shows what the turn answered. Views keep no long ones.
func (c completion) reply() string {
	switch {
	case c.Erased:
		return "erased"
	case len(c.Reply) > 0 && string(c.Reply) != "null":
		var compact bytes.Buffer
		if err := json.Compact(&compact, c.Reply); err != nil {
			return unknown
		}
		return display.Text(compact.String())
	case c.ReplyBytes != nil && *c.ReplyBytes > len("null"):
		return fmt.Sprintf("%d bytes, more than is kept for queries", *c.ReplyBytes)
	}
	return none
}
