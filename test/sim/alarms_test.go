package sim_test

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
)

// checkAlarms checks that a fleet at rest has one alarm for each approved call that went wrong on a seat that it runs.
func (w *world) checkAlarms() {
	wrong := w.wrongCalls()
	if len(wrong) == 0 || !w.upgraded() {
		return
	}

	w.until(time.Now().Add(time.Minute))
	state, _, _ := fleetstate.Cell[alarm.State]{Broker: w.f.Conn, Name: "alarms"}.Load(w.ctx) // this connection has no faults
	alarms := map[string]int{}
	for _, a := range state.List() {
		alarms[a.ID()]++
	}

	for id, seat := range w.wrongCalls() {
		held := slices.ContainsFunc(w.all, func(p *process) bool { return p.running() && slices.Contains(p.Held(), seat) })
		if held && wrong[id] != "" && alarms[id] != 1 {
			w.fault("the approved call of %s went wrong, and has %d alarms", id, alarms[id])
		}
	}
}

// wrongCalls returns the seats of those calls, by their jobs that are still stored.
func (w *world) wrongCalls() map[string]string {
	w.mu.Lock()
	history := slices.Clone(w.history[events.StreamMemories])
	w.mu.Unlock()

	seats := map[string]string{}
	for _, msg := range history {
		r, _ := events.Decode(w.f.Subjects, msg) // landed has reported what cannot be read
		j, is := r.Event.(events.JobRecorded)
		if !is || !job.WentWrong(j) {
			continue
		}
		if _, err := w.f.Conn.Stream(msg.Stream).Get(w.ctx, msg.Seq); err == nil {
			seats[j.ID()] = j.Handle
		}
	}

	return seats
}
