package node_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/coder/websocket"
	gocmp "github.com/google/go-cmp/cmp"
	"github.com/vektah/gqlparser/v2/ast"

	"github.com/seat-tenure/tenure/graph/generated"
)

// rightsColumns are the kinds of principals. secret matches what one must never be shown.
var rightsColumns = []struct{ title, caller, secret string }{
	{"none", "", "hidden|private|shop"}, {"no-access", "@privateperson", "hidden|private|shop"},
	{"admin", "admin", ""}, {"operate", "operator", ""}, {"read", "reader", ""}, {"@read", "@eve", ""},
	{"operate+seats", "clerk", "hidden"}, {"@operate+seats", "@bob", "hidden"}, {"read+seats", "viewer", "hidden"},
	{"decide", "ada", "hidden|private"}, {"@decide", "@ada", "hidden|private"}, {"decide+seats", "nobody", `hidden|private|\bada\b`},
	{"send", "web", `hidden|private|\bada\b`}, {"send+seats", "site", `hidden|private|\bada\b`},
}

// An aim is what a request names, by the name of the argument. Optional arguments that it lacks are left out.
type aim map[string]string

func (a aim) with(pairs ...string) aim {
	a = maps.Clone(a)
	for pair := range slices.Chunk(pairs, 2) {
		a[pair[0]] = pair[1]
	}
	return a
}

// routeProbes has requests for each route of the API's listener. {NAME} stands for a value of the aim.
var routeProbes = map[string][]string{
	"/":                                    {"GET /nowhere"},
	"GET /{$}":                             nil, // the console's files hold no data
	"GET /company.schema.json":             nil, // is the same in every fleet
	"GET /assets/":                         nil,
	"/graphql":                             nil, // has a row for each field
	"GET /graphql":                         nil, // and for each subscription
	"POST /session/code":                   {"POST /session/code"},
	"POST /session":                        {"POST /session"},
	"/sign-in":                             nil, // open to all; see TestSignInOnAnyNode
	"DELETE /session":                      {"DELETE /session"},
	"/seats/{handle}/mail":                 {"POST /seats/{handle}/mail?wait=1s", "POST /seats/{handle}/mail?wait=1s&stream=true", "POST /seats/{handle}/mail?reply_to=callback:{eventId}"},
	"/seats/{handle}/completions/{id...}":  {"GET /seats/{handle}/completions/{eventId}", "GET /seats/{handle}/completions/{eventId}?wait=1s&follow=true&stream=true"},
	"/query/fleet":                         {"GET /query/fleet"},
	"/events":                              {"GET /events", "GET /events?follow=true"},
	"/backup":                              {"POST /backup"},
	"/senders/export":                      {"POST /senders/export\n" + `{"id":"email:ada@example.org"}`},
	"/seats/{handle}/attachments/{digest}": {"GET /seats/{handle}/attachments/0?mail=m"},
	"/transcript":                          {"GET /transcript?seat={handle}"},
	"/health":                              {"GET /health"},
	"/ready":                               {"GET /ready"},
	"/metrics":                             {"GET /metrics"},
	"links.Path":                           nil, // takes no token; see TestNoticeLeavesAtOnceAndItsLinkDecides
	"/files/":                              {"GET /files/notes.txt", "PUT /files/new.txt"},

	"/v1/": {"GET /v1/models", postChat + "\n" + chatBody("{handle}", "words", `,"stream":true`)},
	"/mcp": { // the query only names the row
		"POST /mcp?list_seats\n" + toolCall("list_seats", `{}`),
		"POST /mcp?send_message\n" + toolCall("send_message", `{"seat":"{handle}","text":"words","id":"{eventId}","wait_seconds":1}`),
		"POST /mcp?get_result\n" + toolCall("get_result", `{"seat":"{handle}","id":"{eventId}","wait_seconds":1}`),
	},
}

// showsOthers are rows in which an admin is shown what is hidden. That proves that a leak there would be noticed.
const showsOthers = `Query.seat Query.seats Query.tenures Query.events Query.completion Query.lastCompletion Query.turns
	Query.attempts Query.turnRecord Query.waitingMail Query.parkedMail Query.parkedContent Query.memory Query.memoryRow Query.recall
	Query.conversations Query.conversation Query.findConversations Query.flaggedConversations
	Query.usage Query.jobs Query.jobsForPeople Query.job Query.company Query.schedules Mutation.approveJob Mutation.approveChangedJob
	Mutation.cancelJob Mutation.sendMessage Subscription.events Subscription.previews
	Query.turnsBetween Query.attemptsBetween Query.callsBetween Query.jobsBetween Subscription.completions`

