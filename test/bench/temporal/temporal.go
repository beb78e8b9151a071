package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"go.temporal.io/sdk/client"
	"go.temporal.io/sdk/log"
	"go.temporal.io/sdk/worker"
	"go.temporal.io/sdk/workflow"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/test/bench/nodes"
)

// Names that the senders and the worker share.
const (
	queue   = "seats"
	message = "message"
)

// silent is a log that no one reads: the SDK reports each retry while the server starts.
type silent struct{}

func (silent) Debug(string, ...any) {}
func (silent) Info(string, ...any)  {}
func (silent) Warn(string, ...any)  {}
func (silent) Error(string, ...any) {}

var _ log.Logger = silent{}

// echo is the agent, as an activity.
func echo(_ context.Context, text string) (string, error) { return `{"echo":` + text + `}`, nil }

// seat is a workflow that lives as long as its seat and works on one message at a time.
func seat(ctx workflow.Context) error {
	one := workflow.NewMutex(ctx)
	err := workflow.SetUpdateHandler(ctx, message, func(ctx workflow.Context, text string) (result string, err error) {
		if err := one.Lock(ctx); err != nil {
			return "", err
		}
		defer one.Unlock()
		ctx = workflow.WithActivityOptions(ctx, workflow.ActivityOptions{StartToCloseTimeout: 10 * time.Second})
		return result, workflow.ExecuteActivity(ctx, echo, text).Get(ctx, &result)
	})
	if err != nil {
		return err
	}
	err = workflow.Await(ctx, func() bool {
		return workflow.GetInfo(ctx).GetContinueAsNewSuggested() && workflow.AllHandlersFinished(ctx)
	})
	if err != nil {
		return err
	}
	return workflow.NewContinueAsNewError(ctx, seat) // its history would grow without end
}

// work is the worker's process.
func work(addr string) error {
	c, err := client.Dial(client.Options{HostPort: addr, Logger: silent{}})
	if err != nil {
		return err
	}
	defer c.Close()
	w := worker.New(c, queue, worker.Options{MaxConcurrentWorkflowTaskPollers: 8, MaxConcurrentActivityTaskPollers: 8})
	w.RegisterWorkflow(seat)
	w.RegisterActivity(echo)
	return w.Run(worker.InterruptCh())
}

// temporal is the development server with a database file that it flushes, and a worker.
func temporal(program string) nodes.Peer {
	return nodes.Peer{Name: "temporal", Start: func(ctx context.Context, dir string) (*nodes.Running, error) {
		addrs, err := launcher.FreeAddrs(ctx, 1)
		if err != nil {
			return nil, err
		}
		addr := addrs[0]
		_, port, _ := strings.Cut(addr, ":")
		server := nodes.Command(ctx, program, "server", "start-dev", "--headless", "--log-level", "never", "--ip", "127.0.0.1", "--port", port,
			"--db-filename", filepath.Join(dir, "temporal.db"), "--sqlite-pragma", "journal_mode=wal", "--sqlite-pragma", "synchronous=full")
		server.Env = append(os.Environ(), "TEMPORAL_VERSION_CHECK_DISABLED=1")
		if err := server.Start(); err != nil {
			return nil, err
		}
		self, err := os.Executable()
		if err != nil {
			nodes.Kill(server)
			return nil, err
		}
		c, err := dial(ctx, addr)
		if err != nil {
			nodes.Kill(server)
			return nil, err
		}
		agent := nodes.Command(ctx, self, serveWorker, addr)
		if err := agent.Start(); err != nil {
			c.Close()
			nodes.Kill(server)
			return nil, err
		}
		return &nodes.Running{
			Send: sending(c), Processes: []int{server.Process.Pid, agent.Process.Pid},
			Stop: func() { c.Close(); nodes.Kill(agent); nodes.Kill(server) },
		}, nil
	}}
}

// dial returns when the server has started all its seats: it tells of no edge before.
func dial(ctx context.Context, addr string) (client.Client, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	c, err := client.NewLazyClient(client.Options{HostPort: addr, Logger: silent{}})
	if err != nil {
		return nil, err
	}
	for i := range nodes.PeerSeats {
		err := poll.For(ctx, time.Minute, 50*time.Millisecond, func() error {
			_, err := c.ExecuteWorkflow(ctx, client.StartWorkflowOptions{ID: nodes.Seat(i), TaskQueue: queue}, seat)
			return err
		})
		if err != nil {
			c.Close()
			return nil, fmt.Errorf("the server did not start: %w", err)
		}
	}
	return c, nil
}

// sending sends a message as an update of the seat's workflow; its result is in the
// workflow's history when the update is complete.
func sending(c client.Client) func(ctx context.Context, seat, id string) error {
	return func(ctx context.Context, seat, id string) error {
		update, err := c.UpdateWorkflow(ctx, client.UpdateWorkflowOptions{
			WorkflowID: seat, UpdateID: id, UpdateName: message, Args: []any{`{"text":"hello"}`}, WaitForStage: client.WorkflowUpdateStageCompleted,
		})
		if err != nil {
			return err
		}
		var result string
		return update.Get(ctx, &result)
	}
}
