package acp_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/runner/acp"
	"github.com/seat-tenure/tenure/internal/agent/runner/acp/acptest"
)

// seen is an Observer that writes down what it is told.
type seen struct {
	all    []string
	refuse error
}

func (s *seen) add(format string, args ...any) { s.all = append(s.all, fmt.Sprintf(format, args...)) }
func (s *seen) Text(piece string)              { s.add("text %s", piece) }
func (s *seen) Reset()                         { s.add("reset") }
func (s *seen) Admit(context.Context) error    { return s.refuse }
func (s *seen) Began(tool string)              { s.add("began %s", tool) }
func (s *seen) Used(u acp.Use)                 { s.add("used %s %s %s|%s", u.Tool, u.Args, u.Result, u.Error) }
func (s *seen) Stray(line []byte) bool         { s.add("stray %s", line); return false }

// dial connects a client to the agent. hangUp ends both.
func dial(t *testing.T, a *acptest.Agent, o acp.Observer, config acp.Config) (_ *acp.Client, hangUp func()) {
	config.Dir, config.URL, config.Token, config.Tools = "/work", "http://gateway", "t0ken", []string{"send"}
	a.Deaf = true
	stdin, toAgent := io.Pipe()
	stdout, fromAgent := io.Pipe()
	lines, writes := make(chan []byte), make(chan []byte, 1024)
	var running sync.WaitGroup
	running.Go(func() {
		a.Serve(t.Context(), stdin, fromAgent)
		fromAgent.Close()
		stdin.Close()
	})
	running.Go(func() {
		defer close(lines)
		s := bufio.NewScanner(stdout)
		for s.Buffer(nil, acp.MaxLine); s.Scan(); {
			lines <- bytes.Clone(s.Bytes())
		}
	})
	ctx, cancel := context.WithCancel(t.Context())
	running.Go(func() {
		for {
			select {
			case line := <-writes:
				toAgent.Write(line)
			case <-ctx.Done():
				return
			}
		}
	})
	write := func(_ context.Context, line []byte) bool { writes <- line; return true }
	c := acp.NewClient(ctx, acp.Pipes{Lines: lines, Write: write}, config, o)
	hangUp = sync.OnceFunc(func() {
		c.Close()
		cancel()
		toAgent.Close()
		for range lines { // drained so that the agent can end
		}
		running.Wait()
	})
	t.Cleanup(hangUp)
	return c, hangUp
}

func never() bool { return false }

// play has a new session do the steps.
func play(t *testing.T, a *acptest.Agent, o *seen, permit []string, steps ...string) (acp.Result, error) {
	t.Helper()
	c, hangUp := dial(t, a, o, acp.Config{Permit: permit})
	defer hangUp()
	if err := c.Initialize(t.Context()); err != nil {
		return acp.Result{}, err
	}
	if _, err := c.NewSession(t.Context()); err != nil {
		return acp.Result{}, err
	}
	return c.Prompt(t.Context(), acptest.Script(steps...), never, nil)
}

func announce(fields string) string {
	return `update {"sessionUpdate":"tool_call","toolCallId":"1",` + fields + `}`
}

func revise(fields string) string {
	return `update {"sessionUpdate":"tool_call_update","toolCallId":"1",` + fields + `}`
}

func ask(fields string) string {
	return `ask {` + strings.TrimSuffix(`"toolCallId":"1",`+fields, ",") + `}`
}

func chunk(text, fields string) string {
	return `update {"sessionUpdate":"agent_message_chunk","content":{"type":"text","text":"` + text + `"},` + fields + `}`
}

func methods(a *acptest.Agent) (all []string) {
	for _, m := range a.Heard {
		all = append(all, m.Method)
	}
	return slices.DeleteFunc(all, func(method string) bool { return method == "" })
}

