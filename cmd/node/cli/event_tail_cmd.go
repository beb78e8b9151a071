package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

const (
	maxDetail    = 160 // letters of what an event says, in text
	nearestTypes = 3   // offered to somebody who wrote an unknown one
)

// tail is one `event tail`.
type tail struct {
	stream   string
	after    string // position as it was written; "" for the newest
	types    []string
	seats    []string
	renewals bool

	out output
}

func (c *cli) eventTailCommand() *cobra.Command {
	t := &tail{}
	stream := word{words: tailStreams}
	cmd := &cobra.Command{
		Use:        "tail",
		SuggestFor: []string{"logs", "log", "watch", "follow"},
		Short:      "follow events as they happen",
		Long: `Prints the events of one stream as they are stored, until Ctrl-C. It begins with the
next event, or after the position of --after. If the connection breaks, it goes on where
it was. Renewals of leases come all the time, and are left out unless --renewals or --type
asks for them.

Without --stream it follows FLEET, or the stream that has the events of --type.

As text, each line has the event's position, the time when the broker stored it, its type,
what it is about, and what it says. -o jsonl prints each whole event, as in an export.

Charges are the exception: a busy seat stores several of them in one charges-grouped event.
As text, each charge is printed as a usage-charged event of its own. The same goes for
-o jsonl with --type usage-charged. These events share the group's position, and their ids
are the group's id plus .1, .2 and so on. To resume within a group, give --after the position
before the group. --type charges-grouped prints a group as one event.`,
		Example: `  tenure event tail
  tenure event tail --after 0 --seat writer
  tenure event tail --type turn-completed
  tenure event tail --type seat-claimed,seat-released -o jsonl`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			t.stream = stream.value
			return c.tail(cmd, t)
		},
	}
	flags := cmd.Flags()
	flags.Var(&stream, "stream", "stream to follow: "+stream.choices())
	flags.StringVar(&t.after, "after", "", "begin after this position; 0 is the beginning (default the newest event)")
	flags.StringSliceVar(&t.types, "type", nil, "only events of these types, such as seat-claimed")
	flags.StringSliceVar(&t.seats, "seat", nil, "only events about these seats")
	flags.BoolVar(&t.renewals, "renewals", false, "show renewals of leases, too")
	complete(cmd, "stream", tailStreams)
	return cmd
}

var tailStreams = streams.Strings(streams.Exported(level.Max))

func (c *cli) tail(cmd *cobra.Command, t *tail) error {
	if c.format == formatJSON {
		return exitcode.Usagef("--output: a stream never ends, so it cannot be one JSON document; write -o jsonl")
	}
	after := uint64(client.Newest)
	if t.after != "" {
		var err error
		if after, err = strconv.ParseUint(t.after, 10, 64); err != nil {
			return exitcode.Usagef("--after: %q is not a position; write a decimal number", t.after)
		}
	}
	if err := t.choose(); err != nil {
		return err
	}
	cl, err := c.client(cmd)
	if err != nil {
		return err
	}
	for _, name := range t.types {
		if !slices.Contains(events.Names(), name) {
			cl.Warn(unknownType(name, "and waits for it"))
		}
	}
	warnOfUnknownSeats(cmd.Context(), cl, t.seats...)
	t.out = c.output(cmd)
	err = cl.Follow(cmd.Context(), t.stream, after, t.show)
	if cmd.Context().Err() != nil {
		return nil // Ctrl-C is how a follow ends
	}
	return err
}

func unknownType(name, then string) string {
	near := strictyaml.Nearest(name, events.Names(), nearestTypes)
	return fmt.Sprintf("this build does not know the event type %q, %s%s", name, then, display.DidYouMean(near, "docs/reference/events.md lists the types"))
}

// choose picks the stream that has the events of --type: in another one they never come.
func (t *tail) choose() error {
	named := t.stream != ""
	for _, name := range t.types {
		if !named && !slices.Contains(events.Names(), name) {
			return exitcode.Usagef("--type: %s", unknownType(name, "so name its stream with --stream if a newer build has it"))
		}
		home := string(events.StreamOf(name))
		switch {
		case home == "" || home == t.stream: // "": any stream may have it
		case t.stream == "":
			t.stream = home
		default:
			return exitcode.Usagef("--type: %s is an event of %s, not of %s; follow one stream at a time", name, home, t.stream)
		}
	}
	if t.stream == "" {
		t.stream = string(events.StreamFleet)
	}
	return nil
}

// show prints what is wanted of a stored event. It writes once, so that --after with the last position printed misses nothing.
func (t *tail) show(stored events.Message) error {
	var lines []byte
	for _, m := range t.ungroup(stored) {
		lines = t.appendLine(lines, m)
	}
	if len(lines) == 0 {
		return nil
	}
	w := t.out.w
	if t.out.format == formatJSONL {
		w = verbatim(w)
	}
	_, err := w.Write(lines)
	return err
}

