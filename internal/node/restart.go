package node

import (
	"encoding/json"
	"os"
	"path/filepath"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/restart"
	"github.com/seat-tenure/tenure/internal/lib/platform"
)

// runsFile, in the data directory, holds a restart.Record.
const runsFile = "RUNS"

// findPredecessors works out whose leases this process may take at once. Any failure only means waiting for the TTL.
func (m *machine) findPredecessors(dir dataDir, swept bool) {
	if m.Config.Coordination.Type == nodeconfig.CoordinationLocal || platform.Portable { // there, a sweep proves too little
		return
	}
	lock, err := dir.lock.Stat()
	if err == nil {
		m.LockDigest, err = restart.Digest(dir.ID, lock)
	}
	if err != nil {
		m.Log.Info("fast_restart_unavailable", "why", err)
		return
	}
	var stored restart.Record
	if raw, err := os.ReadFile(filepath.Join(m.Config.DataDir, runsFile)); err != nil || json.Unmarshal(raw, &stored) != nil {
		stored = restart.Record{}
	}
	var whyNot string
	if m.runs, m.Predecessors, whyNot = stored.Start(m.LockDigest, time.Now(), swept); whyNot != "" {
		m.Log.Info("fast_restart_unavailable", "why", whyNot)
	}
	m.CrashLoop = m.runs.CrashLoop()
}

// recordRun tells successors of this process, and whether it has stopped cleanly.
func (m *machine) recordRun(self events.Incarnation, stopped bool) {
	if m.LockDigest == "" {
		return
	}
	record := m.runs.With(self)
	record.Running = !stopped
	raw, err := json.Marshal(record)
	if err == nil {
		err = WriteWhole(filepath.Join(m.Config.DataDir, runsFile), raw)
	}
	if err != nil {
		m.Log.Info("fast_restart_unavailable", "why", err)
	}
}

// local is what this node's claims name as their lock.
func (n *Node) local() string {
	if n.Config.Coordination.Type == nodeconfig.CoordinationLocal {
		return n.DataDir
	}
	return n.LockDigest
}

// deadOwners is nil under local coordination: the log is in the directory, so no other writer of it is alive.
func (n *Node) deadOwners() *[]events.Incarnation {
	if n.Config.Coordination.Type == nodeconfig.CoordinationLocal {
		return nil
	}
	return &n.Predecessors
}
