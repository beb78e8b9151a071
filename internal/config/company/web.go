package company

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

const (
	maxOrigins     = 64
	maxGreeting    = 2000
	maxWebMessages = 1_000_000
)

func init() { addChannel(channelKind{scheme: "web"}) }

// WebChat is the chat through which a site's visitors talk to a seat.
type WebChat struct {
	Origins  []string // of the sites that may embed it, as browsers write them, or "*"
	Title    string   // "" for the role's
	Greeting string
	// Secret is the name of the secret with which a site signs its users in; "" if none does.
	Secret        string
	RequireSignIn bool
	Limits        WebLimits
}

// WebLimits bound what a web chat takes in a day.
type WebLimits struct {
	Visitor, Address, Day int   // messages of one visitor, from one address, and of all
	Files                 int64 // bytes of all; 0: it takes no files
}

// Allows reports whether a page of that origin may use the chat.
func (w *WebChat) Allows(origin string) bool {
	return slices.Contains(w.Origins, origin) || slices.Contains(w.Origins, "*")
}

// readWeb reads the key web of a role whose other keys have been read.
func (r *Role) readWeb(role strictyaml.Map) {
	n, ok := role.Get("web")
	if !ok {
		return
	}
	r.Web = &WebChat{Limits: WebLimits{Visitor: 100, Address: 200, Day: 2000, Files: 500 << 20}}
	if len(r.Budget) == 0 {
		n.Refuse("needs a budget, or strangers decide what the seat costs", "write one such as budget: {turns: {day: 500}} into the role")
	}
	if n.Empty() {
		return
	}
	if fields, ok := n.Fields("origins", "title", "greeting", "secret", "require_sign_in", "limits"); ok {
		r.Web.read(fields)
	}
}

func (w *WebChat) read(fields strictyaml.Map) {
	if n, ok := fields.Get("origins"); ok {
		for _, one := range oneOrMore(n, maxOrigins) {
			w.Origins = append(w.Origins, readOrigin(one))
		}
	}
	if n, ok := fields.Get("title"); ok {
		if w.Title, ok = n.Text(); ok {
			line(n, w.Title, MaxTitle)
		}
	}
	if n, ok := fields.Get("greeting"); ok {
		if w.Greeting, _ = n.Text(); len(w.Greeting) > maxGreeting {
			n.Refuse(fmt.Sprintf("is %d bytes, and at most %d are allowed", len(w.Greeting), maxGreeting), "shorten it")
		}
	}
	_, signs := fields.Get("secret")
	if signs {
		w.Secret = requireSecretName(fields, "secret")
	}
	if n, ok := fields.Get("require_sign_in"); ok {
		if w.RequireSignIn, _ = n.Bool(); w.RequireSignIn && !signs {
			n.Refuse("needs a secret with which the site signs its users in", "write secret: and its name on the nodes")
		}
	}
	if n, ok := fields.Get("limits"); ok {
		w.Limits.read(n)
	}
}

// originHost matches a host as it may stand in a header: a name in ASCII or an IP address, and a port.
var originHost = lazy.Regexp(`^([a-z0-9_]([a-z0-9_.-]*[a-z0-9])?|\[[0-9a-f:]+\])(:[1-9]\d{0,4})?$`)

// readOrigin returns an origin as browsers send it: in lower case, without a slash or the scheme's own port.
func readOrigin(n strictyaml.Place) string {
	text, ok := n.Text()
	if !ok || text == "*" {
		return text
	}
	u, err := url.Parse(strings.ToLower(strings.TrimSpace(text)))
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.User != nil || !originHost.MatchString(u.Host) {
		n.Refuse(strictyaml.Quote(text)+" is not an origin",
			`write each site with its scheme, such as https://shop.example or http://localhost:3000, a name outside ASCII in its xn-- form, or "*" for all`)
		return ""
	}
	origin := u.Scheme + "://" + strings.TrimSuffix(u.Host, map[string]string{"http": ":80", "https": ":443"}[u.Scheme])
	if strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment != "" {
		n.Refuse(strictyaml.Quote(text)+" has a path, and browsers tell only the site", "write "+origin)
	}
	return origin
}

func (l *WebLimits) read(n strictyaml.Place) {
	fields, ok := n.Fields("visitor", "address", "day", "files")
	if !ok {
		return
	}
	count := func(key string, to *int) {
		if n, ok := fields.Get(key); ok {
			if *to, ok = n.Int(); ok && (*to < 1 || *to > maxWebMessages) {
				n.Refuse(fmt.Sprintf("is outside 1 to %d", maxWebMessages), "write how many messages a day, such as 200")
			}
		}
	}
	count("visitor", &l.Visitor)
	count("address", &l.Address)
	count("day", &l.Day)
	if n, ok := fields.Get("files"); ok {
		text, ok := n.Scalar()
		size, err := units.Size(text)
		if l.Files = size; ok && text != "0" && (err != nil || size != 0 && size < 1<<20) {
			n.Refuse(strictyaml.Quote(text)+" is not a size of at least 1MiB", "write the bytes of a day's files, such as 500MiB, or 0 for no files")
		}
	}
}
