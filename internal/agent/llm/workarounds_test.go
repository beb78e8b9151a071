package llm_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
)

// picky returns a client of s, before which stands a proxy that refuses some requests. refusals counts those.
func picky(s *modeltest.Server, refuses func(body string) bool, status int, message string) (chat *llm.Chat, refusals *int) {
	chat, refusals = s.Chat("m"), new(int)
	chat.Client.Transport = transport(func(r *http.Request) (int, io.Reader) {
		body, _ := io.ReadAll(r.Body)
		if refuses(string(body)) {
			*refusals++
			return status, strings.NewReader(fmt.Sprintf(`{"error":{"message":%q}}`, message))
		}
		r.Body = io.NopCloser(strings.NewReader(string(body)))
		response, _ := s.RoundTrip(r)
		return response.StatusCode, response.Body
	})
	return chat, refusals
}

func has(pattern string) func(string) bool { return regexp.MustCompile(pattern).MatchString }

func lacks(pattern string) func(string) bool {
	return func(body string) bool { return !has(pattern)(body) }
}

// TestWorkarounds: a model takes over a conversation, refuses one thing in it, and is not sent that again. The cases
// are model-written.
func TestWorkarounds(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		api     llm.API
		refuses func(string) bool
		status  int
		message string
	}{
		"reasoning_content":  {llm.ChatCompletions, lacks(`"reasoning_content":" "`), 400, "The `reasoning_content` must be passed back"},
		"a signature":        {llm.ChatCompletions, lacks(`skip_thought_signature_validator`), 400, "Function call is missing a thought_signature"},
		"ids of nine":        {llm.ChatCompletions, has(`"foreign"`), 400, "Tool call id must have a length of 9"},
		"stream_options":     {llm.ChatCompletions, has(`stream_options`), 422, "stream_options: extra inputs are not permitted"},
		"a stream":           {llm.Responses, has(`"stream"`), 400, "Your organization must be verified to stream this model"},
		"include":            {llm.Responses, has(`"include"`), 400, "Encrypted content is not supported with this model."},
		"cache marks":        {llm.Anthropic, has(`cache_control`), 400, "system.0.cache_control: extra inputs are not permitted"},
		"a long answer":      {llm.Anthropic, has(`"max_tokens":16384`), 400, "max_tokens: 16384 > 8192, which is the maximum"},
		"images, with 500":   {llm.ChatCompletions, has(`image_url`), 500, "image input is not supported"},
		"images, with 404":   {llm.ChatCompletions, has(`image_url`), 404, "No endpoints found that support image input"},
		"images, too large":  {llm.Anthropic, has(`base64`), 400, "image exceeds 5 MB maximum"},
		"images, in silence": {"", has(`image_url`), 400, "content must be a string"},
	} {
		before := modeltest.New(llm.Anthropic, always(modeltest.Answer{Calls: []modeltest.Call{{Name: "hours", ID: "foreign"}}}))
		said := round(t, before.Chat("before"), opening(), photo)
		s := modeltest.New(c.api, always(modeltest.Answer{Calls: []modeltest.Call{{Name: "hours"}}}))
		chat, refusals := picky(s, c.refuses, c.status, c.message)
		said = round(t, chat, said)
		first := *refusals
		round(t, chat, said)
		if r := lastRequest(t, s, 0); first == 0 || *refusals != first || resultsIn(t, r) != 2 || (len(r.Messages[2].Images) == 0) != strings.HasPrefix(name, "images") {
			t.Errorf("%s: %d refusals, then %d; it read %+v", name, first, *refusals, r.Messages)
		}
	}
}

// TestReasoningThatIsNoLongerTaken: a provider may refuse its own reasoning, as after a change of key.
func TestReasoningThatIsNoLongerTaken(t *testing.T) {
	t.Parallel()
	for api, status := range map[llm.API]int{llm.Responses: 404, llm.Anthropic: 400} {
		s := modeltest.New(api, thinksAndCalls)
		chat, refusals := picky(s, has(`"(signature|encrypted_content)":`), status, "Item with id 'rs_1' not found")
		round(t, chat, round(t, chat, round(t, chat, opening())))
		if r := lastRequest(t, s, 0); *refusals != 1 || resultsIn(t, r) != 4 {
			t.Errorf("%s: %d refusals; it read %+v", api, *refusals, r)
		}
	}
}