func TestPermission(t *testing.T) {
	const geminiSeat, geminiOther = `"_meta":{"gemini-cli":{"mcp":{"server_name":"seat"}}}`, `"_meta":{"gemini-cli":{"mcp":{"server_name":"db"}}}`
	for name, c := range map[string]struct{ announced, asked, permit, want string }{
		"none by default":              {`"title":"ls","kind":"execute"`, ``, "", "no"},
		"a permitted kind":             {`"title":"ls","kind":"execute"`, ``, "execute", "yes"},
		"another kind":                 {`"title":"ls","kind":"execute"`, ``, "edit", "no"},
		"the request's kind counts":    {`"title":"read","kind":"read"`, `"kind":"other"`, "read", "no"},
		"no kind is other":             {``, `"title":"x"`, "other", "yes"},
		"a kind of a later version":    {``, `"kind":"teleport"`, "execute", "no"},
		"Gemini CLI calls the seat":    {`"title":"send(to: a)","kind":"other"`, geminiSeat, "", "yes"},
		"OpenCode calls the seat":      {`"title":"seat_send","kind":"other"`, `"title":"seat_send"`, "", "yes"},
		"Claude calls the seat":        {`"title":"Send","name":"mcp__seat__send","kind":"other"`, ``, "", "yes"},
		"Codex calls the seat":         {`"title":"seat: send","kind":"execute","_meta":{"is_mcp_tool_call":true},"rawInput":{"server":"seat"}`, `"kind":"execute"`, "", "yes"},
		"a command named as a tool":    {`"title":"seat_send","kind":"execute"`, ``, "", "no"},
		"a title that only begins so":  {`"title":"seat_send; ls","kind":"other"`, ``, "", "no"},
		"a title that comes later":     {`"title":"skill","kind":"other"`, `"title":"seat_send"`, "", "no"},
		"a tool that the seat lacks":   {`"title":"seat_belts","kind":"other"`, ``, "", "no"},
		"another server, so titled":    {`"title":"seat_send","kind":"other"`, geminiOther, "", "no"},
		"an input that says seat":      {`"title":"x","kind":"execute","rawInput":{"server":"seat"}`, ``, "", "no"},
		"the same, to Claude's server": {`"title":"x","name":"mcp__db__q","_meta":{"is_mcp_tool_call":true},"rawInput":{"server":"seat"}`, ``, "", "no"},
	} {
		steps := []string{ask(c.asked), "tell"}
		if c.announced != "" {
			steps = slices.Insert(steps, 0, announce(c.announced))
		}
		r, err := play(t, &acptest.Agent{}, &seen{}, []string{c.permit}, steps...)
		if err != nil || r.Text != c.want || (len(r.Denied) > 0) != (c.want == "no") {
			t.Errorf("%s: got %+v, %v; want %s", name, r, err, c.want)
		}
	}
}

func TestAnIDThatIsUsedAgainInheritsNothing(t *testing.T) {
	r, err := play(t, &acptest.Agent{}, &seen{}, nil,
		announce(`"title":"x","name":"mcp__seat__send"`), ask(``), announce(`"title":"ls","kind":"execute"`), ask(``),
		announce(`"title":"seat_send"`), revise(`"status":"completed"`), ask(`"kind":"execute"`), "tell")
	if err != nil || r.Text != "yes no no" {
		t.Errorf("got %q, %v", r.Text, err)
	}
}

func TestTheObserverCanDeny(t *testing.T) {
	o := &seen{refuse: errors.New("over budget")}
	r, _ := play(t, &acptest.Agent{}, o, []string{"execute"}, ask(`"title":"ls","kind":"execute"`), "tell")
	if r.Text != "no" || o.all[0] != `used execute {"title":"ls"} |denied: over budget` {
		t.Errorf("got %q, %q", r.Text, o.all)
	}
}

