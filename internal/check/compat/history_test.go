package compat_test

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/internal/model/modeltest"
)

// A conversation that the release began goes on with what it knew: before the level rises, after it, and on the way back.
func TestConversationOfTheThirdRelease(t *testing.T) {
	needBuilds(t)
	model := modeltest.New("", func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Text: "Noted, thank you."} })
	endpoint := httptest.NewServer(model)
	defer endpoint.Close()
	n := newSite(t, "roles:\n  - {handle: desk, memory: {scope: sender}, runner: {model: {prompt: Help.}}}\n").
		node("n", "--chat-url", endpoint.URL+"/v1/chat/completions", "--chat-model", "m")
	said := 0
	say := func() {
		t.Helper()
		said++
		n.do(fmt.Sprintf(`send desk --id m%d --from chat:ada --conversation c --data '{"text":"word-%d"}' --wait`, said, said), "Noted")
		var read string
		for _, r := range model.Requests() {
			if all := fmt.Sprint(r.Messages); !strings.Contains(r.Last().Content, "reflection_due") {
				read = all
			}
		}
		for i := 1; i <= said; i++ {
			if !strings.Contains(read, fmt.Sprint("word-", i)) {
				t.Errorf("under %s, turn %d does not read of turn %d: %s", n.build, said, i, read)
			}
		}
	}
	for _, b := range []build{third, current, third, current} {
		n.start(b).ready()
		say()
		n.stop(syscall.SIGTERM)
	}
	n.start(current).ready().do("fleet upgrade")
	say()
	say()
	n.do("turn show desk m6", "word-6")
	n.do("audit")
}