// ungroup returns grouped charges as the events that they stand for, so that a program that follows usage-charged gets every
// charge. Any other message, and a group that is wanted whole or cannot be read, comes back as it is.
func (t *tail) ungroup(m events.Message) []events.Message {
	grouped, single := events.Name(events.ChargesGrouped{}), events.Name(events.UsageCharged{})
	whole := slices.Contains(t.types, grouped) || len(t.types) == 0 && t.out.format == formatJSONL
	var group struct{ Charges []json.RawMessage } // raw, to keep fields that this build does not know
	if whole || m.Header.Get(events.HeaderType) != grouped || json.Unmarshal(m.Data, &group) != nil || len(group.Charges) == 0 {
		return []events.Message{m}
	}
	charges := make([]events.Message, len(group.Charges))
	for i, data := range group.Charges {
		charge := m
		charge.Header, charge.Data = maps.Clone(m.Header), data
		charge.Header.Set(events.HeaderType, single)
		charge.Header.Set(events.HeaderID, fmt.Sprintf("%s.%d", m.Header.Get(events.HeaderID), i+1)) // CloudEvents readers may drop a repeated id
		charges[i] = charge
	}
	return charges
}

// appendLine appends the line of an event, if it is one of those that are wanted.
func (t *tail) appendLine(lines []byte, m events.Message) []byte {
	subject, seat := about(m.Subject)
	kind := m.Header.Get(events.HeaderType)
	if m.Foreign() {
		kind = "(foreign)" // somebody else's message, which readers pass over
	}
	if len(t.types) > 0 && !slices.Contains(t.types, kind) || len(t.types) == 0 && !t.renewals && strings.HasSuffix(kind, "-renewed") {
		return lines
	}
	if len(t.seats) > 0 && !slices.Contains(t.seats, seat) {
		return lines
	}
	if t.out.format == formatJSONL {
		return append(audit.AppendMessage(lines, m), '\n')
	}
	return fmt.Appendf(lines, "%8d  %s  %-20s  %-18s  %s\n", m.Seq,
		m.At.UTC().Format("2006-01-02T15:04:05.000Z"), display.Text(cmp.Or(kind, unknown)), display.Text(subject), detail(m.Data))
}

// about says what a subject is about, and the seat if it is about one.
func about(subject string) (text, seat string) {
	tokens := strings.Split(subject, ".")
	if len(tokens) < 3 {
		return subject, ""
	}
	switch rest := tokens[1:]; {
	case rest[0] == "fleet" && rest[1] == "lease" && len(rest) == 5:
		if rest[2] == string(events.KindSeat) {
			return rest[3], rest[3]
		}
		return rest[2] + ":" + rest[3], ""
	case rest[0] == "fleet" && rest[1] == "ending" && len(rest) == 4:
		return "node:" + rest[2], ""
	case rest[0] == "fleet" && rest[1] == "saga" && len(rest) == 4:
		return rest[3], rest[3]
	case rest[0] == "fleet" && slices.Contains([]string{"integration", "estate", "erasure", "block", "cancel", "removal"}, rest[1]) && len(rest) == 3:
		return rest[1] + ":" + rest[2], ""
	case (rest[0] == "estate" || rest[0] == "vectors") && len(rest) == 3:
		return rest[1] + ":" + digests.ReplaceAllString(rest[2], "$1"), ""
	case rest[1] == "_jobs" && len(rest) > 2:
		return rest[2], rest[2]
	case rest[0] == "fleet" && len(rest) > 2 && rest[1] != "run":
		return rest[2], rest[2] // host, mailbox, parked
	case rest[0] == "fleet":
		return rest[1], ""
	case rest[1] == "_log":
		return rest[0], ""
	case rest[0] == "cursor" && len(rest) == 3: // of one of the seat's mailboxes
		return rest[1] + "." + rest[2], rest[1]
	default:
		return rest[1], rest[1]
	}
}

// gzipped are the fields of a company's revision that are no text.
var gzipped = []string{"document", "roster"}

// digests are values that would fill the line. Their beginning tells them apart.
var digests = lazy.Regexp(`\b([0-9a-f]{8})[0-9a-f]{56}\b`)

// detail is what an event says, in one line: its values by name.
func detail(data []byte) string {
	var values map[string]json.RawMessage
	if err := json.Unmarshal(data, &values); err != nil {
		return display.Count(len(data), "byte")
	}
	parts := make([]string, 0, len(values))
	for _, name := range slices.Sorted(maps.Keys(values)) {
		said := strings.Trim(string(values[name]), `"`)
		if slices.Contains(gzipped, name) {
			said = "…" // company show has it, and the rest of the event fits
		}
		parts = append(parts, name+"="+said)
	}
	said := digests.ReplaceAllString(strings.Join(parts, " "), "$1…")
	return display.Text(shorten.Runes(said, maxDetail, shorten.Ellipsis))
}
