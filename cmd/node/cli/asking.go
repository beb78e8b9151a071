package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"reflect"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/config/statedir"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const (
	addrVariable   = "TENURE_ADDR"
	tokenVariable  = "TENURE_TOKEN_FILE"
	defaultTimeout = 30 * time.Second
	maxTokenFile   = 4 << 10 // bytes
)

func (c *cli) addGlobalFlags(flags *pflag.FlagSet) {
	c.format = formatText
	flags.StringVar(&c.addr, "addr", "", "node to ask (default $"+addrVariable+", else "+client.DefaultAddr+")")
	flags.StringVar(&c.tokenFile, "token-file", "", "file that holds the token for the node's API (default $"+tokenVariable+", else the token of the node that you run there)")
	flags.VarP(&c.format, "output", "o", "text, json (one document) or jsonl (one object per line)")
	flags.DurationVar(&c.timeout, "timeout", defaultTimeout, "how long to wait for an answer, or for the next part of a long one")
}

// client returns the client that the global flags ask for. The first call makes it, and run closes it.
// A command checks its own flags first, so that wrong usage is reported before a bad token file.
func (c *cli) client(cmd *cobra.Command) (*client.Client, error) {
	if c.node != nil {
		return c.node, nil
	}
	if c.timeout <= 0 {
		return nil, exitcode.Usagef("--timeout: %s is not a time to wait; write one such as 30s", c.timeout)
	}
	from, addr := "--addr", c.addr
	if addr == "" {
		from, addr = addrVariable, os.Getenv(addrVariable)
	}
	if addr == "" {
		addr = client.DefaultAddr
	}
	cl, err := client.New(addr, c.timeout)
	if err != nil {
		return nil, exitcode.Usagef("%s: %w", from, err)
	}
	if err := c.giveToken(cl); err != nil {
		return nil, err
	}
	cl.Version = buildVersion()
	cl.Warn = func(text string) { warn(cmd, text) }
	c.node = cl
	return cl, nil
}

// warn tells the user about a problem that does not end the command.
func warn(cmd *cobra.Command, text string) { fmt.Fprintf(cmd.ErrOrStderr(), "tenure: %s\n", text) }

// connected makes the RunE of a command that begins with the client.
func (c *cli) connected(run func(cmd *cobra.Command, cl *client.Client, args []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		cl, err := c.client(cmd)
		if err != nil {
			return err
		}
		return run(cmd, cl, args)
	}
}

// askNode asks the node that the global flags name.
func askNode[T any](c *cli, cmd *cobra.Command, query string, variables map[string]any) (got T, _ error) {
	cl, err := c.client(cmd)
	if err != nil {
		return got, err
	}
	return ask[T](cmd.Context(), cl, query, variables)
}

// inspect is told each query, and the type that its answer is decoded into. A test checks both against the schema.
var inspect = func(query string, into reflect.Type) {}

// ask is client.Ask for the queries of this package.
func ask[T any](ctx context.Context, cl *client.Client, query string, variables map[string]any) (T, error) {
	inspect(query, reflect.TypeFor[T]())
	return client.Ask[T](ctx, cl, query, variables)
}

// askPart is client.AskPart for the queries of this package.
func askPart[T any](ctx context.Context, cl *client.Client, query string, variables map[string]any) (_ T, unseen, err error) {
	inspect(query, reflect.TypeFor[T]())
	return client.AskPart[T](ctx, cl, query, variables)
}

// giveToken gives the client the token in the file that was named, else the one that this
// user's own node left for its commands.
func (c *cli) giveToken(cl *client.Client) (err error) {
	path := c.tokenFile
	if cl.From = "--token-file"; path == "" {
		cl.From, path = tokenVariable, os.Getenv(tokenVariable)
	}
	if path == "" {
		cl.OwnToken(statedir.Token)
		return nil
	}
	if cl.Token, err = readToken(path); err != nil {
		return fmt.Errorf("%s: %w", cl.From, err)
	}
	return nil
}

func readToken(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxTokenFile+1))
	if err != nil {
		return "", err
	}
	token := strings.TrimSpace(strings.TrimPrefix(string(text), "\ufeff"))
	switch {
	case token == "":
		return "", fmt.Errorf("%s is empty", path)
	case len(text) > maxTokenFile:
		return "", fmt.Errorf("%s is longer than the %d bytes that a token may have", path, maxTokenFile)
	case strings.ContainsRune(token, 0):
		return "", fmt.Errorf("%s has zero bytes, as UTF-16 does; save it as UTF-8", path)
	case strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }):
		return "", fmt.Errorf("%s has more than one token: leave only one", path)
	}
	return token, nil
}
