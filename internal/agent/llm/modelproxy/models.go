package modelproxy

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// searching matches the names with which providers and gateways search the web without a tool.
var searching = lazy.Regexp(`(?i)search|online|sonar|perplexity|compound|@preset`)

// chooseModel makes a request name one of the models, if there are any.
func (f *filter) chooseModel(request object, models []string) (err error) {
	switch name := textOf(request["model"]); {
	case slices.Contains(models, name):
	case len(models) > 0:
		f.note("asked %s in place of %.60q", models[0], name)
		request["model"], err = plainjson.Marshal(models[0])
	case searching.MatchString(name):
		err = fmt.Errorf("the model %.60q might search the web; to allow it, list it under models, beside model_provider", name)
	}

	return err
}

// models returns those that may be asked now, or nil for any.
func (p *Proxy) models() []string {
	if pinned := p.pinned.Load(); pinned != nil {
		return []string{*pinned}
	}

	return p.cfg.Models
}

// pinModel keeps a launch whose role has a price, but lists no models, to the first model that is offered tools. So what
// those tools run cannot ask a dearer one. The program of a Turn runs no code that a model wrote, and may well use several.
func (p *Proxy) pinModel(q request) {
	if p.deps.Turn != nil {
		return
	}
	if p.cfg.Room.Price != nil && len(p.cfg.Models) == 0 && !q.free && bytes.Contains(q.body, []byte(`"tools":[{`)) {
		p.pinned.CompareAndSwap(nil, new(q.model))
	}
}
