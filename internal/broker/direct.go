package broker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
)

// LastPerSubject implements Stream. One request answers for up to 1,024
// subjects; where there are more, they are listed and asked for in portions.
func (s *jsStream) LastPerSubject(ctx context.Context, filter string) ([]events.Message, error) {
	if err := checkFilter(s.settings, filter); err != nil {
		return nil, err
	}
	msgs, err := s.multiLast(ctx, []string{filter})
	if !errors.Is(err, ErrTooMuch) {
		return msgs, err
	}
	counts, err := s.Subjects(ctx, filter)
	if err != nil {
		return nil, err
	}
	portion := make([]string, 0, MaxNewest)
	flush := func() error {
		got, err := s.multiLast(ctx, portion)
		msgs, portion = append(msgs, got...), portion[:0]
		return err
	}
	for subject := range counts {
		if portion = append(portion, subject); len(portion) == MaxNewest {
			if err := flush(); err != nil {
				return nil, err
			}
		}
	}
	if len(portion) > 0 {
		if err := flush(); err != nil {
			return nil, err
		}
	}
	return bySeq(msgs), nil
}

// textNoResults tells "there is none" from a message that could not be loaded, which has the
// same status.
const textNoResults = "No Results"

// multiLast is one direct get for the newest message of each subject, repeated
// while the broker cuts its answers short at its size limit.
func (s *jsStream) multiLast(ctx context.Context, filters []string) ([]events.Message, error) {
	var msgs []events.Message
	var upTo, from uint64
	for {
		got, eob, err := s.multiLastOnce(ctx, map[string]any{"multi_last": filters, "up_to_seq": upTo, "seq": from, "max_bytes": pullBytes})
		if err != nil {
			return nil, err
		}
		msgs = append(msgs, got...)
		if eob.pending == 0 || len(got) == 0 {
			return bySeq(msgs), nil
		}
		upTo, from = eob.upTo, bySeq(got)[len(got)-1].Seq+1
	}
}

// Newest implements Stream.
func (s *jsStream) Newest(ctx context.Context, subjects ...string) ([]events.Message, uint64, error) {
	if err := checkNewest(s.settings, subjects); err != nil {
		return nil, 0, err
	}
	msgs, eob, err := s.multiLastOnce(ctx, map[string]any{"multi_last": subjects, "max_bytes": pullBytes})
	if err == nil && eob.pending > 0 {
		err = ErrTooMuch
	}
	if err != nil {
		return nil, 0, err
	}
	return msgs, eob.upTo, nil
}

type endOfBatch struct{ pending, upTo uint64 }

// directFor bounds one answer to a direct get. A busy broker may need long for its 4 MB, so what counts
// as silence is that no message comes for the usual time.
const directFor = time.Minute

// multiLastOnce reads one answer to a direct get. Each message names the one before it, and the
// end names the last: an answer of which a part was lost is none.
func (s *jsStream) multiLastOnce(ctx context.Context, request map[string]any) (msgs []events.Message, eob endOfBatch, err error) {
	body, err := json.Marshal(request)
	if err != nil {
		return nil, eob, fmt.Errorf("ask the broker: %w", err)
	}
	ctx, cancel := s.js.conn.bound(ctx, directFor)
	defer cancel()
	silent := time.AfterFunc(s.js.timeout, cancel)
	defer silent.Stop()
	answers, inbox, err := s.js.conn.expect()
	if err != nil {
		return nil, eob, err
	}
	defer answers.stop()
	m, err := s.firstAnswer(ctx, answers, inbox, body)
	var last uint64
	for chosen := m; ; m, err = answers.next(ctx) {
		if err != nil {
			return nil, eob, askError(err)
		}
		if m.Subject != chosen.Subject {
			continue // another server's answer to the same question
		}
		silent.Reset(s.js.timeout)
		status := m.Header.Get("Status")
		if fromBroker(m, headerDirectSeq) != "" { // a stored message: its sender chose the other headers
			status = ""
		}
		if before := fromBroker(m, headerDirectLast); (status == "" || status == "204") && before != strconv.FormatUint(last, 10) {
			return nil, eob, fmt.Errorf("%w: a part of its answer was lost", events.ErrUnavailable)
		}
		switch status {
		case "":
			msg, err := directMessage(s.stream, m)
			if err != nil {
				return nil, eob, err
			}
			msgs, last = append(msgs, msg), msg.Seq
		case "204":
			eob.pending, _ = strconv.ParseUint(m.Header.Get("Nats-Num-Pending"), 10, 64)
			eob.upTo, _ = strconv.ParseUint(m.Header.Get("Nats-UpTo-Sequence"), 10, 64)
			return msgs, eob, nil
		case "404":
			if m.Header.Get("Description") == textNoResults {
				return msgs, eob, nil
			}
			return nil, eob, fmt.Errorf("%w: it could not load a message", events.ErrUnavailable)
		case "413":
			return nil, eob, ErrTooMuch
		default:
			return nil, eob, fmt.Errorf("%w: %s %s", events.ErrUnavailable, m.Header.Get("Status"), m.Header.Get("Description"))
		}
	}
}

// firstAnswer sends a direct get until an answer begins, each time with another subject to answer to. See hedge.
func (s *jsStream) firstAnswer(ctx context.Context, answers *listener, inbox string, body []byte) (*nats.Msg, error) {
	sent := map[string]time.Time{}
	for n := 0; ; n++ {
		reply := inbox + "." + strconv.Itoa(n+1)
		sent[reply] = time.Now()
		if err := s.js.conn.nc.PublishRequest(api+"DIRECT.GET."+s.name, reply, body); err != nil {
			return nil, err
		}

		delay := askAnother
		if s.js.clustered && len(body) <= maxHedgedSize {
			delay = s.js.conn.hedge.delay(n)
		}

		patience, cancel := context.WithTimeout(ctx, delay)
		m, err := answers.next(patience)
		tryAgain := err != nil && patience.Err() != nil && ctx.Err() == nil
		cancel()

		if err == nil {
			s.js.conn.hedge.observe(time.Since(sent[m.Subject]))
		} else if tryAgain && n >= maxHedged { // that is more than one lost server
			s.js.conn.hedge.observe(askAnother)
		}
		if !tryAgain {
			return m, err
		}
	}
}

// fromBroker returns the broker's value of a header. That is the last one: a sender may have set the same header.
func fromBroker(m *nats.Msg, header string) string {
	all := m.Header.Values(header)
	if len(all) == 0 {
		return ""
	}
	return all[len(all)-1]
}

// directMessage reads a message of a direct get, or a republished one. Its headers have all but the data.
func directMessage(st events.Stream, m *nats.Msg) (events.Message, error) {
	seq, err1 := strconv.ParseUint(fromBroker(m, headerDirectSeq), 10, 64)
	at, err2 := time.Parse(time.RFC3339Nano, fromBroker(m, headerDirectTime))
	if err := errors.Join(err1, err2); err != nil {
		return events.Message{}, fmt.Errorf("%w: an answer without position or time: %w", events.ErrUnavailable, err)
	}
	// Events keep parts of their subject, and a header's value pins the text of all headers.
	subject := strings.Clone(fromBroker(m, headerDirectSubj))
	return events.Message{Stream: st, Seq: seq, Subject: subject, At: at.UTC(), Header: ownHeader(m.Header), Data: m.Data}, nil
}
