package steps

import (
	"context"
	"errors"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// Exchanges returns the stored turns of a conversation within a scope, in no order. A replica that lags may answer, so
// the leader is asked for those of the recent work keys that it lacks.
func (r Reader) Exchanges(ctx context.Context, handle, scope, conversation string, recent []string) (map[string]events.ExchangeKept, error) {
	thread, all := historyToken(scope, conversation), map[string]events.ExchangeKept{}
	take := func(m events.Message) {
		recorded, err := events.Decode(r.Subjects, m)
		if e, is := recorded.Event.(events.ExchangeKept); err == nil && is && !r.expired(m) {
			all[e.WorkKey] = e
		}
	}
	msgs, err := r.Stream.LastPerSubject(ctx, r.Subjects.Exchanges(handle, thread, ""))
	if err != nil {
		return nil, err
	}
	for _, m := range msgs {
		take(m)
	}
	for _, key := range recent {
		if _, have := all[key]; have {
			continue
		}
		if m, err := r.Stream.Last(ctx, r.Subjects.Exchanges(handle, thread, events.TurnToken(key))); err == nil {
			take(m)
		} else if !errors.Is(err, events.ErrNotFound) {
			return all, err
		}
	}
	return all, nil
}

// DropExchanges purges the stored turns of a conversation that come before that of a work key, so that a long
// conversation is not read whole for each turn. Their steps stay.
func (r Reader) DropExchanges(ctx context.Context, handle, scope, conversation, before string) error {
	thread := historyToken(scope, conversation)
	m, err := r.Stream.Last(ctx, r.Subjects.Exchanges(handle, thread, events.TurnToken(before)))
	if err != nil {
		return ignoreNotFound(err)
	}
	return r.Stream.Purge(ctx, r.Subjects.Exchanges(handle, thread, ""), m.Seq)
}

// ReadsMemory reports whether the built-in tool of that name returns what its seat remembers.
func ReadsMemory(tool string) bool {
	return slices.Contains([]string{"recall", "conversation", "person", "skill"}, tool)
}
