package model_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/turn"
)

var chatSeedsFlag = flag.Uint64("chat.seeds", 0, "how many conversations the properties of the style chat play")

func chatSeeds() uint64 {
	switch {
	case *chatSeedsFlag > 0:
		return *chatSeedsFlag
	case testing.Short():
		return 3
	}
	return 12
}

func begins(said, with []llm.ChatMessage) bool {
	return len(said) >= len(with) && slices.EqualFunc(said[:len(with)], with, func(a, b llm.ChatMessage) bool {
		return a.Role == b.Role && a.Content == b.Content && a.CallID == b.CallID && reflect.DeepEqual(a.Calls, b.Calls)
	})
}

func transcript(said []llm.ChatMessage) (text string) {
	for _, m := range said {
		text += fmt.Sprintln(m.Role+":", m.Content, m.Calls)
	}
	return text
}

// Within a turn requests only grow. All that precedes a turn's context is repeated by the next, which lacks its memory.
func TestSeedsRepeatWhatAChatHasSent(t *testing.T) {
	t.Parallel()
	for seed := range chatSeeds() {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			p := newChatPlay(t, seed, func(chatPlace) string { return harmless })
			var before []llm.ChatMessage
			for n := 1; n <= 12; n++ {
				played := p.next(true)
				first := played.requests[0].Messages
				context := slices.IndexFunc(first, func(m llm.ChatMessage) bool { return strings.Contains(m.Content, memo(n)) })
				if !begins(first, before) || context < 0 || strings.Count(transcript(first), "memo-") != 1 {
					t.Fatalf("turn %d reads\n%s\nand the one before began with\n%s", n, transcript(first), transcript(before))
				}
				before = first[:context]
				for i, r := range played.requests[1:] {
					if earlier := played.requests[i].Messages; !begins(r.Messages, earlier) {
						t.Fatalf("turn %d reads\n%s\nafter\n%s", n, transcript(r.Messages), transcript(earlier))
					}
				}
				checkWaitingCalls(t, played)
			}
		})
	}
}

// checkWaitingCalls checks that no call that waits reads as an error, and that resumed work ends with its call and result.
func checkWaitingCalls(t *testing.T, played chatTurn) {
	t.Helper()
	said := played.requests[0].Messages
	text := transcript(said)
	if strings.Contains(text, "Stop now") || strings.Contains(text, "approval required") || strings.Contains(text, `"content"`) ||
		strings.Count(text, "Waiting for the result.") < played.open {
		t.Fatalf("with %d open jobs, the model reads\n%s", played.open, text)
	}
	j := played.resumed
	if j == nil {
		return
	}
	answer := len(said) - 1
	for said[answer].Role == llm.Tool {
		answer--
	}
	calls, last := said[answer].Calls, said[len(said)-1]
	if len(calls) == 0 || calls[len(calls)-1].Function.Arguments != string(j.args) || last.Role != llm.Tool ||
		!strings.Contains(last.Content, "of "+j.id) || strings.Contains(last.Content, "error") {
		t.Fatalf("when %s resumes, the model reads\n%s", j.id, text)
	}
}

// What is stored does not depend on the style, so a turn reads the same whatever style the earlier ones had.
func TestSeedsReadTheSameAfterAnotherStyle(t *testing.T) {
	t.Parallel()
	for seed := range chatSeeds() {
		text := func(chatPlace) string { return harmless }
		steady, changing := newChatPlay(t, seed, text), newChatPlay(t, seed, text)
		chat := seed%2 == 0
		for n := range 6 {
			want := steady.next(chat).requests[0].Messages
			other := seed>>(1+n%3)%2 == 0 && n < 5
			if got := changing.next(chat != other).requests[0].Messages; !other && withoutIDs(got) != withoutIDs(want) {
				t.Fatalf("seed %d: turn %d reads\n%s\nand without a change of style\n%s", seed, n+1, transcript(got), transcript(want))
			}
		}
	}
}

