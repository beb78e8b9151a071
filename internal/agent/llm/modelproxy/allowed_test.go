package modelproxy_test

import (
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/budget"
)

const (
	refused    = "refused"
	localShell = `{"environment":{"type":"local"},"type":"shell"}`
)

// forwarded returns what the provider gets of a request.
func forwarded(t *testing.T, body string, models ...string) string {
	got := []byte(refused)
	p := proxyWithDisk(t, responses, uncapped, func(r *http.Request) (int, io.Reader) {
		got, _ = io.ReadAll(r.Body)
		return 200, http.NoBody
	}, nil, models...)
	post(t.Context(), p, responses, body)

	return string(got)
}

func inMessage(part string) string { return `{"messages":[{"content":[` + part + `],"role":"user"}]}` }

// filtered has requests, and what the provider gets of them; "" stands for all.
var filtered = [][2]string{
	// Tools
	{`{"tools":[{"input_schema":{"url":1.0,"type":"mcp"},"name":"a"},{"type":"bash_20250124"},{"execution":"client","type":"tool_search"}]}`, ""},
	{`{"tool_choice":{"name":"a","type":"tool"},"tools":[]}`, ""},
	{` { "tools" : [ {"type":"web_search"} , {"type":"function"},{"type":"tool_search"},{"type":"new"},{"googleSearch":{}} ] } `, `{"tools":[{"type":"function"}]}`},
	{`{"tools":[{"type":"web_search_20250305"}]}`, refused},
	{`{"tools":{"type":"mcp"}}`, refused},
	{`{"tools":[{"type":"mcp","typ\u0065":"custom","Type":"mcp"}],"Tools":[{}],"toolſ":[{}]}`, `{"tools":[{"type":"custom"}]}`},
	{`{"input":[{"tools":[{"tools":[{"type":"mcp"}],"type":"namespace"}]}]}`, `{"input":[{"tools":[{"tools":[],"type":"namespace"}]}]}`},
	{inMessage(`{"tool":{"definition":{"type":"web_fetch_20250910"}}}`), inMessage(`{"tool":{}}`)},
	{`{"mcp_servers":[{}],"web_search_options":{},"plugins":[{}],"tool_choice":{"type":"file_search"},"Background":true}`, `{}`},

	// OpenAI's shell and computer
	{`{"tools":[{"environment":{"skills":[{"description":"d","name":"n","path":"/p"}],"type":"local"},"type":"shell"}]}`, ""},
	{`{"tools":[{"type":"shell"},{"type":"shell","environment":null},{"type":"shell","environment":"local"},{"type":"shell","environment":{}}]}`, refused},
	{`{"tools":[{"type":"shell","environment":{"type":"local","type":"container_auto"}},{"type":"custom"}]}`, `{"tools":[{"type":"custom"}]}`},
	{`{"tools":[{"type":"mcp","environment":{"type":"local"}}]}`, refused},
	{`{"tools":[{"type":"shell","allowed_callers":["programmatic"],"environment":{"type":"local","Type":"container_auto","file_ids":["f"]}}]}`, `{"tools":[` + localShell + `]}`},
	{`{"tools":[{"type":"shell","environment":{"type":"local","skills":[{"skill_id":"s"}]}}]}`, `{"tools":[{"environment":{"skills":[{}],"type":"local"},"type":"shell"}]}`},
	{`{"tools":[` + localShell + `,{"type":"shell"}]}`, `{"tools":[` + localShell + `]}`},
	{`{"tool_choice":{"type":"shell"},"tools":[` + localShell + `]}`, ""},
	{`{"tool_choice":{"mode":"auto","tools":[{"type":"shell"},{"name":"f","type":"function"}],"type":"allowed_tools"},"tools":[` + localShell + `]}`, ""},
	{`{"tool_choice":{"type":"shell","environment":{"type":"container_auto"}},"tools":[` + localShell + `]}`, `{"tool_choice":{"type":"shell"},"tools":[` + localShell + `]}`},
	{`{"tool_choice":{"type":"shell"},"tools":[{"type":"shell"},{"type":"custom"}]}`, refused},
	{`{"tool_choice":` + localShell + `,"tools":[{"tools":[` + localShell + `],"type":"custom"}]}`, refused},
	{`{"tool_choice":{"tools":[{"type":"shell"}],"type":"allowed_tools"}}`, refused},
	{`{"tool_choice":{"tools":[{"type":"mcp"}],"type":"allowed_tools"}}`, `{"tool_choice":{"tools":[],"type":"allowed_tools"}}`},
	{`{"input":[{"action":{"commands":["ls"]},"call_id":"c","environment":{"type":"local"},"type":"shell_call"}]}`, ""},
	{`{"input":[{"call_id":"c","max_output_length":9,"output":[{"outcome":{"exit_code":0,"type":"exit"},"stderr":"","stdout":"a"}],"type":"shell_call_output"}]}`, ""},
	{`{"input":[{"environment":{"container_id":"c","type":"container_reference"},"type":"shell_call"}]}`, refused},
	{`{"tools":[{"display_height":1,"display_width":1,"environment":"linux","type":"computer_use_preview"}]}`, ""},
	{`{"tools":[{"environment":{"type":"container_auto"},"type":"computer_use_preview"}]}`, refused},
	{`{"input":[{"actions":[{"type":"wait"}],"pending_safety_checks":[],"type":"computer_call"},{"acknowledged_safety_checks":[],"type":"computer_call_output"}]}`, ""},

	// Anthropic's toolsets
	{`{"tools":[{"configs":{"navigate":{"defer_loading":true,"enabled":true}},"type":"browser_toolset_20260801"},{"type":"computer_toolset_20260801"}]}`, ""},
	{`{"tools":[{"max_wait_seconds":9,"name":"wait","type":"wait_20261101"},{"enable_zoom":true,"type":"computer_20251124"}]}`, ""},
	{`{"tools":[{"configs":{"new":{},"zoom":{"url":"u"}},"type":"computer_toolset_20260801"}]}`, `{"tools":[{"configs":{"zoom":{}},"type":"computer_toolset_20260801"}]}`},
	{`{"tools":[{"type":"mcp_toolset","configs":{}},{"type":"browser_toolset_20990101"}]}`, refused},
	{inMessage(`{"id":"t","input":{"url":"http://a.invalid"},"name":"navigate","toolset_name":"browser","type":"tool_use"}`), ""},
	{inMessage(`{"content":[{"state_changes":[{"download_id":"d","path":"/p","size_bytes":1,"type":"download_completed","url":"http://a.invalid"}],` +
		`"tabs":[{"active":true,"tab_id":"1","title":"A","url":"http://a.invalid"}],"type":"browser_state"}],"toolset_name":"browser","type":"tool_result"}`), ""},
	{inMessage(`{"source":{"type":"url"},"tabs":[{"file_id":"f"}],"type":"browser_state"}`), inMessage(`{"tabs":[{}],"type":"browser_state"}`)},
	{inMessage(`{"tabs":[{"url":"http://a.invalid"}],"type":"image"}`), inMessage(`{"type":"image"}`)},

	// Input
	{inMessage(`{"id":"t","input":{"url":"http://a.invalid","file_id":1},"type":"tool_use"},{"source":{"data":"AA","type":"base64"},"type":"image"}`), ""},
	{inMessage(`{"image_url":{"url":"data:,a"}},{"file":{"file_data":"data:,a"}},{"source":"label","type":"search_result"}`), ""},
	{inMessage(`{"type":"tool_result","content":[{"type":"image","source":{"type":"url","url":"http://a.invalid"}}]}`), refused},
	{inMessage(`{"image_url":{"url":"data:,a","url":"http://a.invalid"}}`), refused},
	{inMessage(`{"file":{"file_data":"http://a.invalid"}}`), refused},
	{inMessage(`{"file":{"file_id":"f"}}`), refused},
	{inMessage(`{"type":"input_audio"}`), refused},
	{inMessage(strings.Repeat(`{"content":[`, 9) + strings.Repeat(`]}`, 9)), refused},
	{`{"input":[{"output":[{"image_url":"http://a.invalid"}]}]}`, refused},
	{`{"input":[{"output":{"file_url":"http://a.invalid"}}]}`, refused},
	{`{"input":[{"type":"item_reference","id":"m"}]}`, refused},
	{`{"input":[{"id":"m"}]}`, refused},
	{`{"input":[{"type":"reasoning","id":"r"},{"id":"m","role":"user"}]}`, `{"input":[{"role":"user"}]}`},
	{`{"input":[{"encrypted_content":"e","id":"r","type":"reasoning"},{"id":"c","type":"local_shell_call_output"}]}`, ""},
	{`{"compaction":{},"messages":[{"clear_at":"never","role":"system","thinking_blocks":[{"signature":"s","type":"thinking"}]}]}`, ""},
	{inMessage(`{"tool_changes":[{"tool":{"definition":{"type":"mcp"}}}]}`), inMessage(`{"tool_changes":[{"tool":{}}]}`)},
	{`{"input":[{"encrypted_content":"e","id":"m","role":"user"}]}`, `{"input":[{"encrypted_content":"e","role":"user"}]}`},
	{`{"previous_response_id":"r"}`, refused},
	{`{"conversation":"c"}`, refused},
	{`{"prompt":{"id":"p"}}`, refused},

	// Other things that a provider or a gateway stores
	{`{"thread":{"type":"create"},"resumption":{"type":"enabled","token":null},"extra_body":{"google":1}}`, `{}`},
	{`{"thread":{"type":"create","type":"continue"}}`, refused},
	{`{"thread":{"type":"new"}}`, refused},
	{`{"thread":"t"}`, refused},
	{`{"resumption":{"type":"enabled","token":"t"}}`, refused},
	{`{"container":"c"}`, refused},
	{`{"container":{"skills":[{"skill_id":"s"}]}}`, refused},
	{`{"prompt_id":"p"}`, refused},
	{`{"preset":"p"}`, refused},
	{`{"cached_content":"c"}`, refused},
	{`{"extra_body":{"google":{"cached_content":"c"}}}`, refused},
	// Without these, the model reads the same.
	{`{"diagnostics":{"previous_message_id":"m"},"fallback_credit_token":"t"}`, `{}`},

	// Prices and models
	{`{"service_tier":"priority","speed":"fast","models":["a"],"fallbacks":[{}],"modalities":["audio"]}`, `{}`},
	{`{"model":"gpt-5.5","previous_response_id":null,"service_tier":"flex"}`, ""},
	{inMessage(`{"cache_control":{"ttl":"1h","type":"ephemeral"}}`), inMessage(`{"cache_control":{"type":"ephemeral"}}`)},
	{`{"inference_geo":"us"}`, refused},
	{`{"model":"qwen3:8b"}`, ""},
	{`{"model":"gpt-5:online"}`, refused},
	{`{"model":"gpt-5-search-api"}`, refused},
}