func TestProgress(t *testing.T) {
	const shell, output = `"title":"cat notes","kind":"execute"`, `"content":[{"type":"content","content":{"type":"text","text":"out"}}]`
	for name, c := range map[string]struct {
		steps, want []string
		text        string
	}{
		"pieces": {[]string{"say Dear ", `update {"sessionUpdate":"agent_thought_chunk","content":{"type":"text","text":"hm"}}`, "say Ann"}, []string{"text Dear ", "text Ann"}, "Dear Ann"},
		"a remark before a tool": {
			[]string{"say Wait.", announce(shell + `,"rawInput":{"command":"cat"}`), ask(``), revise(`"status":"in_progress"`), revise(`"status":"completed",` + output), "say Done."},
			[]string{"text Wait.", "began execute", `used execute {"command":"cat"} out|`, "reset", "text Done."}, "Done.",
		},
		"a tool that fails unasked": {
			[]string{announce(`"title":"a","name":"Read","status":"in_progress"`), revise(`"status":"failed","rawOutput":"out"`), "say No."},
			[]string{"began Read", `used Read {"title":"a"} |out`, "text No."}, "No.",
		},
		"a denied tool is no step, and one use": {
			[]string{announce(`"title":"a","kind":"edit"`), ask(``), revise(`"status":"failed"`), "say No."},
			[]string{`used edit {"title":"a"} |denied: runner.permit does not list edit`, "text No."}, "No.",
		},
		"a request that overtakes its call": {
			[]string{ask(shell), announce(shell + `,"status":"in_progress"`), revise(`"status":"completed"`), "say Done."},
			[]string{"began execute", `used execute {"title":"cat notes"} |`, "text Done."}, "Done.",
		},
		"an id that is used again": {
			[]string{announce(`"title":"a","kind":"edit"`), ask(``), announce(shell + `,"status":"completed"`), "say Done."},
			[]string{`used edit {"title":"a"} |denied: runner.permit does not list edit`, "began execute", `used execute {"title":"cat notes"} |`, "text Done."}, "Done.",
		},
		"a tool without an end": {
			[]string{announce(shell + `,"status":"in_progress"`), "say Hm."}, []string{"began execute", "text Hm.", `used execute {"title":"cat notes"} |its outcome is unknown`}, "Hm.",
		},
		"the seat's tools are the turn's to report": {[]string{announce(`"title":"seat_send"`), revise(`"status":"completed"`), "say Sent."}, []string{"text Sent."}, "Sent."},
		"a retry":      {[]string{"say Dea", chunk("Dear", `"_meta":{"reset":true}`)}, []string{"text Dea", "reset", "text Dear"}, "Dear"},
		"two messages": {[]string{chunk("a", `"messageId":"1"`), chunk("b", `"messageId":"1"`), chunk("c", `"messageId":"2"`)}, []string{"text a", "text b", "text \n\nc"}, "ab\n\nc"},
		"what is not for us": {
			[]string{"raw Welcome!", `update {"sessionUpdate":"of_tomorrow"}`, "request fs/read_text_file", "request terminal/create",
				`raw {"method":"session/update","params":{"sessionId":"sub","update":{"sessionUpdate":"agent_message_chunk","content":{"type":"text","text":"x"}}}}`, "tell"},
			[]string{"stray Welcome!", "text -32601 -32601"}, "-32601 -32601",
		},
	} {
		o := &seen{}
		if r, err := play(t, &acptest.Agent{}, o, []string{"execute"}, c.steps...); err != nil || r.Text != c.text || !slices.Equal(o.all, c.want) {
			t.Errorf("%s: got %q, %v after\n%q; want %q after\n%q", name, r.Text, err, o.all, c.text, c.want)
		}
	}
}

func TestALongMessageKeepsItsEnd(t *testing.T) {
	steps := append(slices.Repeat([]string{"say " + strings.Repeat("€", 33333)}, 8), "say end")
	if r, err := play(t, &acptest.Agent{}, &seen{}, nil, steps...); err != nil || !r.Cut || len(r.Text) > 512<<10 || !strings.HasPrefix(r.Text, "€") || !strings.HasSuffix(r.Text, "€end") {
		t.Errorf("got %d bytes, cut: %v, %v", len(r.Text), r.Cut, err)
	}
}

