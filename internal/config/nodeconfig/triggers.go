package nodeconfig

import (
	"net/url"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// HooksSection is where webhooks and Slack's events reach this node.
type HooksSection struct {
	Listen string // host:port; "" for none
	TLS    TLSSection
}

// SlackSection is how this node reaches Slack.
type SlackSection struct {
	URL string // base address of the Web API; "" for Slack's own
}

func (k *check) triggers() {
	hooks := k.c.Hooks
	k.keyPair("hooks.tls", hooks.TLS.Cert, hooks.TLS.Key)
	if hooks.Listen != "" {
		k.listen("hooks.listen", hooks.Listen)
	}
	k.web()
	if k.c.Slack.URL == "" {
		return
	}
	u, err := url.Parse(k.c.Slack.URL)
	if err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		k.refuse("slack.url", strictyaml.Quote(redact(k.c.Slack.URL))+" is not a base address", "write one such as https://slack.com/api/, without user or query")
	}
}
