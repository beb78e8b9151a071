package archiver_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/archiver"
	"github.com/seat-tenure/tenure/internal/history/archive/archivetest"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
	"github.com/seat-tenure/tenure/internal/lib/objectstore/objectstest"
)

var errDown = errors.New("the store is down")

func loseAnswer(create func() error) error { return errors.Join(create(), errDown) }

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got the error %v, want one with %q", err, want)
	}
}

func TestCallsMoveIntoTheArchive(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.call("a")
		f.check(f.tickAround(func(create func() error) error {
			f.call("b") // after the segment's end, and before its seal
			return create()
		}))
		f.expectInLog("b")
		f.tick()
		f.expectChapters("ab")

		subject := f.conn.Subjects().Archive()
		if seals, err := f.conn.Stream(events.StreamFleet).Subjects(t.Context(), subject); seals[subject] != 1 {
			t.Errorf("FLEET has the seals %v (%v), want only the newest", seals, err)
		}
	})
}

func TestAnIdleFleetWritesHourly(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		for i, want := range []uint64{1, 1, 2, 2, 3} {
			f.tick()
			if got := f.seal().Number; got != want {
				t.Errorf("after %d minutes there are %d segments, want %d", 30*i, got, want)
			}
			<-time.After(30 * time.Minute)
		}
		f.expectChapters("")
	})
}

func TestAPulsesRenewalsAreNotArchived(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		pulse, err := f.shell.Claim(t.Context(), events.PulseLease("op"), commands.Claim{TTL: events.PulseTTL}, func(uint64) (time.Duration, bool) { return 0, false })
		f.check(err)
		f.tick()
		before := f.seal()

		pulse.TTL = events.PulseTTL
		f.check(f.shell.Renew(t.Context(), []commands.Tenure{pulse})[0].Err)
		f.tick()
		if after := f.seal(); before.Through < pulse.Claimed || after.Number != before.Number {
			t.Errorf("a renewal has led from %+v to %+v", before, after)
		}
	})
}

func TestABacklogIsSplit(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		large := attestation("x")
		large.Arguments = fmt.Appendf(nil, `{"a":%q}`, strings.Repeat("x", archive.FullSize/16))
		for range 17 {
			f.check(f.shell.Attest(t.Context(), large))
		}
		stored := time.Now()
		<-time.After(time.Minute)
		f.tick()
		f.expectChapters(strings.Repeat("x", 17))

		first, err := archive.Load(t.Context(), f.store, f.key.Trusted(), f.seal().Chapter, 1)
		f.check(err)
		if f.seal().Number != 2 || first.Time.After(stored) {
			t.Errorf("got %d segments, the first complete up to %v; want 2, and %v", f.seal().Number, first.Time, stored)
		}
	})
}

func TestNothingIsPurgedUntilItIsSealed(t *testing.T) {
	for name, around := range map[string]func(*fleet, func() error) error{
		"outage":      func(*fleet, func() error) error { return errDown },
		"lost answer": func(_ *fleet, create func() error) error { return loseAnswer(create) },
		"no seal": func(f *fleet, create func() error) error {
			f.conn.Faults.Refuse(events.StreamFleet, f.conn.Subjects().Archive(), 1, errDown)
			return create()
		},
		"not read back": func(f *fleet, create func() error) error {
			defer f.store.Fail(errDown)
			return create()
		},
	} {
		t.Run(name, func(t *testing.T) {
			withFleet(t, func(t *testing.T, f *fleet) {
				f.call("a")
				expectError(t, f.tickAround(func(create func() error) error { return around(f, create) }), errDown.Error())
				f.expectInLog("a")

				f.store.Fail(nil)
				f.call("b")
				f.tick()
				f.expectChapters("ab")
			})
		})
	}
}

func TestADeposedArchiverIsHarmless(t *testing.T) {
	for _, stallsFirst := range []bool{true, false} {
		withFleet(t, func(_ *testing.T, f *fleet) {
			successor := func() {
				f.call("b")
				f.tick()
				f.call("c")
			}
			f.call("a")
			f.check(f.tickAround(func(create func() error) error {
				if stallsFirst {
					successor()
				} else {
					defer successor()
				}
				return create()
			}))
			f.expectChapters("abc")
		})
	}
}

