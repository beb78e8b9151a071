package mcpclient

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// Revision 2026-07-28 has neither a handshake nor sessions: each request says who sends it, and in which revision.
const (
	sessionlessVersion = "2026-07-28"
	methodDiscover     = "server/discover"

	codeInvalidParams      = -32602
	codeUnsupportedVersion = -32022
)

// Sessionless reports whether the server speaks the revision without sessions. It then announces no change of its
// tools, because the client does not subscribe to them.
func (i Info) Sessionless() bool { return i.ProtocolVersion == sessionlessVersion }

// handshakeRefused reports whether the server objects to the handshake itself, and not to who asks, or when.
func handshakeRefused(err error) bool {
	if refused, ok := errors.AsType[*RefusedError](err); ok {
		return refused.Status == http.StatusBadRequest || refused.Status == http.StatusNotFound
	}
	return errors.As(err, new(*RPCError))
}

// discover switches to the revision without sessions, after the handshake has failed with refusal. It returns refusal
// if the server knows nothing of that revision either.
func (s *Session) discover(ctx context.Context, refusal error) error {
	s.sessionless.Store(true)
	ctx, cancel := context.WithTimeout(ctx, discoverTimeout)
	defer cancel()
	result, err := s.Call(ctx, methodDiscover, struct{}{})
	var found struct {
		Info
		SupportedVersions []string
	}
	switch answer, _ := errors.AsType[*RPCError](err); {
	case answer != nil && answer.Code == codeUnsupportedVersion:
		return fmt.Errorf("it speaks neither MCP revision %s nor %s: %w", protocolVersion, sessionlessVersion, err)
	case err != nil || json.Unmarshal(result, &found) != nil || len(found.SupportedVersions) == 0:
		return refusal
	case !slices.Contains(found.SupportedVersions, sessionlessVersion):
		return fmt.Errorf("%w; it does not speak MCP revision %s either, but %.200q", refusal, sessionlessVersion, strings.Join(found.SupportedVersions, ", "))
	}
	s.Info, s.Info.ProtocolVersion = found.Info, sessionlessVersion
	return nil
}

// withMeta returns a request's parameters with what the handshake would have told the server.
func withMeta(params any) (map[string]json.RawMessage, error) {
	var fields map[string]json.RawMessage
	raw, err := json.Marshal(params)
	if err == nil {
		err = json.Unmarshal(raw, &fields)
	}
	meta := map[string]any{
		"io.modelcontextprotocol/protocolVersion":    sessionlessVersion,
		"io.modelcontextprotocol/clientCapabilities": struct{}{},
		"io.modelcontextprotocol/clientInfo":         clientInfo,
	}
	if own := fields["_meta"]; err == nil && own != nil {
		err = json.Unmarshal(own, &meta) // adds to it
	}
	if err != nil {
		return nil, err
	}
	if fields == nil {
		fields = map[string]json.RawMessage{}
	}
	fields["_meta"], err = json.Marshal(meta)
	return fields, err
}

// complete returns a result, unless it only asks for input: that must not pass for a call that was done.
func complete(result json.RawMessage) (json.RawMessage, error) {
	var r struct{ ResultType string }
	if json.Unmarshal(result, &r) == nil && r.ResultType != "" && r.ResultType != "complete" {
		return nil, &RPCError{Message: fmt.Sprintf("the server has not completed the request (%.40q): requests for more input are not supported", r.ResultType)}
	}
	return result, nil
}

type schemaKey struct{}

// WithSchema returns a context for calls of a tool with this input schema, decoded from JSON. A schema may have
// arguments repeated in HTTP headers.
func WithSchema(ctx context.Context, schema any) context.Context {
	return context.WithValue(ctx, schemaKey{}, schema)
}

// mirror repeats parts of a request in its headers, by which proxies route it.
func mirror(ctx context.Context, h http.Header, m message) {
	h.Set("Mcp-Method", m.Method)
	params, _ := m.Params.(map[string]json.RawMessage)
	for _, key := range []string{"name", "uri"} {
		if value, ok := headerValue(params[key]); ok {
			h.Set("Mcp-Name", value)
		}
	}
	mirrorArguments(h, ctx.Value(schemaKey{}), params["arguments"])
}

// mirrorArguments sets a header for each value whose schema has x-mcp-header.
func mirrorArguments(h http.Header, schema any, value json.RawMessage) {
	keywords, _ := schema.(map[string]any)
	if name, _ := keywords["x-mcp-header"].(string); name != "" {
		if text, ok := headerValue(value); ok {
			h.Set("Mcp-Param-"+name, text)
		}
	}
	properties, _ := keywords["properties"].(map[string]any)
	var fields map[string]json.RawMessage
	if len(properties) == 0 || json.Unmarshal(value, &fields) != nil {
		return
	}
	for name, field := range fields {
		mirrorArguments(h, properties[name], field)
	}
}

// headerValue encodes a string, a boolean or an integer. Other values have no header.
func headerValue(raw json.RawMessage) (text string, ok bool) {
	const prefix, suffix = "=?base64?", "?="
	var value any
	if json.Unmarshal(raw, &value) != nil {
		return "", false
	}
	switch v := value.(type) {
	case bool:
		return strconv.FormatBool(v), true
	case float64:
		return strconv.FormatInt(int64(v), 10), v == math.Trunc(v) && math.Abs(v) < 1<<53
	case string:
		unprintable := strings.ContainsFunc(v, func(r rune) bool { return r < ' ' || r > '~' })
		if unprintable || v != strings.TrimSpace(v) || strings.HasPrefix(v, prefix) && strings.HasSuffix(v, suffix) {
			v = prefix + base64.StdEncoding.EncodeToString([]byte(v)) + suffix
		}
		return v, true
	}
	return "", false
}

// answeredWith returns the JSON-RPC error in the body of a refusal, if it is the server's answer to m. This revision
// gives some of those a status of their own.
func answeredWith(m message, body []byte) *RPCError {
	answer, ok := decode(body)
	if !ok || answer.Error == nil || answer.respondsTo() != string(m.ID) {
		return nil
	}
	if code := answer.Error.Code; code == CodeMethodNotFound || code == codeInvalidParams || m.Method == methodDiscover {
		return answer.Error
	}
	return nil
}
