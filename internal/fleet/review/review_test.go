package review_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/review"
	"github.com/seat-tenure/tenure/projections"
)

// shop returns a file whose seat has an MCP server, a REST server, and these further keys.
func shop(keys string) string {
	return `company: {name: Shop}
servers:
  mcp: {command: [serve]}
  api: {url: "https://shop.example", operations: {refund: {method: POST, path: /refund}}}
roles:
  - {handle: desk, servers: [mcp, api], runner: {exec: [sh]}, ` + keys + "}\n"
}

func parse(t *testing.T, document string) company.Company {
	t.Helper()
	c, err := company.Parse("", []byte(document))
	if err != nil {
		t.Fatal(err)
	}

	return c
}

// holderSays returns the answer about a document of a node that runs shop("").
func holderSays(t *testing.T, document string, check func(context.Context, company.Role) error) review.Answer {
	t.Helper()
	packed, _, _ := company.Pack([]byte(document), company.MaxDocument)
	local := review.Local{
		Company: func() company.Company { return parse(t, shop("")) },
		Check:   check,
		Listed:  func(context.Context, string) []string { return []string{"mcp__order", "api__refund"} },
	}

	answer, err := local.Answer(t.Context(), review.Question{Document: packed, Handles: []string{"desk"}})
	if err != nil {
		t.Fatal(err)
	}

	return answer
}

// want checks that the findings mention a text, or that there are none if it is "".
func want(t *testing.T, kind string, found company.Problems, text string) {
	t.Helper()
	if (len(found) == 0) != (text == "") || !strings.Contains(fmt.Sprint([]company.Problem(found)), text) {
		t.Errorf("%s: got %v, want %q", kind, []company.Problem(found), text)
	}
}

func TestEntriesMustMatchATool(t *testing.T) {
	for name, c := range map[string]struct {
		keys, from, to   string
		stops, unchecked string
	}{
		"all match":         {keys: "approve: [send, mcp__order, 'api__ref*']"},
		"rule":              {keys: "rules: [{tool: mcp__ordr, then: deny}]", stops: "did you mean mcp__order?"},
		"binding":           {keys: "bind: {api__refnd: {who: requester.user}}", stops: "did you mean api__refund?"},
		"pattern":           {keys: "approve: ['api__x*']", stops: "api__x*"},
		"no such server":    {keys: "approve: [other__order]", stops: "other__order"},
		"renamed operation": {keys: "approve: [api__refund]", from: "{refund:", to: "{repay:", stops: "api__refund"},
		"another timeout":   {keys: "approve: [mcp__new]", from: "[serve]", to: "[serve], timeout: 9s", stops: "mcp__new"},
		"another program":   {keys: "approve: [mcp__new]", from: "[serve]", to: "[serve2]", stops: "cannot be checked", unchecked: `"mcp__new" matches a tool`},
		"tool may be gone":  {keys: "approve: [mcp__order]", from: "[serve]", to: "[serve2]", stops: "cannot be checked", unchecked: `"mcp__order" matches a tool`},
		"server may fail":   {from: "[serve]", to: "[serve2]", unchecked: "mcp works"},
	} {
		t.Run(name, func(t *testing.T) {
			document := strings.Replace(shop(c.keys), c.from, c.to, 1)
			answer := holderSays(t, document, func(context.Context, company.Role) error { return nil })

			var r review.Report
			seat := review.Seat{Before: parse(t, shop("")).Roles[0], After: parse(t, document).Roles[0], Holder: "a", Runs: true, Nodes: []string{"a"}}
			r.AddSeat(seat, map[string]review.Answer{"a": answer})
			want(t, "stops", r.Stops, c.stops)
			want(t, "unchecked", r.Unchecked, c.unchecked)
		})
	}
}

