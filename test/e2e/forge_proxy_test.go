package e2e_test

import (
	"bytes"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// A forgeProxy stands between the nodes and Gitea, and holds back the requests that a test waits for.
type forgeProxy struct {
	t     *testing.T
	url   string
	gitea http.Handler

	mu    sync.Mutex
	traps []*forgeTrap
}

// A forgeTrap holds back one request.
type forgeTrap struct {
	proxy   *forgeProxy
	pattern *regexp.Regexp // for forgeLine
	when    func() bool    // may be nil
	caught  chan *http.Request
	answer  chan *httptest.ResponseRecorder // nil cuts the connection
	request *http.Request
}

func startForgeProxy(t *testing.T, gitea string) *forgeProxy {
	target, _ := url.Parse(gitea)
	p := &forgeProxy{t: t, gitea: &httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.SetURL(target) },
		Transport: &http.Transport{DisableKeepAlives: true},
		ErrorLog:  slog.NewLogLogger(slog.DiscardHandler, slog.LevelError),
	}}
	server := httptest.NewServer(p)
	t.Cleanup(server.Close)
	p.url = server.URL

	return p
}

// forgeLine describes a request, as in "tenure POST /api/v1/repos/team/shop/pulls". Its first word is the user agent.
func forgeLine(r *http.Request) string {
	agent, _, _ := strings.Cut(r.UserAgent(), "/")
	return agent + " " + r.Method + " " + r.URL.RequestURI()
}

func (p *forgeProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	r = r.Clone(p.t.Context()) // it can outlast its sender
	r.Body = io.NopCloser(bytes.NewReader(body))

	trap := p.spring(forgeLine(r))
	if trap == nil {
		p.gitea.ServeHTTP(w, r)
		return
	}

	trap.caught <- r
	var answer *httptest.ResponseRecorder
	select {
	case answer = <-trap.answer:
	case <-r.Context().Done():
	}
	if answer == nil {
		panic(http.ErrAbortHandler)
	}

	maps.Copy(w.Header(), answer.Header())
	w.WriteHeader(answer.Code)
	_, _ = w.Write(answer.Body.Bytes())
}

func (p *forgeProxy) spring(line string) *forgeTrap {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, trap := range p.traps {
		if trap.pattern.MatchString(line) && (trap.when == nil || trap.when()) {
			p.traps = slices.Delete(p.traps, i, i+1)
			return trap
		}
	}

	return nil
}

// trap holds back the next request that matches.
func (p *forgeProxy) trap(pattern string, when func() bool) *forgeTrap {
	trap := &forgeTrap{
		proxy: p, pattern: regexp.MustCompile(pattern), when: when,
		caught: make(chan *http.Request, 1), answer: make(chan *httptest.ResponseRecorder, 1),
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.traps = append(p.traps, trap)

	return trap
}

func (trap *forgeTrap) await() {
	trap.proxy.t.Helper()
	if trap.request == nil {
		fleettest.Eventually(trap.proxy.t, forgeLimit, "a request matches "+trap.pattern.String(), func() bool { return len(trap.caught) > 0 })
		trap.request = <-trap.caught
	}
}

// deliver lets the request reach Gitea. Its sender keeps waiting.
func (trap *forgeTrap) deliver() *httptest.ResponseRecorder {
	trap.proxy.t.Helper()
	trap.await()
	answer := httptest.NewRecorder()
	trap.proxy.gitea.ServeHTTP(answer, trap.request)

	return answer
}

// pass lets the request through, and returns how long Gitea took.
func (trap *forgeTrap) pass() time.Duration {
	trap.proxy.t.Helper()
	trap.await()
	began := time.Now()
	trap.answer <- trap.deliver()

	return time.Since(began)
}
