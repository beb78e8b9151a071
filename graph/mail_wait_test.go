package graph_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

// askedHolder counts the questions about delays, and answers each with err.
type askedHolder struct {
	asked int
	err   error
}

func (*askedHolder) NodeLoad(context.Context, string) (*model.Load, error) { return &model.Load{}, nil }

func (*askedHolder) SeatLoads(context.Context, string, []string) (map[string]*model.Load, error) {
	return map[string]*model.Load{}, nil
}

func (h *askedHolder) MailDelay(context.Context, string, string, string, uint64) (preview.Delay, error) {
	h.asked++
	return preview.Delay{}, h.err
}

// withWaitingMail gives ada the unread mail m.
func withWaitingMail(deps graph.Deps, holder *askedHolder) graph.Deps {
	m := inbox.Waiting{Mail: events.Mail{Handle: "ada", ID: "m"}}
	m.Message.Seq = 1
	deps.Inboxes = mailroom{waiting: []inbox.Waiting{m}}
	deps.Loads = holder

	return deps
}

func TestMailIsNotCalledQueuedIfItsHolderIsUnheard(t *testing.T) {
	for _, c := range []struct {
		err  error
		want string
	}{
		{nil, "queue"},
		{events.ErrUnavailable, "unknown"},
	} {
		h := graph.New(withWaitingMail(acme(t).deps(t), &askedHolder{err: c.err}))
		got := post(h, request(`{mailWait(handle: "ada", eventId: "m") {for}}`, nil))
		if !strings.Contains(got.Raw, `"for":"`+c.want+`"`) {
			t.Errorf("%v: got %s, want %s", c.err, got.Raw, c.want)
		}
	}
}

func TestAPollForACompletionTakesNoLook(t *testing.T) {
	holder := &askedHolder{}
	got := get(graph.New(withWaitingMail(acme(t).deps(t), holder)), "/seats/ada/completions/m")
	if got.Code != http.StatusNotFound || holder.asked != 0 || !strings.Contains(got.Body.String(), "also says what it waits for") {
		t.Errorf("got %d %s after %d questions to the holder", got.Code, got.Body, holder.asked)
	}
}

func TestALookQueuesWithoutAView(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := acme(t)
		got := graph.WaitAmongLookers(t.Context(), w.deps(t), "ada", "m")
		if got != "unknown" || w.views != 0 {
			t.Errorf("got %s after %d views", got, w.views)
		}
	})
}
