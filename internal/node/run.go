package node

import (
	"context"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/node/metrics"
)

// Start is what a node is started with.
type Start struct {
	Config  nodeconfig.Config
	Company *roster.Document // nil: the company that the log has
	Version string           // of this program, for logs and metrics
	Stderr  io.Writer        // gets the log, if the configuration says so
	Warned  bool             // the user has seen the company's warnings, so the node does not log them

	// Stay, unless nil, is called once the seats are given back. The node serves the log and
	// its API until Stay returns.
	Stay func()
	// Up, unless nil, is called once the node serves, with the URL of its API and its company.
	Up func(url string, c company.Company)
	// HooksUp, unless nil, is called before Up with the host:port of the hooks listener, if there is one.
	HooksUp func(addr string)
}

// Run runs one node until ctx ends, and then stops it in order. The second signal to this process
// hurries that, and the third ends the process.
func Run(ctx context.Context, s Start) error {
	cfg := s.Config
	log, logFile, closeLog, err := openLogger(ctx, cfg.Logging, s.Stderr)
	if err != nil {
		return &exitcode.Error{Code: exitcode.BadConfig, Err: err}
	}
	defer closeLog()
	hangups := make(chan os.Signal, 1) // one that comes while the node starts does not end it
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	defer subprocess.PrivateFiles()() // the stores make files of their own
	if cfg.Stream.Type == nodeconfig.StreamEmbedded {
		addSyncThreads()
	}
	defer widenHeap(ctx)()

	m, n, err := boot(ctx, s, log)
	if err != nil && ctx.Err() != nil { // the stop caused the error
		log.Info("node_stopped", "node", cfg.Node.ID, "while", "starting")
		return nil
	}
	if err != nil {
		return err
	}
	log.Info("node_started", "node", cfg.Node.ID, "owner", string(n.self), "api", n.API.URL(), "data_dir", cfg.DataDir, "version", s.Version)
	n.warnOfRisks(s.Warned)
	if logFile != nil {
		m.renew = append(m.renew, func() { reopenLogFile(logFile, log) })
	}
	n.stay = s.Stay
	if s.HooksUp != nil && n.Hooks != nil {
		s.HooksUp(n.Hooks.Addr().String())
	}
	if s.Up != nil {
		c, _ := n.roster.Current()
		s.Up(n.API.URL(), c)
	}
	defer hurryOnSignals(ctx, n, log)()
	defer renewOnHangup(m, hangups)()
	m.recordRun(n.self, false)
	err = n.Run(ctx)
	m.recordRun(n.self, err == nil)
	m.close()
	if err != nil {
		log.Info("node_stopped", "node", cfg.Node.ID, "err", err)
		return err
	}
	log.Info("node_stopped", "node", cfg.Node.ID)
	return nil
}

// boot opens and assembles a node. It leaves nothing behind when it fails.
func boot(ctx context.Context, s Start, log *slog.Logger) (*machine, *Node, error) {
	m, err := open(ctx, s.Config, s.Company, log)
	if err != nil {
		return nil, nil, err
	}
	if m.API != nil { // it serves them
		m.Metrics = metrics.New(s.Version)
	}
	n, err := Assemble(ctx, m.Given)
	if err != nil {
		m.close()
		return nil, nil, err
	}
	m.up()
	return m, n, nil
}

// hurryOnSignals handles the signals after the first, which ended ctx: at the second the node
// gives everything back at once, and the third ends the process. The returned function stops that.
func hurryOnSignals(ctx context.Context, n *Node, log *slog.Logger) (stop func()) {
	signals, done := make(chan os.Signal, 3), make(chan struct{})
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	var watching sync.WaitGroup
	watching.Go(func() {
		var asked StopRequests
		for {
			select {
			case <-done:
				return
			case <-signals:
			}
			switch asked.Signal(time.Now()) {
			case 0:
			case 1:
				log.Info("node_stopping", "do", "nothing: each seat is handed over when its turn has ended; signal again to give them back at once")
			case 2:
				log.Warn("node_stopping_at_once", "do", "signal again to end without giving back; the seats lapse then")
				n.inboxes.Hurry() // those that wait for a turn already
				n.host.Hurry(ctx)
			default:
				log.Error("node_stopped_by_force")
				os.Exit(exitcode.Forced)
			}
		}
	})
	return func() {
		signal.Stop(signals)
		close(done)
		watching.Wait()
	}
}

// renewOnHangup reads tokens and certificates again at each signal, and opens the log's file again. The returned function stops
// that.
func renewOnHangup(m *machine, hangups <-chan os.Signal) (stop func()) {
	done := make(chan struct{})
	var watching sync.WaitGroup
	watching.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-hangups:
			}
			for _, again := range m.renew {
				again()
			}
		}
	})
	return func() {
		close(done)
		watching.Wait()
	}
}
