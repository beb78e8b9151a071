package cli

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func TestConversationCommands(t *testing.T) {
	const (
		accepted  = `{"data":{"done":{"__typename":"Accepted","position":"1","underWay":[{"kind":"CALL","text":"refund runs"}]}}}`
		refused   = `{"data":{"done":{"__typename":"Refused","code":"NO_REPLY_ADDRESS","message":"no reply address"}}}`
		lost      = `{"data":`
		flags     = `"flags":[{"eventId":"other","kind":"GOOD"},{"eventId":"m","kind":"BAD"},{"eventId":"m","kind":"NOTED","by":"ada","note":"\u001b"}]`
		withFlags = `{"data":{"conversation":{` + flags + `,"messages":[{"author":"AGENT","eventId":"m","text":"no"}]}}}`
		ofIssue   = `{"data":{"conversation":{"issueUrl":"https://h/1","pullRequestUrl":"https://h/2","messages":[]}}}`
		nothing   = `{"data":{"conversation":null}}`
		empty     = `{"data":{"findConversations":{"edges":[],"openKnown":true,"pageInfo":{"hasNextPage":true,"endCursor":"next"}}}}`
		listed    = `{"data":{"findConversations":{"openKnown":true,"pageInfo":{},"edges":[{"node":{"handle":"desk","conversation":"web:k",` +
			`"state":"WAITING","customerName":"\u001b[2J","question":"where\u001b[0m?","taking":{"person":"ada"}}}]}}}`
	)
	shown := func(text, delivery string) string {
		return `{"data":{"conversation":{"messages":[{"author":"PERSON","from":"ada","fromName":"\u001b","text":"` + text + `","delivery":"` + delivery + `"}]}}}`
	}
	done := func(delivery string) []string {
		return []string{strings.Replace(listed, `"WAITING"`, `"DONE","delivery":`+delivery, 1)}
	}
	for name, tc := range map[string]struct {
		args    string
		replies []string
		code    int
		want    string // in the output
		asked   string // in the last request
	}{
		"take":           {"take desk k --for ada --yes", []string{accepted}, exitcode.Fine, "under way  refund runs", `"for":"ada"`},
		"for nobody":     {"take desk k --for=", nil, exitcode.Usage, "--for", ""},
		"dry run":        {"return desk k --dry-run", []string{`{"data":{"done":{"__typename":"Accepted","dryRun":{"would":"return it"}}}}`}, exitcode.Fine, "return it", `"dryRun":true`},
		"delivered":      {"reply desk k --text -", []string{accepted, shown("hi", "SENDING"), shown("hi", "DELIVERED")}, exitcode.Fine, " delivered\n", ""},
		"sending":        {"reply desk k --text hi --wait 1ns", append([]string{accepted}, slices.Repeat([]string{shown("hi", "SENDING")}, 50)...), exitcode.Fine, "still being sent", ""},
		"given up":       {"reply desk k --text hi", []string{accepted, shown("hi", "FAILED")}, exitcode.Failed, "the reply was not delivered", ""},
		"another reply":  {"reply desk k --text hi", []string{accepted, shown("earlier", "DELIVERED")}, exitcode.Fine, "delivery not known", ""},
		"refused":        {"reply desk k --text hi --id r1", []string{refused}, exitcode.Failed, "no reply address", `"id":"r1"`},
		"a lost answer":  {"reply desk k --text hi --id r1", []string{lost, refused}, exitcode.Failed, "no reply address", `"id":"r1"`},
		"no text":        {"reply desk k", nil, exitcode.Usage, "--text is missing", ""},
		"loose text":     {"reply desk k hi", nil, exitcode.Usage, "goes into --text", ""},
		"an empty page":  {"ls desk --channel web", []string{empty, listed}, exitcode.Fine, "desk  web:k  WAITING  ada", `"after":"next"`},
		"done":           {"ls", done(`"DELIVERED"`), exitcode.Fine, "web:k  DONE", ""},
		"not done":       {"ls", done(`"FAILED"`), exitcode.Fine, "web:k  not delivered", ""},
		"maybe done":     {"ls", done(`"UNKNOWN"`), exitcode.Fine, "web:k  delivery not known", ""},
		"an issue":       {"show dev a/b#1", []string{ofIssue}, exitcode.Fine, "https://h/1\npull request  https://h/2", `"conversation":"a/b#1"`},
		"escapes":        {"show desk k", []string{shown(`a\n\u001b[2J`, "UNKNOWN")}, exitcode.Fine, "delivery not known\n    a\n    \"\\x1b[2J\"", ""},
		"unknown":        {"show desk k", []string{nothing, nothing}, exitcode.Failed, "has no conversation", ""},
		"flag":           {"flag desk m --note rude", []string{`{"data":{"flagReply":{"kind":"NOTED"}}}`}, exitcode.Fine, "flagged  the reply of seat desk to m", `"note":"rude"`},
		"no note":        {"flag desk m", nil, exitcode.Usage, "--note is missing", ""},
		"no mail":        {"unflag desk", nil, exitcode.Usage, "got 1 argument", ""},
		"a bad seat":     {"unflag a.b m", nil, exitcode.Usage, "a.b", ""},
		"no kind":        {"ls --flagged=", nil, exitcode.Usage, "write good, bad or noted", ""},
		"flag refused":   {"flag desk m --note rude", []string{`{"errors":[{"message":"no reply"}]}`}, exitcode.Failed, "no reply", ""},
		"unflag refused": {"unflag desk m", []string{`{"errors":[{"message":"no seat"}]}`}, exitcode.Failed, "no seat", ""},
		"unflag":         {"unflag desk m", []string{`{"data":{"unflagReply":false}}`}, exitcode.Fine, "has no note", `"eventId":"m"`},
		"flagged":        {"ls --flagged desk", done(`null,` + flags), exitcode.Fine, "1 bad, 1 noted", `"kinds":["BAD","NOTED"]`},
		"liked":          {"ls --flagged=good", []string{listed}, exitcode.Fine, "FLAGS", `"kinds":["GOOD"]`},
		"an odd kind":    {"ls --flagged=ugly", nil, exitcode.Usage, "write good, bad or noted", ""},
		"with flags":     {"show desk k", []string{withFlags}, exitcode.Fine, "answers: m\n  marked bad by the visitor\n  note by ada: \"\\x1b\"\n", ""},
		"no schema":      {"show desk k", []string{nothing, nothing, `{"errors":[{"message":"no"}]}`}, exitcode.Failed, "has no conversation", ""},
	} {
		node := newRecordedNode(t)
		for _, body := range tc.replies {
			node.replies = append(node.replies, reply{200, body, body == lost})
		}
		var out bytes.Buffer
		code := program().run(t.Context(), strings.Fields("--addr "+node.server.URL+" conversation "+tc.args), strings.NewReader("hi\n"), &out, &out)
		if code != tc.code || !strings.Contains(out.String(), tc.want) || strings.Contains(out.String(), "\x1b") || len(node.asked) > len(tc.replies) {
			t.Errorf("%s: exit code %d after %d requests:\n%s", name, code, len(node.asked), &out)
		} else if tc.asked != "" && !strings.Contains(node.asked[len(node.asked)-1], tc.asked) {
			t.Errorf("%s: the requests are %s", name, node.asked)
		}
	}
}

