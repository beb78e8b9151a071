package graph_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
)

// TestTokens: everything but /health and /ready asks for a token, and takes
// each of those it has and nothing like them.
func TestTokens(t *testing.T) {
	deps := acme(t).deps(t)
	deps.Tokens = tokens(t, "0123456789abcdef admin", "fedcba9876543210 admin")
	h := graph.New(deps)
	ask := func(method, path, authorization string) answer {
		r := request("{ asOf { copy } }", nil)
		r.Method, r.URL.Path = method, path
		r.Header.Del("Authorization")
		if authorization != "" {
			r.Header.Set("Authorization", authorization)
		}
		return post(h, r)
	}
	for _, good := range []string{"Bearer 0123456789abcdef", "bearer fedcba9876543210"} {
		if got := ask(http.MethodPost, "/graphql", good); got.Status != http.StatusOK || got.code() != "" {
			t.Errorf("%s: got %d %s", good, got.Status, got.Raw)
		}
	}
	for _, bad := range []string{"", "Bearer", "Bearer ", "Bearer 0123456789abcde", "Bearer 0123456789abcdef0", "Basic 0123456789abcdef", "0123456789abcdef"} {
		for path, method := range map[string]string{"/graphql": http.MethodPost, "/events": http.MethodGet, "/query/fleet": http.MethodGet} {
			got := ask(method, path, bad)
			if got.Status != http.StatusUnauthorized || got.code() != "UNAUTHENTICATED" || !strings.Contains(got.Raw, "--token-file or TENURE_TOKEN_FILE") {
				t.Errorf("%s with %q: got %d %s", path, bad, got.Status, got.Raw)
			}
		}
	}
	if got := ask(http.MethodGet, "/ready", ""); got.Status != http.StatusOK {
		t.Errorf("/ready: got %d", got.Status)
	}
}

// TestTokensFile: what a file of tokens may hold. A token may have colons, and needs a role.
// An error names the line and shows nothing of it.
func TestTokensFile(t *testing.T) {
	const secret = "0123456789abcdef"
	for name, tc := range map[string]struct{ text, err string }{
		"one":                  {secret + " admin\n", ""},
		"named, comments":      {"# who\n\n  carol:" + secret + " admin # hers \n", ""},
		"a role":               {"carol:" + secret + " read\r\nfedcba9876543210\toperate", ""},
		"a colon in the token": {"carol:read:" + secret + " read", ""},
		"no role":              {"ann:fedcba9876543210 admin\n\ncarol:" + secret, "tokens:3: the token has no role"},
		"no name and no role":  {secret, "tokens:1: the token has no role"},
		"a role in a comment":  {"carol:" + secret + " # admin", "tokens:1: the token has no role"},
		"nothing":              {"# nobody\n", "tokens holds no token"},
		"short":                {"# who\ncarol:secret admin\n", "tokens:2: the token has less than 16 bytes"},
		"no name":              {secret + " admin\nCarol " + secret, "tokens:2: expected NAME:TOKEN ROLE"},
		"a role that is none":  {"carol:" + secret + " root", "tokens:1: expected NAME:TOKEN ROLE"},
		"a word too many":      {"carol:" + secret + " read only", "tokens:1: expected NAME:TOKEN ROLE"},
		"a bad name":           {"carol@read:" + secret + " read", "tokens:1: a name has"},
		"a name twice":         {"carol:" + secret + " admin\ncarol:fedcba9876543210 admin", ""},
		"with another role":    {"carol:" + secret + " read\ncarol:fedcba9876543210 admin", "tokens:2: an earlier line"},
		"with other seats":     {"carol:" + secret + " read seats=a\ncarol:fedcba9876543210 read", "tokens:2: an earlier line"},
		"a token twice":        {"carol:" + secret + " admin\nalice:" + secret + " read", "tokens:2: an earlier line"},
	} {
		_, err := graph.ParseTokens("tokens", tc.text)
		switch {
		case tc.err == "" && err != nil, tc.err != "" && (err == nil || !strings.HasPrefix(err.Error(), tc.err)):
			t.Errorf("%s: got %v, want %q", name, err, tc.err)
		case err != nil && (strings.Contains(err.Error(), "secret") || strings.Contains(err.Error(), secret)):
			t.Errorf("%s: the error shows the token: %v", name, err)
		}
	}
	deps := acme(t).deps(t)
	deps.Tokens = tokens(t, "carol:read:"+secret+" admin")
	r := request(`mutation { applyCompany(document: "x", reason: "r") { unchanged } }`, nil)
	if got := post(graph.New(deps), r); got.Status != http.StatusUnauthorized {
		t.Errorf("a part of a token was taken for it: %d %s", got.Status, got.Raw)
	}
	r.Header.Set("Authorization", "Bearer read:"+secret)
	if got := post(graph.New(deps), r); got.Status != http.StatusOK {
		t.Errorf("the whole token: got %d %s", got.Status, got.Raw)
	}
}

