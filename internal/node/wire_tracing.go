package node

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"runtime/debug"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/reload"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
	"github.com/seat-tenure/tenure/internal/node/otlp"
)

// wireTracing records a span for each attempt of the worker.
func (n *Node) wireTracing() module {
	return module{worker: workerHooks{tracing: &tracedTurns{n.tracer, agents{n}.provider}}}
}

// tracedTurns has the arguments of turn.Worker.Trace.
type tracedTurns struct {
	tracer   tracing.Tracer
	provider func(handle string) (provider, model string)
}

// openTracing starts the export of spans, if the node file names a collector.
func (m *machine) openTracing(ctx context.Context) error {
	cfg := m.Config.Tracing
	if cfg.URL == "" {
		return nil
	}
	collector := otlp.Collector{URL: cfg.URL, Sample: cfg.Sample, Node: m.Config.Node.ID, Log: m.Log}
	if build, ok := debug.ReadBuildInfo(); ok {
		collector.Version = build.Main.Version
	}
	headers, err := tracingHeaders(cfg, m.readAgain)
	if err != nil {
		return err
	}
	if headers != nil {
		collector.Headers, m.renew = headers.Get, append(m.renew, headers.Again)
	}
	tracer, shutdown, err := collector.Open(ctx)
	if err != nil {
		return fmt.Errorf("tracing.url: %w", err)
	}
	m.tracer, m.closers = tracer, append(m.closers, shutdown)
	return nil
}

// tracingHeaders reads the collector's headers, nil for none. When their file changes they are read again, and
// reloaded is called.
func tracingHeaders(cfg nodeconfig.TracingSection, reloaded func(setting string, err error)) (*reload.Value[http.Header], error) {
	const setting = "tracing.headers_file"
	if cfg.URL == "" || cfg.HeadersFile == "" {
		return nil, nil
	}
	read := func() (http.Header, error) {
		text, err := readSecret(cfg.HeadersFile)
		if err != nil {
			return nil, err
		}
		return otlp.ParseHeaders(text)
	}
	headers, err := reload.New(read, func(err error) { reloaded(setting, err) }, cfg.HeadersFile)
	if err != nil {
		return nil, &exitcode.Error{Code: exitcode.BadConfig, Err: fmt.Errorf("%s: %w", setting, err)}
	}
	return headers, nil
}

// provider returns the GenAI provider and model of a seat's agent, as far as the company document tells.
func (a agents) provider(handle string) (provider, model string) {
	c, _ := a.n.roster.Current()
	role, _ := c.Role(handle)
	provider = cmp.Or(role.Runner.Traits().Provider, "tenure")
	if models := role.Runner.Models(); len(models) > 0 {
		if model = cmp.Or(models[0].Name, a.n.Config.Chat.Model); models[0].Provider.API == company.APIAnthropic {
			provider = "anthropic"
		}
	}
	return provider, model
}
