package nodeconfig_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

func TestNodeFilesAsPeopleWriteThem(t *testing.T) {
	t.Chdir(t.TempDir())
	os.MkdirAll("~/old", 0o700)
	for doc, dataDir := range map[string]string{ // "" for an error
		"data_dir: ~/tenure":           "/home/ada/tenure",
		"data_dir: ${HOME}/tenure":     "/home/ada/tenure",
		"logging: {level: DEBUG}":      "./data",
		`stream: {replicas: "1"}`:      "./data",
		"data_dir: ~/old":              "~/old",
		"data_dir: ~bob/tenure":        "",
		"data_dir: $STATE/tenure":      "",
		"logging:\n  # level: debug\n": "./data",
		"# data_dir: /srv\n\n# more\n": "./data",
		"# a node\ndata_dir: /srv\n":   "/srv",
	} {
		os.WriteFile("node.yaml", []byte(doc), 0o600)
		got, _, err := nodeconfig.Load("node.yaml", []string{"HOME=/home/ada", "TENURE_MAILBOX__GRACE=2 days"}, nil)
		if got.DataDir != dataDir || err == nil && got.Mailbox.Grace != 48*time.Hour {
			t.Errorf("%q: got %q and %v, %v; want %q and 48h", doc, got.DataDir, got.Mailbox.Grace, err, dataDir)
		}
	}
}

func TestExtraPrograms(t *testing.T) {
	t.Chdir(t.TempDir())
	for text, want := range map[string]nodeconfig.OrAuto{
		"0": "0", "40": "40", "-1": "error", "100001": "error", "many": "error", "1.5": "error",
	} {
		os.WriteFile("node.yaml", []byte("seat: {extra_programs: "+text+"}"), 0o600)
		for path, flags := range map[string]map[string]string{"node.yaml": nil, "": {"seat-extra-programs": text}} {
			got, _, err := nodeconfig.Load(path, nil, flags)
			if (err != nil) != (want == "error") || err == nil && got.Seat.ExtraPrograms != want {
				t.Errorf("%s in %q: got %+v, %v", text, path, got.Seat.ExtraPrograms, err)
			}
		}
	}
}

func TestSpellingsOfTheCompanyFile(t *testing.T) {
	t.Chdir(t.TempDir())
	os.WriteFile("node.yaml", []byte("node: {roles: API}\nseat: {limits: Fixed, extra_programs: 1k}\ncompany: {keep_applied: yes}"), 0o600)
	got, _, err := nodeconfig.Load("node.yaml", []string{"TENURE_LOGGING__STDERR=On"}, map[string]string{"coordination-lease-ttl-seconds": "1,000"})
	extra, _ := got.Seat.ExtraPrograms.Int()
	if err != nil || got.Node.Roles[0] != "api" || got.Seat.Limits != "fixed" || extra != 1000 || !got.Company.KeepApplied || got.Coordination.LeaseTTLSeconds != 1000 {
		t.Errorf("got %+v, %v", got, err)
	}
	// One path of that name would leave both folders in sight.
	os.WriteFile("node.yaml", []byte("confine:\n  hide: /a, /b"), 0o600)
	if _, _, err := nodeconfig.Load("node.yaml", nil, nil); err == nil {
		t.Error("two paths without brackets were taken for one")
	}
}

func TestBadValuesInTheEnvironmentAreRefused(t *testing.T) {
	for setting, want := range map[string]string{
		"TENURE_COORDINATION__LEASE_TTL_SECONDS=1.000": "write 1000 or 1",
		"TENURE_COMPANY__KEEP_APPLIED=maybe":           "write true or false",
	} {
		if _, _, err := nodeconfig.Load("", []string{setting}, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", setting, err, want)
		}
	}
}
