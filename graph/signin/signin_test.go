package signin_test

import (
	"context"
	"errors"
	"log/slog"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/graph/signin"
	"github.com/seat-tenure/tenure/graph/signin/signintest"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/config/company"
)

const kim = "{handle: kim, kind: human, email: kim@shop.example, access: admin}"

type claims = signintest.Claims

// world is a provider, a broker and a company, with two nodes.
type world struct {
	t         *testing.T
	provider  *signintest.Provider
	store     *broker.Memory
	revisions []company.Company
	log       strings.Builder
	n1, n2    *signin.Service
}

func inWorld(t *testing.T, name string, test func(*testing.T, *world)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			store, err := broker.NewMemory(broker.Config{Prefix: "t", LeaseTTL: time.Minute, Replicas: 1})
			if err != nil {
				t.Fatal(err)
			}
			defer store.Close()
			if err := broker.CreateStreams(t.Context(), store, level.Max); err != nil {
				t.Fatal(err)
			}
			w := &world{t: t, provider: signintest.New(), store: store}
			w.n1, w.n2 = w.node(), w.node()
			w.apply(kim)
			test(t, w)
		})
	})
}

func (w *world) node() *signin.Service {
	return &signin.Service{
		Issuer: signintest.Issuer, ClientID: signintest.ClientID, Secret: func() string { return signintest.Secret }, Transport: w.provider,
		Company: w, SignOuts: fleetstate.Cell[map[string]uint64]{Broker: w.store, Name: "sign-outs"}, Log: slog.New(slog.NewTextHandler(&w.log, nil)),
	}
}

func (w *world) apply(role string) {
	c, err := company.Parse("", []byte("{company: {name: Shop}, roles: [{handle: bob, kind: human, email: bob@shop.example}, "+role+"]}"))
	if err != nil {
		w.t.Fatal(err)
	}
	w.revisions = append(w.revisions, c)
}

func (w *world) InForce() (company.Company, uint64) {
	return w.revisions[len(w.revisions)-1], uint64(len(w.revisions))
}

func (w *world) Revision(_ context.Context, revision uint64) (company.Company, time.Time, error) {
	return w.revisions[revision-1], time.Time{}, nil
}

// begin starts a sign-in on the first node, and has the provider answer it.
func (w *world) begin(changes claims) (ticket string, answer url.Values) {
	address, ticket, err := w.n1.Begin(w.t.Context(), "https://tenure.shop.example/")
	if err != nil {
		w.t.Fatal(err)
	}
	return ticket, w.provider.Authorize(address, "Kim@Shop.example", changes)
}

// signIn finishes it on the second node.
func (w *world) signIn(changes claims) signin.Session {
	ticket, answer := w.begin(changes)
	s, err := w.n2.Finish(w.t.Context(), ticket, answer)
	if err != nil {
		w.t.Fatal(err, w.log.String())
	}
	return s
}

func (w *world) want(node *signin.Service, s signin.Session, role identity.Access) {
	w.t.Helper()
	if p, ok := node.Person(w.t.Context(), s.Cookie, s.Key); ok != (role != identity.None) || ok && p != identity.OfPerson("kim", role) {
		w.t.Errorf("the session is of %+v (%v), want the role %v", p, ok, role)
	}
}

func TestSignInAcrossNodes(t *testing.T) {
	inWorld(t, "claims in the ID token", func(_ *testing.T, w *world) {
		w.want(w.node(), w.signIn(nil), identity.Admin)
		w.want(w.node(), w.signIn(claims{"email_verified": "true", "aud": []string{"tenure", "other"}, "azp": "tenure"}), identity.Admin)
	})
	inWorld(t, "claims in the user info", func(_ *testing.T, w *world) {
		w.provider.UserInfo = claims{"sub": "user-1", "email": "kim@shop.example", "email_verified": true}
		w.want(w.node(), w.signIn(claims{"email": nil, "email_verified": nil}), identity.Admin)
	})
	inWorld(t, "the provider is away at first", func(t *testing.T, w *world) {
		w.provider.Down.Store(true)
		if _, _, err := w.n1.Begin(t.Context(), "https://tenure.shop.example/"); !errors.Is(err, signin.ErrUnavailable) {
			t.Errorf("got %v", err)
		}
		w.provider.Down.Store(false)
		w.want(w.n1, w.signIn(nil), identity.Admin)
	})
}