func TestOnlyWhatIsListedReachesTheProvider(t *testing.T) {
	for _, c := range filtered {
		if got := forwarded(t, c[0]); got != cmp.Or(c[1], c[0]) {
			t.Errorf("%s\n got %s\nwant %s", c[0], got, c[1])
		}
	}
}

func TestOnlyAThreadIsRefusedWithTheCodeForSendingAllAgain(t *testing.T) {
	p := proxyTo(t, messages, uncapped, func(*http.Request) (int, io.Reader) {
		t.Error("the provider was asked")
		return 200, http.NoBody
	})

	for body, want := range map[string]string{
		`{"thread":{"type":"continue","previous_message_id":"m"}}`: "invalid_request_error thread_unsupported_request",
		`{"resumption":{"type":"enabled","token":"t"}}`:            "proxy_error ",
	} {
		var got struct {
			Error struct {
				Type    string
				Details map[string]string
			}
		}
		w := post(t.Context(), p, messages, body)
		err := json.Unmarshal(w.Body.Bytes(), &got)
		if err != nil || w.Code != http.StatusBadRequest || got.Error.Type+" "+got.Error.Details["error_code"] != want {
			t.Errorf("%s: got %d %s", body, w.Code, w.Body)
		}
	}
}

func TestOnlyTheRolesModelsAreAsked(t *testing.T) {
	for body, want := range map[string]string{
		`{}`:                                    "first",
		`{"model":"second","Model":"gpt-dear"}`: "second",
		`{"model":"second","model":"gpt-dear"}`: "first",
		`{"model":["second"]}`:                  "first",
	} {
		if got := forwarded(t, body, "first", "second"); got != `{"model":"`+want+`"}` {
			t.Errorf("%s: got %s, want %s", body, got, want)
		}
	}
}

