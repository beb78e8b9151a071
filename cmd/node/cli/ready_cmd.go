package cli

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// maxReadiness is how many bytes of an answer of /ready are read.
const maxReadiness = 64 << 10

// readyCommand is `tenure ready`: the health check of the image.
func (c *cli) readyCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:        "ready",
		SuggestFor: []string{"health", "healthcheck"},
		Short:      "check that the node on this machine is ready",
		Long: `Finds the node's API in the node file and the environment, as "tenure run" does, and asks
its /ready. It needs no token. The exit code is 0 if the node is ready. Otherwise it is 1,
and the reasons are printed. The container image uses this command as its health check.`,
		Example: "  tenure ready\n  tenure ready --config /etc/tenure/node.yaml",
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("addr") {
				return exitcode.Usagef("--addr: this command asks the node of the node file; for another node, request its /ready over HTTP")
			}
			cfg, _, err := configFromFlags(cmd.Flags())
			if err != nil {
				return err
			}
			url, err := readyURL(cfg)
			if err != nil {
				return &exitcode.Error{Code: exitcode.BadConfig, Err: err}
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), c.timeout)
			defer cancel()
			if err := askReady(ctx, url); err != nil {
				return err
			}
			out := c.output(cmd)
			if out.format != formatText {
				return out.json(map[string]bool{"ready": true})
			}
			_, err = fmt.Fprintln(out.w, "ready")
			return err
		},
	}
	nodeconfig.AddFlags(cmd.Flags())
	return cmd
}

// readyURL returns where a node with this configuration answers on its own machine.
func readyURL(cfg nodeconfig.Config) (string, error) {
	if !slices.Contains(cfg.Node.Roles, "api") {
		return "", errors.New("node.roles: a node without the role api cannot be asked; add that role, or turn the health check off")
	}
	host, port, err := net.SplitHostPort(cfg.API.Listen)
	if err != nil {
		return "", fmt.Errorf("api.listen: %w", err)
	}
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1" // Go listens for both IP versions on 0.0.0.0 and on ::
	}
	scheme := "http"
	if cfg.API.TLS.Cert != "" {
		scheme = "https"
	}
	return scheme + "://" + net.JoinHostPort(host, port) + "/ready", nil
}

// askReady returns nil if the node says that it is ready.
func askReady(ctx context.Context, url string) error {
	// The certificate names the node as other machines reach it, and the request has no secret. No proxy is used.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return fmt.Errorf("no node answers at %s: %w", url, err)
	}
	defer resp.Body.Close()
	var answer struct {
		Ready   bool     `json:"ready"`
		Reasons []string `json:"reasons"`
	}
	err = json.NewDecoder(io.LimitReader(resp.Body, maxReadiness)).Decode(&answer)
	switch {
	case err == nil && answer.Ready:
		return nil
	case len(answer.Reasons) > 0:
		return fmt.Errorf("the node is not ready: %s", strings.Join(answer.Reasons, "; "))
	}
	return fmt.Errorf("%s answered %s, and did not say that a node is ready", url, resp.Status)
}
