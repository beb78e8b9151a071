package broker

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// messagesAtOnce bounds how many messages a reader asks for at a time. At their largest they take
// 32 MB. See pullBytes.
const messagesAtOnce = 32

// GetEach implements Stream. A message never changes, so any replica may answer. It asks the
// leader for those that do not come in time.
func (s *jsStream) GetEach(ctx context.Context, seqs ...uint64) ([]events.Message, error) {
	found := make([]events.Message, 0, len(seqs))
	for portion := range slices.Chunk(seqs, messagesAtOnce) {
		for i, m := range s.directEach(ctx, portion) {
			var err error
			if m.Seq == 0 {
				m, err = s.sure().Get(ctx, portion[i])
			}
			switch {
			case err == nil:
				found = append(found, m)
			case !errors.Is(err, events.ErrNotFound):
				return nil, err
			}
		}
	}
	return found, nil
}

// directEach sends a direct get for each message before it reads the answers. It returns a zero
// message for each that does not come: requests may still go to a server that has just stopped.
func (s *jsStream) directEach(ctx context.Context, seqs []uint64) []events.Message {
	found := make([]events.Message, len(seqs))
	nc := s.js.conn.nc
	answers, inbox, err := s.js.conn.expect()
	if err != nil {
		return found
	}
	defer answers.stop()
	for i, seq := range seqs {
		body := []byte(`{"seq":` + strconv.FormatUint(seq, 10) + `}`)
		if nc.PublishRequest(api+"DIRECT.GET."+s.name, inbox+"."+strconv.Itoa(i), body) != nil {
			return found
		}
	}
	ctx, cancel := s.js.conn.bound(ctx, askAnother)
	defer cancel()

	delay := askAnother
	if s.js.clustered {
		delay = s.js.conn.hedge.delay(0)
	}

	silent := time.AfterFunc(delay, cancel)
	defer silent.Stop()
	for range seqs {
		m, err := answers.next(ctx)
		if err != nil {
			return found
		}
		silent.Reset(delay)
		i, err := strconv.Atoi(m.Subject[len(inbox)+1:])
		// A replica that does not have the message answers without a position.
		if msg, bad := directMessage(s.stream, m); err == nil && bad == nil && readWhole(m) {
			found[i] = msg
		}
	}
	return found
}
