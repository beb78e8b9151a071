package sim_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

const shopKey = "sk-shop-0123456789"

// shopFleet runs the seat support with the real model runner, against an endpoint that checks each conversation as its
// maker does, and a shop that counts its calls.
type shopFleet struct {
	*spenders
	endpoint  *modeltest.Server
	reflector *modeltest.Server // answers reflections
	// at, if not nil, is called on a node before and after each request and each call, without the lock.
	at func(n *nodetest.Node, what string)

	service  atomic.Pointer[deployed] // if the seat has one
	careless atomic.Pointer[careless] // runs the program simulated

	asked atomic.Int64 // the requests that the program journaled has paid for

	sold []string // guarded by mu
}

type orderArgs struct {
	Item string `json:"item"`
	Memo string `json:"memo,omitempty"`
}

// inShop runs play on a fleet with one node for each letter of ids. top and keys add to the company and to the role.
func inShop(t *testing.T, api llm.API, ids, top, keys string, script func(modeltest.Request) modeltest.Answer, play func(*testing.T, *shopFleet)) {
	if !strings.Contains(keys, "runner:") {
		keys += ", " + modelRunner
	}
	document := "company: {name: Acme}\n" + top + "\nroles:\n  - {handle: ada, kind: human}\n  - {handle: sink, placement: {node: a}, runner: {echo: {}}}\n" +
		"  - {handle: support" + keys + "}\n"
	synctest.Test(t, func(t *testing.T) {
		s := &shopFleet{endpoint: modeltest.New(api, script), spenders: &spenders{
			Fleet: seattest.New(t, 15*time.Second), t: t, document: document, nodes: map[string]*nodetest.Node{}, dead: map[*nodetest.Node]bool{},
		}}
		s.endpoint.Key = shopKey
		s.reflector = modeltest.New(api, func(modeltest.Request) modeltest.Answer { return modeltest.Answer{Text: "Nothing."} })
		defer func() {
			for _, n := range s.all {
				_ = n.Stop()
			}
		}()
		for _, id := range ids {
			s.open(string(id))
		}
		s.Until(func() bool { return s.holder() != nil })
		play(t, s)
		if refused := s.endpoint.Refusals(); len(refused) > 0 {
			t.Errorf("the endpoint refused: %q", refused)
		}
	})
}

func (s *shopFleet) open(id string) {
	n := nodetest.Start(s.t.Context(), s.Fleet, id, func(n *nodetest.Node, g *node.Given) {
		withCompany(g, s.document, true)
		g.Chat = s.endpoint.Chat("m")
		g.Chat.Client.Transport = endpointOf{s, n}
		g.ServiceDial = func(ctx context.Context, _, _ string) (net.Conn, error) { return s.service.Load().dial(ctx) }
		if strings.Contains(s.document, "[simulated") {
			g.Runner = func(company.Role) runner.Runner { return simulated{&s.careless, strings.Contains(s.document, "cli:")} }
		}
		if strings.Contains(s.document, "[journaled") {
			g.Runner = func(company.Role) runner.Runner { return journaled{s, n} }
		}

		order := func(_ context.Context, _ tool.Call, a orderArgs) (any, error) { return s.sell(n, a.Item) }
		local := tool.New("scratch", "Writes a file on this node.", true, order)
		local.Here = true
		g.Tools = []tool.Tool{tool.New("order", "Orders an item.", true, order), local,
			tool.New("look", "Looks an item up.", false, func(_ context.Context, _ tool.Call, a orderArgs) (any, error) {
				switch a.Item {
				case "huge":
					return strings.Repeat("x", 2*steps.MaxValue), nil
				case "key":
					return "the key is " + shopKey, nil
				case "missing":
					return nil, errors.New("the shop has no such item")
				}
				return "in stock: " + a.Item + strings.Repeat(" and more", 200), nil
			})}
	})
	s.nodes[id], s.all = n, append(s.all, n)
	s.Until(func() bool { return n.Up() != nil })
}

// reach reports whether the node is still alive after something has had the chance to happen to it.
func (s *shopFleet) reach(n *nodetest.Node, what string) bool {
	if s.at != nil && s.alive(n) {
		s.at(n, what)
	}
	return s.alive(n)
}

func (s *shopFleet) alive(n *nodetest.Node) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.dead[n]
}

func (s *shopFleet) sell(n *nodetest.Node, item string) (any, error) {
	if !s.reach(n, "before the call") {
		return nil, errNobody
	}
	s.mu.Lock()
	s.sold = append(s.sold, item)
	s.mu.Unlock()
	s.reach(n, "after the call")
	return "ordered " + item, nil
}

func (s *shopFleet) sales() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.sold)
}

// kill may be called from any goroutine.
func (s *shopFleet) kill(n *nodetest.Node) {
	s.mu.Lock()
	s.dead[n] = true
	s.mu.Unlock()
	n.Kill()
}

type endpointOf struct {
	*shopFleet
	node *nodetest.Node
}

func (e endpointOf) RoundTrip(r *http.Request) (*http.Response, error) {
	body, _ := io.ReadAll(r.Body)
	if r.Body = io.NopCloser(bytes.NewReader(body)); bytes.Contains(body, []byte(events.ReflectionDue)) {
		return e.reflector.RoundTrip(r)
	}
	if err := pass(r.Context(), 50*time.Millisecond); err != nil || !e.reach(e.node, "before the request") {
		return nil, errNobody
	}
	resp, err := e.endpoint.RoundTrip(r)
	e.reach(e.node, "after the request")
	return resp, err
}

func (s *shopFleet) holder() *nodetest.Node {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range s.all {
		if !s.dead[n] && slices.Contains(n.Held(), "support") {
			return n
		}
	}
	return nil
}