func TestThinkingAfterAnotherModelsCalls(t *testing.T) {
	t.Parallel()
	s := modeltest.New(llm.Anthropic, thinksAndCalls)
	chat := s.Chat("m")
	chat.Options = map[string]any{"thinking": map[string]any{"type": "enabled", "budget_tokens": 30000}}
	round(t, chat, round(t, chat, opening()))
	if r := lastRequest(t, s, 0); r.Body["thinking"] == nil {
		t.Errorf("it read %+v", r)
	}
	round(t, chat, round(t, chat, round(t, modeltest.New(llm.Responses, thinksAndCalls).Chat("other"), opening())))
	if r := lastRequest(t, s, 1); r.Body["thinking"] != nil {
		t.Errorf("it read %+v", r)
	}
}

func TestToolThatIsRefused(t *testing.T) {
	t.Parallel()
	page := llm.Function{Name: "page", Parameters: json.RawMessage(`{"type":"object","properties":{"url":{"type":"string","format":"uri"},"data":{"description":"any value"}}}`)}
	for name, c := range map[string]struct {
		refuses, message string
		omitted          []string
	}{
		"a keyword, by index": {`"format":`, "tools[2].function.parameters: unknown format", nil},
		"a keyword, by name":  {`"format":`, "Invalid schema for function 'page'", nil},
		"a keyword, unnamed":  {`"format":`, "JSON schema conversion failed", nil},
		"no type":             {`"data":{"description":"any value"}`, "Unrecognized schema", nil},
		"its name":            {`"page"`, "Invalid 'tools[2].function.name': string too long", []string{"page"}},
		"in Gemini's words":   {`"page"`, "tools[0].function_declarations[2].parameters: no", []string{"page"}},
	} {
		s := modeltest.New("", always(modeltest.Answer{Text: "Done."}))
		chat, refusals := picky(s, has(c.refuses), 400, c.message)
		tools := append(slices.Clone(shopTools), page)
		m, err := chat.Answer(t.Context(), opening(), tools)
		if err != nil || !slices.Equal(m.Omitted, c.omitted) || *refusals == 0 || len(lastRequest(t, s, 0).Tools) != 3-len(c.omitted) {
			t.Fatalf("%s: left out %q after %d refusals: %v", name, m.Omitted, *refusals, err)
		}
		first := *refusals
		if m, err = chat.Answer(t.Context(), append(opening(), m), tools); err != nil || m.Omitted != nil || *refusals != first {
			t.Errorf("%s, again: left out %q after %d more refusals: %v", name, m.Omitted, *refusals-first, err)
		}
	}
}

func TestManyToolsThatAreRefused(t *testing.T) {
	t.Parallel()
	var tools []llm.Function
	for i := range 50 {
		tools = append(tools, llm.Function{Name: fmt.Sprint("t", i), Parameters: json.RawMessage(`{"type":"object","properties":{"url":{"type":"string","format":"uri"}}}`)})
	}
	requests := 0
	m, err := transport(func(r *http.Request) (int, io.Reader) {
		var asked struct{ Tools []json.RawMessage }
		json.NewDecoder(r.Body).Decode(&asked)
		requests++
		if i := slices.IndexFunc(asked.Tools, func(tool json.RawMessage) bool { return has(`"format":`)(string(tool)) }); i >= 0 {
			return 400, strings.NewReader(fmt.Sprintf(`{"error":{"param":"tools[%d].function.parameters"}}`, i))
		}
		return 200, strings.NewReader(`{"choices":[{"message":{"content":"Done."}}]}`)
	}).chat("").Answer(t.Context(), opening(), tools)
	if err != nil || m.Omitted != nil || requests != 5 {
		t.Errorf("left out %q after %d requests: %v", m.Omitted, requests, err)
	}
}

// TestRefusalWithoutARemedy: the error stays, and an endpoint that takes no tools does not seem to work.
func TestRefusalWithoutARemedy(t *testing.T) {
	eachAPI(t, func(t *testing.T, api llm.API) {
		for message, most := range map[string]int{"temperature is not supported": 1, "tools[0]: not supported": 2, "schema image stream thought_signature max_tokens": 4} {
			chat, refusals := picky(modeltest.New(api, always(modeltest.Answer{Text: "Done."})), has(`"tools"`), 400, message)
			if _, err := chat.Answer(t.Context(), opening(), shopTools); class(err) != "bad" || !strings.Contains(err.Error(), message) || *refusals > most {
				t.Errorf("%s: after %d requests: %v", message, *refusals, err)
			}
		}
	})
}

