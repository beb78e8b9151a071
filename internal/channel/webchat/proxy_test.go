package webchat_test

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
)

func TestAStreamOpensWithGetToo(t *testing.T) {
	withRig(t, "", func(r *rig) {
		r.same(r.boot().visit("192.0.2.1").openAt("GET /events").news(), "ready")
	})
}

func TestAProxyThatHidesItsVisitorsIsLogged(t *testing.T) {
	for _, c := range []struct{ peer, forwarded, want string }{
		{"10.0.0.1", "192.0.2.1", ""}, // the rig lists 10.0.0.0/8
		{"10.0.0.1", "", "have that proxy send X-Forwarded-For"},
		{"::1", "192.0.2.1", "add it to web.proxies"},
		{"192.168.0.1", "192.0.2.1", "add it to web.proxies"},
		{"127.0.0.1", "", ""},
		{"192.0.2.2", "192.0.2.1", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log strings.Builder
			r := newRig(t, "")
			r.log = slog.NewTextHandler(&log, nil)
			b := browser{node: r.boot(), seat: "support", from: c.peer}
			for range 2 {
				r.expect(b.call("GET /settings", nil, "X-Forwarded-For", c.forwarded), "200")
			}
			if got := log.String(); !strings.Contains(got, c.want) || strings.Count(got, "web_proxy_unknown") != min(len(c.want), 1) {
				t.Errorf("%+v: logged %q", c, got)
			}
		})
	}
}
