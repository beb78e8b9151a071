package budget

import (
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// The ids of attempts that are no turns begin with their purpose. Release 0.4.0 gave both kinds a bare UUID.
const (
	ReflectionPrefix = "reflection-"
	RehearsalPrefix  = "rehearsal-"
)

// Reflection is the part of some usage that went into reflections and learning passes.
type Reflection struct {
	Used events.Usage
	// Unknown says that some charges do not tell whether they were for a reflection, so Used may be too low.
	Unknown bool
}

// purposeUnknown reports whether a charge is for no turn, and does not say what else it is for.
func purposeUnknown(e events.UsageCharged) bool {
	for _, prefix := range [...]string{ReflectionPrefix, RehearsalPrefix, events.JobRecorded{}.ID()} {
		if strings.HasPrefix(e.Attempt, prefix) {
			return false
		}
	}
	return e.WorkKey == "" && e.Total.Turns == 0
}

// chargeReflection replaces an attempt's share of one day, if the attempt is a reflection or may be one.
func (l *Ledger) chargeReflection(e events.UsageCharged, before share, used events.Usage) {
	reflects := strings.HasPrefix(e.Attempt, ReflectionPrefix)
	if !reflects && !purposeUnknown(e) {
		return
	}
	if l.reflections[before.Day] == nil {
		l.reflections[before.Day] = map[string]Reflection{}
	}

	for _, seat := range [...]string{e.Handle, ""} {
		r := l.reflections[before.Day][seat]
		if reflects {
			r.Used = add(excess(r.Used, before.Used), used)
		} else {
			r.Unknown = true
		}
		l.reflections[before.Day][seat] = r
	}
}

// reflection is Used for reflections alone.
func (l *Ledger) reflection(seat string, w Window, at time.Time) (sum Reflection) {
	for day, next := w.dates(dateOf(at, l.zone)); day < next; day++ {
		r := l.reflections[day][seat]
		sum.Used = add(sum.Used, r.Used)
		sum.Unknown = sum.Unknown || r.Unknown
	}
	return sum
}