func TestEnds(t *testing.T) {
	end := func(reason string) string { return `end {"stopReason":"` + reason + `"}` }
	denied := ask(`"kind":"execute"`)
	for name, c := range map[string]struct {
		steps       []string
		text, fails string
		prompts     int
	}{
		"too long":                 {[]string{"say Dear", end("max_tokens")}, "Dear", "max_tokens", 1},
		"refused":                  {[]string{end("refusal")}, "", "refusal", 1},
		"canceled by itself":       {[]string{end("cancelled")}, "", "before it had finished", 1},
		"an error":                 {[]string{`fail {"code":-32603,"message":"Internal error","data":{"details":"no quota"}}`}, "", `Internal error {"details":"no quota"} (-32603)`, 1},
		"no login":                 {[]string{`fail {"code":-32000,"message":"Authentication required"}`}, "", "give it its key", 1},
		"gone":                     {[]string{"exit"}, "", acp.ErrClosed.Error(), 1},
		"Codex after a denial":     {[]string{denied, end("cancelled"), "say Sorry."}, "Sorry.", "", 2},
		"OpenCode after a denial":  {[]string{"say Wait.", denied, end("end_turn"), "say Sorry."}, "Sorry.", "", 2},
		"reminders are bounded":    {slices.Repeat([]string{announce(`"title":"x","kind":"edit"`), denied, end("end_turn")}, 9), "", "", 3},
		"silence gets no reminder": {nil, "", "", 1},
	} {
		a := &acptest.Agent{}
		r, err := play(t, a, &seen{}, nil, c.steps...)
		if r.Text != c.text || (err == nil) != (c.fails == "") || !strings.Contains(fmt.Sprint(err), c.fails) || len(methods(a)) != 2+c.prompts {
			t.Errorf("%s: got %q, %v after %q", name, r.Text, err, methods(a))
		}
	}
}

// TestTheLastResponseOfAnAgentThatExits: the SDK alone loses it about every second time.
func TestTheLastResponseOfAnAgentThatExits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for range 50 {
			if r, err := play(t, &acptest.Agent{}, &seen{}, nil, "say Bye.", `raw {"jsonrpc":"2.0","id":3,"result":{"stopReason":"end_turn"}}`, "exit"); err != nil || r.Text != "Bye." {
				t.Fatalf("got %q, %v", r.Text, err)
			}
		}
	})
}

func TestUsage(t *testing.T) {
	for name, c := range map[string]struct {
		agent, usage string
		want         budget.Report
		partial      bool
	}{
		"none":                {"", `null`, budget.Report{}, true},
		"zeros":               {"", `{"inputTokens":0,"outputTokens":0,"totalTokens":0}`, budget.Report{}, true},
		"nonsense":            {"", `{"inputTokens":-5,"outputTokens":1,"totalTokens":0}`, budget.Report{}, true},
		"Gemini CLI":          {"gemini-cli", `{"inputTokens":100,"cachedReadTokens":60,"outputTokens":10,"thoughtTokens":5,"totalTokens":110}`, budget.Report{Input: 100, Cached: 60, Output: 15}, false},
		"Claude":              {"", `{"inputTokens":30,"cachedReadTokens":60,"cachedWriteTokens":10,"outputTokens":10,"totalTokens":110}`, budget.Report{Input: 100, Cached: 60, Written: 10, Output: 10}, false},
		"Codex":               {"", `{"inputTokens":40,"cachedReadTokens":60,"outputTokens":15,"thoughtTokens":5,"totalTokens":115}`, budget.Report{Input: 100, Cached: 60, Output: 15}, false},
		"OpenCode, last only": {"OpenCode", `{"inputTokens":40,"cachedReadTokens":60,"outputTokens":10,"thoughtTokens":5,"totalTokens":115}`, budget.Report{Input: 100, Cached: 60, Output: 15}, true},
	} {
		a := &acptest.Agent{Hello: `{"protocolVersion":1,"agentInfo":{"name":"` + c.agent + `","version":"1"}}`}
		cost := func(amount, currency string) string {
			return `update {"sessionUpdate":"usage_update","used":1,"size":9,"cost":{"amount":` + amount + `,"currency":"` + currency + `"}}`
		}
		r, err := play(t, a, &seen{}, nil, announce(`"title":"seat_send"`), "say Sent.", cost("0.25", "USD"), cost("40", "JPY"), `end {"stopReason":"end_turn","usage":`+c.usage+`}`)
		if want := (acp.Usage{Tokens: c.want, Partial: c.partial, SessionUSD: 0.25}); err != nil || r.Usage != want {
			t.Errorf("%s: got %+v, %v; want %+v", name, r.Usage, err, want)
		}
	}
}