// TestRightsMatrix makes every request as every kind of principal: for its own data, for others', and with the two mixed.
// A cell says whether all of those were served, some, or none. No answer may show what is another's.
func TestRightsMatrix(t *testing.T) {
	inRightsWorld(t, func(t *testing.T, w *rightsWorld) {
		m := &rightsMatrix{rightsWorld: w, schema: generated.NewExecutableSchema(generated.Config{}).Schema(), shown: map[string]bool{}}
		m.plant()
		for _, root := range []*ast.Definition{m.schema.Query, m.schema.Subscription, m.schema.Mutation} {
			m.fieldRows(root)
		}
		m.routeRows()
		for row := range strings.FieldsSeq(showsOthers) {
			if !m.shown[row] {
				t.Errorf("%s shows an admin nothing hidden, so its row proves nothing", row)
			}
		}
		m.compare("testdata/rights.txt")
	})
}

type rightsMatrix struct {
	*rightsWorld
	schema *ast.Schema
	aims   []aim
	jobs   map[string]string // the mark of each job, by id
	cursor string            // before all events about mail
	turn   string            // the cursor of the first turn
	rows   []string
	shown  map[string]bool
}

// plant gives both seats one of everything.
func (m *rightsMatrix) plant() {
	m.cursor = m.want(m.graphql("admin", `{asOf {cursor}}`), `"cursor":"([^"]+)"`)
	m.want(m.mail("privateapp", "shop", "privatemail", "private words", "conversation=privatetalk"), "^200")
	m.turn = m.want(m.graphql("admin", `{turns {edges {cursor}}}`), `"cursor":"([^"]+)"`)

	for _, sender := range []string{"web", "site"} {
		m.want(m.mail(sender, "shop", "own", "words", ""), "^200")
	}
	own := m.job("shop", "own", "send")
	m.jobs = map[string]string{}
	planted := map[string]aim{}
	for _, s := range [][3]string{{"shop", "private", "operator"}, {"hiddenseat", "hidden", "hiddenops"}} {
		seat, mark, by := s[0], s[1], s[2]
		m.want(m.mail(by, seat, mark+"mail", "note "+mark+" word", "conversation="+mark+"talk&from=chat:"+mark+"writer"), "^200")
		m.want(m.graphql(by, fmt.Sprintf(`mutation {flagReply(handle: %q, eventId: "%smail", note: %[2]q) {kind}}`, seat, mark)), "NOTED")
		m.want(m.mail(by, seat, mark+"parked", mark, "type=news"), "^202")
		job := m.job(seat, mark+"job", map[string]string{"private": "ask privateperson", "hidden": "send"}[mark])
		m.jobs[job] = mark
		m.want(m.graphql(by, fmt.Sprintf(`mutation {pauseSeat(handle: %q, reason: %q) {__typename}}`, seat, mark)), "Accepted")
		m.Advance(time.Second)
		ask := func(query, pattern string) string {
			return m.want(m.graphql("admin", fmt.Sprintf(query, seat)), pattern)
		}
		planted[mark] = aim{
			"handle": seat, "eventId": mark + "mail", "conversation": mark + "talk", "job": job,
			"waiting":  m.want(m.mail(by, seat, mark+"waiting", mark, ""), `^202.*"mailSequence":"(\d+)"`),
			"position": ask(`{parkedMail(handle: %q) {edges {node {position}}}}`, `"position":"(\d+)"`),
			"id":       ask(`{memory(handle: %q, kinds: [NOTE]) {edges {node {id}}}}`, `"id":"([^"]+)"`),
		}
	}
	private, hidden := planted["private"], planted["hidden"]
	m.aims = []aim{
		private.with("job", own, "eventId", "own"), private, private.with("eventId", "token:privateapp/privatemail"),
		hidden, hidden.with("handle", "shop"), hidden.with("handle", "hidenseat"), {"handle": "shop", "bare": "yes", "job": own},
	}
}

// row makes a request for each aim and each principal.
func (m *rightsMatrix) row(name string, request func(aim) string, send func(caller, request string) string) {
	var requests []string
	for _, a := range m.aims {
		if r := request(a); !slices.Contains(requests, r) {
			requests = append(requests, r)
		}
	}
	row, exists := name, make([]bool, len(requests))
	for _, column := range rightsColumns {
		served := 0
		for i, r := range requests {
			got := send(column.caller, r)
			null := got == `200 {"data":{"it":null}}`
			exists[i] = exists[i] || column.caller == "admin" && !null
			if !rightsRefusal.MatchString(got) && (!null || !exists[i]) {
				served++
				if strings.HasSuffix(column.title, "+seats") && strings.Contains(r, "hiddenseat") {
					m.t.Errorf("%s is served %.200s", column.title, r)
				}
			}
			if i == 0 && rightsBroken.MatchString(got) {
				m.t.Errorf("%s cannot be asked by %q: %.500s", name, column.caller, got)
			}
			if column.caller == "admin" && m.leak(r, got, "hidden") != "" {
				m.shown[name] = true
			}
			if column.title == "send" && (name == "GET /v1/models" || name == "POST /mcp?list_seats") {
				got = strings.ReplaceAll(got, "hiddenseat", "") // it may write to every seat
			}
			if found := m.leak(r, got, column.secret); column.secret != "" && found != "" {
				m.t.Errorf("%s is shown …%s… by %.200s", column.title, found, r)
			}
		}
		cell := "some"
		if served == 0 {
			cell = "-"
		} else if served == len(requests) {
			cell = "all"
		}
		row += "\t" + cell
	}
	m.rows = append(m.rows, row)
}

