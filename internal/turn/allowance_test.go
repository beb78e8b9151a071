package turn_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

// writeAs sends mail with that many bytes of data for a party, and returns what has become of it a moment later.
// That is too soon for a seat that waits.
func (s *spender) writeAs(t *testing.T, party string, hops, size int, files ...events.Attachment) string {
	t.Helper()
	_, before := s.after(0)
	id, parked := fmt.Sprint("m", time.Now().UnixNano()), len(s.f.History(events.StreamDead))
	_, err := s.f.Op.Send(t.Context(), events.Mail{
		Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Conversation: id, Time: time.Now(), Attachments: files,
		Data: json.RawMessage(strings.Repeat("1", size)), Baggage: events.Baggage{Party: "sender:dev:" + party, Chain: id, Hops: hops},
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, done := s.after(100 * time.Millisecond); done > before {
		return "done"
	}
	for _, r := range s.f.History(events.StreamDead)[parked:] {
		if p, is := r.Event.(events.MailParked); is && strings.HasPrefix(p.Reason, allowance.Prefix) {
			return "parked"
		}
	}
	return "open"
}

func TestMailBeyondAnAllowanceIsParkedAndOthersGoOn(t *testing.T) {
	t.Parallel()
	const role = modelRole + "budget: {turns: {day: 200}, tokens: {day: 1000}}, allowance: {budget: 1%}" // 2 turns, 10 tokens
	run := func(_ *spender, ctx context.Context, req runner.Request, calls runner.Calls) error {
		client := http.Client{Transport: runnertest.Endpoint(func(*http.Request) (*http.Response, error) {
			return runnertest.Response(http.StatusOK, `{"choices":[{"message":{"content":"Done."}}]}`), nil
		})}
		_, err := model.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: client}}}.Run(ctx, runnertest.WithFiles(req, []byte("hello")), calls)
		return err
	}
	spending(t, role, 0, run, func(t *testing.T, s *spender) {
		stored := events.Attachment{Name: "a.txt", Type: "text/plain", Bytes: 5, Mail: "m", Digest: strings.Repeat("a", 64)}
		leftOut := events.Attachment{Name: "a.txt", LeftOut: attach.OverAllowance}
		expect := func(what, got, want string) {
			t.Helper()
			if got != want {
				t.Errorf("%s is %s, want %s", what, got, want)
			}
		}
		s.after(time.Second)
		expect("the first mail", s.writeAs(t, "ada", 0, 1), "done")
		expect("the second mail", s.writeAs(t, "ada", 0, 1), "done")
		expect("the third mail", s.writeAs(t, "ada", 0, 1), "parked")
		expect("a colleague's mail for her", s.writeAs(t, "ada", 1, 1), "done")
		expect("a text that just fits", s.writeAs(t, "bob", 0, 40), "done")
		expect("a longer text", s.writeAs(t, "eve", 0, 44), "parked")
		expect("a text with files", s.writeAs(t, "kim", 0, 36, stored, stored), "parked")
		expect("mail that lacks a file", s.writeAs(t, "lee", 0, 1, leftOut), "parked")
		expect("mail of no party that lacks a file", s.writeAs(t, "", 0, 1, leftOut), "done")
		expect("begun work that lacks a file", s.writeAs(t, "lee", 1, 1, leftOut), "done")
	})
}

func TestOutageUsesUpNeitherAllowanceNorCap(t *testing.T) {
	t.Parallel()
	const hangUp = -1 // in place of a status
	const role = modelRole + "budget: {turns: {day: 2}}, allowance: {budget: 50%, anonymous: 100%}"
	for status, want := range map[int]int{401: 2, 429: 2, 503: 2, 422: 0, hangUp: 0} {
		var back time.Time
		endpoint := runnertest.Endpoint(func(*http.Request) (*http.Response, error) {
			switch {
			case time.Now().After(back):
				return runnertest.Response(http.StatusOK, `{"choices":[{"message":{"content":"Done."}}]}`), nil
			case status == hangUp: // the request may have been billed
				return nil, io.ErrUnexpectedEOF
			}
			return runnertest.Response(status, ""), nil
		})
		run := func(_ *spender, ctx context.Context, req runner.Request, calls runner.Calls) error {
			_, err := model.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: endpoint}}}}.Run(ctx, req, calls)
			return err
		}
		spending(t, role, 0, run, func(t *testing.T, s *spender) {
			back = time.Now().Add(time.Minute)
			s.after(time.Second)
			s.writeAs(t, "ada", 0, 1)
			s.writeAs(t, "bob", 0, 1)
			s.after(5 * time.Minute)
			s.writeAs(t, "eve", 0, 1) // beyond the cap
			if _, done := s.after(time.Minute); done != want {
				t.Errorf("after the status %d, %d mails are done, want %d", status, done, want)
			}
		})
	}
}
