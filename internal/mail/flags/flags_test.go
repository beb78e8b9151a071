package flags_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/mail/flags"
)

type rig struct {
	*flags.Store
	t *testing.T
}

func withStore(t *testing.T, test func(rig)) {
	synctest.Test(t, func(t *testing.T) {
		log, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: 15 * time.Second})
		if err != nil {
			t.Fatal(err)
		}
		defer log.Close()
		test(rig{&flags.Store{Broker: log}, t})
	})
}

func exists(context.Context) (bool, error) { return true, nil }

func flag(conversation, mail string, kind flags.Kind) flags.Flag {
	return flags.Flag{Reply: flags.Reply{Seat: "desk", Conversation: conversation, Mail: mail}, Kind: kind}
}

func (r rig) set(all ...flags.Flag) {
	r.t.Helper()
	for _, f := range all {
		if err := r.Set(r.t.Context(), f, exists); err != nil {
			r.t.Fatal(err)
		}
	}
}

// expect returns a function that checks the result of a read.
func (r rig) expect(want ...string) func([]flags.Flag, error) {
	return func(all []flags.Flag, err error) {
		r.t.Helper()
		var got []string
		for _, f := range all {
			got = append(got, f.Mail+" "+string(f.Kind))
		}
		if err != nil || !slices.Equal(got, want) {
			r.t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}

func (r rig) expectStored(want uint64) {
	r.t.Helper()
	counts, err := r.Broker.Stream(streams.Chats).Subjects(r.t.Context(), "acme.chats.*.flag.>")
	var got uint64
	for _, n := range counts {
		got += n
	}
	if err != nil || got != want {
		r.t.Errorf("%d messages are stored (%v), want %d", got, err, want)
	}
}

func TestAReplyHasOneMarkAndOneNote(t *testing.T) {
	withStore(t, func(r rig) {
		ctx := r.t.Context()
		r.set(flag("c", "m1", flags.Noted), flag("c", "m1", flags.Good), flag("c", "m2", flags.Good), flag("c", "m1", flags.Bad))
		r.set(flag("", "c", flags.Noted))
		r.expectStored(4)
		r.expect()(r.OfConversation(ctx, "desk", "", "another"))
		r.expect("m1 noted", "m2 good", "m1 bad")(r.OfConversation(ctx, "desk", "c", ""))
		r.expect("c noted")(r.OfConversation(ctx, "desk", "", "c"))
		r.expect("m1 noted", "m1 bad", "c noted")(r.OfSeat(ctx, flags.AllSeats, flags.Bad, flags.Noted))
		r.expect()(r.OfSeat(ctx, "other", flags.Bad, flags.Noted))

		for _, want := range []bool{true, false} {
			if had, err := r.RemoveNote(ctx, "desk", "m1"); had != want || err != nil {
				r.t.Errorf("RemoveNote = %v, %v; want %v", had, err, want)
			}
		}
		if err := r.RemoveMark(ctx, flag("c", "m2", "").Reply); err != nil {
			r.t.Error(err)
		}
		r.expect("m1 bad")(r.OfConversation(ctx, "desk", "c", ""))
		r.expectStored(2)
	})
}

func TestAFlagThatAnErasureHasMissedIsRemoved(t *testing.T) {
	withStore(t, func(r rig) {
		err := r.Set(r.t.Context(), flag("c", "m", flags.Noted), func(context.Context) (bool, error) { return false, nil })
		if !errors.Is(err, flags.ErrNoReply) {
			r.t.Errorf("got %v, want ErrNoReply", err)
		}
		r.expectStored(0)
	})
}

func TestOnlyTheNewestOwnMessageCounts(t *testing.T) {
	withStore(t, func(r rig) {
		ctx, chats := r.t.Context(), r.Broker.Stream(streams.Chats)
		r.set(flag("c", "m", flags.Bad))
		// Its writer fails before it has erased the older mark.
		if r.Set(ctx, flag("c", "m", flags.Good), func(context.Context) (bool, error) { return false, events.ErrUnavailable }) == nil {
			r.t.Error("the failure is not reported")
		}
		last, err := chats.Last(ctx, "acme.chats.desk.flag.>")
		if err != nil {
			r.t.Fatal(err)
		}
		for _, data := range []string{"junk", `{"seat":"other","conversation":"c","mail":"m","kind":"bad"}`, `{"seat":"desk","conversation":"c","mail":"m","kind":"odd"}`} {
			if _, err := chats.Append(ctx, events.Write{Subject: last.Subject, Data: []byte(data)}); err != nil {
				r.t.Fatal(err)
			}
		}
		r.expect("m good")(r.OfConversation(ctx, "desk", "c", ""))
		r.expect()(r.OfSeat(ctx, "desk", flags.Bad))
	})
}

func (r rig) faults() *broker.Faults { return r.Broker.(*broker.Memory).Faults }

func TestAFlagIsRemovedEvenIfItsCallerHasLeft(t *testing.T) {
	withStore(t, func(r rig) {
		ctx, leave := context.WithCancel(r.t.Context())
		defer leave()
		err := r.Set(ctx, flag("c", "m", flags.Noted), func(context.Context) (bool, error) {
			leave()
			return false, nil
		})
		if !errors.Is(err, flags.ErrNoReply) {
			r.t.Errorf("got %v, want ErrNoReply", err)
		}
		r.expectStored(0)
	})
}

func TestOfTwoWritersAtOnceOneFlagIsLeft(t *testing.T) {
	withStore(t, func(r rig) {
		r.faults().Slow(streams.Chats, ">", 1, time.Second)
		slow := make(chan error)
		go func() { slow <- r.Set(r.t.Context(), flag("c", "m", flags.Bad), exists) }()
		synctest.Wait()
		r.set(flag("c", "m", flags.Good))
		if err := <-slow; err != nil {
			r.t.Error(err)
		}
		r.expect("m bad")(r.OfConversation(r.t.Context(), "desk", "c", ""))
		r.expectStored(1)
	})
}

func TestAWriteWaitsAtTheGateForALimitedTime(t *testing.T) {
	withStore(t, func(r rig) {
		r.Gate = func(ctx context.Context, _ func() error) error {
			<-ctx.Done()
			return ctx.Err()
		}
		began := time.Now()
		if err := r.Set(r.t.Context(), flag("c", "m", flags.Bad), exists); err == nil || time.Since(began) > time.Minute {
			r.t.Errorf("got %v after %s, want a timeout", err, time.Since(began))
		}
		r.expectStored(0)
	})
}

func TestTheBrokersFailuresAreReported(t *testing.T) {
	withStore(t, func(r rig) {
		ctx := r.t.Context()
		ofSet := r.Set(ctx, flag("c", "m", flags.Noted), func(context.Context) (bool, error) {
			r.faults().CutOff(true)
			return false, nil
		})
		_, ofRemoval := r.RemoveNote(ctx, "desk", "m")
		_, ofRead := r.OfConversation(ctx, "desk", "c", "")
		for what, err := range map[string]error{"Set": ofSet, "RemoveNote": ofRemoval, "OfConversation": ofRead} {
			if !errors.Is(err, events.ErrUnavailable) {
				r.t.Errorf("%s got %v, want ErrUnavailable", what, err)
			}
		}
	})
}

// withoutLast is a broker that takes writes, but fails to read the last message of a subject.
type withoutLast struct{ broker.Store }

func (s withoutLast) Stream(name events.Stream) broker.Stream {
	return streamWithoutLast{s.Store.Stream(name)}
}

type streamWithoutLast struct{ broker.Stream }

func (streamWithoutLast) Last(context.Context, string) (events.Message, error) {
	return events.Message{}, events.ErrUnavailable
}

func TestAnUnreadFlagIsNotTakenAsNone(t *testing.T) {
	withStore(t, func(r rig) {
		r.Broker = withoutLast{r.Broker}
		if err := r.Set(r.t.Context(), flag("c", "m", flags.Bad), exists); !errors.Is(err, events.ErrUnavailable) {
			r.t.Errorf("got %v, want ErrUnavailable", err)
		}
		r.expectStored(0)
	})
}

// Whatever is stored on the subject of a mark, it is read as a mark of that reply or not at all.
func FuzzStoredMark(f *testing.F) {
	for _, kind := range []string{"bad", "noted", "odd"} {
		f.Add([]byte(`{"seat":"desk","conversation":"c","mail":"m","kind":"` + kind + `"}`))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		withStore(t, func(r rig) {
			ctx, chats, mark := r.t.Context(), r.Broker.Stream(streams.Chats), flag("c", "m", flags.Good)
			r.set(mark)
			last, err := chats.Last(ctx, "acme.chats.desk.flag.>")
			if err == nil {
				_, err = chats.Append(ctx, events.Write{Subject: last.Subject, Data: data})
			}
			if err != nil {
				r.t.Skip(err)
			}
			got, err := r.OfConversation(ctx, "desk", "c", "")
			if err != nil || len(got) != 1 || got[0].Reply != mark.Reply || got[0].Kind != flags.Good && got[0].Kind != flags.Bad {
				r.t.Errorf("%q is read as %+v, %v", data, got, err)
			}
		})
	})
}

func TestOneVisitorsMarksDoNotPushOutTheOthers(t *testing.T) {
	flag := func(kind flags.Kind, conversation, mail string) flags.Flag {
		return flags.Flag{Reply: flags.Reply{Conversation: conversation, Mail: mail}, Kind: kind}
	}
	var got []string
	for _, f := range flags.ByPriority([]flags.Flag{
		flag(flags.Noted, "kim", "n1"), flag(flags.Bad, "kim", "k1"), flag(flags.Noted, "lee", "n2"),
		flag(flags.Bad, "greedy", "g1"), flag(flags.Bad, "greedy", "g2"), flag(flags.Bad, "greedy", "g3"),
	}) {
		got = append(got, f.Mail)
	}
	if want := []string{"n2", "n1", "g3", "k1", "g2", "g1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
