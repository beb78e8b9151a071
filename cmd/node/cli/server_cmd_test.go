package cli

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

func TestResizeAsksUntilItIsDone(t *testing.T) {
	step := func(fields string) reply {
		return reply{200, `{"data":{"done":{"__typename":"Accepted","position":"7","resize":{` + fields + `}}}}`, false}
	}
	scaled, waits, done := step(`"step":"MAIL grows"`), step(`"waits":true,"step":"waiting for d"`), step(`"done":true,"step":"on five"`)
	election := reply{200, `{"errors":[{"message":"no leader","extensions":{"code":"UNAVAILABLE"}}]}`, false}
	refused := reply{200, `{"data":{"done":{"__typename":"Refused","code":"NO_QUORUM","message":"too few"}}}`, false}

	for _, c := range []struct {
		args    string
		replies []reply
		code    int
		says    string
	}{
		{"5", []reply{scaled, election, waits, done}, exitcode.Fine, "MAIL grows\n"},
		{"5 -o json", []reply{done}, exitcode.Fine, `"done": true`},
		{"5", []reply{scaled, refused}, exitcode.Failed, "too few (NO_QUORUM)"},
		{"5 --timeout 1ms", []reply{waits, waits}, exitcode.Failed, "(waiting for d); run the command again"},
		{"4", nil, exitcode.Usage, "3 or 5"},
		{"five", nil, exitcode.Usage, "3 or 5"},
	} {
		node := newRecordedNode(t)
		node.replies = c.replies

		var out bytes.Buffer
		args := append([]string{"--addr", node.server.URL, "server", "resize"}, strings.Fields(c.args)...)
		if code := program().run(t.Context(), args, strings.NewReader(""), &out, &out); code != c.code || !strings.Contains(out.String(), c.says) {
			t.Errorf("%s: exit %d: %s", c.args, code, &out)
		}
	}
}

func TestFleetWarnsOfTheNextLoss(t *testing.T) {
	for _, c := range []struct {
		current, wanted, online, voters int
		warns                           bool
		hint                            string
	}{
		{3, 3, 3, 3, false, ""},
		{2, 3, 2, 3, true, ""},
		{3, 3, 3, 5, true, "server remove"},
		{3, 3, 3, 4, true, "server remove"},
		{3, 3, 4, 4, false, ""},
		{3, 3, 5, 5, false, "server resize 5"},
		{2, 3, 4, 5, true, "server remove"},
		{2, 3, 2, 4, false, "reaches no majority"},
		{4, 5, 4, 5, false, ""},
		{3, 5, 3, 5, true, ""},
	} {
		got := fmt.Sprint(replicaRows(&model.LogReplicas{Current: &c.current, Wanted: c.wanted, VotersOnline: &c.online, Voters: &c.voters}))
		if strings.Contains(got, "can stop the fleet") != c.warns || !strings.Contains(got, c.hint) {
			t.Errorf("%+v: got %s", c, got)
		}
	}

	if got := replicaRows(&model.LogReplicas{Wanted: 3}); len(got) != 1 {
		t.Errorf("what is unknown is counted: %q", got)
	}
}