func TestAPriceKeepsALaunchToItsFirstModelWithTools(t *testing.T) {
	for want, price := range map[string]*budget.Price{"small main main ": {}, "small main dear ": nil} {
		room := uncapped
		room.Price = price
		asked := ""
		p := proxyTo(t, responses, room, func(r *http.Request) (int, io.Reader) {
			var q struct{ Model string }
			json.NewDecoder(r.Body).Decode(&q)
			asked += q.Model + " "
			return 200, http.NoBody
		})

		for _, body := range []string{`{"model":"small","tools":[]}`, `{"model":"main","tools": [ {"type":"function"}]}`, `{"model":"dear"}`} {
			post(t.Context(), p, responses, body)
		}
		if asked != want {
			t.Errorf("asked %q, want %q", asked, want)
		}
	}
}

// FuzzFilter: a server that ignores case finds neither another model nor a remote tool in what passes.
func FuzzFilter(f *testing.F) {
	for _, c := range filtered {
		f.Add(c[0])
	}
	f.Fuzz(func(t *testing.T, body string) {
		got := forwarded(t, body, "m")
		if got == refused {
			return
		}

		var read struct {
			Model string
			Tools []struct {
				Type        string
				Environment json.RawMessage
			}
		}
		if err := json.Unmarshal([]byte(got), &read); err != nil || read.Model != "m" {
			t.Fatalf("sent %s: %v", got, err)
		}
		for _, tool := range read.Tools {
			var where struct{ Type string }
			_ = json.Unmarshal(tool.Environment, &where)
			hostedShell := tool.Type == "shell" && where.Type != "local"
			if hostedShell || tool.Type == "mcp" || strings.HasPrefix(tool.Type, "web") {
				t.Errorf("sent %s", got)
			}
		}
	})
}
