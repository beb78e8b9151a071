package toolserver

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// set is all servers of one seat. They start and end together.
type set struct {
	specs   []Spec
	servers []*server
	tools   []tool.Tool
	users   users
}

// startThese starts servers for a seat. epoch is of its tenure, 0 if that is yet to come.
func (s *Servers) startThese(ctx context.Context, handle string, epoch uint64, specs []Spec) (*set, error) {
	one := &set{specs: specs}
	for _, spec := range specs {
		srv := newServer(ctx, spec, s.log.With("seat", handle, "server", spec.Name))
		srv.failed = func() { s.signal(handle, func(p *signals) { p.check = true }) }
		srv.checked = func(ctx context.Context, err error) { s.report(ctx, handle, spec, err) }
		srv.program = subprocess.Program{
			Command: spec.Command, Dir: spec.Dir, Env: spec.Env, User: spec.User, Limits: spec.Limits,
			Mark: s.mark, Of: owner(handle), Epoch: epoch, Log: srv.log, Hide: srv.hide, Skims: true, MaxLine: mcpclient.MaxMessage,
		}
		if s.Wrote != nil {
			srv.program.Wrote = func(line string, cut bool) { s.Wrote(handle, epoch, "server "+spec.Name+": "+line, cut) }
		}
		one.servers = append(one.servers, srv)
	}
	err := each(one.servers, func(srv *server) error {
		err := srv.open(ctx)
		srv.checked(ctx, err)
		return err
	})
	if err == nil {
		err = one.gather()
	}
	if err != nil {
		return nil, errors.Join(err, one.end(context.WithoutCancel(ctx)))
	}
	return one, nil
}

// report says how a request of the node's own went. A seat whose server stays unreachable is released, and makes no calls
// that could raise or end the alarm.
func (s *Servers) report(ctx context.Context, handle string, spec Spec, err error) {
	if spec.isREST() || errors.Is(ctx.Err(), context.Canceled) {
		return
	}
	if err != nil {
		err = health.Like(err, err, health.NotReached)
	}

	s.Health.Report(health.Use{Kind: health.Server, Seat: handle, Name: spec.Name}.Ended(err, ""))
}

// gather joins the tools of the servers. After an error the set keeps those that it had.
func (one *set) gather() error {
	var tools []tool.Tool
	seen := map[string]bool{}
	for _, srv := range one.servers {
		for _, t := range srv.catalog.tools {
			if seen[t.Name] { // models refuse a list that has a name twice
				srv.leftOut(t.Name, errDuplicate)
				continue
			}
			tools, seen[t.Name] = append(tools, t), true
		}
	}
	if len(tools) > maxTools {
		return fmt.Errorf("the seat's servers have more than %d tools: choose among them with the role's tools, or give it fewer servers", maxTools)
	}
	one.tools = tools
	return nil
}

// refresh lists the tools again where they may have changed. down reports that a server could not be reached.
func (one *set) refresh(ctx context.Context, forTurn bool) (down bool, err error) {
	var outdated []*server
	for _, srv := range one.servers {
		if srv.outdated(forTurn) {
			outdated = append(outdated, srv)
		}
	}
	if len(outdated) == 0 {
		return false, nil
	}
	var anyDown atomic.Bool
	err = each(outdated, func(srv *server) error {
		ctx, cancel := srv.withinStart(ctx)
		defer cancel()
		err := srv.list(ctx)
		srv.checked(ctx, err)
		if err != nil {
			anyDown.CompareAndSwap(false, unreachable(err))
			return fmt.Errorf("%s: %w", srv.Name, srv.hidden(err))
		}
		return nil
	})
	return anyDown.Load(), errors.Join(err, one.gather())
}

// end ends the servers. It may be called again, and on nil.
func (one *set) end(ctx context.Context) error {
	if one == nil {
		return nil
	}
	return each(one.servers, func(srv *server) error { return srv.close(ctx) })
}

// each calls f for all servers at once.
func each(servers []*server, f func(*server) error) error {
	errs := make([]error, len(servers))
	var running sync.WaitGroup
	for i, srv := range servers {
		running.Go(func() { errs[i] = f(srv) })
	}
	running.Wait()
	return errors.Join(errs...)
}
