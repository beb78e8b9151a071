package node

import (
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/config/statedir"
	"github.com/seat-tenure/tenure/internal/fleet/certs"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/reload"
)

const (
	maxTokensFile = 64 << 10 // bytes
	othersRead    = 0o077    // permissions that are not the owner's
	ownTokenFile  = "token"  // in the data directory
)

// CheckFiles reads the tokens, keys and certificates that the configuration names, as a start
// would, and says which cannot be used.
func CheckFiles(cfg nodeconfig.Config) error {
	if err := logFiles(cfg.Stream); err != nil {
		return err
	}
	if _, err := endpointKey("embeddings", cfg.Embeddings.EndpointSection, nil); err != nil {
		return err
	}
	if _, err := tracingHeaders(cfg.Tracing, nil); err != nil {
		return err
	}
	if _, err := endpointKey("chat", cfg.Chat, nil); err != nil {
		return err
	}
	if _, err := hooksCertificate(cfg.Hooks.TLS, func(error) {}); err != nil {
		return err
	}
	if err := checkStores(cfg); err != nil {
		return err
	}

	if !slices.Contains(cfg.Node.Roles, "api") {
		return nil
	}
	if _, err := clientSecret(cfg.API.OIDC, nil); err != nil {
		return err
	}
	_, _, err := apiFiles(cfg.API, func(string, error) {})
	return err
}

// apiFiles reads the tokens and the certificate that the node file names, nil for what it
// does not name. They are read again when their files change; then told gets the setting
// and the error, nil for none.
func apiFiles(api nodeconfig.APISection, told func(setting string, err error)) (tokens *reload.Value[*graph.Tokens], pair *reload.Value[*tls.Certificate], err error) {
	if api.Tokens != "" {
		read := func() (*graph.Tokens, error) { return readTokens(api.Tokens) }
		if tokens, err = reload.New(read, func(err error) { told("api.tokens", err) }, api.Tokens); err != nil {
			return nil, nil, &exitcode.Error{Code: exitcode.BadConfig, Err: fmt.Errorf("api.tokens: %w", err)}
		}
	}
	if api.TLS.Cert != "" {
		if pair, err = reload.KeyPair(api.TLS.Cert, api.TLS.Key, func(err error) { told("api.tls", err) }); err != nil {
			return nil, nil, &exitcode.Error{Code: exitcode.BadConfig, Err: fmt.Errorf("api.tls: %w", err)}
		}
	}
	return tokens, pair, nil
}

// secure makes the API ask for tokens, those of the node file or else the node's own, and
// puts TLS on its listener if there is a certificate.
func (m *machine) secure() error {
	api := m.Config.API
	tokens, pair, err := apiFiles(api, m.readAgain)
	if err != nil {
		return err
	}
	oidcSecret, err := clientSecret(api.OIDC, m.readAgain)
	if err != nil {
		return err
	}
	if oidcSecret != nil {
		m.API.ClientSecret, m.renew = oidcSecret.Get, append(m.renew, oidcSecret.Again)
	}
	if tokens == nil {
		if err := m.ownToken(); err != nil {
			return err
		}
	} else {
		m.API.Tokens, m.renew = tokens.Get, append(m.renew, tokens.Again)
		if info, err := os.Stat(api.Tokens); err == nil && !secret.Private(info) {
			m.Log.Warn("api_tokens_readable", "file", api.Tokens, "mode", info.Mode().Perm().String(), "do", "chmod 600 it: anyone who reads it can do all that its tokens allow")
		}
	}
	if pair != nil {
		m.renew = append(m.renew, pair.Again)
		m.certificates.Add(certs.APICert, api.TLS.Cert, certs.ChainOf(pair.Get))
		m.API.TLS = true
		m.API.Listener = tls.NewListener(m.API.Listener, &tls.Config{
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return pair.Get(), nil },
			MinVersion:     tls.VersionTLS12,
		})
	}
	return nil
}

// readAgain logs how reading a file again went, after it changed or on SIGHUP.
func (m *machine) readAgain(setting string, err error) {
	if err != nil {
		m.Log.Error("api_files_kept", "setting", setting, "err", err, "do", "correct the file; until then the node uses what the file held before")
		return
	}
	m.Log.Info("api_files_renewed", "setting", setting)
}

// ownToken makes the API ask for the token that the node made at its first start, and
// leaves it where the commands of the node's user find it.
func (m *machine) ownToken() error {
	path := filepath.Join(m.Config.DataDir, ownTokenFile)
	token, err := mintedToken(path)
	if err != nil {
		return fmt.Errorf("the API's token: %w", err)
	}
	tokens, err := graph.ParseTokens(path, identity.LocalToken+":"+token+" admin")
	if err != nil {
		return fmt.Errorf("the API's token: %w; delete the file, and the node makes a new one", err)
	}
	m.API.Tokens = func() *graph.Tokens { return tokens }
	left, err := statedir.LeaveToken(m.API.Listener.Addr().String(), token)
	if err != nil {
		m.Log.Warn("api_token_not_left", "err", err, "file", path,
			"do", "name this file with --token-file or TENURE_TOKEN_FILE: commands cannot find the token by themselves")
		return nil
	}
	m.closers = append(m.closers, func() { _ = left.Close() })
	return nil
}

// mintedToken reads the token, or mints it. As in dataDirID, an empty file has none.
func mintedToken(path string) (string, error) {
	text, err := os.ReadFile(path)
	token := strings.TrimSpace(string(text))
	if token != "" || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return token, err
	}
	token = rand.Text()
	return token, WriteWhole(path, []byte(token+"\n"))
}

// readTokens reads a file of tokens. No error repeats a line.
func readTokens(path string) (*graph.Tokens, error) {
	text, err := readSecret(path)
	if err != nil {
		return nil, err
	}
	return graph.ParseTokens(path, text)
}

// readSecret reads a small file.
func readSecret(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, display.PathError(err))
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxTokensFile+1))
	switch {
	case err != nil:
		return "", fmt.Errorf("%s: %w", path, display.PathError(err))
	case len(text) > maxTokensFile:
		return "", fmt.Errorf("%s is over %d bytes", path, maxTokensFile)
	}
	return string(text), nil
}