// overwriting is a store that ignores the condition of a creation.
type overwriting struct{ *objectstest.Memory }

func (s overwriting) Create(_ context.Context, name string, content io.Reader) error {
	data, err := io.ReadAll(content)
	s.Replace(name, data)
	return err
}

func TestAStoreThatOverwritesIsRefused(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.call("a")
		a := f.archiver(overwriting{f.store})
		for range 2 {
			expectError(t, a.Tick(t.Context()), "created twice")
		}
		f.expectInLog("a")
	})
}

func TestAStoreThatDropsASegmentCostsNoCall(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.call("a")
		expectError(t, f.tickAround(func(func() error) error { return nil }), "lacks the sealed segment")
		f.expectInLog("a")
	})
}

func TestALostStoreStopsTheChapter(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.tick()
		f.call("a")
		f.store = &objectstest.Memory{}
		expectError(t, f.archiver(f.store).Tick(t.Context()), "lacks the sealed segment")
		f.expectInLog("a")

		// The way out that the error names does not hide the loss.
		f.apply(withoutArchive)
		f.apply(withArchive)
		f.tick()
		if calls, damages := f.verify(f.key.Trusted()); !slices.Equal(calls, []string{"a"}) || len(damages) != 1 {
			t.Errorf("got the calls %q and the damage %v, want a and one missing head", calls, damages)
		}
	})
}

// Adopting such a segment would purge the call, which it lacks.
func TestASegmentOfAnotherLogIsNotAdopted(t *testing.T) {
	for name, change := range map[string]func(*archive.Draft){
		"other event":       func(d *archive.Draft) { d.Messages[0].Header = events.Header{events.HeaderID: {"other"}} },
		"further position":  func(d *archive.Draft) { d.Messages[0].Seq += 100 },
		"other predecessor": func(d *archive.Draft) { d.Previous = archive.NoPrevious },
		"gap":               func(d *archive.Draft) { d.After++ },
	} {
		t.Run(name, func(t *testing.T) {
			withFleet(t, func(t *testing.T, f *fleet) {
				f.tick()
				f.call("a")
				f.call("b")
				last, err := f.conn.Stream(events.StreamFleet).Last(t.Context(), f.conn.Subjects().Calls())
				f.check(err)

				seal := f.seal()
				draft := archive.Draft{
					Note:     archive.Note{Chapter: seal.Chapter, Number: 2, Previous: seal.Head},
					Subjects: f.conn.Subjects(), After: seal.Through, Messages: []events.Message{last},
				}
				change(&draft)
				archivetest.Create(t, f.store, f.key, draft)

				f.tick()
				if calls, _ := f.verify(f.key.Trusted()); len(calls) != 2 || calls[1] != "ab" {
					t.Errorf("the chapters have the calls %q, want a second one with ab", calls)
				}
			})
		})
	}
}

func TestKeysRotate(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		public := f.key.Public()
		rotate := func() {
			f.key = archivetest.Key(t)
			public += "\n" + f.key.Public()
		}
		f.call("a")
		f.tick()

		// The second key continues the chapter. The third cannot verify the segment that was left without a seal.
		rotate()
		f.call("b")
		expectError(t, f.tickAround(loseAnswer), errDown.Error())
		rotate()
		f.tick()

		trusted, err := archive.ParseTrusted([]byte(public))
		f.check(err)
		if calls, damages := f.verify(trusted); !slices.Equal(calls, []string{"ab", "b"}) || len(damages) > 0 {
			t.Errorf("got the calls %q and the damage %v, want ab and b", calls, damages)
		}
	})
}