// withoutIDs is a transcript without the ids of calls, which an endpoint makes up.
func withoutIDs(said []llm.ChatMessage) (text string) {
	for _, m := range said {
		text += fmt.Sprintln(m.Role, m.Content)
		for _, c := range m.Calls {
			text += fmt.Sprintln(c.Function)
		}
	}
	return text
}

// A message that overflows the model's context is shortened as JSON, and still read as words.
func TestShortenedMailStaysAChat(t *testing.T) {
	t.Parallel()
	p := newChatPlay(t, 0, func(chatPlace) string { return harmless })
	req := p.request()
	words := "First, " + strings.Repeat("\"and\" so\n<on> ", 2000) + "last."
	req.Events = []runner.TriggerEvent{{ID: "1", Type: "external_notification", Conversation: "c", Data: plainJSON(map[string]string{"text": words})}}
	p.script = []modeltest.Answer{{Fault: modeltest.Overflow}, {Fault: modeltest.Overflow}, {Text: "Done."}}
	p.run(req, p.server.Chat("m"), true)
	_, texts := outline(p.server.Requests()[2].Last())
	got := strings.TrimSpace(texts[len(texts)-1])
	if !strings.HasPrefix(got, words[:100]) || !strings.HasSuffix(got, words[len(words)-100:]) || !strings.Contains(got, "left out") || len(got) > len(words)/3 {
		t.Errorf("the model reads %d bytes: %.200s", len(got), got)
	}
}

// BenchmarkChatRequest is a turn of one request after 30 earlier turns. It includes reading them, and encoding the request.
func BenchmarkChatRequest(b *testing.B) {
	for name, chat := range map[string]bool{"json": false, "chat": true} {
		b.Run(name, func(b *testing.B) {
			p := newChatPlay(b, 0, func(chatPlace) string { return "Where is my order A-17? I need it by Friday, and it has not come." })
			for range 30 {
				p.next(chat)
			}
			var sent int64
			endpoint := runnertest.Endpoint(func(r *http.Request) (*http.Response, error) {
				sent = r.ContentLength
				return runnertest.Response(http.StatusOK, `{"choices":[{"message":{"content":"Done."}}]}`), nil
			})
			m := chatModel(&llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: endpoint}}}, chat)
			req, _ := p.withRecords(p.request())
			req.Events = []runner.TriggerEvent{p.mail(0)}
			p.over = false
			b.ReportAllocs()
			for b.Loop() {
				if _, err := m.Run(b.Context(), req, p); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(sent), "sent-B")
		})
	}
}

func TestAChatIsToldWhoReadsUnlessThatIsTheWriter(t *testing.T) {
	t.Parallel()
	const visitor = "web:desk:visitor:1"
	for _, c := range []struct {
		replyTo, postedIn string
		asks, silence     bool
		want              string
	}{
		{replyTo: visitor, postedIn: "a visitor"},
		{},
		{replyTo: "slack:C1", postedIn: "a channel", want: "a channel"},
		{replyTo: visitor, postedIn: "a visitor", asks: true, want: "the seat that asked"},
		{replyTo: visitor, postedIn: "a visitor", silence: true, want: "NO_REPLY"},
	} {
		var tn turn.Turn
		tn.Events = []runner.TriggerEvent{{ID: "m", Type: events.ExternalNotification, Sender: visitor, Data: []byte(`"Hi"`)}}
		tn.Baggage.ReplyTo = c.replyTo
		tn.Before = []tool.Past{{Tool: "approved_call", Approved: true}}
		if c.asks {
			tn.Questions.Owed = []events.OpenQuestion{{From: "cto"}}
		}
		tn.Brief(time.Now(), c.postedIn, func(string) bool { return false })
		server := modeltest.New("", func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Text: "Hello."} })
		run := func(ctx context.Context) (runner.Reply, error) {
			return chatModel(server.Chat("m"), true).Run(ctx, tn.Request, asks{fenced: func() bool { return false }})
		}
		var err error
		if c.silence {
			_, err = turn.OfferSilence(t.Context(), &tn, run)
		} else {
			_, err = run(t.Context())
		}
		if err != nil {
			t.Fatal(err)
		}
		read := server.Requests()[0].Last().Content
		if !strings.Contains(read, c.want) || strings.Contains(read, "answer") != (c.want != "") || strings.Contains(read, "approved_call") {
			t.Errorf("%+v: the model read %q", c, read)
		}
	}
}

