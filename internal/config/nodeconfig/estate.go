package nodeconfig

import (
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// EstateSection times this node's copy of the shared records, and the duties about them.
type EstateSection struct {
	StallAfter    time.Duration
	DeferralGrace time.Duration
	ViewBound     time.Duration
	RemindAfter   time.Duration
	ObjectGrace   time.Duration
	CollectEvery  time.Duration
}

// RetentionSection times the purging of history.
type RetentionSection struct {
	Tick       time.Duration
	Tombstones time.Duration
}

var defaultEstate = EstateSection{
	StallAfter: time.Minute, DeferralGrace: 30 * time.Minute, ViewBound: time.Minute,
	RemindAfter: time.Hour, ObjectGrace: 24 * time.Hour, CollectEvery: time.Hour,
}

func (k *check) estate() {
	defaults := Default()
	for _, f := range everyField {
		section, _, _ := strings.Cut(f.path, ".")
		if d, ok := f.at(&k.c).(*time.Duration); ok && *d < time.Second && (section == "estate" || section == "retention" || section == "embeddings") {
			k.refuse(f.path, strictyaml.ShortDuration(*d)+" is less than 1s", "write "+strictyaml.ShortDuration(*f.at(&defaults).(*time.Duration)))
		}
	}
}