func TestASeatStopsOnlyIfAllItsNodesSaySo(t *testing.T) {
	answers := map[string]review.Answer{"silent": {Err: errors.New("timeout")}}
	synctest.Test(t, func(t *testing.T) {
		answers["able"] = holderSays(t, shop(""), func(context.Context, company.Role) error { return nil })
		answers["lacking"] = holderSays(t, shop(""), func(context.Context, company.Role) error { return errors.New("no secret") })
		answers["slow"] = holderSays(t, shop(""), func(ctx context.Context, _ company.Role) error {
			<-ctx.Done()
			return ctx.Err()
		})
	})

	for nodes, c := range map[string]struct{ fails, unchecked string }{
		"":                    {fails: "placement"},
		"lacking":             {fails: "on node lacking: no secret"},
		"lacking silent able": {},
		"lacking silent":      {unchecked: "did not answer"},
		"slow":                {unchecked: "in time"},
	} {
		t.Run(nodes, func(t *testing.T) {
			var idle, running review.Report
			seat := review.Seat{After: company.Role{Handle: "desk"}, Nodes: strings.Fields(nodes)}
			idle.AddSeat(seat, answers)
			want(t, "stops of an idle seat", idle.Stops, "")
			want(t, "warnings", idle.Warnings, c.fails)

			seat.Runs = true
			running.AddSeat(seat, answers)
			want(t, "stops", running.Stops, c.fails)
			want(t, "unchecked", running.Unchecked, c.unchecked)
		})
	}
}

func TestAChangedRepositoryIsUnchecked(t *testing.T) {
	with := func(keys string) company.Company {
		return parse(t, `company: {name: Acme}
roles: [{handle: a, runner: {sandbox: {}}, confine: bwrap, network: none, sandbox: {command: [a]}, repository: {url: "https://github.com/a/b", label: l, `+keys+`}}]`)
	}

	before := with("token: old")
	for keys, unchecked := range map[string]string{"token: old, protect: []": "", "token: new": "its repository", "token: old, base: next": "its repository"} {
		var r review.Report
		r.AddSeat(review.Seat{Before: before.Roles[0], After: with(keys).Roles[0], Runs: true}, nil)
		want(t, "unchecked", r.Unchecked, unchecked)
		if company.Diff(before, with(keys)).Empty() {
			t.Errorf("%s does not change the seat", keys)
		}
	}
}

func TestAChangedServiceIsUnchecked(t *testing.T) {
	role := func(url string) company.Role {
		return parse(t, "company: {name: Acme}\nroles: [{handle: a, runner: {service: {url: '"+url+"'}}}]").Roles[0]
	}

	for url, unchecked := range map[string]string{"wss://old.example": "", "wss://new.example": "its service"} {
		var r review.Report
		r.AddSeat(review.Seat{Before: role("wss://old.example"), After: role(url), Runs: true}, nil)
		want(t, "unchecked", r.Unchecked, unchecked)
	}
}

func TestUndoneEdits(t *testing.T) {
	history := []review.Revision{
		{Number: 4, Actor: "start:a", Document: []byte("{a: 2, b: 2, c: 2, d: 1}")},
		{Number: 3, Actor: "me", Document: []byte("{a: 2, b: 2, c: 1, d: 1}")},
		{Number: 2, Actor: "ada", Document: []byte("{a: 2, b: 1, c: 1, d: 1}")},
		{Number: 1, Actor: "bob", Document: []byte("{a: 1, b: 1, c: 1, d: 1}")},
	}
	for file, edits := range map[string]string{
		"{a: 1, b: 1, c: 1, d: 1}": "[{3 me [b]} {2 ada [a]}]",
		"{a: 3, b: 3, c: 3, d: 3}": "[]",
		"{a: 2, b: 2, c: 2, e: 1}": "[]",
	} {
		if got := review.Compare("me", []byte(file), history).Undoes; fmt.Sprint(got) != edits {
			t.Errorf("%s undoes %v, want %s", file, got, edits)
		}
	}

	want(t, "another's edit", review.Compare("me", []byte("{a: 3}"), history).Warnings, "changes what ada last edited in revision 2: a")
	want(t, "one's own edit", review.Compare("me", []byte("{a: 2, b: 3}"), history).Warnings, "")
}

func TestChangesHideCredentials(t *testing.T) {
	file := shop(`env: {when: hunter2}, rules: [{when: "args.eur > 50"}, {when: "args.code == 'hunter2'"}]`)
	changes := review.Compare("me", []byte(file), []review.Revision{{Document: []byte(shop(""))}}).Changes

	var got []string
	for _, c := range changes {
		got = append(got, *c.After)
	}
	if fmt.Sprint(got) != "[(hidden) args.eur > 50 (hidden)]" {
		t.Errorf("got %q", got)
	}
}

