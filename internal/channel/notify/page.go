package notify

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"net/http"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/visible"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

const (
	pageTimeout = 20 * time.Second
	maxPages    = 16 // requests at once; anybody can make one read a record
	maxForm     = 4 * job.MaxText
	maxShown    = 4000 // characters of a request or a reason
)

var (
	//go:embed page.html
	pageHTML string
	//go:embed page.css
	pageCSS string

	pageTemplate = template.Must(template.New("").Funcs(template.FuncMap{
		"style":     func() template.CSS { return template.CSS(pageCSS) },
		"line":      oneLine,
		"lines":     lines,
		"prose":     func(text string) string { return excerpt(lines(text), maxShown) },
		"arguments": func(args []byte) template.HTML { return marked(argumentLines(args, visible.Hidden)) },
		"rows":      argumentRows,
		"marked":    marked,
	}).Parse(pageHTML))

	styleDigest = sha256.Sum256([]byte(pageCSS))
	pagePolicy  = "default-src 'none'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'; style-src 'sha256-" +
		base64.StdEncoding.EncodeToString(styleDigest[:]) + "'"

	notASCII = lazy.Regexp(`[^\n -~]+(?: [^\n -~]+)*`)
)

// marked marks all that is not ASCII, since it may be a look-alike, and keeps its direction to itself.
func marked(text string) template.HTML {
	return template.HTML(notASCII.ReplaceAllString(template.HTMLEscapeString(text), "<mark><bdi>$0</bdi></mark>"))
}

// page is what the template shows: a View that waits, or only Title and Note.
type page struct {
	status  int
	Company string
	Person  string
	Title   string
	Note    string
	Problem string // with what the person has just sent
	Typed   string
	View    *View

	SoFar *soFar // nil unless an approval waits
}

func unavailable() page {
	return page{status: http.StatusServiceUnavailable, Title: "Please try again", Note: "This cannot be read right now. Reload the page in a moment."}
}

func ended() page {
	return page{status: http.StatusNotFound, Title: "This link has ended", Note: "Its job is over, or the link is not complete."}
}

// Pages returns the handler of links. Only a POST decides.
func (s *Service) Pages() http.Handler {
	slots := make(chan struct{}, maxPages)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), pageTimeout)
		defer cancel()
		r.Body = http.MaxBytesReader(w, r.Body, maxForm)
		switch {
		case r.Method != http.MethodGet && r.Method != http.MethodHead && r.Method != http.MethodPost:
			w.Header().Set("Allow", "GET, HEAD, POST")
			write(w, page{status: http.StatusMethodNotAllowed, Title: "Open this link in a browser"})
		case r.ParseForm() != nil: // before it takes a slot, which a slow sender would keep
			write(w, page{status: http.StatusBadRequest, Title: "Nothing was decided", Note: "The form is damaged, or its text is over 64 KiB. Go back and try again."})
		default:
			p := unavailable()
			select {
			case slots <- struct{}{}:
				p = s.page(ctx, r)
				<-slots
			case <-ctx.Done():
			}
			write(w, p)
		}
	})
}

func write(w http.ResponseWriter, p page) {
	var body bytes.Buffer
	if err := pageTemplate.Execute(&body, p); err != nil {
		panic(err) // the template is ours, and a buffer takes everything
	}
	for name, value := range map[string]string{
		"Content-Type": "text/html; charset=utf-8", "Content-Security-Policy": pagePolicy, "Referrer-Policy": "no-referrer",
		"Cache-Control": "no-store", "X-Content-Type-Options": "nosniff", "X-Robots-Tag": "noindex, nofollow",
	} {
		w.Header().Set(name, value)
	}
	w.WriteHeader(p.status)
	_, _ = w.Write(body.Bytes()) // the reader has left
}

// A grant is what a link stands for.
type grant struct {
	person  string // "" if the link is unknown
	wait    events.NoticeJob
	revoked bool
}