// TestChatWithoutAnAPI: its requests and its stored messages have nothing that earlier builds lack.
func TestChatWithoutAnAPI(t *testing.T) {
	t.Parallel()
	s := modeltest.New("", thinksAndCalls)
	said := round(t, s.Chat("m"), round(t, s.Chat("m"), opening()))
	text, _ := json.Marshal(said)
	if r := lastRequest(t, s, 0); len(r.Body) != 3 || len(r.Thinking) != 1 || strings.Contains(string(text), "tenure") {
		t.Errorf("it read %v; stored is %s", r.Body, text)
	}
}

func TestCacheMarks(t *testing.T) {
	t.Parallel()
	s := modeltest.New(llm.Anthropic, thinksAndCalls)
	chat := s.Chat("m")
	marked := func() (all []string) {
		body, _ := json.Marshal(lastRequest(t, s, 0).Body)
		for _, match := range regexp.MustCompile(`"cache_control":({[^{}]*}),"(?:text|content)":"(.*?)",`).FindAllSubmatch(body, -1) {
			all = append(all, string(match[2])+" "+string(match[1]))
		}
		return all
	}
	said := round(t, chat, round(t, chat, opening()))
	const mark, hour = ` {"type":"ephemeral"}`, ` {"ttl":"1h","type":"ephemeral"}`
	if got, want := marked(), []string{"Where is my order?" + mark, "result of {}" + mark, "Help." + mark}; !slices.Equal(got, want) {
		t.Errorf("marked %q, want %q", got, want)
	}
	chat.Answer(t.Context(), opening(), nil)
	if got, want := marked(), []string{"Help." + mark}; !slices.Equal(got, want) {
		t.Errorf("without tools, marked %q, want %q", got, want)
	}
	chat.Options = map[string]any{"cache_control": json.RawMessage(hour)}
	round(t, chat, said)
	if got, want := marked(), []string{"result of {}" + hour, "result of {}" + hour, "Help." + hour}; !slices.Equal(got, want) {
		t.Errorf("marked %q, want %q", got, want)
	}
	chat.Options["cache_control"] = nil
	if round(t, chat, said); marked() != nil {
		t.Errorf("marked %q, want nothing", marked())
	}
}

func TestAddress(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		api       llm.API
		url, want string
	}{
		{"", "http://m.example/v1", "http://m.example/v1"},
		{llm.ChatCompletions, "http://m.example/v1/", "http://m.example/v1/chat/completions"},
		{llm.ChatCompletions, "http://m.example/v1/chat/completions/", "http://m.example/v1/chat/completions"},
		{llm.Responses, "http://m.example/openai?api-version=1", "http://m.example/openai/responses?api-version=1"},
		{llm.Responses, "http://responses", "http://responses/responses"},
		{llm.Anthropic, "http://m.example", "http://m.example/v1/messages"},
		{llm.Anthropic, "http://m.example/api/v1", "http://m.example/api/v1/messages"},
		{llm.Anthropic, "http://m.example/v1/messages?beta=true", "http://m.example/v1/messages?beta=true"},
	} {
		if got := (&llm.Chat{API: c.api, Endpoint: llm.Endpoint{URL: c.url}}).Address(); got != c.want {
			t.Errorf("%s %s: got %s, want %s", c.api, c.url, got, c.want)
		}
	}
}

// TestKeyStaysWithItsEndpoint: it goes to no other server, and into no error.
func TestKeyStaysWithItsEndpoint(t *testing.T) {
	t.Parallel()
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the other server was asked") }))
	defer other.Close()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Location", other.URL)
		w.WriteHeader(http.StatusTemporaryRedirect)
		fmt.Fprintf(w, `{"message":"%s and %s"}`, r.Header.Get("Api-Key"), r.Header.Get("Authorization"))
	}))
	defer server.Close()
	chat := llm.Chat{API: llm.Anthropic, Endpoint: llm.Endpoint{
		URL: server.URL, Key: func() string { return "s3cret" }, KeyHeader: "api-key", Header: http.Header{"Authorization": {"Bearer t0ken"}},
	}}
	if _, err := chat.Answer(t.Context(), opening(), nil); class(err) != "later refused" || !strings.Contains(err.Error(), "(the key) and Bearer (the key); write the address") {
		t.Errorf("got %v", err)
	}
}