func TestAChangedFailoverIsShown(t *testing.T) {
	changes := review.Compare("me", []byte(shop("failover: patient")), []review.Revision{{Document: []byte(shop(""))}}).Changes
	if len(changes) != 1 || !strings.HasSuffix(changes[0].Path, "].failover") || *changes[0].After != "patient" {
		t.Errorf("got %+v", changes)
	}
}

func TestShorterRetention(t *testing.T) {
	before := parse(t, shop("")+"estate: {}\nretention: {turns: 400d}")
	for retention, warning := range map[string]string{
		"{turns: 500d, files_size: 1GiB}": "",
		"{}":                              "retention.turns:",
		"{turns: 0}":                      "retention.turns:",
		"{turns: 400d, turns_size: 1GiB}": "retention.turns_size:",
		"{turns: 400d, versions: 1h}":     "retention.versions:",
	} {
		after := parse(t, shop("")+"estate: {}\nretention: "+retention)
		want(t, retention, review.Deletions(before, after), warning)
		want(t, "a first revision", review.Deletions(company.Company{}, after), "")
	}
}

func TestUnreadableHistoryIsUnchecked(t *testing.T) {
	reviewer := review.Reviewer{CatchUp: func(context.Context) error { return errors.New("no broker") }}
	r := reviewer.Review(t.Context(), "me", []byte(shop("")), 3, func() {})
	want(t, "stops", r.Stops, "could not be checked just now")
	want(t, "unchecked", r.Unchecked, "no broker")
}

func TestSchemasAreShownWithoutValues(t *testing.T) {
	schema := "{properties: {url: {type: string, const: x, default: x, enum: [x], examples: [{a: x}]}}, required: [url]}"
	file := "servers: {api: {args: [x], operations: {get: {args: " + schema + "}}}}"

	var got strings.Builder
	for _, c := range review.Compare("me", []byte(file), nil).Changes {
		got.WriteString(*c.After + " ")
	}
	if got.String() != strings.Repeat("(hidden) ", 5)+"string url " {
		t.Errorf("got %s", &got)
	}
}

func TestSlowVaultKeepsTheTools(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answer := holderSays(t, shop("approve: [mcp__ordr]"), func(ctx context.Context, _ company.Role) error {
			<-ctx.Done()
			return ctx.Err()
		})
		if len(answer.Tools["desk"]["mcp"]) != 1 {
			t.Errorf("got %+v", answer)
		}
	})
}

// views has one node, one seat and three revisions.
type views struct {
	projections.Reader
	tenancy projections.Tenancy
}

func (views) Fleet() (projections.Fleet, error) {
	var node projections.Node
	node.ID = "a"
	node.Holder = &projections.Holder{}
	node.Roles = append(node.Roles, events.RoleSeats)

	return projections.Fleet{Nodes: []projections.Node{node}}, nil
}

func (v views) Seat(string) (projections.Seat, bool, error) {
	return projections.Seat{AgentID: "id", Tenancy: v.tenancy}, true, nil
}

func (views) CompanyRevisions(uint64, int) (projections.Page[projections.Company], error) {
	return projections.Page[projections.Company]{Items: []projections.Company{{Revision: 3, Position: 3}, {Revision: 2}, {Revision: 1}}}, nil
}

