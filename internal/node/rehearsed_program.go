package node

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/history/rehearsal/cases"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// noSecret stands for each secret in the variables of a rehearsed program.
const noSecret = "no-secret-in-a-rehearsal"

// RehearsedProgram returns the program of a role with model_provider as a test runs it: as this process's user, not isolated, and
// without the role's secrets.
func RehearsedProgram(c company.Company, role company.Role) cases.Program {
	spec := role.Runner.Exec
	env := func(ctx context.Context) (program.Env, error) {
		vars, _, err := expandSecrets(ctx, role, role.Env, func(context.Context, string) (string, error) { return noSecret, nil })
		if err != nil {
			return program.Env{}, err
		}
		env := program.Env{Model: &modelproxy.Config{API: spec.Provider.API, URL: "http://provider.invalid/v1", Models: spec.Models}}
		for name, value := range vars {
			env.Vars = append(env.Vars, name+"="+value)
		}

		return env, nil
	}

	run := func(ctx context.Context, req runner.Request, calls runner.Calls, missed func(string, []byte)) (runner.Reply, error) {
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
		if err != nil {
			return runner.Reply{}, fmt.Errorf("a port for the program's model: %w", plainNetError(err))
		}
		exec := program.Exec{
			Program: spec.Program, Timeout: spec.Timeout, Dir: role.Dir, Env: env,
			Mark:  subprocess.Mark{DataDir: "rehearsal", Incarnation: rand.Text()},
			Model: program.Model{Gateway: gateway.New(l), Transport: noProvider(missed), Journal: true},
		}

		var serving errgroup.Group
		ctx, stop := context.WithCancel(ctx)
		serving.Go(func() error { return exec.Model.Gateway.Serve(ctx) })
		reply, err := exec.Run(ctx, req, calls)
		stop()

		return reply, errors.Join(err, serving.Wait())
	}

	return cases.Program{Role: role, AgentID: company.AgentID(c.Name, role.Handle), Run: run}
}

// noProvider takes the requests that would go to a provider. It connects to nothing.
type noProvider func(path string, body []byte)

func (missed noProvider) RoundTrip(r *http.Request) (*http.Response, error) {
	body, _ := io.ReadAll(r.Body) // the proxy has it in memory
	missed(r.URL.Path, body)

	return nil, errors.New("the request is not on record")
}