// TestOnlyOldThinkingIsDropped: thinking that is bound to another beginning goes, and what the model thinks next stays.
func TestOnlyOldThinkingIsDropped(t *testing.T) {
	t.Parallel()
	s := modeltest.New(llm.Anthropic, thinksAndCalls)
	said := round(t, s.Chat("m"), opening())
	stored, _ := json.Marshal(said)
	old := regexp.MustCompile(`"signature":"[^"]+"`).Find(stored)
	chat, refusals := picky(s, has(regexp.QuoteMeta(string(old))), 400, "messages.1.content.0: Invalid `signature` in `thinking` block.")
	var dropped []bool
	for _, m := range round(t, chat, round(t, chat, said)) {
		if m.Role == llm.Assistant {
			dropped = append(dropped, m.ReasoningDropped)
		}
	}
	if r := lastRequest(t, s, 0); *refusals != 1 || len(r.Thinking) != 1 || !slices.Equal(dropped, []bool{false, true, false}) {
		t.Errorf("after %d refusals it read the thinking %q; dropped: %v", *refusals, r.Thinking, dropped)
	}
}

func TestPhasesOfEarlierAnswers(t *testing.T) {
	t.Parallel()
	before := modeltest.New(llm.Anthropic, always(modeltest.Answer{Text: "Let me see.", Calls: []modeltest.Call{{Name: "hours"}}}))
	said := append(round(t, before.Chat("before"), opening()), llm.ChatMessage{Role: llm.Assistant, Content: "At nine."}, opening()[1])
	s := modeltest.New(llm.Responses, thinksAndCalls)
	round(t, s.Chat("m"), said)
	sent, _ := json.Marshal(lastRequest(t, s, 0).Body)
	expectIn(t, string(sent), `"Let me see.","phase":"commentary"`, `"At nine.","phase":"final_answer"`)

	chat, refusals := picky(s, has(`"At nine.","phase"`), 400, "invalid request")
	round(t, chat, round(t, chat, said))
	if r := lastRequest(t, s, 0); *refusals != 1 || len(r.Thinking) != 1 {
		t.Errorf("an endpoint that knows no phase refused %d requests, and read the thinking %q", *refusals, r.Thinking)
	}
}

func TestACachedSchemaIsMendedAsAnyOther(t *testing.T) {
	t.Parallel()
	for _, schema := range []string{
		`{"type":"object","properties":{"url":{"type":"string","format":"uri"},"data":{"maximum":12345678901234567890}}}`,
		`{"anyOf":[{"properties":{"b":{},"a":{}}}]}`, `{"type":"object","properties":{}}`, `{`,
	} {
		for i := range 8 { // each kind of mending twice
			simple, typed := i&1 != 0, i&2 != 0
			want, wantErr := json.Marshal(llm.MendSchema(json.RawMessage(schema), simple, typed))
			got, err := json.Marshal(llm.MendedSchema(json.RawMessage(schema), simple, typed))
			if string(got) != string(want) || (err == nil) != (wantErr == nil) {
				t.Errorf("%s, simple %t, typed %t: got %s, %v; want %s, %v", schema, simple, typed, got, err, want, wantErr)
			}
		}
	}
}

// TestThinkingBehindOtherMessages: a conversation is stored, and goes on after the customer has written again.
func TestThinkingBehindOtherMessages(t *testing.T) {
	t.Parallel()
	meanwhile := []llm.ChatMessage{{Role: llm.User, Content: "Any news?"}, {Role: llm.Assistant, Content: "Not yet."}}
	budget := map[string]any{"thinking": map[string]any{"type": "enabled", "budget_tokens": 2000}}
	for name, c := range map[string]struct {
		api                llm.API
		between            []llm.ChatMessage
		options            map[string]any
		demanded           bool
		thoughts, refusals int
	}{
		"in its place":     {api: llm.Anthropic, thoughts: 2},
		"moved":            {api: llm.Anthropic, between: meanwhile, thoughts: 1},
		"with a budget":    {api: llm.Anthropic, between: meanwhile, options: budget, thoughts: 2},
		"demanded":         {api: llm.Anthropic, between: meanwhile, demanded: true, thoughts: 2, refusals: 1},
		"another protocol": {api: llm.Responses, between: meanwhile, thoughts: 2},
	} {
		s := modeltest.New(c.api, thinksAndCalls)
		refuses := func(body string) bool { return c.demanded && has(`tool_use`)(body) && lacks(`signature`)(body) }
		chat, refusals := picky(s, refuses, 400, "thinking must be passed back")
		chat.Options = c.options

		var said []llm.ChatMessage
		stored, _ := json.Marshal(round(t, chat, opening()))
		if err := json.Unmarshal(stored, &said); err != nil {
			t.Fatal(err)
		}

		round(t, chat, round(t, chat, slices.Insert(said, 1, c.between...)))
		if got := lastRequest(t, s, 0).Thinking; len(got) != c.thoughts || *refusals != c.refusals {
			t.Errorf("%s: %q came back after %d refusals, want %d thoughts after %d", name, got, *refusals, c.thoughts, c.refusals)
		}
	}
}