func TestAReflectionReadsJSONInEachStyle(t *testing.T) {
	t.Parallel()
	if m := (model.Model{ChatStyle: true}).WithTask("Look back.").(model.Model); m.ChatStyle {
		t.Error("a task that describes JSON is read as a chat")
	}
}

// lastRequest runs a turn with the style chat, in which the model gives these answers.
func lastRequest(t *testing.T, req runner.Request, answers ...modeltest.Answer) string {
	t.Helper()
	server := modeltest.New("", func(modeltest.Request) (a modeltest.Answer) {
		a, answers = answers[0], answers[1:]
		return a
	})
	if _, err := chatModel(server.Chat("m"), true).Run(t.Context(), req, asks{fenced: func() bool { return false }}); err != nil {
		t.Fatal(err)
	}
	all := server.Requests()
	return transcript(all[len(all)-1].Messages)
}

var (
	chatMail = []runner.TriggerEvent{{ID: "m", Type: events.ExternalNotification, Conversation: "c", Data: []byte(`"Hi"`)}}
	chatDone = modeltest.Answer{Text: "Done."}
)

func TestAChatNamesJobsAndSkillsOnlyBesideTheirTools(t *testing.T) {
	t.Parallel()
	for offered, want := range map[string][2]bool{"other": {false, false}, "withdraw": {true, false}, "skill": {false, true}} {
		got := lastRequest(t, runner.Request{
			Events: chatMail, Tools: []tool.Tool{{Name: offered, Args: json.RawMessage(`{"type":"object"}`)}}, OpenJobs: []runner.OpenJob{{ID: "job-1", Tool: "refund"}},
			Remembers: func() json.RawMessage { return []byte(`{"skills":[{"name":"framing"}]}`) },
		}, chatDone)
		if [2]bool{strings.Contains(got, "job-1"), strings.Contains(got, "framing")} != want {
			t.Errorf("with the tool %s, the model read\n%s", offered, got)
		}
	}
}

func TestWorkIsCalledRepeatedOnlyWhileTheHistoryHasIt(t *testing.T) {
	t.Parallel()
	var past chatPast
	for i, id := range []string{"m", "between"} {
		e := events.EpisodeRecorded{Asked: strings.Repeat(id, 999), Outcome: events.OutcomeDone, Began: time.Unix(int64(i), 0), EventIDs: []string{id}}
		e.Origin.WorkKey = id
		past.episodes = append(past.episodes, e)
	}
	stored := plainJSON([]llm.ChatMessage{{Role: llm.User, Content: string(plainJSON(map[string]any{"events": chatMail}))}})
	answer := []runner.TriggerEvent{{ID: "a", Type: events.A2AMessage, Conversation: "c", Data: []byte(`"Yes"`)}}
	req := runner.Request{Events: answer, Recollection: &past, Resume: &runner.Resume{Events: chatMail, Messages: stored}}
	if got := lastRequest(t, req, chatDone); !strings.Contains(got, "repeated") {
		t.Errorf("the model read\n%s", got)
	}
	if got := lastRequest(t, req, modeltest.Answer{Fault: modeltest.Overflow}, chatDone); strings.Contains(got, "repeated") || !strings.Contains(got, "between") {
		t.Errorf("after an overflow, the model read\n%s", got)
	}
}
