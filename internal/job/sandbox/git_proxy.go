package sandbox

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/job/gitmirror"
)

const (
	// gitPath is the command's remote, at its proxy's own address.
	gitPath = "/repository.git"
	// maxGitRequest is enough to ask for the files of a very large checkout.
	maxGitRequest = 64 << 20
)

// gitReads are the two requests with which git clones and fetches.
var gitReads = []string{"GET /info/refs?service=git-upload-pack", "POST /git-upload-pack"}

// A gitProxy lets a command read one repository without having its token. It forwards only gitReads, with a few headers, and
// only successful answers: a cookie or an error page could give the command the token's rights.
type gitProxy struct {
	remote    string
	token     func(context.Context) (string, error)
	transport http.RoundTripper
	other     http.Handler // of the paths outside gitPath; may be nil
}

func (p *gitProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	rest, forGit := strings.CutPrefix(r.URL.RequestURI(), gitPath)
	switch {
	case !forGit && p.other != nil:
		p.other.ServeHTTP(w, r)
		return
	case !forGit || !slices.Contains(gitReads, r.Method+" "+rest):
		http.Error(w, "tenure: a sandbox can only read the repository. Only Tenure pushes, when the command has ended.", http.StatusForbidden)
		return
	}

	_ = http.NewResponseController(w).EnableFullDuplex() // else an early answer would cut off the request's body
	answer, err := p.forward(r, rest, http.MaxBytesReader(w, r.Body, maxGitRequest))
	if err != nil {
		http.Error(w, "tenure: "+err.Error(), http.StatusBadGateway)
		return
	}
	defer answer.Body.Close()

	w.Header().Set("Content-Type", answer.Header.Get("Content-Type"))
	_, _ = io.Copy(w, answer.Body) // git notices an answer that ends early
}

func (p *gitProxy) forward(r *http.Request, rest string, body io.Reader) (*http.Response, error) {
	token, err := p.token(r.Context())
	if err != nil {
		return nil, err
	}

	out, err := http.NewRequestWithContext(r.Context(), r.Method, p.remote+rest, http.NoBody)
	if err != nil {
		return nil, err
	}
	if r.Method == http.MethodPost {
		out.Body = io.NopCloser(body)
		out.ContentLength = r.ContentLength
		out.Header.Set("Content-Type", "application/x-git-upload-pack-request")
	}

	out.Header.Set("Authorization", gitmirror.Authorization(token))
	for _, name := range []string{"Accept", "Content-Encoding", "Git-Protocol", "User-Agent"} {
		out.Header[name] = r.Header[name]
	}

	answer, err := p.transport.RoundTrip(out) // which follows no redirect
	if err == nil && answer.StatusCode != http.StatusOK {
		_ = answer.Body.Close()
		return nil, fmt.Errorf("the forge answered with status %d", answer.StatusCode)
	}

	return answer, err
}
