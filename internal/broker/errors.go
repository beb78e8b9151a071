package broker

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// RefusedError is a refusal that no repetition changes: a wrong setting, a
// missing permission, a message too large. Nothing was stored.
type RefusedError struct {
	Code int    // JetStream's error code, 0 when refused before sending
	Why  string // what is wrong
}

func (e *RefusedError) Error() string {
	if e.Code == 0 {
		return e.Why
	}
	return fmt.Sprintf("refused by the broker: %s (code %d)", e.Why, e.Code)
}

// IdentityReason says how a stream was found not to be the one a position
// belongs to.
type IdentityReason string

// The ways in which a stream's identity can fail to hold
// (docs/design/event-log.md).
const (
	Recreated     IdentityReason = "the stream was created anew"
	MarkerGone    IdentityReason = "the marker that the position rests on is not there"
	MarkerForeign IdentityReason = "there is a marker below the position that was not there when it was read"
	MarkerAged    IdentityReason = "the marker that the position rests on has aged out of the stream"
	Shorter       IdentityReason = "the stream ends before the position"
)

// IdentityError stops a reader: the stream is not the one its position belongs
// to. Nothing may be skipped and nothing purged on the strength of that
// position. With MarkerAged the stream may be the same, but that can no longer
// be shown.
type IdentityError struct {
	Stream events.Stream
	Reason IdentityReason
	Want   events.StreamIdentity // what the position rests on
	Have   events.StreamIdentity // what is there
}

func (e *IdentityError) Error() string {
	return fmt.Sprintf("stream %s is not the one that was read before: %s (read: %v, now: %v); restore the stream, or rebuild what was read from it",
		e.Stream, e.Reason, e.Want, e.Have)
}

// Is makes it found as events.ErrSwapped.
func (e *IdentityError) Is(target error) bool { return target == events.ErrSwapped }

// fieldReplicas is the setting that the node file has, too.
const fieldReplicas = "num_replicas"

// MismatchError: a stream exists with other settings. It is neither used nor
// changed.
type MismatchError struct {
	Stream string // the broker's name
	Field  string
	Have   string
	Want   string
}

func (e *MismatchError) Error() string {
	fix := "change it with the broker's own tools, or use another stream prefix"
	if e.Field == "format" && e.Have == "" {
		fix = "another program created it, or a NATS server that was too old; delete it if it is empty, or use another stream prefix"
	}
	if e.Field == fieldReplicas {
		fix = "write stream.replicas: " + e.Have + ", or " + fix
	}
	return fmt.Sprintf("stream %s exists with other settings: %s is %s, needed is %s; %s", e.Stream, e.Field, e.Have, e.Want, fix)
}

// Error codes of nats-server (errors.json) that mean something to a writer.
const (
	codeWrongLastSequence     = 10071 // a real conflict; the sequence is in the text alone
	codeWrongLastSequenceBusy = 10164 // another write under the same check is in flight
	codeStoreFailed           = 10077 // any failure of the store, a full subject among them
	codeBatchIncomplete       = 10176
	codeBatchTooManyInflight  = 10210
	codeBatchDuplicateID      = 10201
	codeDuplicateInProcess    = 10158
	codeNoMessage             = 10037
	codeNotAvailable          = 10008
	codeNotLeader             = 10009
	codeNoPeers               = 10005
	codeInsufficient          = 10023
	codeQueueFull             = 10167 // the stream's own queue, see maxQueued
	codeStreamNotFound        = 10059
	codeSequenceNotFound      = 10043
	codeDeleteFailed          = 10057
	codeTooLarge              = 10054
	codeStreamNameInUse       = 10058
	codeAccountFull           = 10002
	codeNoCluster             = 10074
)

// What the server says in the text of a code that has several meanings. The
// code alone cannot tell a recorded completion from a broken disk, so here,
// and nowhere else, text decides; a contract test pins it.
const (
	textSubjectFull    = "maximum messages per subject exceeded"
	prefixWrongLastSeq = "wrong last sequence: "
)

var errAccountFull = fmt.Errorf("%w: the log has no room: the NATS account is full; raise its max_file and reload the server, and the nodes go on by themselves (code %d)",
	events.ErrBusy, codeAccountFull)

var errLogFull = fmt.Errorf("%w: the log has no room: %s (code %d)", events.ErrBusy, StoreStoppedDo, codeInsufficient)

