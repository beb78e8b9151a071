package cli

import (
	"path/filepath"
	"testing"
	"time"
)

func TestFailingBackupsRaiseAnAlarm(t *testing.T) {
	inRental(t, func(r *rental) {
		if err := r.node.Stop(); err != nil {
			r.t.Fatal(err)
		}
		r.backupStore = filepath.Join(r.secrets, "missing")
		r.start("a")
		r.Advance(5 * time.Minute)

		r.match("tenure fleet", r.fleet(), `duty/fleet/backup .*the duty backup keeps failing on node a`)
		r.match("the metric", r.metric(), `"duty"} 1`)
		r.match("one alert", r.sent(), `^ada@velo.example Alert: failing service .*the duty backup.*$`)
	})
}

func TestAnArchiveWithoutAKeyRaisesAnAlarm(t *testing.T) {
	inRental(t, func(r *rental) {
		r.apply(r.doc + "archive: {}\n")
		r.Advance(time.Minute)
		r.ask("reader", homeAlarms, `"id":"duty/fleet/archive/idle"`)
		r.match("one alert", r.sent(), `^ada@velo.example Alert: failing service .*the duty archive runs on no node.*$`)

		r.apply(r.doc)
		r.Advance(2 * time.Minute)
		r.ask("reader", homeAlarms, noAlarms)
		r.match("its end", r.sent(), `^ada@velo.example Resolved: failing service .*$`)
	})
}
