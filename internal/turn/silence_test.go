package turn_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestAnAgentChoosesSilenceWithAWord(t *testing.T) {
	t.Parallel()
	offer := func(tn *turn.Turn, answer any) string {
		raw, _ := json.Marshal(answer)
		reply, _ := turn.OfferSilence(t.Context(), tn, func(context.Context) (runner.Reply, error) { return runner.Reply{JSON: raw}, nil })
		return string(reply.JSON)
	}
	for text, want := range map[string]bool{
		"NO_REPLY": true, " **NO_REPLY**.\n": true, "`NO_REPLY`": true, `"NO_REPLY"`: true, "```\nNO_REPLY\n```": true, `NO\_REPLY`: true,
		"Marit has taken this over.\n\nNO_REPLY": true, "This is for Marit. NO_REPLY": true, "Answer: NO_REPLY": true,
		"NO_REPLY\nI am only in copy.": true, "NO_REPLY (I am only in copy)": true, "NO_REPLY: it is for Marit": true,
		"NO_REPLY, as it is for Marit": true, "NO_REPLY—it is for Marit": true, "NO_REPLY - it is for Marit": true,
		"I am only in Cc, so NO_REPLY.": true, "NO_REPLY because I am only in Cc": true, "For Marit—NO_REPLY": true,
		"NO REPLY": true, "no_reply": true, "No reply.": true, "*(no reply)*": true,

		"": false, " \n": false, "No reply. We will ask them again.": false, "We asked them. No reply.": false,
		"NO_REPLY@shop.example sends our receipts.": false,
		"Set MAIL_NO_REPLY.":                        false, "The sender NO_REPLY is ours.": false, "It is NO_REPLY@shop.example.": false, "It says:\nNO_REPLY\nThat is all.": false,
	} {
		for _, answer := range []any{text, map[string]string{"text": text}} {
			var tn turn.Turn
			if got := offer(&tn, answer); (got == events.SilentReply) != want || !strings.Contains(tn.Briefing.Readers, "NO_REPLY") {
				t.Errorf("%q became %s, after the briefing %q", answer, got, tn.Briefing.Readers)
			}
		}
	}
	asked := turn.Turn{Questions: events.Questions{Owed: []events.OpenQuestion{{From: "cto"}}}}
	if got := offer(&asked, "NO_REPLY"); got != `"NO_REPLY"` || asked.Briefing.Readers != "" {
		t.Errorf("a seat that asked gets %s, after the briefing %q", got, asked.Briefing.Readers)
	}
}
