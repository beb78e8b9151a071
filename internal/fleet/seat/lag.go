package seat

import (
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

const (
	lagAlarmAfter  = time.Minute
	lagAlarmRepeat = 5 * time.Minute
)

// watchLag warns if every pass for a minute has found the view of FLEET behind (C1).
func (w *sweeper) watchLag(behind bool) {
	w.presence.mu.Lock()
	estate := projections.CopyState(w.presence.copies.Estate)
	w.presence.mu.Unlock()
	switch now := time.Now(); {
	case !behind, estate == projections.CopyBehind, estate == projections.CopyRebuilding: // that copy also stops claims, and warns itself
		w.lagAlarm = time.Time{}
	case w.lagAlarm.IsZero():
		w.lagAlarm = now.Add(lagAlarmAfter)
	case !now.Before(w.lagAlarm):
		w.lagAlarm = now.Add(lagAlarmRepeat)
		w.log.Warn("apply_lag", "stream", events.StreamFleet,
			"do", "check this node's disk and its connection to the broker, unless it logs restored_erasures_waiting; until the lag is gone, it keeps its seats and claims none")
	}
}
