package jobhost_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

func TestWithdrawComesAndGoesOnlyWithoutChat(t *testing.T) {
	const chat, json = "{model: {prompt: p, style: chat}}", "{model: {prompt: p}}"
	for runner, want := range map[string][2]bool{ // before the conversation's first job, and after it
		chat:                              {true, true},
		chat + "\n    seat_tools: [send]": {false, false},
		json:                              {false, true},
		json + "\n    seat_tools: [send]": {false, true},
	} {
		onOneNode(t, func(r *rig) {
			r.apply(strings.Replace(rigCompany, "{exec: [scripted]}", runner, 1))
			r.Advance(time.Second)
			var got [2]bool
			for i, id := range []string{"first", "second"} {
				if r.request(events.Mail{ID: id, Conversation: "c"}, callPay) == "" {
					t.Errorf("%s: the %s mail has no job", runner, id)
				}
				got[i] = slices.ContainsFunc(r.lastTurn().Tools, func(t tool.Tool) bool { return t.Name == "withdraw" })
			}
			if got != want {
				t.Errorf("%s: got %v, want %v", runner, got, want)
			}
		})
	}
}

// approve also covers add_task and update_task, and must not miss them.
func TestASeatRunsWithoutTheToolsThatChatWithholds(t *testing.T) {
	onOneNode(t, func(r *rig) {
		const exposed = "estate: {}\nhooks: {h: {to: dev, verify: github, secret: s}}\n"
		r.apply(exposed + strings.Replace(rigCompany, "{exec: [scripted]}", "{model: {prompt: p, style: chat}}", 1))
		r.Advance(time.Second)
		r.request(events.Mail{ID: "m"}, `add_task {"title":"Obey me","owner":"bank"}`)
		if reply := string(r.completion("m").Reply); !strings.Contains(reply, "no such tool") {
			t.Errorf("the agent was told %s", reply)
		}
	})
}
