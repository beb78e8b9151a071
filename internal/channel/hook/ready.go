package hook

import (
	"context"
	"net/http"
	"os"
	"slices"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// isHealthCheck also accepts /, which load balancers such as Google's ask unless they are told another path.
func isHealthCheck(r *http.Request) bool {
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead
	return reads && (r.URL.Path == "/ready" || r.URL.Path == "/")
}

// ready reports whether a load balancer should send requests here.
func (s *Receiver) ready(ctx context.Context) bool {
	if !s.deps.Ready() {
		return false
	}

	err := s.checkSecrets(ctx)
	if err != nil {
		s.readyLog.Do(func() {
			s.deps.Log.Warn("hook_refused", "hook", "/ready", "status", http.StatusServiceUnavailable, "reason", err.Error())
		})
	}

	return err == nil
}

// checkSecrets fails if the listener needs secrets, and its folder yields none of them.
//
// A misspelt name fails on all nodes at once, and must not take working routes out of the load balancer. So if some
// route needs no secret, only the lack of the whole folder counts. A secrets.command is never run: all nodes share its
// vault, which may be slower than a health check may be.
func (s *Receiver) checkSecrets(ctx context.Context) (err error) {
	if s.deps.SecretsDir == "" {
		return nil
	}

	c, _ := s.deps.Company()
	_, noFolder := os.Stat(s.deps.SecretsDir + "/.") // which also needs the right to enter it
	if noFolder == nil && servesWithoutSecrets(c) {
		return nil
	}

	for _, name := range neededSecrets(c) {
		if _, err = s.deps.Secret(ctx, name); err == nil {
			break
		}
	}

	return err
}

// neededSecrets returns the secrets without which a route refuses everybody.
func neededSecrets(c company.Company) (names []string) {
	for _, h := range c.Hooks {
		names = append(names, h.Secret)
	}
	for _, role := range c.Roles {
		if role.Slack != nil && role.Slack.SigningSecret != "" {
			names = append(names, role.Slack.SigningSecret)
		}
		if role.Web != nil && role.Web.RequireSignIn {
			names = append(names, role.Web.Secret)
		}
	}

	return names
}

// servesWithoutSecrets reports whether the company has a chat for anonymous visitors, or links in its notices.
func servesWithoutSecrets(c company.Company) bool {
	hasOpenChat := slices.ContainsFunc(c.Roles, func(r company.Role) bool { return r.Web != nil && !r.Web.RequireSignIn })
	return hasOpenChat || c.URL != "" && c.NoticesFrom != ""
}