func (s *Service) grantOf(ctx context.Context, c company.Company, path string) (grant, error) {
	t, ok := links.Parse(strings.Trim(strings.TrimPrefix(path, links.Path), "/.,)> "))
	for _, role := range c.Roles {
		if !ok || role.Kind != company.Human || t.Person() != links.PersonOf(role.Handle) {
			continue
		}
		r, _, err := s.Records.LastNotices(ctx, role.Handle)
		if err != nil {
			return grant{}, err
		}
		proof := []byte(t.Proof(role.Email))
		for _, n := range r.Notices {
			for _, j := range n.Jobs {
				for _, l := range j.Links {
					if subtle.ConstantTimeCompare([]byte(l.Proof), proof) == 1 {
						return grant{role.Handle, j, l.Revoked}, nil
					}
				}
			}
		}
	}
	return grant{}, nil
}

func (s *Service) page(ctx context.Context, r *http.Request) page {
	c := s.Company()
	g, err := s.grantOf(ctx, c, r.URL.Path)
	switch {
	case err != nil || !s.Current():
		return unavailable()
	case g.person == "":
		return ended()
	case g.revoked:
		return page{
			status: http.StatusGone, Title: "This link no longer works",
			Note: "It was quoted in a message to an agent, as in a reply. If the job still waits, look for a newer e-mail, or use the console.",
		}
	}
	p := page{status: http.StatusOK, Company: c.Name, Person: g.person}
	if r.Method == http.MethodPost {
		p.Typed = strings.ReplaceAll(r.PostForm.Get("text"), "\r\n", "\n")
		p.status, p.Problem = s.submit(ctx, g, r.PostForm.Get("verb"), p.Typed)
	}
	views, err := s.views(ctx, c, g.person, []events.NoticeJob{g.wait})
	if err != nil {
		return unavailable()
	}
	v := views[0]
	if v.Outcome == gone {
		return ended()
	}
	if v.Outcome != "" { // the link shows nothing more of the job
		return page{status: http.StatusOK, Company: c.Name, Title: v.Outcome, Note: v.Heading() + ". " + v.advice()}
	}
	for i, m := range v.Marks { // the page is in the company's zone
		v.Marks[i].Text = strings.Replace(m.Text, m.At.UTC().Format(time.RFC3339), localTime(m.At, c.Timezone), 1)
	}

	p.Title, p.View = v.Heading(), &v
	if v.Tool != "" {
		p.SoFar = s.soFar(ctx, c, g)
	}

	return p
}

// submit returns what the person must know if the job still waits afterwards.
func (s *Service) submit(ctx context.Context, g grant, name, text string) (status int, problem string) {
	verb, known := verbs[name]
	if !known {
		return http.StatusBadRequest, "Nothing was decided. Use one of the buttons."
	}
	if verb == job.Approve && strings.TrimSpace(text) != "" { // it may be a condition, such as "only half"
		return http.StatusBadRequest, "Nothing was decided: an approval takes no note, and the call is made exactly as shown. " +
			"Clear your text to approve, or deny to send it to the agent."
	}
	switch err := s.decide(ctx, g.person, g.wait, verb, text); {
	case err == nil:
		return http.StatusConflict, "Nothing was decided. Use one of the buttons."
	case errcode.Is(err, errcode.BadArguments):
		return http.StatusBadRequest, fmt.Sprintf("Nothing was decided: %v.", err)
	default:
		s.Log.Warn("notice_decision_failed", "person", g.person, "job", g.wait.Job, "err", err)
		return http.StatusServiceUnavailable, "Your decision was not confirmed. Send it again in a moment; it counts only once."
	}
}

// advice says what is left to do after a decision.
func (v View) advice() string {
	switch {
	case v.Wrong:
		return "Check what the call has changed before you do the same by hand."
	case v.Pending:
		return "The call has not finished yet. It waits while the agent is busy, paused or at a cap."
	}

	return "There is nothing left to do here."
}