func TestReviewOfAFleet(t *testing.T) {
	typo := shop("approve: [api__refnd]")
	released := projections.Tenancy{Epoch: 1}
	failed := projections.Tenancy{Epoch: 1, Ended: &projections.Ended{Reason: string(events.ReasonAcquireFailed) + ": no"}}
	held := projections.Tenancy{Epoch: 1, Holder: &projections.Holder{}}

	for name, c := range map[string]struct {
		tenancy                    projections.Tenancy
		file, keysInForce, old     string
		oldErr, askErr             error
		stops, warnings, unchecked string
	}{
		"between holders": {file: typo, tenancy: released, stops: "api__refnd"},
		"never held":      {file: typo, warnings: "cannot start"},
		"failed to start": {file: typo, tenancy: failed, warnings: "cannot start"},
		"placed nowhere":  {file: typo, tenancy: released, keysInForce: "placement: {node: z}", warnings: "cannot start"},
		"lost revision":   {file: typo, tenancy: released, oldErr: errors.New("lost"), stops: "api__refnd", unchecked: "revision 3 or earlier"},
		"large revisions": {file: typo, tenancy: released, old: strings.Repeat("#", company.MaxDocument), stops: "api__refnd", unchecked: "8 MiB"},
		"large file":      {file: shop("title: New"), askErr: errors.New("refused"), unchecked: "not asked, because the file is too large"},
		"removed":         {file: "company: {name: Shop}\nroles: [{handle: till, runner: {echo: {}}}]", tenancy: held, warnings: "removes this running seat"},
	} {
		t.Run(name, func(t *testing.T) {
			waits := false
			reviewer := review.Reviewer{
				MaxQuestion: 10,
				CatchUp:     func(context.Context) error { return nil },
				View:        func(read func(projections.Reader) error) error { return read(views{tenancy: c.tenancy}) },
				Lapsed:      func(events.Incarnation) bool { return false },
				Document: func(_ context.Context, position uint64) (string, error) {
					if position == 3 {
						return shop(c.keysInForce), nil
					}

					return c.old, c.oldErr
				},
				Ask: func(context.Context, string, review.Question) (review.Answer, error) {
					if !waits {
						t.Error("a node is asked before beforeWait was called")
					}

					return review.Answer{Seats: map[string]review.Checked{"desk": {}, "till": {}}}, c.askErr
				},
			}

			r := reviewer.Review(t.Context(), "me", []byte(c.file), 3, func() { waits = true })
			want(t, "stops", r.Stops, c.stops)
			want(t, "warnings", r.Warnings, c.warnings)
			want(t, "unchecked", r.Unchecked, c.unchecked)
		})
	}
}

func TestNewSecretsOfChannels(t *testing.T) {
	const public = "budget: {turns: {day: 1}}, memory: {scope: conversation}, "
	local := review.Local{
		Check: func(context.Context, company.Role) error { return nil },
		Secret: func(_ context.Context, name string) (string, error) {
			return "", map[string]error{"absent": errors.New("not here")}[name]
		},
	}

	for path, file := range map[string]string{
		"hooks.h.secret":                   shop("") + "hooks: {h: {to: desk, verify: github, secret: NAME}}",
		"callbacks.c.secret":               shop("") + "callbacks: {c: {url: 'https://shop.example', secret: NAME}}",
		"roles[desk].web.secret":           shop(public + "web: {secret: NAME}"),
		"roles[desk].slack.signing_secret": shop(public + "slack: {token: t, signing_secret: NAME, allow: ['*']}"),
	} {
		absent := strings.Replace(file, "NAME", "absent", 1)
		present := strings.Replace(file, "NAME", "present", 1)

		for _, c := range []struct {
			inForce, file, stops, unchecked string
			askErr                          error
		}{
			{inForce: shop(""), file: absent, stops: path},
			{inForce: present, file: absent, stops: path},
			{inForce: absent, file: absent},
			{inForce: absent, file: present},
			{inForce: present, file: absent, askErr: errors.New("timeout"), unchecked: path},
		} {
			reviewer := review.Reviewer{
				CatchUp:  func(context.Context) error { return nil },
				View:     func(read func(projections.Reader) error) error { return read(views{}) },
				Lapsed:   func(events.Incarnation) bool { return false },
				Document: func(context.Context, uint64) (string, error) { return c.inForce, nil },
				Ask: func(ctx context.Context, _ string, q review.Question) (review.Answer, error) {
					answer, err := local.Answer(ctx, q)
					return answer, errors.Join(err, c.askErr)
				},
			}

			r := reviewer.Review(t.Context(), "me", []byte(c.file), 3, func() {})
			want(t, path+" stops", r.Stops, c.stops)
			want(t, path+" unchecked", r.Unchecked, c.unchecked)
		}
	}
}
