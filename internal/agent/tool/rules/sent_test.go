package rules_test

import (
	"encoding/json"
	"fmt"
	"math/big"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/rest"
)

// lenientAPI answers with every single value that a request has under the name v, in any place and at any depth.
func lenientAPI(w http.ResponseWriter, r *http.Request) {
	_ = r.ParseForm()
	joined := r.Header.Values("V")
	for name, list := range r.Form {
		if name == "v" || strings.HasPrefix(name, "v[") {
			joined = append(joined, list...)
		}
	}

	var values []string
	for _, list := range joined {
		values = append(values, strings.Split(list, ",")...)
	}

	var body map[string]any
	d := json.NewDecoder(r.Body)
	d.UseNumber()
	_ = d.Decode(&body)

	_ = json.NewEncoder(w).Encode(append(values, leaves(body["v"])...))
}

func leaves(value any) (all []string) {
	switch v := value.(type) {
	case nil:
	case []any:
		for _, item := range v {
			all = append(all, leaves(item)...)
		}
	case map[string]any:
		for _, field := range v {
			all = append(all, leaves(field)...)
		}
	default:
		all = []string{fmt.Sprint(v)}
	}

	return all
}

func notUpTo50(values []string) bool {
	return slices.ContainsFunc(values, func(text string) bool {
		n, isNumber := new(big.Rat).SetString(text)
		return text != "" && (!isNumber || n.Cmp(big.NewRat(50, 1)) > 0) // "" is an empty list
	})
}

// meanings says, without CEL, which requests each rule is to keep from the API.
var meanings = map[string]func(values []string) bool{
	`args.v > 50`:                                                 notUpTo50,
	`double(args.v) > 50`:                                         notUpTo50,
	`int(args.v) > 50`:                                            notUpTo50,
	`has(args.v) && args.v > 50`:                                  notUpTo50,
	`args.v.exists(n, double(n) > 50)`:                            notUpTo50,
	`string(args.v) == "12345678"`:                                func(v []string) bool { return slices.Contains(v, "12345678") },
	`args.v.exists(tag, tag == "vip")`:                            func(v []string) bool { return slices.Contains(v, "vip") },
	`!has(args.v) || type(args.v) == map || type(args.v) == list`: func(v []string) bool { return len(v) == 0 },
}

var scalars = strings.Fields(`null true 0 -0 7 50 50.0 50.9 51 5.1e1 1e999 50.00000000000000000001 12345678 1.2345678e7 "" "7" "+51" "50.9" "NaN"
	"-Inf" "0x1p9" "50.00000000000000000001" "12345678" "vip" "[51]"`)

// drawJSON draws objects with these keys.
func drawJSON(t *rapid.T, keys []string, depth int) string {
	form := rapid.IntRange(0, 3).Draw(t, "form")
	if depth == 0 || form < 2 {
		return rapid.SampledFrom(scalars).Draw(t, "scalar")
	}

	items := make([]string, rapid.IntRange(0, 2).Draw(t, "size"))
	for i := range items {
		items[i] = drawJSON(t, keys, depth-1)
		if form == 3 {
			items[i] = fmt.Sprintf("%q:%s", rapid.SampledFrom(keys).Draw(t, "key"), items[i])
		}
	}
	if form == 3 {
		return "{" + strings.Join(items, ",") + "}"
	}

	return "[" + strings.Join(items, ",") + "]"
}

// arrives makes a call unless a rule or the operation stops it, and returns what the API read.
func arrives(t *testing.T, url string, e *rest.Endpoint, when, args string) (values []string, made bool) {
	role := company.Role{
		Servers: []company.ToolServer{{Name: "shop", Operations: []rest.Operation{e.Operation}}},
		Rules:   []company.CallRule{{Tool: refund, When: when, Then: company.Deny}},
	}
	v := rules.Check(company.Company{}, role, rules.Call{Tool: refund, Args: []byte(args), Schema: e.Schema()})
	r, err := e.Request(t.Context(), url, nil, v.Args)
	if v.Then != "" || err != nil {
		return nil, false
	}

	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()

	if err := json.NewDecoder(answer.Body).Decode(&values); err != nil {
		t.Fatal(err)
	}

	return values, true
}

