package program

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
)

// settled returns a copy of e with its environment read, and its folders made. agent is the command line of an agent that
// may be a known one, nil for a program of the exec protocol. Call release once the program has ended, also after an error.
func (e Exec) settled(ctx context.Context, req runner.Request, agent []string) (_ Exec, release func(), err error) {
	free := func() {}
	if e, err = e.withEnv(ctx); err != nil {
		return e, free, err
	}
	if parent := tracing.TraceParent(ctx); parent != "" {
		e.env.Vars = append([]string{"TRACEPARENT=" + parent}, e.env.Vars...)
	}
	if e.Slots != nil {
		_, at := e.Slots.obtain(req.Seat, programKey{}, e.Concurrency)
		e.Folder.Slot, free = at.index, at.release
		if err := e.noLeftovers(ctx, req.Seat); err != nil {
			return e, free, err
		}
	}

	e, err = e.withFolders(req.Scope != "", agent)

	return e, func() {
		e.home.Close()
		free()
	}, err
}

// withFolders makes the program's folders, and adds the variables that it gets beside the role's. A program that works for
// one memory scope finds nothing of other programs in them, and leaves nothing. Call e.home.Close once it has ended, also
// after an error.
func (e Exec) withFolders(scoped bool, agent []string) (_ Exec, err error) {
	if e.isolated, err = e.Isolation.Isolates(e.Program, e.env.User); err != nil {
		return e, &StartError{e.String(), err}
	}

	apart := e.owned || e.env.User != nil || e.Isolation.Apart()
	if !apart && !e.isolated && !filepath.IsAbs(e.Folder.Path) { // a node without a data directory
		return e, nil
	}

	e.Folder.Home = e.isolated
	if e.home, err = e.Folder.OpenRun(e.env.User, scoped); err != nil {
		return e, fmt.Errorf("%s %w: %w", e, runner.ErrNotStarted, err)
	}

	sideBySide := (e.Concurrency > 1 || e.Sessions) && !e.Folder.OneWork
	if e.Dir == "" && !apart && sideBySide {
		e.Program = withAbsolutePaths(e.Program)
	}
	if e.Dir == "" && (apart || sideBySide) {
		e.Dir = e.home.Work
	}

	e.own = []string{e.home.Tmp, e.home.Home, e.Dir}
	if agent != nil {
		e.agent = e.Isolation.Agent(agent, e.env.Vars, e.Folder.Lasting(e.env.User).Home)
	}

	var borrowed []string
	if e.isolated {
		borrowed = e.Isolation.Variables()
		e.Isolation.LinkShown(e.home.Home)
	}
	e.env.Vars = slices.Concat(borrowed, e.agent.Vars, e.home.Env(), e.env.Vars)

	return e, nil
}

// sees returns what decides the program's confinement if that command line starts it.
func (e Exec) sees(command []string) isolation.Program {
	p := e.agent.Program(command)
	p.Own = slices.DeleteFunc(slices.Clone(e.own), func(dir string) bool { return dir == "" })
	p.InWorkdir = e.Dir == ""

	return p
}

// withAbsolutePaths makes the arguments that name files in the node's working directory absolute, so that
// [python3, agent.py] still runs when a higher concurrency or a session gives it another one.
func withAbsolutePaths(program []string) []string {
	program = slices.Clone(program)
	for i := 1; i < len(program); i++ {
		info, err := os.Stat(program[i])
		if err != nil || filepath.IsAbs(program[i]) || info.IsDir() && !strings.ContainsAny(program[i], "./") { // such as npm run build
			continue
		}
		if path, err := filepath.Abs(program[i]); err == nil {
			program[i] = path
		}
	}
	return program
}