func TestAnEmptyMailIsNotFlagged(t *testing.T) {
	if err := seatAndReply(nil, []string{"desk", ""}); exitcode.CodeOf(err) != exitcode.Usage {
		t.Errorf("got %v, want wrong usage", err)
	}
}

func TestFlagsThatWereNotAskedForAreLeftOut(t *testing.T) {
	if got, err := json.Marshal(listedConversation{}); err != nil || bytes.Contains(got, []byte("flags")) {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestSendSaysWhoHasTheConversation(t *testing.T) {
	const taken = `"conversation":{"taking":{"person":"ada"}}`
	for name, tc := range map[string]struct {
		flags, data string
		said        int
	}{
		"it is kept":               {"--conversation k", `"waitingMail":{"edges":[]},` + taken, 2},
		"it is still in the inbox": {"--conversation k", `"waitingMail":{"edges":[{"node":{"position":"7"}}]},` + taken, 0},
		"the inbox is not known":   {"--conversation k", taken, 0},
		"nobody has it":            {"--conversation k", `"waitingMail":{"edges":[]}`, 0},
		"it has no conversation":   {"", `"waitingMail":{"edges":[]},` + taken, 0},
	} {
		node := newRecordedNode(t)
		node.replies = []reply{{200, `{"data":{"sendMessage":{"id":"m","mailSequence":"7"}}}`, false}}
		for range 50 { // each answer serves both of the questions that are asked in turn
			node.replies = append(node.replies, reply{200, `{"data":{` + tc.data + `}}`, false})
		}
		var out bytes.Buffer
		code := program().run(t.Context(), strings.Fields("--addr "+node.server.URL+" send desk --data 1 --wait=1ms "+tc.flags), strings.NewReader(""), &out, &out)
		if code != exitcode.TimedOut || strings.Count(out.String(), "who has its conversation") != tc.said || strings.Count(out.String(), "waits for ada") != tc.said {
			t.Errorf("%s: exit code %d:\n%s", name, code, &out)
		}
	}
}

func TestSendEndsWellOnceThePersonHasAnswered(t *testing.T) {
	node := newRecordedNode(t)
	node.replies = slices.Concat(
		[]reply{{200, `{"data":{"sendMessage":{"id":"m","mailSequence":"7"}}}`, false}},
		slices.Repeat([]reply{{200, `{"data":{"waitingMail":{"edges":[]},"conversation":{"taking":{"person":"ada"}}}}`, false}}, 4),
		slices.Repeat([]reply{{200, `{"data":{"completion":{"outcome":"done"}}}`, false}}, 4),
	)
	var out bytes.Buffer
	code := program().run(t.Context(), strings.Fields("--addr "+node.server.URL+" send desk --conversation k --data 1 --wait=10m"), strings.NewReader(""), &out, &out)
	if code != exitcode.Fine || !strings.Contains(out.String(), "waits for ada") {
		t.Errorf("exit code %d:\n%s", code, &out)
	}
}