func endpoint(t *testing.T, keys string) *rest.Endpoint {
	o := rest.Operation{Name: "refund", Method: "POST", Path: "/", Args: []byte(`{"properties":{"v":{},"body":{}}}`)}
	if err := json.Unmarshal([]byte("{"+keys+"}"), &o); err != nil {
		t.Fatal(err)
	}

	e, err := rest.Compile(o)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func TestNothingArrivesThatARuleWouldDeny(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(lenientAPI))
	defer api.Close()

	const typed = `"args":{"properties":{"v":{"type":["array","string","number","null"]}}}`
	for _, keys := range []string{
		``, `"method":"GET"`, `"content_type":"` + rest.Form + `"`, `"in":{"v":["query","body"]}`, `"in":{"v":["query"],"body":["whole_body"]}`,
		`"method":"DELETE","style":{"v":"brackets"}`, `"method":"GET","style":{"v":"comma"}`, `"in":{"v":["header"]}`, typed,
	} {
		e := endpoint(t, keys)
		passed := map[string]bool{}
		try := func(fail func(string, ...any), value string) {
			for when, forbidden := range meanings {
				for _, args := range []string{`{"v":` + value + `}`, `{"body":{"v":` + value + `}}`} {
					values, made := arrives(t, api.URL, e, when, args)
					if made && forbidden(values) {
						fail("VIOLATION: {%s}: %s passed %s, and the API read %q", keys, args, when, values)
					}
					passed[when] = passed[when] || made
				}
			}
		}

		for _, value := range scalars {
			try(t.Errorf, value)
			try(t.Errorf, "["+value+"]")
		}

		names := []string{"0", "1", ""} // where the schema allows an object, a rule is meant to search other keys
		if keys == typed {
			names = append(names, "a", "7.5")
		}
		rapid.Check(t, func(rt *rapid.T) { try(rt.Fatalf, drawJSON(rt, names, 2)) })

		for when, some := range passed {
			if !some {
				t.Errorf("{%s}: %s lets no call pass", keys, when)
			}
		}
	}
}

func TestRulesDoNotSeeWhatIsNotSent(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(lenientAPI))
	defer api.Close()

	for _, keys := range []string{`"method":"GET"`, `"content_type":"` + rest.Form + `"`, `"in":{"v":["header"]}`} {
		empty := []string{`{"v":null}`, `{"v":[]}`, `{"v":{"a":[null]}}`}
		if strings.Contains(keys, rest.Form) { // it refuses the others
			empty = empty[:1]
		}

		for _, args := range empty {
			for when, want := range map[string]bool{`!has(args.v)`: false, `has(args.v) && (args.v == null || size(args.v) < 2)`: false, `has(args.v) && args.v > 10`: true} {
				if _, made := arrives(t, api.URL, endpoint(t, keys), when, args); made != want {
					t.Errorf("{%s}: %s under %s is made: %t", keys, args, when, made)
				}
			}
		}
	}
}

func TestAnObjectDoesNotPassForAList(t *testing.T) {
	d := deskWith(t, `rules: [{tool: shop__refund, when: "args.tags.exists(t, t == 'vip')", then: deny}]`)
	for kind, want := range map[string]company.RuleEffect{"array": company.Deny, "object": ""} {
		schema := `{"properties":{"tags":{"anyOf":[{"type":"null"},{"$ref":"#/$defs/Tags"}]}},"$defs":{"Tags":{"$ref":"#/$defs/Tags","type":"` + kind + `"}}}`
		if err := json.Unmarshal([]byte(schema), &d.call.Schema); err != nil {
			t.Fatal(err)
		}
		if v := d.check(`{"tags":{"a":"vip"}}`); v.Then != want || string(v.Args) != `{"tags":{"a":"vip"}}` {
			t.Errorf("for the type %s: %+v", kind, v)
		}
	}
}
