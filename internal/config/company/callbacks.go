package company

import (
	"fmt"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

const maxCallbacks = 256

// Callback is an application's address to which the results of work are posted.
type Callback struct {
	URL    string
	Secret string // the name on the nodes of the key that signs them
}

func init() {
	addChannel(channelKind{
		scheme: strings.TrimSuffix(events.CallbackPrefix, ":"),
		postTo: func(c Company, _ Role, name string) (problem, fix string) { return c.unknownCallback(name) },
	})
}

// CheckReplyTo returns an error unless the address names one of the company's callbacks. Callers can choose no other
// address, or they could have a node post wherever it can reach.
func (c Company) CheckReplyTo(address string) error {
	name, ok := strings.CutPrefix(address, events.CallbackPrefix)
	if !ok {
		return fmt.Errorf("write %sNAME, with a name under callbacks in the company file; no other address is called", events.CallbackPrefix)
	}
	if problem, fix := c.unknownCallback(name); problem != "" {
		return fmt.Errorf("%s; %s", problem, fix)
	}
	return nil
}

func (c Company) unknownCallback(name string) (problem, fix string) {
	if _, known := c.Callbacks[name]; known {
		return "", ""
	}
	fix = "add it to the company file, as callbacks: {NAME: {url: …, secret: …}}"
	if names := slices.Sorted(maps.Keys(c.Callbacks)); len(names) > 0 {
		fix = "it has " + events.Shorten(strings.Join(names, ", "), 200)
	}
	return "the company has no callback " + strictyaml.Quote(name), fix
}

func readCallbacks(n strictyaml.Place) map[string]Callback {
	names, places, _ := n.Entries(maxCallbacks)
	all := make(map[string]Callback, len(names))
	for i, name := range names {
		checkTriggerName(places[i], name)
		var c Callback
		if fields, ok := places[i].Fields("url", "secret"); ok {
			if at, ok := fields.Require("url", "write the address to post to, such as https://shop.example/tenure"); ok {
				c.URL = readCallbackURL(at)
			}
			c.Secret = requireSecretName(fields, "secret")
		}
		all[name] = c
	}
	return all
}

// readCallbackURL never quotes what may have a credential.
func readCallbackURL(n strictyaml.Place) string {
	text, ok := n.Text()
	u, err := url.Parse(text)
	switch {
	case !ok:
	case strings.ContainsAny(text, "{}") || strings.HasPrefix(text, "$"):
		n.Refuse("has a placeholder, which is not filled in here", "write the address itself")
	case !strings.Contains(text, "://") && text != "":
		n.Refuse("has no scheme", "begin it with https://, or with http:// for a local server")
	case err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" || strings.ContainsAny(text, " #"):
		n.Refuse("is not an address to post to", "write one such as https://shop.example/tenure")
	case u.User != nil || slices.ContainsFunc(slices.Collect(maps.Keys(u.Query())), credentialName.MatchString):
		n.Refuse("has a credential, and the company document is stored in the event log", "remove it, and have the receiver verify the signature")
	case u.Scheme == "http" && !localHost(u.Hostname()):
		n.Warn("replies are posted to it unencrypted", "write https://")
	}
	return text
}

// localHost reports whether a host looks like one of this machine or of a private network.
func localHost(host string) bool {
	if addr, err := netip.ParseAddr(host); err == nil {
		return addr.IsLoopback() || addr.IsPrivate()
	}
	return !strings.Contains(host, ".")
}