var (
	rightsRefusal = regexp.MustCompile(`^40[13] |unknown tool|"text":"\S+ is limited to the seats|"path":\["it"\],[^{}]*({[^{}]*}],)?"extensions":{"code":"FORBIDDEN"|(?i:"code":"unknown_job")`)
	rightsBroken  = regexp.MustCompile(`^400 .*"data":null|TOO_COMPLEX|"INTERNAL"|^[^0-9]`)
	rightsWords   = regexp.MustCompile(`[\w:/-]*(hidden|private|shop|job-)[\w:/-]*`)
)

// leak returns a secret in an answer, with what surrounds it. An answer may repeat the names in the request.
func (m *rightsMatrix) leak(request, answer, secret string) string {
	for _, name := range rightsWords.FindAllString(strings.ReplaceAll(request, "/seats/", " "), -1) {
		for part := range strings.SplitSeq(name, "/") {
			answer = strings.ReplaceAll(answer, part, "")
		}
	}
	for id, mark := range m.jobs {
		answer = strings.ReplaceAll(answer, id, mark+"job")
	}
	for word := range strings.SplitSeq(secret, "|") {
		if strings.Contains(answer, strings.ReplaceAll(word, `\b`, "")) {
			if at := regexp.MustCompile(word).FindStringIndex(answer); at != nil {
				return answer[max(0, at[0]-80):min(len(answer), at[1]+40)]
			}
		}
	}
	return ""
}

func (m *rightsMatrix) fieldRows(root *ast.Definition) {
	for _, f := range root.Fields {
		if strings.HasPrefix(f.Name, "__") {
			continue
		}
		selection := m.selection(f.Type.Name(), nil, "")
		request := func(a aim) string {
			return fmt.Sprintf("%s {it: %s%s %s}", strings.ToLower(root.Name), f.Name, m.arguments(f, a), selection)
		}
		m.row(root.Name+"."+f.Name, request, m.graphql)
		if root == m.schema.Subscription {
			m.row(root.Name+"."+f.Name+" on a WebSocket", request, m.overSocket)
		}
	}
}

// selection selects all that can be reached from a type without a cycle. prefix keeps the members of a union apart.
func (m *rightsMatrix) selection(name string, path []string, prefix string) string {
	def, all := m.schema.Types[name], "{__typename"
	if def.IsLeafType() {
		return ""
	}
	for _, member := range def.Types {
		all += " ... on " + member + m.selection(member, path, member)
	}
	for _, f := range def.Fields {
		if slices.Contains(path, f.Type.Name()) {
			continue
		}
		if all += " "; prefix != "" && f.Name != "code" {
			all += prefix + f.Name + ": "
		}
		if all += f.Name; f.Arguments.ForName("first") != nil {
			all += "(first: 1)"
		} else if f.Arguments.ForName("last") != nil {
			all += "(last: 2)"
		}
		all += m.selection(f.Type.Name(), append(slices.Clip(path), name), "")
	}
	return all + "}"
}