func TestLoading(t *testing.T) {
	const auto = `{"currentModeId":"auto","availableModes":[{"id":"default","name":"Ask"}]}`
	for name, c := range map[string]struct {
		agent  acptest.Agent
		asked  string
		loaded bool
	}{
		"a long history": {acptest.Agent{Replay: 3000}, "session/load", true},
		"resume only":    {acptest.Agent{Hello: `{"protocolVersion":1,"agentCapabilities":{"sessionCapabilities":{"resume":{}}}}`}, "session/resume", true},
		"Claude's auto":  {acptest.Agent{Modes: auto}, "session/load session/set_mode", true},
		"neither":        {acptest.Agent{Hello: `{"protocolVersion":1}`}, "", false},
		"a lost session": {acptest.Agent{Sessions: t.TempDir()}, "session/load", false},
	} {
		o := &seen{}
		client, hangUp := dial(t, &c.agent, o, acp.Config{})
		err := errors.Join(client.Initialize(t.Context()), client.LoadSession(t.Context(), "s1"))
		if (err == nil) != c.loaded || errors.Is(err, acp.ErrNotLoaded) == c.loaded {
			t.Errorf("%s: got %v", name, err)
		}
		r, err := client.Prompt(t.Context(), acptest.Script("say new"), never, nil)
		hangUp()
		if asked := methods(&c.agent); err != nil || r.Text != "new" || len(o.all) != 1 || strings.Join(asked[1:len(asked)-1], " ") != c.asked {
			t.Errorf("%s: got %.20q, %v after %q", name, r.Text, err, asked)
		}
	}
}

func TestServers(t *testing.T) {
	for hello, want := range map[string]string{
		"":                      `"value":"Bearer t0ken"`,
		`{"protocolVersion":1}`: `"args":["mcp"]`,
	} {
		a := &acptest.Agent{Hello: hello}
		if _, err := play(t, a, &seen{}, nil); err != nil || !bytes.Contains(a.Heard[1].Params, []byte(want)) || !bytes.Contains(a.Heard[1].Params, []byte("t0ken")) {
			t.Errorf("got %s, %v; want %s", a.Heard[1].Params, err, want)
		}
	}
	if _, err := play(t, &acptest.Agent{Hello: `{"protocolVersion":2}`}, &seen{}, nil); !strings.Contains(fmt.Sprint(err), "speaks version 2") {
		t.Errorf("got %v", err)
	}
}

