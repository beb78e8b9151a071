package mcpclient

import (
	"encoding/json"
	"errors"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

const (
	methodInitialize = "initialize"
	methodProbe      = "tools/list" // not ping, which hand-written servers often ignore

	// CodeMethodNotFound is the code of the RPCError for a method that the peer does not have.
	CodeMethodNotFound = -32601
)

var (
	// ErrExited means that the server's program has ended.
	ErrExited = errors.New("it ended")

	errTooLong      = errors.New("it has more than 8 MiB")
	errDisconnected = errors.New("it ended the connection")
)

// RPCError is an error that the server sent as its response.
type RPCError struct {
	Code    int64  `json:"code"`
	Message string `json:"message"`
}

func (e *RPCError) Error() string { return e.Message }

// UnmarshalJSON also accepts a bare text, and a code such as "ENOENT": dropping such a response would make the call
// time out. A text in data joins the message, which is often no more than "Invalid params".
func (e *RPCError) UnmarshalJSON(raw []byte) error {
	if json.Unmarshal(raw, &e.Message) == nil && e.Message != "" {
		return nil
	}
	var loose struct {
		Code, Data json.RawMessage
		Message    string
	}
	if err := json.Unmarshal(raw, &loose); err != nil {
		return err
	}
	e.Message = loose.Message
	e.Code, _ = strconv.ParseInt(strings.Trim(string(loose.Code), `"`), 10, 64) // else 0
	var detail string
	if json.Unmarshal(loose.Data, &detail) == nil && !strings.Contains(e.Message, detail) {
		e.Message = strings.TrimPrefix(e.Message+": "+detail, ": ")
	}
	return nil
}

// RefusedError means that a request was not executed: it was never sent, or the server turned it away.
type RefusedError struct {
	Err    error
	Status int  // of the HTTP response; 0 if there was none
	Retry  bool // the session or the access token has expired, so the request may succeed with a new one
}

func (e *RefusedError) Error() string { return e.Err.Error() }

func (e *RefusedError) Unwrap() error { return e.Err }

// message is a JSON-RPC request, notification or response.
type message struct {
	Version string          `json:"jsonrpc"`
	ID      json.RawMessage `json:"id,omitempty"`
	Method  string          `json:"method,omitempty"`
	Params  any             `json:"params,omitempty"`
	Result  json.RawMessage `json:"result,omitempty"`
	Error   *RPCError       `json:"error,omitempty"`
}

// encode returns the message as one line, with its newline.
func (m message) encode() ([]byte, error) {
	m.Version = "2.0"
	line, err := plainjson.Line(m)
	if err != nil {
		return nil, &RefusedError{Err: err}
	}
	return line, nil
}

func decode(data []byte) (m message, ok bool) {
	err := json.Unmarshal(data, &m)
	return m, err == nil && m.Version == "2.0"
}

// respondsTo returns the id of the request that m answers, or "". Some servers echo 7 as 7.0 or "7".
func (m message) respondsTo() string {
	id, err := strconv.ParseFloat(strings.Trim(string(m.ID), `"`), 64)
	if err != nil || m.Method != "" {
		return ""
	}
	return strconv.FormatFloat(id, 'f', -1, 64)
}