func (m *rightsMatrix) arguments(f *ast.FieldDefinition, a aim) string {
	values := map[string]string{
		"dryRun": "true", "first": "4", "type": `"task_assigned"`, "query": `"word"`, "name": `"daily"`, "path": `"notes.md"`, "to": `"n1"`,
		"tool": `"send"`, "changes": `"{\"data\":2}"`,
		"at": fmt.Sprintf("{time: %q}", time.Now().Add(-time.Second).Format(time.RFC3339)),
	}
	for name, value := range a {
		values[name] = fmt.Sprintf("%q", value)
	}
	if values["positions"] = values["position"]; f.Name == "dropWaiting" {
		values["positions"] = values["waiting"]
	}
	if strings.Contains(strings.ToLower(f.Name), "job") {
		values["id"] = values["job"]
	}
	var all []string
	for _, arg := range f.Arguments {
		value, required := values[arg.Name], arg.Type.NonNull && arg.DefaultValue == nil
		switch {
		case arg.Name == "filter" && f.Name == "events" && a["bare"] == "":
			value = "{handle: " + values["handle"] + "}"
		case arg.Name == "after" && f.Type.Name() == "EventEdge":
			value = fmt.Sprintf("%q", m.cursor)
		case arg.Name == "after" && f.Name == "completions":
			value = fmt.Sprintf("%q", m.turn)
		case arg.Name == "first" && f.Name == "findConversations": // the messages of more would cost too much
			value = "3"
		case arg.Name == "first" && (f.Name == "flaggedConversations" || f.Name == "conversationsWithFailedCalls"):
			value = "2"
		case arg.Name == "conversation" && (f.Name == "conversation" || f.Name == "failedCalls"):
			value = cmp.Or(value, `"x"`)
		case arg.Name == "dryRun", arg.Name == "first", !required && arg.Name == "handle" && a["bare"] == "":
		case !required:
			continue
		case value == "":
			value = map[string]string{"Int": "1", "Position": `"1"`, "Boolean": "true"}[arg.Type.Name()]
		}
		all = append(all, arg.Name+": "+cmp.Or(value, `"x"`))
	}
	if all == nil {
		return ""
	}
	return "(" + strings.Join(all, ", ") + ")"
}

// overSocket subscribes for a second. A token is shown in the first message, as browsers' clients do it.
func (m *rightsMatrix) overSocket(caller, query string) string {
	ctx, cancel := context.WithTimeout(m.t.Context(), time.Second)
	defer cancel()
	client, h := m.client(caller)
	token := h.Get("Authorization")
	if h.Del("Authorization"); strings.HasPrefix(caller, "@") {
		h.Set("Tenure-Session", "key")
	}
	conn, _, err := websocket.Dial(ctx, "ws://localhost/graphql", &websocket.DialOptions{HTTPClient: client, HTTPHeader: h, Subprotocols: []string{"graphql-transport-ws"}}) //nolint:bodyclose // Dial closes it
	if err != nil {
		return "401 " + err.Error()
	}
	defer conn.CloseNow()
	conn.SetReadLimit(-1)
	conn.Write(ctx, websocket.MessageText, fmt.Appendf(nil, `{"type":"connection_init","payload":{"Authorization":%q}}`, token))
	if _, _, err := conn.Read(ctx); err != nil {
		return "401 " + err.Error()
	}
	conn.Write(ctx, websocket.MessageText, fmt.Appendf(nil, `{"type":"subscribe","id":"1","payload":{"query":%q}}`, query))
	for all := "101 "; ; {
		_, message, err := conn.Read(ctx)
		if all += string(message); err != nil {
			return all
		}
	}
}

// routeRows finds the routes in the source, since a ServeMux does not list them.
func (m *rightsMatrix) routeRows() {
	files, _ := filepath.Glob("../../graph/*.go")
	patterns := []string{"/files/"} // is served in front of the mux
	for _, file := range append(files, "api.go") {
		if source, err := os.ReadFile(file); err == nil && !strings.HasSuffix(file, "_test.go") {
			for _, found := range regexp.MustCompile(`\.Handle(?:Func)?\("?([^",]+)`).FindAllSubmatch(source, -1) {
				patterns = append(patterns, string(found[1]))
			}
		}
	}
	for _, pattern := range slices.Compact(slices.Sorted(slices.Values(patterns))) {
		probes, known := routeProbes[pattern]
		if !known {
			m.t.Errorf("the route %s has no requests in routeProbes", pattern)
		}
		for _, probe := range probes {
			line, body, _ := strings.Cut(probe, "\n")
			m.row(line, func(a aim) string {
				return strings.NewReplacer("{handle}", a["handle"], "{eventId}", cmp.Or(a["eventId"], "x")).Replace(line + "\n" + body)
			}, func(caller, request string) string {
				line, body, _ := strings.Cut(request, "\n")
				return m.call(caller, line, cmp.Or(body, "{}"), "Content-Type", "application/json", "Accept", "application/json, text/event-stream")
			})
		}
	}
}

func (m *rightsMatrix) compare(path string) {
	var got strings.Builder
	table := tabwriter.NewWriter(&got, 0, 0, 1, ' ', 0)
	fmt.Fprint(table, "request (@ is a person)")
	for _, column := range rightsColumns {
		fmt.Fprint(table, "\t", column.title)
	}
	fmt.Fprintln(table, "\n"+strings.Join(m.rows, "\n"))
	table.Flush()
	if os.Getenv("TENURE_GOLDEN") == "rewrite" {
		os.MkdirAll(filepath.Dir(path), 0o755)
		os.WriteFile(path, []byte(got.String()), 0o644)
	}
	want, _ := os.ReadFile(path)
	if diff := gocmp.Diff(string(want), got.String()); diff != "" {
		m.t.Errorf("rights have changed; if that is meant, run make golden (-want +got):\n%s", diff)
	}
}
