package company_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/company"
)

const (
	noStyle   = "runner: {model: {prompt: p}}, "
	chatStyle = "runner: {model: {prompt: p, style: chat}}, "
	jsonStyle = "runner: {model: {prompt: p, style: json}}, "
)

func TestStyle(t *testing.T) {
	for written, want := range map[string]string{"chat": "chat", "json": "json", "Chat": "chat", "JSON": "json", `"chat"`: "chat"} {
		doc := withModel("", "style: "+written, "")
		c, err := company.Parse("", doc)
		if role, _ := c.Role("a"); err != nil || role.Runner.Model.Style != want {
			t.Errorf("%s: got %q, %v", written, role.Runner.Model.Style, err)
		}
		if company.CheckLevel(doc, level.Three) == nil || company.CheckLevel(doc, level.Four) != nil {
			t.Errorf("%s does not need level 4", written)
		}
	}
	for written, want := range map[string]string{
		"friendly": "write chat or json; the tone", "text": "write chat or json", `""`: "write chat or json",
		"": "style", "[chat]": "style", "true": "style",
	} {
		if _, err := company.Parse("", withModel("", "style: "+written, "")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", written, err, want)
		}
	}
}

func TestAnotherStyleChangesTheSeat(t *testing.T) {
	before, after := mustParse(t, string(named(seatWith(noStyle)))), mustParse(t, string(named(seatWith(chatStyle))))
	if got := company.Diff(before, after).Changed; len(got) != 1 {
		t.Errorf("changed: %v", got)
	}
}

func TestChatIsSuggestedWherePeopleWrite(t *testing.T) {
	const suggested, staff = "write style: chat", "}, {handle: ada, kind: human"
	for doc, want := range map[string]string{
		seatWith(noStyle + chat + "web: {}"):                                         suggested,
		seatWith(noStyle + chat + mailbox + `password: p, allow: ["*"]}`):            suggested,
		seatWith(noStyle + chat + "slack: {token: t, app_token: a, allow: [C0123]}"): suggested,
		seatWith(noStyle + "escalate_to: ada" + staff):                               suggested,

		seatWith(jsonStyle + chat + "web: {}"):                                      "",
		seatWith(chatStyle + chat + "web: {}"):                                      "",
		seatWith("runner: {echo: {}}, " + chat + "web: {}"):                         "",
		seatWith(noStyle + chat + "slack: {token: t, app_token: a, allow: []}"):     "",
		"hooks: {h: {to: a, verify: github, secret: s}}\n" + seatWith(noStyle+chat): "",
	} {
		checkWarning(t, doc, want)
	}
}

// offered returns those of the tools that the seat a is offered.
func offered(t *testing.T, doc, tools string) string {
	t.Helper()
	c := mustParse(t, string(named(doc)))
	return strings.Join(slices.DeleteFunc(strings.Fields(tools), func(tool string) bool { return !c.Offers(c.Roles[0], tool) }), " ")
}

func TestChatKeepsStrangersFromSharedData(t *testing.T) {
	const (
		estate = "estate: {}\n"
		hook   = "hooks: {h: {to: a, verify: github, secret: s}}\n"
		reads  = "recall conversation get_task list_tasks read_page get_file list_paths search"
		memory = " remember forget person skill"
		all    = reads + memory + " add_task update_task claim_task write_page put_file"
	)
	for doc, want := range map[string]string{
		estate + seatWith(chatStyle+chat+"web: {}"):                                        reads + memory,
		estate + seatWith(chatStyle+chat+mailbox+`password: p, allow: ["*"]}`):             reads + memory,
		estate + seatWith(chatStyle+"slack: {token: t, app_token: a, allow: [C0123]}"):     reads + memory,
		estate + hook + seatWith(chatStyle+"memory: {scope: conversation}"):                reads + memory,
		estate + hook + seatWith(chatStyle+"memory: {scope: seat}"):                        reads,
		estate + hook + seatWith(chatStyle+"seat_tools: [remember, add_task, write_page]"): "remember add_task write_page",
		estate + seatWith(chatStyle+"escalate_to: ada}, {handle: ada, kind: human"):        reads + memory,

		estate + seatWith(chatStyle):        all,
		estate + hook + seatWith(jsonStyle): all,
		estate + hook + seatWith(noStyle):   all,
		seatWith(noStyle):                   "recall conversation" + memory,
	} {
		if got := offered(t, doc, all); got != want {
			t.Errorf("%s\ngot  %s\nwant %s", doc, got, want)
		}
	}
}

// A new tool must be looked at: may strangers have it called?
func TestEveryToolThatStrangersGetIsKnown(t *testing.T) {
	var all []string
	for l := level.Base; l <= level.Max; l++ {
		all = append(all, level.Names(level.Tool, l)...)
	}
	slices.Sort(all)
	doc := "estate: {}\nhooks: {h: {to: a, verify: github, secret: s}}\n" + seatWith(chatStyle+"memory: {scope: seat}}, {handle: b, runner: {echo: {}}")
	const want = "ask ask_all charge confirm_call conversation get_file get_task list_paths list_tasks read_page recall search seat_status send submit verdict"
	if got := offered(t, doc, strings.Join(all, " ")); got != want {
		t.Errorf("got %s; list a tool that writes shared data in writesShared, and any other here", got)
	}
}

func TestToolsOfJobsAreOffered(t *testing.T) {
	const (
		human = "}, {handle: ada, kind: human"
		shop  = "servers: [shop], "
		rule  = shop + "rules: [{tool: shop__refund, then: %s}]"
	)
	for keys, want := range map[string]string{
		chatStyle: "wait withdraw",
		chatStyle + "seat_tools: [send, withdraw]}, {handle: b, runner: {echo: {}}":    "",
		chatStyle + "escalate_to: ada, seat_tools: [wait]" + human:                     "escalate wait",
		chatStyle + "escalate_to: ada" + human:                                         "escalate withdraw",
		chatStyle + "seat_tools: [ask, withdraw]" + human:                              "withdraw",
		chatStyle + "seat_tools: [withdraw]" + human:                                   "",
		chatStyle + shop + "approve: [shop__refund]":                                   "wait withdraw",
		chatStyle + shop + "approve: [shop__refund], seat_tools: []":                   "",
		chatStyle + shop + "approve: [shop__refund], seat_tools: [withdraw]":           "withdraw",
		chatStyle + fmt.Sprintf(rule, "require_approval") + ", seat_tools: [withdraw]": "withdraw",
		chatStyle + fmt.Sprintf(rule, "deny") + ", seat_tools: [withdraw]":             "",
		chatStyle + "sandbox: {command: [x]}":                                          "run_sandbox wait withdraw",
		chatStyle + "sandbox: {command: [x]}, seat_tools: []":                          "run_sandbox",
		chatStyle + "escalate_to: ada, seat_tools: [withdraw]" + human:                 "escalate",
		jsonStyle + "seat_tools: []":                                                   "withdraw",
	} {
		if got := offered(t, seatWith(keys), "escalate run_sandbox wait withdraw"); got != want {
			t.Errorf("%s: got %q, want %q", keys, got, want)
		}
	}
}