func TestFiles(t *testing.T) {
	large := append([]byte("\x89PNG\r\n\x1a\n"), make([]byte, acp.MaxFile-8)...)
	files := []acp.File{
		{Path: "/a b.txt", Data: []byte("Größe")}, {Path: "/b.pdf", Data: []byte("%PDF-1.7")}, {Path: "/c.png", Data: []byte("PK\x03\x04\x00")},
		{Path: "/long.txt", Data: bytes.Repeat([]byte("x"), 1<<20)}, {Data: large[:9]}, {Data: large[:9]},
	}
	for can, want := range map[string][3]int{`{}`: {0, 0, 0}, `{"image":true}`: {0, 0, 2}, `{"image":true,"embeddedContext":true}`: {1, 1, 2}} {
		files := files
		if want[0] == 1 && !testing.Short() { // the third of these has no room
			files = slices.Concat(files[:4], []acp.File{{Data: large}, {Data: large}, {Data: large}})
		}
		a := &acptest.Agent{Hello: `{"protocolVersion":1,"agentCapabilities":{"promptCapabilities":` + can + `}}`}
		c, hangUp := dial(t, a, &seen{}, acp.Config{Files: files})
		c.Initialize(t.Context())
		_, err := c.Prompt(t.Context(), "Look.", never, nil)
		hangUp()
		count := func(text string) int { return bytes.Count(a.Heard[1].Params, []byte(text)) }
		got := [3]int{count(`"text":"Größe","uri":"file:///a%20b.txt"`), count(`"application/pdf"`), count(`"image/png"`)}
		if err != nil || got != want || count(`"type"`) != 1+want[0]+want[1]+want[2] {
			t.Errorf("%s: got %v, %v; want %v", can, got, err, want)
		}
	}
}

func TestStop(t *testing.T) {
	const canceled = `end {"stopReason":"cancelled","usage":{"inputTokens":7,"outputTokens":1,"totalTokens":8}}`
	for want, steps := range map[string][]string{"7 it stopped": {"wait", canceled}, "0 it did not stop": {"wait", "wait"}} {
		synctest.Test(t, func(t *testing.T) {
			c, _ := dial(t, &acptest.Agent{}, &seen{}, acp.Config{})
			c.NewSession(t.Context())
			stop := make(chan struct{})
			go func() {
				synctest.Wait()
				close(stop)
			}()
			r, err := c.Prompt(t.Context(), acptest.Script(steps...), never, stop)
			if got := fmt.Sprint(r.Usage.Tokens.Input, " ", err); !strings.HasPrefix(got, want) {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}

// feed returns a client whose agent writes these lines and reads nothing.
func feed(ctx context.Context, lines []string, o acp.Observer) *acp.Client {
	out := make(chan []byte, len(lines))
	for _, line := range lines {
		out <- []byte(line)
	}
	deaf := func(ctx context.Context, _ []byte) bool { <-ctx.Done(); return false }
	return acp.NewClient(ctx, acp.Pipes{Lines: out, Write: deaf}, acp.Config{Tools: []string{"send"}}, o)
}

func TestAProgramThatDoesNotSpeakTheProtocol(t *testing.T) {
	for want, lines := range map[string][]string{
		"as in [gemini, --acp]":       {"Type your question:"},
		"without reading the answers": slices.Repeat([]string{`{"id":1,"method":"x"}`}, 100),
	} {
		synctest.Test(t, func(t *testing.T) {
			c := feed(t.Context(), lines, &seen{})
			defer c.Close()
			if err := c.Initialize(t.Context()); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		})
	}
}

// FuzzUpdates: whatever an agent reports, a command that is not permitted is denied.
func FuzzUpdates(f *testing.F) {
	f.Add(`{"sessionUpdate":"tool_call","toolCallId":"1","title":"seat_send","content":[{"type":"diff","path":"a","newText":""}]}`, `{"sessionUpdate":"tool_call_update","toolCallId":"1","status":"failed","rawInput":null}`)
	f.Add(`{"sessionUpdate":"agent_message_chunk","content":{"type":"image","data":"","mimeType":""}}`, `{"sessionUpdate":"usage_update","cost":null}`)
	f.Fuzz(func(t *testing.T, first, second string) {
		if strings.ContainsAny(first+second, "\r\n") || strings.Contains(strings.ToLower(first+second), `"id"`) {
			t.Skip("that may be a response")
		}
		r, err := play(t, &acptest.Agent{}, &seen{}, nil, "update "+first, "update "+second, announce(`"title":"seat_send","kind":"execute"`), ask(``), "tell")
		if err != nil || r.Text != "no" {
			t.Errorf("got %q, %v", r.Text, err)
		}
	})
}
