package lostcalls

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
)

// maxPage is the size in bytes from which a page takes no further call. It is well below the broker's payload.
const maxPage = 256 << 10

// PageName names a page of a seat's calls among the values of package fleetstate. Pages are numbered from 0 without a gap, and
// each restore adds its own behind those that the backup has.
func PageName(handle string, number int) string {
	return fmt.Sprintf("lost-calls-%d-%s", number, handle)
}

// Page has some of the calls that one restore has stored for a seat.
type Page struct {
	Restored time.Time `json:"restored"`
	Calls    []Call    `json:"calls"`
}

// Pages divides calls into pages.
func Pages(calls []Call, restored time.Time) (pages []Page) {
	size := maxPage
	for _, c := range calls {
		if size >= maxPage {
			pages = append(pages, Page{Restored: restored})
			size = 0
		}

		data, _ := json.Marshal(c) // all of it was decoded from JSON
		size += len(data)
		last := &pages[len(pages)-1]
		last.Calls = append(last.Calls, c)
	}

	return pages
}

// Reader reads the calls of one seat. The zero value is ready, and it is safe for concurrent use.
type Reader struct {
	mu    sync.Mutex // guards what follows
	pages []Page     // those read so far
	calls *Calls     // nil until all are read
}

// Read returns a seat's lost calls. After an error it goes on where it was, so any number of pages gets read. It does no I/O once it
// has succeeded, or in a fleet that was never restored.
func (r *Reader) Read(ctx context.Context, store broker.Store, handle string) (Calls, error) {
	if broker.RestorationOf(store).EpochFloor == 0 {
		return Calls{}, nil
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	for r.calls == nil {
		page, version, err := fleetstate.Cell[Page]{Broker: store, Name: PageName(handle, len(r.pages))}.Load(ctx)
		switch {
		case err != nil:
			return Calls{}, err
		case version > 0:
			r.pages = append(r.pages, page)
		default:
			r.calls = new(NewCalls(r.pages...))
			r.pages = nil
		}
	}

	return *r.calls, nil
}
