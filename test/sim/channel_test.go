package sim_test

import (
	"encoding/json"
	"net/http"
	"path"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/test/sim"
)

// workspace is Slack as the witness of what customers get. A channel of it can be down, or refuse posts for good.
type workspace struct {
	slacktest.Workspace
	service *service

	mu       sync.Mutex           // guards all below
	down     map[string]time.Time // until when, by channel
	refusals map[string]int       // that are yet to come, by channel
	refused  map[slackPost]bool
}

func newWorkspace(s *service) *workspace {
	return &workspace{service: s, down: map[string]time.Time{}, refusals: map[string]int{}, refused: map[slackPost]bool{}}
}

func (x *workspace) fail(name string, s sim.Step) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if s.How == "refuse" {
		x.refusals[name] += s.Times
	} else {
		x.down[name] = time.Now().Add(s.For)
	}
}

// ServeHTTP implements http.Handler.
func (x *workspace) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if path.Base(r.URL.Path) == "chat.postMessage" {
		if code := x.receive(r); code != "" {
			slacktest.Refuse(code)(w, r, nil)
			return
		}
	}
	x.Workspace.ServeHTTP(w, r)
}

// receive tells the judge of a post, and returns Slack's error code for it, or "".
func (x *workspace) receive(r *http.Request) string {
	x.mu.Lock()
	defer x.mu.Unlock()
	name := r.FormValue("channel")
	if time.Now().Before(x.down[name]) {
		return "ratelimited"
	}

	post := postOf([]byte(r.FormValue("metadata")))
	hasWords := channel.Post{Kind: post.Kind}.HasWords()
	if hasWords && x.refusals[name] > 0 {
		x.refusals[name]--
		x.refused[post] = true
	}

	x.service.received(name, arrival{post, replyText.FindString(r.FormValue("text")), x.refused[post], time.Now()})
	if x.refused[post] {
		return "restricted_action"
	}

	return ""
}

func postOf(metadata []byte) slackPost {
	var m struct {
		Post slackPost `json:"event_payload"`
	}
	_ = json.Unmarshal(metadata, &m) // a message without metadata is no post
	return m.Post
}
