package projections

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// StartError says why the last node that claimed the seat could not start it. failed is false if
// the seat has been started since, or needs no holder.
func (s Seat) StartError() (why string, failed bool) {
	if !s.Listed() {
		return "", false
	}
	if s.Holder != nil {
		return s.Retrying, s.Retrying != ""
	}
	return s.Ended.StartError()
}

// StartError says why a tenure ended before its seat was started; failed is false if it did not.
func (e *Ended) StartError() (why string, failed bool) {
	if e == nil {
		return "", false
	}
	if why, failed = strings.CutPrefix(e.Reason, string(events.ReasonAcquireFailed)+": "); !failed {
		return "", false
	}
	return why, true
}

// noteStart keeps the list of seats that could not be started.
func noteStart(rows Rows, before, after Seat) error {
	_, was := before.StartError()
	_, is := after.StartError()
	switch key := keyUnstarted + after.Handle; {
	case was == is:
		return nil
	case is:
		return put(rows, key, struct{}{})
	default:
		return rows.Delete(key)
	}
}

// failing lists the seats of f.Failing and those that could not be started.
func (v View) failing(f SeatFilter, after string, limit int) (page Page[Seat], err error) {
	limit = min(max(limit, 0), MaxPage)
	for {
		unstarted, err := v.rows.Scan(keyUnstarted, keyUnstarted+after, pageSize)
		if err != nil {
			return page, err
		}
		var handles []string
		for _, kr := range unstarted {
			handles = append(handles, strings.TrimPrefix(kr.Key, keyUnstarted))
		}
		whole := len(unstarted) < pageSize
		for _, handle := range f.Failing {
			if handle > after && (whole || handle < handles[pageSize-1]) {
				handles = append(handles, handle)
			}
		}
		slices.Sort(handles)
		for _, after = range slices.Compact(handles) {
			s, found, err := v.Seat(after)
			switch {
			case err != nil:
				return page, err
			case !found || !f.wants(s):
			case len(page.Items) == limit:
				page.More = true
				return page, nil
			default:
				page.Items = append(page.Items, s)
			}
		}
		if whole {
			return page, nil
		}
	}
}
