package commands_test

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

func TestReportsThatShareAWriteAreFencedOneByOne(t *testing.T) {
	handles := []string{"first", "second", "third", "fourth"}
	for _, ended := range append(slices.Clone(handles), "none") {
		synctest.Test(t, func(t *testing.T) {
			f := seattest.New(t, ttl)
			a := boot(t, f, "a")
			tenures := map[string]commands.Tenure{}
			for _, handle := range handles {
				tenures[handle] = a.claim(handle)
			}
			if tenure, ok := tenures[ended]; ok {
				if err := a.Release(t.Context(), tenure, events.ReasonDrain, ""); err != nil {
					t.Fatal(err)
				}
			}

			a.conn.Faults.Delay(time.Millisecond)
			began := time.Now()
			var reports sync.WaitGroup
			for _, handle := range handles {
				reports.Go(func() {
					err := a.Established(t.Context(), tenures[handle])
					if took := time.Since(began); ended == "none" && took > 2*time.Millisecond {
						t.Errorf("%s waited %v, which is more than two writes", handle, took)
					}

					stored, _ := a.conn.Stream(events.StreamFleet).Subjects(t.Context(), f.Subjects.Host(handle))
					reports := stored[f.Subjects.Host(handle)]

					refused := kind(err) == "ended" && reports == 0
					once := err == nil && reports == 1
					if refused != (handle == ended) || refused == once {
						t.Errorf("after the end of %s, %s has %d reports and %v", ended, handle, reports, err)
					}
				})
				synctest.Wait()
			}
			reports.Wait()
		})
	}
}
