package upgrade_test

import (
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
)

// A conversation that the release began goes on with what it knew.
func TestConversationOfTheThirdRelease(t *testing.T) {
	needBuilds(t)
	t.Parallel()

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
	for _, b := range []build{third, third, current, current} {
		n.start(b).ready()
		say()
		n.stop(syscall.SIGTERM)
	}
	n.start(current).ready()
	say()
	say()
	n.do("turn show desk m6", "word-6")
	n.do("audit")
}

// The release has stored a conversation and a call that waits. Then the role changes to the style chat.
func TestAChatGoesOnFromWhatTheReleaseStored(t *testing.T) {
	eachUpgrade(t, []build{third, fourth, fifth, sixth, seventh}, goOnInChatStyle)
}

func goOnInChatStyle(t *testing.T, release build) {
	model := modeltest.New("", func(r modeltest.Request) modeltest.Answer {
		if last := r.Last().Content; strings.Contains(last, "Order it.") && !strings.Contains(last, "reflection_due") {
			return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__order", Args: `{"id":"poster"}`}}}
		}
		return modeltest.Answer{Text: "Noted."}
	})
	endpoint := httptest.NewServer(model)
	defer endpoint.Close()
	const doc = "servers: {shop: $shop}\nroles:\n  - {handle: desk, servers: [shop], approve: [shop__order], memory: {scope: seat}, runner: {model: {prompt: Help.}}}\n"
	s := newSite(t, doc)
	n := s.node("n", "--chat-url", endpoint.URL+"/v1/chat/completions", "--chat-model", "m")
	n.start(release).ready().do(`send desk --id m1 --conversation c --data '{"text":"Hello."}' --wait`, "Noted")
	job := jobID.FindString(n.do(`send desk --id m2 --conversation c --data '{"text":"Order it."}' --wait`))
	n.stop(syscall.SIGTERM).start(current).ready().do("fleet upgrade")
	file, _ := os.ReadFile(filepath.Join(s.dir, "company.yaml"))
	s.write("chat.yaml", strings.Replace(string(file), "Help.", "Help., style: chat", 1))
	n.do("company apply chat.yaml --reason r")
	n.do("job approve " + job)
	want := regexp.MustCompile(`^user (Context: .*\n)+\nHello.\nassistant Noted.\nuser (Context: .*\n)+\nOrder it.\nassistant \ntool ordered\n$`)
	eventually(t, "the model to read the call's result", func() bool {
		return slices.ContainsFunc(model.Requests(), func(r modeltest.Request) bool {
			var read string
			for _, m := range r.Messages {
				read += m.Role + " " + m.Content + "\n"
			}
			return want.MatchString(read) && !strings.Contains(read, "approval")
		})
	})
}