func TestRefusals(t *testing.T) {
	noEmail := claims{"email": nil, "email_verified": nil}
	for name, c := range map[string]struct {
		claims, info claims
		spoil        func(w *world, answer url.Values)
		want         string // in the error or the log
	}{
		"wrong issuer":         {claims: claims{"iss": "https://other.example"}, want: "issued by a different provider"},
		"wrong audience":       {claims: claims{"aud": "other"}, want: "expected audience"},
		"another party":        {claims: claims{"azp": "other"}, want: "issued to the party"},
		"two audiences":        {claims: claims{"aud": []string{"tenure", "other"}}, want: "issued to the party"},
		"wrong nonce":          {claims: claims{"nonce": "other"}, want: "nonce of another"},
		"no nonce":             {claims: claims{"nonce": nil}, want: "nonce of another"},
		"expired token":        {claims: claims{"exp": 1}, want: "expired"},
		"unverified address":   {claims: claims{"email_verified": false}, want: "does not vouch"},
		"unverified, as text":  {claims: claims{"email_verified": "false"}, want: "does not vouch"},
		"not said if verified": {claims: claims{"email_verified": nil}, want: "does not vouch"},
		"unverified user info": {claims: noEmail, info: claims{"sub": "user-1", "email": "kim@shop.example"}, want: "does not vouch"},
		"another's user info":  {claims: noEmail, info: claims{"sub": "user-2", "email": "kim@shop.example", "email_verified": true}, want: "another subject"},
		"a stranger":           {claims: claims{"email": "eve@shop.example"}, want: "has no access"},
		"a role without it":    {claims: claims{"email": "bob@shop.example"}, want: "has no access"},
		"the Kelvin sign":      {claims: claims{"email": "\u212aim@shop.example"}, want: "has no access"},
		"no state":             {spoil: func(_ *world, a url.Values) { a.Del("state") }, want: "did not begin in this tab"},
		"wrong state":          {spoil: func(w *world, a url.Values) { _, b := w.begin(nil); a["state"] = b["state"] }, want: "did not begin in this tab"},
		"another flow's code":  {spoil: func(w *world, a url.Values) { _, b := w.begin(nil); a["code"] = b["code"] }, want: "invalid_grant"},
		"another's answer":     {spoil: func(_ *world, a url.Values) { a.Set("iss", "https://other.example") }, want: "names the issuer"},
		"denied":               {spoil: func(_ *world, a url.Values) { a.Set("error", "access_denied") }, want: "access_denied"},
		"wrong signature":      {spoil: func(w *world, _ url.Values) { w.provider.Key = signintest.New().Key }, want: "signature"},
		"too late":             {spoil: func(*world, url.Values) { <-time.After(15 * time.Minute) }, want: "15 minutes"},
	} {
		inWorld(t, name, func(t *testing.T, w *world) {
			w.provider.UserInfo = c.info
			ticket, answer := w.begin(c.claims)
			if c.spoil != nil {
				c.spoil(w, answer)
			}
			s, err := w.n2.Finish(t.Context(), ticket, answer)
			if _, refused := errors.AsType[*signin.RefusedError](err); !refused || s.Cookie+s.Key != "" || !strings.Contains(err.Error()+w.log.String(), c.want) {
				t.Errorf("got %+v, %v, and the log %s", s, err, w.log.String())
			}
		})
	}
}

func TestSessionFollowsTheRole(t *testing.T) {
	for name, role := range map[string]string{
		"removed":         "",
		"another address": strings.Replace(kim, "kim@", "kim2@", 1),
		"no access":       strings.Replace(kim, ", access: admin", "", 1),
		"another handle":  strings.Replace(kim, "handle: kim", "handle: kay", 1),
	} {
		inWorld(t, name, func(_ *testing.T, w *world) {
			s := w.signIn(nil)
			w.apply(strings.Replace(kim, "admin", "read", 1))
			w.want(w.n1, s, identity.Read)
			w.apply(kim)
			w.want(w.n1, s, identity.Admin)
			w.apply(role)
			w.want(w.n1, s, identity.None)
			w.apply(kim) // revives nothing, also on a node that never saw the session
			w.want(w.node(), s, identity.None)
			s = w.signIn(nil)
			w.want(w.n1, s, identity.Admin)
			w.apply(role) // as the very next revision
			w.want(w.n1, s, identity.None)
		})
	}
}

func TestSessionEnds(t *testing.T) {
	inWorld(t, "without both halves", func(_ *testing.T, w *world) {
		a, b := w.signIn(nil), w.signIn(nil)
		text, proof, _ := strings.Cut(a.Cookie, ".")
		for _, s := range []signin.Session{{}, {Cookie: a.Cookie}, {Cookie: text, Key: a.Key}, {Cookie: a.Cookie, Key: b.Key}, {Cookie: a.Cookie, Key: proof}} {
			w.want(w.n1, s, identity.None)
		}
	})
	inWorld(t, "with time", func(_ *testing.T, w *world) {
		s := w.signIn(nil)
		<-time.After(signin.SessionFor - time.Second)
		w.want(w.n1, s, identity.Admin)
		<-time.After(time.Second)
		w.want(w.n1, s, identity.None)
	})
	inWorld(t, "with the secret", func(_ *testing.T, w *world) {
		s := w.signIn(nil)
		w.n1.Secret = func() string { return "the-next-secret-of-the-client" }
		w.want(w.n1, s, identity.None)
	})
	inWorld(t, "by signing out", func(t *testing.T, w *world) {
		s := w.signIn(nil)
		if err := w.n1.SignOut(t.Context(), "kim"); err != nil {
			t.Fatal(err)
		}
		w.want(w.n1, s, identity.None)
		<-time.After(2 * time.Second)
		w.want(w.n2, s, identity.None)
		w.want(w.n1, w.signIn(nil), identity.Admin)
	})
	inWorld(t, "not with the broker", func(_ *testing.T, w *world) {
		s := w.signIn(nil)
		w.store.Close()
		<-time.After(time.Minute)
		w.want(w.n2, s, identity.Admin)
		w.want(w.n1, s, identity.None) // it cannot know of sign-outs
	})
}

func FuzzNothingIsForged(f *testing.F) {
	f.Add("e30.e30", "", "state=&code=1")
	s := &signin.Service{Secret: func() string { return signintest.Secret }}
	f.Fuzz(func(t *testing.T, text, key, query string) {
		answer, _ := url.ParseQuery(query)
		_, err := s.Finish(t.Context(), text, answer)
		if _, ok := s.Person(t.Context(), text, key); ok || err == nil {
			t.Errorf("signed in: %v, %v", ok, err)
		}
	})
}