// apiError is the error part of every JetStream answer.
type apiError struct {
	Code        int    `json:"code"`
	ErrCode     int    `json:"err_code"`
	Description string `json:"description"`
}

// writeError turns the broker's answer to a write into one of the classes of
// package events. check is the write's own, nil for a batch.
func writeError(e *apiError, check *events.Check) error {
	switch e.ErrCode {
	case codeWrongLastSequence:
		actual, err := strconv.ParseUint(strings.TrimPrefix(e.Description, prefixWrongLastSeq), 10, 64)
		if err != nil {
			return fmt.Errorf("%w: the broker's answer %q names no sequence", events.ErrUnknown, e.Description)
		}
		conflict := &events.ConflictError{Actual: actual}
		if check != nil {
			conflict.Subject = check.Subject
		}
		return conflict
	case codeWrongLastSequenceBusy, codeBatchIncomplete, codeBatchTooManyInflight:
		return fmt.Errorf("%w: %s (code %d)", events.ErrBusy, e.Description, e.ErrCode)
	case codeStoreFailed:
		if e.Description == textSubjectFull {
			return events.ErrExists
		}
		return fmt.Errorf("%w: %s (code %d)", events.ErrUnknown, e.Description, e.ErrCode)
	case codeBatchDuplicateID, codeDuplicateInProcess:
		return fmt.Errorf("%w: %s (code %d)", events.ErrUnknown, e.Description, e.ErrCode)
	case codeNotAvailable, codeNotLeader, codeQueueFull:
		return fmt.Errorf("%w: %s (code %d)", events.ErrBusy, e.Description, e.ErrCode)
	case codeAccountFull:
		return errAccountFull
	case codeInsufficient:
		return errLogFull
	}
	return &RefusedError{Code: e.ErrCode, Why: e.Description}
}

// readError is the same for a read or an administrative request.
func readError(e *apiError) error {
	switch e.ErrCode {
	case codeNoMessage, codeSequenceNotFound:
		return events.ErrNotFound
	case codeNotAvailable, codeNotLeader:
		return leaderlessError{fmt.Errorf("%w: %s (code %d)", events.ErrUnavailable, e.Description, e.ErrCode)}
	case codeInsufficient, codeNoPeers, codeStreamNotFound:
		// A server that has just started, or is cut off, does not know of streams
		// that exist: no answer, rather than "there is none".
		return fmt.Errorf("%w: %s (code %d)", events.ErrUnavailable, e.Description, e.ErrCode)
	}
	return &RefusedError{Code: e.ErrCode, Why: e.Description}
}

// SendError classifies an error of the client. Everything that leaves open
// whether the broker got the message is ErrUnknown.
func SendError(err error) error {
	switch {
	case errors.Is(err, nats.ErrNoResponders),
		errors.Is(err, nats.ErrReconnectBufExceeded), // there is no such buffer: see Connect
		errors.Is(err, nats.ErrConnectionClosed),
		errors.Is(err, nats.ErrConnectionDraining),
		errors.Is(err, nats.ErrInvalidConnection):
		return fmt.Errorf("%w: %w", events.ErrUnavailable, err)
	case errors.Is(err, nats.ErrMaxPayload):
		return fmt.Errorf("%w: %w", &RefusedError{Why: err.Error()},
			errcode.New(errcode.TooLarge, "the message is larger than the NATS server's max_payload; send less, or raise that to 1MB"))
	case errors.Is(err, nats.ErrBadSubject), errors.Is(err, nats.ErrHeadersNotSupported):
		return &RefusedError{Why: err.Error()}
	}
	return fmt.Errorf("%w: %w", events.ErrUnknown, err)
}

// askError is SendError for a request that changes nothing: it can be
// repeated, so there is nothing to be unsure of.
func askError(err error) error {
	if err := SendError(err); !errors.Is(err, events.ErrUnknown) {
		return err
	}
	return fmt.Errorf("%w: %w", events.ErrUnavailable, err)
}

func isUnknown(err error) bool { return errors.Is(err, events.ErrUnknown) }

// StoreStoppedDo is the remedy for a server that has no room. Both the server and its clients give it.
const StoreStoppedDo = "make room on the disks of the nodes that carry the log, then restart those nodes"
