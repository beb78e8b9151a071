package graph

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/graph/signin"
)

// maxSignInBody has room for a provider's code, which can take kilobytes.
const maxSignInBody = 16 << 10

// UseSignIn lets people sign in through s.
func (d *Deps) UseSignIn(s *signin.Service) {
	d.signIn = s
	d.SignedIn = func(r *http.Request) (identity.Principal, bool) {
		cookie, err := r.Cookie(cookieName(r))
		if _, token := digestShown(r); token || err != nil { // a wrong token is refused, whatever comes with it
			return identity.Principal{}, false
		}
		return s.Person(r.Context(), cookie.Value, keyShown(r))
	}
}

// signInWithProvider says whether people can sign in (GET), begins a sign-in (POST), or finishes one (PUT). The provider
// sends the browser back to the console's page, which calls this. So no request comes from another site.
func (a *api) signInWithProvider(w http.ResponseWriter, r *http.Request) {
	var body struct{ Redirect, Ticket, Query string }
	switch {
	case r.Method == http.MethodGet:
		a.answer(w, http.StatusOK, mediaJSON, map[string]bool{"available": a.deps.signIn != nil})
	case a.deps.signIn == nil:
		a.refuse(w, http.StatusNotFound, &model.Error{Code: model.NotFound, Message: "this node has no api.oidc in its node file"})
	case json.NewDecoder(http.MaxBytesReader(w, r.Body, maxSignInBody)).Decode(&body) != nil:
		a.refuse(w, http.StatusBadRequest, badBody("the body is not a JSON object of at most %d bytes", maxSignInBody))
	case r.Method == http.MethodPost:
		a.beginSignIn(w, r, body.Redirect)
	default:
		a.finishSignIn(w, r, body.Ticket, body.Query)
	}
}

func (a *api) beginSignIn(w http.ResponseWriter, r *http.Request, redirect string) {
	if u, err := url.Parse(redirect); err != nil || u.Scheme != "http" && u.Scheme != "https" || !strings.EqualFold(u.Host, r.Host) {
		a.refuse(w, http.StatusBadRequest, badBody("redirect must be the console's address on %s; a proxy must pass on the Host header", clip(r.Host)))
		return
	}
	address, ticket, err := a.deps.signIn.Begin(r.Context(), redirect)
	if err != nil {
		a.fail(w, r, signInError(err))
		return
	}
	a.answer(w, http.StatusOK, mediaJSON, map[string]string{"url": address, "ticket": ticket})
}

func (a *api) finishSignIn(w http.ResponseWriter, r *http.Request, ticket, query string) {
	answer, _ := url.ParseQuery(strings.TrimPrefix(query, "?")) // Finish refuses what lacks a part
	session, err := a.deps.signIn.Finish(r.Context(), ticket, answer)
	if err != nil {
		a.fail(w, r, signInError(err))
		return
	}
	http.SetCookie(w, &http.Cookie{
		Name: cookieName(r), Value: session.Cookie, MaxAge: int(signin.SessionFor.Seconds()), HttpOnly: true, SameSite: http.SameSiteStrictMode,
		Secure: r.TLS != nil || strings.HasPrefix(session.Redirect, "https:"), // a proxy may have ended TLS
	})
	a.answer(w, http.StatusOK, mediaJSON, map[string]string{"key": session.Key})
}

func signInError(err error) error {
	if errors.Is(err, signin.ErrUnavailable) {
		return &model.Error{Code: model.Unavailable, Message: err.Error()}
	}
	return &model.Error{Code: model.Unauthenticated, Message: err.Error()}
}

// signOutPerson ends the sessions of the person who makes the request, if a person does.
func (a *api) signOutPerson(r *http.Request) error {
	who, known := a.identify(r)
	if known && who.person && a.deps.signIn != nil && a.deps.signIn.SignOut(r.Context(), who.name) != nil {
		return model.Unavailablef("this browser is signed out, but your other sessions could not be ended; sign in and out again")
	}
	return nil
}
