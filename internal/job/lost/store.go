package lost

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/internal/fleet/fleetstate"
)

// maxPage is the size in bytes from which a page takes no further call. It is well below the broker's payload.
const maxPage = 256 << 10

// PageName names a page of a seat's calls among the values of package fleetstate. Pages are numbered from 0 without a gap, and
// each restore adds its own behind those that the backup has.
func PageName(handle string, number int) string {
	return fmt.Sprintf("lost-calls-%d-%s", number, handle)
}

// Pages divides calls into the values of pages.
func Pages(calls []Call) (pages [][]byte, _ error) {
	var page []byte
	for i, c := range calls {
		data, err := json.Marshal(c)
		if err != nil {
			return nil, err
		}

		page = append(append(page, ','), data...)
		if len(page) >= maxPage || i == len(calls)-1 {
			page[0] = '['
			pages = append(pages, append(page, ']'))
			page = nil
		}
	}

	return pages, nil
}

// Load reads the calls of a seat. It needs feature level 3, and does no I/O in a fleet that was never restored.
func Load(ctx context.Context, store broker.Store, handle string) (Calls, error) {
	if broker.NewLog(store).EpochFloor() == 0 {
		return Calls{}, nil
	}

	var all []Call
	for number := 0; ; number++ {
		page, version, err := fleetstate.Cell[[]Call]{Broker: store, Name: PageName(handle, number)}.Load(ctx)
		if err != nil {
			return Calls{}, err
		}
		if version == 0 {
			return NewCalls(all), nil
		}
		all = append(all, page...)
	}
}
