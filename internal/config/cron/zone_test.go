package cron_test

import (
	"archive/zip"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/cron"
)

func TestEveryZoneInAnyCase(t *testing.T) {
	root := strings.TrimSpace(string(must(exec.Command("go", "env", "GOROOT").Output())))
	database, err := zip.OpenReader(filepath.Join(root, "lib", "time", "zoneinfo.zip"))
	if err != nil {
		t.Skip(err) // some distributions leave it out
	}
	defer database.Close()
	for _, f := range database.File {
		for _, name := range []string{f.Name, strings.ToLower(f.Name), strings.ToUpper(f.Name), strings.ReplaceAll(f.Name, "_", " ")} {
			if zone, err := cron.Zone(name); err != nil || zone.String() != f.Name {
				t.Errorf("%s: got %v, %v", name, zone, err)
			}
		}
	}
}

func FuzzZone(f *testing.F) {
	f.Add("america/port-AU-prince")
	f.Add(" ")
	f.Fuzz(func(t *testing.T, name string) {
		if zone, err := cron.Zone(name); err == nil && must(cron.Zone(zone.String())).String() != zone.String() {
			t.Errorf("%q is %v, which is spelled otherwise again", name, zone)
		}
	})
}
