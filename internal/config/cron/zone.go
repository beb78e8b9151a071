package cron

import (
	"fmt"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // zones must resolve on machines that have no zone files

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// zones caches *time.Location by name, because loading one reads a file.
var zones sync.Map

// Zone returns the IANA time zone with that name, in any case; "" is UTC. The zone's String is its proper spelling.
func Zone(name string) (*time.Location, error) {
	if name == "" || strings.EqualFold(name, "UTC") {
		return time.UTC, nil
	}
	// The proper spelling comes first, since some file systems would accept any.
	if zone, err := load(respell(name)); err == nil {
		return zone, nil
	}
	return load(name)
}

func load(name string) (*time.Location, error) {
	if zone, ok := zones.Load(name); ok {
		return zone.(*time.Location), nil
	}
	// "Local", "localtime", "posix/…" and paths that only a file system resolves differ from node to node.
	if name == "Local" || name[0] < 'A' || name[0] > 'Z' || strings.Contains(name, "//") || strings.Contains(name, ".") {
		return nil, fmt.Errorf("unknown time zone %s", name)
	}
	zone, err := time.LoadLocation(name)
	if err == nil {
		zones.Store(name, zone)
	}
	return zone, err
}

var zoneWord = lazy.Regexp(`[a-z]+`)

// irregular has the words of zone names that are not simply capitalized. Package time cannot list the names.
var irregular = strings.Fields(`au es of BajaNorte BajaSur ComodRivadavia DeNoronha DumontDUrville EasterIsland McMurdo
	ACT CDT CET CHAT CST EDT EET EST GB GMT HST IN LHI MDT MET MST NSW NZ PDT PRC PST ROC ROK SU UCT US UTC WET`)

// respell gives a zone's name the capitals and underscores of the IANA database.
func respell(name string) string {
	return zoneWord.ReplaceAllStringFunc(strings.ToLower(strings.ReplaceAll(name, " ", "_")), func(word string) string {
		for _, proper := range irregular {
			if strings.EqualFold(word, proper) {
				return proper
			}
		}
		return strings.ToUpper(word[:1]) + word[1:]
	})
}
