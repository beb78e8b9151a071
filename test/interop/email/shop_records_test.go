package email_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/graph/client"
)

// A conversation is what the console shows of one.
type conversation struct {
	Conversation, Customer, Channel, State string
	whole                                  string // as JSON, with its turns, messages and steps
}

// conversations returns those of support by their key.
func (d *day) conversations(api string) (map[string]conversation, error) {
	cl := d.client(api)
	list, err := client.Ask[struct {
		FindConversations struct{ Edges []struct{ Node conversation } }
	}](d.t.Context(), cl, `{ findConversations(handle: "support", first: 100) { edges { node { conversation customer channel state } } } }`, nil)
	if err != nil {
		return nil, err
	}
	found := map[string]conversation{}
	for _, edge := range list.FindConversations.Edges {
		c := edge.Node
		whole, err := client.Ask[json.RawMessage](d.t.Context(), cl, `query($key: String) { conversation(handle: "support", conversation: $key) {
			customer customerName channel state at summary job unanswered { id }
			turns(first: 4) { edges { node { type from tokens usd completion { outcome node epoch attempts reply }
				messages { id from at data attachments { name type bytes } }
				steps { attempt number kind text tool input output error outcome approved } } } } } }`, map[string]any{"key": c.Conversation})
		if err != nil {
			return nil, err
		}
		c.whole = string(whole)
		found[c.Conversation] = c
	}
	return found, nil
}

// conversationOf returns the key of c's conversation.
func (d *day) conversationOf(c *shopper) (key string) {
	d.until("the console has the conversation of "+c.name, func() bool {
		out, _ := d.try(d.anyAPI(), "conversation", "ls", "support", "--search", c.name, "-o", "jsonl")
		var found conversation
		json.Unmarshal([]byte(out), &found)
		key = found.Conversation
		return key != ""
	})
	return key
}

// recorded reports whether each turn has its last step, which is stored after the completion. A killed node may have lost it.
func (c conversation) recorded(killed string) bool {
	var whole struct {
		Conversation struct {
			Turns struct {
				Edges []struct {
					Node struct {
						Type       string
						Completion struct {
							Node  string
							Reply any
						}
						Steps []struct{ Kind string }
					}
				}
			}
		}
	}
	json.Unmarshal([]byte(c.whole), &whole)
	for _, edge := range whole.Conversation.Turns.Edges {
		turn := edge.Node
		if turn.Type == "job_finished" && turn.Completion.Reply == nil {
			continue // the end of an escalation, for which no agent runs
		}
		if turn.Completion.Node != killed && !slices.Contains(turn.Steps, struct{ Kind string }{"ended"}) {
			return false
		}
	}
	return true
}

// difference describes the first conversation that two sets disagree on, or returns "".
func difference(got, want map[string]conversation) string {
	for _, key := range slices.Sorted(maps.Keys(got)) {
		if got[key] != want[key] {
			return fmt.Sprintf("conversation %q is\n%+v\nwant\n%+v", key, got[key], want[key])
		}
	}
	if len(got) != len(want) {
		return fmt.Sprintf("there are %d conversations, want %d", len(got), len(want))
	}
	return ""
}

// settles waits until problem returns "", as it may not while a node's views lag. A failure shows its last answer.
func (d *day) settles(what string, problem func() string) {
	d.t.Helper()
	last := ""
	defer func() {
		if last != "" {
			d.t.Log(last)
		}
	}()
	d.until(what, func() bool { last = problem(); return last == "" })
}

// consoleShowsAll returns the conversations once each customer has one that is done, with her own answers.
func (d *day) consoleShowsAll(killed int) (all map[string]conversation) {
	d.settles("the console has each conversation", func() string {
		var err error
		if all, err = d.conversations(d.anyAPI()); err != nil || len(all) != len(d.all) {
			return fmt.Sprintf("there are %d conversations (%v)", len(all), err)
		}
		for _, c := range d.all {
			channel := map[bool]string{true: "email", false: "web"}[c.chat == nil]
			if !slices.ContainsFunc(slices.Collect(maps.Values(all)), func(v conversation) bool {
				return strings.Contains(v.whole, c.address()) && strings.Contains(v.whole, c.want[len(c.want)-1]) &&
					v.State == "DONE" && v.Channel == channel && v.recorded(d.nodes[killed].name)
			}) {
				return fmt.Sprintf("%s has no conversation that is done", c.name)
			}
		}
		return ""
	})
	return all
}

func (d *day) shows(name, api string, want map[string]conversation) {
	d.settles(name+" shows the same conversations", func() string {
		got, err := d.conversations(api)
		if err != nil {
			return err.Error()
		}
		return difference(got, want)
	})
}

var (
	// reads are commands whose output has the marker until the erasure.
	reads = []string{
		"turn ls support --limit 500 -o json", "job ls --all -o json", "memory ls support --limit 500 -o json",
		"memory recall support torn -o json", "event export",
	}
	// otherReads may have it, or only for a while.
	otherReads = []string{"call ls support --limit 500 -o json", "seat logs support", "seat show support -o json", "erasure ls -o json"}
)

// erase erases the customers with the marker, and returns the conversations that must be left.
func (d *day) erase(before map[string]conversation) (left map[string]conversation) {
	api := d.anyAPI()
	for _, read := range reads {
		if !strings.Contains(d.tenure(api, strings.Fields(read)...), marker) {
			d.t.Errorf("%s shows no marker even before the erasure", read)
		}
	}
	left = maps.Clone(before)
	for key, c := range before {
		if strings.Contains(c.whole, marker) {
			d.tenure(api, "erase", "--sender", c.Customer, "--reason", "she has asked for it", "--yes")
			delete(left, key)
		}
	}
	if len(left) != len(d.all)-2 {
		d.t.Fatalf("%d conversations have the marker, want 2", len(d.all)-len(left))
	}
	return left
}

func (d *day) showsNoMarker(name, api string) {
	d.settles(name+" shows no marker", func() string {
		for _, read := range slices.Concat(reads, otherReads) {
			out, err := d.try(api, strings.Fields(read)...)
			if err != nil {
				return err.Error()
			}
			if i := strings.Index(out, marker); i >= 0 {
				return read + " shows " + out[max(i-600, 0):min(i+200, len(out))]
			}
		}
		return ""
	})
}

// replay serves an export of the fleet, and returns its address.
func (d *day) replay() (api string) {
	d.tenure(d.anyAPI(), "event", "export", "--file", "history.jsonl")
	p := d.run(os.Getenv("TENURE_PROGRAM"), "replay", "history.jsonl")
	d.until("the replay listens", func() bool {
		api = regexp.MustCompile(`http://127\.0\.0\.1:\d+/`).FindString(p.Log.Text())
		return api != ""
	})
	return strings.TrimSuffix(api, "/")
}