func (s *shopFleet) write(id, sender, conversation, text string) {
	s.t.Helper()
	data, _ := json.Marshal(map[string]string{"text": text})
	if _, err := s.Op.Send(s.t.Context(), events.Mail{
		Handle: "support", Mailbox: events.Inbox, ID: id, Type: events.ExternalNotification, Time: time.Now(), Sender: sender, Conversation: conversation, Data: data,
	}); err != nil {
		s.t.Fatal(err)
	}
}

func (s *shopFleet) await(id string) (c events.TurnCompleted) {
	s.t.Helper()
	s.Until(func() (done bool) {
		c, done, _ = s.Op.Completed(s.t.Context(), "support", id)
		return done
	})
	return c
}

// say returns the last request of the turn that a message has.
func (s *shopFleet) say(id, sender, conversation, text string) modeltest.Request {
	s.t.Helper()
	s.write(id, sender, conversation, text)
	if c := s.await(id); c.Outcome != events.OutcomeDone {
		s.t.Fatalf("%s is %s: %s", id, c.Outcome, c.Why)
	}
	all := s.endpoint.Requests()
	return all[len(all)-1]
}

func (s *shopFleet) records() steps.Reader {
	return steps.Reader{Stream: s.Conn.Stream(events.StreamTurns), Subjects: s.Subjects, Keep: func() time.Duration { return 720 * time.Hour }}
}

func (s *shopFleet) attemptsAt(id string) []steps.Attempt {
	s.t.Helper()
	s.Advance(time.Second)
	all, err := s.records().Mail(s.t.Context(), "support", id)
	if err != nil {
		s.t.Fatal(err)
	}
	return all
}

type turnLine struct {
	Events []runner.TriggerEvent
	Before []tool.Past
	Memory json.RawMessage
}

// workOf is turnOf for the turn that began the work, if that has waited for jobs since.
func workOf(r modeltest.Request) (turnLine, []llm.ChatMessage) {
	all := r.Messages
	for {
		line, since := turnOf(r)
		at := len(r.Messages) - len(since) - 1
		if len(line.Events) == 0 || line.Events[0].Type != events.JobFinished {
			return line, all[at+1:]
		}
		r.Messages = r.Messages[:at]
	}
}

// turnOf returns the turn that a request is about, and the messages after it.
func turnOf(r modeltest.Request) (line turnLine, since []llm.ChatMessage) {
	for i, m := range slices.Backward(r.Messages) {
		if m.Role == llm.User && json.Unmarshal([]byte(m.Content), &line) == nil && len(line.Events) > 0 {
			return line, r.Messages[i+1:]
		}
		if context, words, ok := strings.Cut(m.Content, "\n\n"); ok && m.Role == llm.User {
			data, _ := json.Marshal(map[string]string{"text": strings.TrimSpace(words)})
			line.Events = []runner.TriggerEvent{{Data: data}}
			for _, call := range madeInChat.FindAllStringSubmatch(context, -1) {
				line.Before = append(line.Before, tool.Past{Tool: call[1], Args: []byte(call[2]), Outcome: events.CallMade})
			}
			return line, r.Messages[i+1:]
		}
	}
	return line, nil
}

// madeInChat matches an order of an earlier attempt, as a model with style: chat reads of it.
var madeInChat = regexp.MustCompile(`(?m)^Context: - (order) (\S+): "\\"ordered`)

// styleFor returns the keys of a role whose style depends on n.
func styleFor(n uint64) string {
	return ", runner: {model: {prompt: Help., style: " + [...]string{"json", "chat"}[n%2] + "}}"
}

// doesCalls is a model that makes the calls that its mail lists, such as "order:1 look:2", one in each round. It makes
// none that it has read of.
func doesCalls(r modeltest.Request) modeltest.Answer { return nextCall(r, true) }

// repeatsCalls is doesCalls, except that it ignores the calls of earlier attempts.
func repeatsCalls(r modeltest.Request) modeltest.Answer { return nextCall(r, false) }

func nextCall(r modeltest.Request, readsBefore bool) modeltest.Answer {
	line, since := workOf(r)
	var mail struct{ Text string }
	_ = json.Unmarshal(line.Events[0].Data, &mail)
	var made []string
	for _, m := range since {
		if len(m.Calls) > 0 {
			made = append(made, tool.SameCall(m.Calls[0].Function.Name, []byte(m.Calls[0].Function.Arguments)))
		}
	}
	for _, p := range line.Before {
		if readsBefore && p.Outcome == events.CallMade {
			made = append(made, tool.SameCall(p.Tool, p.Args))
		}
	}
	for word := range strings.FieldsSeq(mail.Text) {
		name, item, is := strings.Cut(word, ":")
		args := fmt.Sprintf(`{"item":%q}`, item)
		if name == "send" {
			args = `{"to":"sink","data":1}`
		}
		if i := slices.Index(made, tool.SameCall(name, []byte(args))); i >= 0 {
			made = slices.Delete(made, i, i+1)
		} else if is {
			return modeltest.Answer{Thinking: "I must " + word, Calls: []modeltest.Call{{Name: name, Args: args}}}
		}
	}
	return modeltest.Answer{Thinking: "I am done.", Text: "re: " + mail.Text}
}

func textOf(said []llm.ChatMessage) string {
	var all strings.Builder
	for _, m := range said {
		all.WriteString(m.Role + ": " + m.Content + "\n")
		for _, c := range m.Calls {
			all.WriteString(c.ID + " " + c.Function.Name + c.Function.Arguments + "\n")
		}
	}
	return all.String()
}