func TestTurningTheArchiveOffLosesNoCall(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		a := f.archiver(f.store)
		f.call("a")
		f.apply(withoutArchive)
		f.check(a.Tick(t.Context()))
		f.expectChapters("a")

		f.call("b") // by a node that has not applied the revision yet
		f.check(a.Tick(t.Context()))
		f.expectChapters("ab")

		// From now on the store is not used.
		f.store.Fail(errDown)
		f.apply(withoutArchive + "# edited\n")
		<-time.After(2 * time.Hour)
		f.check(a.Tick(t.Context()))

		f.store.Fail(nil)
		f.apply(withArchive)
		f.check(a.Tick(t.Context()))
		f.apply(withArchive + "# edited\n")
		f.call("c")
		f.check(a.Tick(t.Context()))
		f.expectChapters("ab", "c")
	})
}

func TestTheArchiveRecordsThatItWasTurnedOff(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.tick()
		f.apply(withoutArchive)
		f.tick()
		if got := f.seal().Number; got != 2 {
			t.Errorf("got %d segments, want a second one with the revision", got)
		}
	})
}

func TestARestoredFleetDoesNotDisplaceTheOriginal(t *testing.T) {
	withFleet(t, func(_ *testing.T, f *fleet) {
		f.tick()
		f.call("a")
		restored := f.restore(f.backUp())
		for _, run := range []string{"x", "y"} {
			restored.call(run)
			restored.tick()
		}

		f.call("b")
		f.tick()
		f.expectChapters("ab", "axy")
	})
}

func TestARestoreRequiresWhatWasArchivedAfterTheBackup(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.tick()
		file := f.backUp()
		f.call("a")
		f.tick()
		restored := f.restore(file)
		restored.tick()
		restored.expectChapters("a", "")

		f.check(f.store.Delete(t.Context(), archive.Name(f.seal().Chapter, 2)))
		if _, damages := restored.verify(f.key.Trusted()); len(damages) != 1 {
			t.Errorf("got the damage %v, want one missing head", damages)
		}
	})
}

func TestAnotherFleetsChapterIsNotRequired(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		archivetest.Write(t, f.store, f.key, "stray", f.conn.Subjects(), []events.Message{{Stream: events.StreamFleet, Seq: 1}})
		f.tick()
		f.check(f.store.Delete(t.Context(), archive.Name("stray", 1)))
		f.expectChapters("")
	})
}

// endless is a store that is too large to list.
type endless struct{ objectstore.Store }

func (endless) List(ctx context.Context, _ string) ([]objectstore.Object, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestAChapterBeginsInAStoreThatIsTooLargeToList(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.call("a")
		f.check(f.archiver(endless{f.store}).Tick(t.Context()))
		f.expectChapters("a")
	})
}

// replacedLog answers as a connection does whose log was restored after it was opened.
type replacedLog struct{ broker.Store }

type replacedStream struct{ broker.Stream }

func (l replacedLog) Stream(st events.Stream) broker.Stream {
	return replacedStream{l.Store.Stream(st)}
}

func (replacedStream) Info(context.Context) (broker.StreamInfo, error) {
	return broker.StreamInfo{}, broker.ErrRestored
}

func TestAnArchiverThatStalledThroughARestorePurgesNothing(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.call("a")
		store := &intercepted{Store: f.store}
		a := f.archiver(store)
		store.around = func(create func() error) error {
			a.Broker = replacedLog{f.conn}
			return create()
		}
		expectError(t, a.Tick(t.Context()), "restored")
		f.expectInLog("a")
	})
}

func TestAnUnknownAgeIsNotZero(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		watch := &archiver.Watch{Seals: f.shell, On: func() bool { return true }}
		go func() { _ = watch.Run(t.Context()) }()
		aMinuteLater := func(want time.Duration, wantKnown bool) {
			t.Helper()
			<-time.After(time.Minute)
			if age, known := watch.Age(); age != want || known != wantKnown {
				t.Errorf("got the age %v, %v; want %v, %v", age, known, want, wantKnown)
			}
		}

		expectError(t, f.tickAround(loseAnswer), errDown.Error())
		aMinuteLater(0, false)
		f.tick()
		aMinuteLater(2*time.Minute, true) // the segment is older than its seal
		f.conn.Faults.CutOff(true)
		aMinuteLater(0, false)
	})
}