// TestRoles: a token does what its role allows, and nothing of a request that asks for
// more, in whatever form it asks.
func TestRoles(t *testing.T) {
	const (
		query   = `{ seat(handle: "ada") { handle } company { document } }`
		cordon  = `cordonNode(id: "node-b", reason: "r") { __typename }`
		apply   = `applyCompany(document: "x", reason: "r") { unchanged }`
		mailbox = `retireMailbox(handle: "ada", reason: "r") { __typename }`
	)
	roles := map[string]string{"read": "bearer-of-read-only", "operate": "bearer-of-operate", "admin": "bearer-of-everything"}
	for _, tc := range []struct {
		ask    string
		needed string
		field  string
	}{
		{query, "read", ""},
		{`mutation { __typename }`, "read", ""},
		{`mutation { ` + cordon + ` }`, "operate", "cordonNode"},
		{`mutation { ` + apply + ` }`, "admin", "applyCompany"},
		{`mutation { applyCompany(document: "x", dryRun: true, reason: "r") { unchanged } }`, "admin", "applyCompany"},
		{`mutation { harmless: ` + apply + ` }`, "admin", "applyCompany"},
		{`mutation { ...f } fragment f on Mutation { ... { ` + mailbox + ` } }`, "admin", "retireMailbox"},
		{`mutation { ` + cordon + ` ` + apply + ` }`, "admin", "applyCompany"},
	} {
		for role, token := range roles {
			w := acme(t)
			deps := w.deps(t)
			deps.Tokens = tokens(t, "ann:"+token+" "+role)
			r := request(tc.ask, nil)
			r.Header.Set("Authorization", "Bearer "+token)
			got := post(graph.New(deps), r)
			if allowed := roleOf(role) >= roleOf(tc.needed); allowed {
				if got.Status != http.StatusOK {
					t.Errorf("%s with %s: got %d %s", tc.ask, role, got.Status, got.Raw)
				}
				continue
			}
			if got.Status != http.StatusForbidden || got.code() != "FORBIDDEN" || got.Errors[0].Extensions["role"] != role ||
				!strings.HasPrefix(got.Errors[0].Message, tc.field+" needs a token with the role ") {
				t.Errorf("%s with %s: got %d %s", tc.ask, role, got.Status, got.Raw)
			}
			if len(w.ops)+len(w.applied) > 0 {
				t.Errorf("%s with %s: a part of it was done", tc.ask, role)
			}
		}
	}
}

func roleOf(name string) graph.TokenRole {
	return map[string]graph.TokenRole{"read": graph.RoleRead, "operate": graph.RoleOperate, "admin": graph.RoleAdmin}[name]
}

// TestEveryMutationHasARole: a new mutation needs a decision on who may ask for it.
func TestEveryMutationHasARole(t *testing.T) {
	for _, field := range load(t, "../schema.graphql").Mutation.Fields {
		if _, decided := graph.Needs(field.Name); !decided {
			t.Errorf("%s has no role in roles.go", field.Name)
		}
	}
}

// TestRevokedTokenEndsAFollower: what was opened with a token goes on for as long as the
// token is taken.
func TestRevokedTokenEndsAFollower(t *testing.T) {
	w := history(t)
	deps := w.deps(t)
	before := deps.Tokens()
	after := tokens(t, "bob:fedcba9876543210 admin")()
	var revoked atomic.Bool
	deps.Tokens = func() *graph.Tokens {
		if revoked.Load() {
			return after
		}
		return before
	}
	server := httptest.NewServer(graph.New(deps))
	defer server.Close()
	defer server.Client().CloseIdleConnections()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, server.URL+"/events?follow=true", nil)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := server.Client().Do(asAnn(r))
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	revoked.Store(true)
	w.store(events.StreamFleet, events.Message{Seq: 1 << 20, Data: []byte(`"not for you"`)})
	all := new(strings.Builder)
	buffer := make([]byte, 1<<10)
	for {
		n, err := answer.Body.Read(buffer)
		all.Write(buffer[:n])
		if err != nil {
			break
		}
	}
	if strings.Contains(all.String(), "1048576") {
		t.Errorf("got %s after the token was revoked", all)
	}
}

func TestBothTokensOfANameAreThatCaller(t *testing.T) {
	deps := acme(t).deps(t)
	deps.Tokens = tokens(t, "carol:0123456789abcdef read", "carol:fedcba9876543210 read")
	for _, secret := range []string{"0123456789abcdef", "fedcba9876543210"} {
		r := request("{ caller { name } }", nil)
		r.Header.Set("Authorization", "Bearer "+secret)
		if got := post(graph.New(deps), r); !strings.Contains(got.Raw, `"carol"`) {
			t.Errorf("%s: %s", secret, got.Raw)
		}
	}
}

func TestAFingerprintDependsOnWhatTheFileMeans(t *testing.T) {
	const carol = "carol:0123456789abcdef read\n"
	const dave = "dave:fedcba9876543210 read"
	file := tokens(t, carol+dave)()
	if file.Fingerprint("a") == file.Fingerprint("b") {
		t.Error("the salt changes nothing")
	}

	for text, want := range map[string]bool{
		"# ours\n" + dave + "\n" + carol:      true,
		carol:                                 false,
		carol + dave + " seats=a":             false,
		carol + "dave:fedcba9876543210 admin": false,
		carol + "dave:fedcba9876543211 read":  false,
		carol + "dora:fedcba9876543210 read":  false,
	} {
		if same := tokens(t, text)().Fingerprint("a") == file.Fingerprint("a"); same != want {
			t.Errorf("%q: same is %t", text, same)
		}
	}
}
