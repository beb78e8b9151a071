package cli

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/config/statedir"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node/replay"
)

func (c *cli) replayCommand() *cobra.Command {
	var listen string
	cmd := &cobra.Command{
		Use:   "replay FILE",
		Short: "look around in an exported history, without a fleet",
		Long: `Serves the console and the API over an export, as the fleet was when it was exported. It needs no
node, and nothing can be changed. The command prints an address that signs a browser in, once
and within a minute, and runs until you interrupt it.

While it runs, other commands can ask it with --addr, and "tenure open" signs in again. It
answers every query, except for what an export does not contain: waiting mail, agents'
output, the bytes of files and attachments, and the broker's servers. An export that was
altered or is not whole is refused.`,
		Example: `  tenure event export --file history.jsonl
  tenure replay history.jsonl
  zcat history.jsonl.gz | tenure replay -`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 1 {
				return exitcode.Usagef("expected one export, got %d files; usage: %s", len(args), usage(cmd))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			l, err := listenLocally(cmd.Context(), listen)
			if err != nil {
				return err
			}
			return c.replaying(cmd, args[0], l, func(ctx context.Context, cl *client.Client, ended time.Time) error {
				left, err := statedir.LeaveToken(l.Addr().String(), cl.Token)
				if err != nil {
					return fmt.Errorf("the token for other commands cannot be stored: %w", err)
				}
				defer left.Close()
				address, err := cl.SignIn(ctx)
				if err != nil {
					return err
				}
				fmt.Fprintf(cmd.ErrOrStderr(), "%s until %s, read-only; Ctrl-C ends it\n", args[0], ended.UTC().Format(time.RFC3339))
				if err := c.writeAddress(ctx, cmd, address); err != nil {
					return err
				}
				<-ctx.Done()
				return nil
			})
		},
	}
	cmd.Flags().StringVar(&listen, "listen", "127.0.0.1:0", "loopback address to serve on; port 0 takes a free one")
	return cmd
}

// listenLocally listens where only this machine can ask.
func listenLocally(ctx context.Context, addr string) (net.Listener, error) {
	at, err := netip.ParseAddrPort(addr)
	if err != nil || !at.Addr().IsLoopback() {
		return nil, exitcode.Usagef("--listen: %q is not a loopback address with a port; write one such as 127.0.0.1:8421", addr)
	}
	return (&net.ListenConfig{}).Listen(ctx, "tcp", addr)
}

// replaying serves an export on l for as long as fn runs, which gets a client for it and the time
// at which the history ends.
func (c *cli) replaying(cmd *cobra.Command, name string, l net.Listener, fn func(context.Context, *client.Client, time.Time) error) (err error) {
	defer l.Close() // Serve does so as well, once it runs
	dir, err := os.MkdirTemp("", "tenure-replay-*")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	file, err := seekable(cmd, name, dir)
	if err != nil {
		return err
	}
	defer file.Close()
	report, done := progress(cmd.ErrOrStderr(), "replay", "reading "+name)
	r, err := replay.Open(cmd.Context(), file, &counted{Reader: interruptible(cmd, file), report: report}, filepath.Join(dir, "views"))
	done()
	if err != nil {
		return fmt.Errorf("%s cannot be replayed: %w", name, err)
	}
	defer func() { err = errors.Join(err, r.Close()) }()

	cl, err := client.New(l.Addr().String(), c.timeout)
	if err != nil {
		return err
	}
	defer cl.Close()
	cl.Token = rand.Text()
	ctx, stop := context.WithCancelCause(cmd.Context())
	served := make(chan error, 1)
	go func() {
		err := r.Serve(ctx, l, cl.Token, slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), &slog.HandlerOptions{Level: slog.LevelWarn})))
		stop(err)
		served <- err
	}()
	err = fn(ctx, cl, r.Ended())
	stop(nil)
	return errors.Join(err, <-served)
}

// seekable opens a file, or keeps what comes from stdin or another pipe in one.
func seekable(cmd *cobra.Command, name, dir string) (*os.File, error) {
	from := stdin(cmd)
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		if about, err := file.Stat(); err != nil || about.Mode()&os.ModeNamedPipe == 0 {
			return file, err
		}
		defer file.Close()
		from = interruptible(cmd, file)
	}
	file, err := os.Create(filepath.Join(dir, "history.jsonl"))
	if err != nil {
		return nil, err
	}
	_, err = io.Copy(file, from)
	if err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// nodeOrExport calls fn with a client of the node, or of a replay of file if one is named.
func (c *cli) nodeOrExport(cmd *cobra.Command, file string, fn func(context.Context, *client.Client) error) error {
	if file == "" {
		cl, err := c.client(cmd)
		if err != nil {
			return err
		}
		return fn(cmd.Context(), cl)
	}
	l, err := listenLocally(cmd.Context(), "127.0.0.1:0")
	if err != nil {
		return err
	}
	return c.replaying(cmd, file, l, func(ctx context.Context, cl *client.Client, _ time.Time) error { return fn(ctx, cl) })
}
