package realmodel_test

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"
)

// playTenure plays a conversation in the web chat of a node of its own. An empty style sets none.
func playTenure(t *testing.T, style string, p *tap, s *shop, c conversation) (replies []string) {
	runner, more := object{"prompt": exampleSupport(t).Runner.Model.Prompt}, object{}
	if style != "" {
		runner["style"] = style
	}
	if c.Refused {
		more["rules"] = []object{{"tool": "shop__refund", "when": fmt.Sprint("args.eur > ", refundLimit), "then": "deny", "reason": rulesReason}}
	}
	v := newVisitor(startNode(t, p.model, "openai-chat", s, runner, more))
	for i, turn := range c.Turns {
		p.nextMail()
		post(t, v.url+"/messages", http.Header{"Authorization": {v.bearer}, "Idempotency-Key": {fmt.Sprint("m", i)}}, object{"text": turn.Say}, nil)
		if replies = v.await(i+1, c.Denied); len(replies) <= i {
			break
		}
	}
	return replies
}

// A visitor is a stranger in a node's web chat.
type visitor struct {
	*node
	url, bearer string
}

func newVisitor(n *node) visitor {
	var got struct{ Token string }
	url := "http://" + n.hooks + "/chat/support"
	post(n.t, url+"/visitor", nil, object{}, &got)
	return visitor{n, url, "Bearer " + got.Token}
}

// await returns the agent's replies once there are that many, or fewer if no more will come. Meanwhile the owner decides.
// The first attempt that fails ends the conversation, since the bare loop has no second either.
func (v visitor) await(want int, denial string) []string {
	const quietLooks = 5 // the chat can be idle just before a reply arrives
	for began, quiet := time.Now(), 0; time.Since(began) < patience; {
		replies, state := v.look(want)
		if state == "idle" || state == "failed" {
			quiet++
		}
		if v.failure() != "" || len(replies) >= want || quiet == quietLooks {
			return replies
		}
		if state == "person" {
			v.decide(denial)
		}
	}
	v.t.Fatalf("no reply after %v:\n%s", patience, v.log.Text())
	return nil
}

// look reads the chat for a moment, or until it has that many replies. Each stream begins with the whole transcript.
func (v visitor) look(want int) (replies []string, state string) {
	ctx, cancel := context.WithTimeout(v.t.Context(), 2*time.Second)
	defer cancel()
	request, _ := http.NewRequestWithContext(ctx, http.MethodPost, v.url+"/events", nil)
	request.Header.Set("Authorization", v.bearer)
	r, err := http.DefaultClient.Do(request)
	if ctx.Err() != nil {
		return nil, ""
	} else if err != nil || r.StatusCode != http.StatusOK {
		v.t.Fatalf("the chat answers %v (%v)", r, err)
	}
	defer r.Body.Close()
	for lines := bufio.NewScanner(r.Body); len(replies) < want && lines.Scan(); {
		var event struct{ From, Text, State string }
		json.Unmarshal([]byte(strings.TrimPrefix(lines.Text(), "data:")), &event)
		state = cmp.Or(event.State, state)
		if event.From == "agent" {
			replies = append(replies, event.Text)
		}
	}
	return replies, state
}

// decide is the owner. She answers every question, and approves every call unless she has a reason to deny it.
func (n *node) decide(denial string) {
	var open struct{ Jobs []struct{ ID, Kind string } }
	n.run(&open, "job", "ls", "--state", "waiting")
	for _, job := range open.Jobs {
		switch {
		case job.Kind != "APPROVAL":
			n.run(nil, "job", "answer", job.ID, ownersAnswer)
		case denial != "":
			n.run(nil, "job", "deny", job.ID, "--reason", denial)
		default:
			n.run(nil, "job", "approve", job.ID)
		}
	}
}
