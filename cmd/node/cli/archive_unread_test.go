package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/evidence/evidencetest"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

const laterChapter = "20270101T000000Z-0123abcd"

// put makes empty files in the archive. A name that ends in a slash is a folder, and "NAME -> TARGET" is a link.
func (d auditorsDesk) put(entries ...string) {
	d.t.Helper()
	for _, entry := range entries {
		name, target, isLink := strings.Cut(d.Folder+"/"+entry, " -> ")
		err := os.MkdirAll(filepath.Dir(name), 0o700)
		switch {
		case isLink:
			err = errors.Join(err, os.Symlink(target, name))
		case !strings.HasSuffix(name, "/"):
			err = errors.Join(err, os.WriteFile(name, nil, 0o600))
		}
		if err != nil {
			d.t.Fatal(err)
		}
	}
}

// damageForRestore returns what a restore would refuse the archive for.
func (d auditorsDesk) damageForRestore() []*archive.Damage {
	d.t.Helper()
	cmd := new(cobra.Command)
	cmd.SetContext(d.t.Context())
	r, err := (&archiveFlags{location: d.Folder, keyFile: d.KeyFile}).openCounting(cmd, func(int64) {})
	if err != nil {
		d.t.Fatal(err)
	}

	_, damages, err := r.PastDamage().Verify(d.t.Context(), nil, nil)
	if err != nil {
		d.t.Fatal(err)
	}

	return damages
}

func TestArchiveReadersNameWhatTheyPassOver(t *testing.T) {
	const in = evidencetest.First + "/"
	for want, entries := range map[string][]string{
		`link "` + laterChapter + `"`:       {laterChapter + " -> " + t.TempDir()},
		`link "unmounted"`:                  {"unmounted -> nowhere"},
		`folder "` + laterChapter + `"`:     {laterChapter + "/"},
		`folder ".` + laterChapter + `"`:    {"." + laterChapter + "/0000000001.seg"},
		`folder "` + laterChapter + ` (1)"`: {laterChapter + " (1)/0000000001.seg", laterChapter + " (1)/0000000002.seg"},
		`folder "new"`:                      {"new/" + laterChapter + "/0000000001.seg"},
		`folder "` + in + `more"`:           {in + "more/0000000003.seg"},
		`file "` + laterChapter + `.zip"`:   {laterChapter + ".zip"},
		`file "0000000003.seg"`:             {"0000000003.seg"},

		`file "` + in + `0000000003 (1).seg"`:     {in + "0000000003 (1).seg"},
		`file "` + in + `0000000003.seg.gz"`:      {in + "0000000003.seg.gz"},
		`file "` + in + `.0000000003.seg.icloud"`: {in + ".0000000003.seg.icloud"},
		`file "` + in + `0000000000.seg"`:         {in + "0000000000.seg"},
		`file "` + in + `0000000003"`:             {in + "0000000003"},
		`file "` + in + `3.SEG"`:                  {in + "3.SEG"},
	} {
		d := newAuditorsDesk(t)
		d.put(entries...)
		for _, command := range []string{"audit", "call ls desk", "seat who desk --at 2", "event export --file out"} {
			d.expect(command+" ARCHIVE", exitcode.Fine, "tenure: the "+regexp.QuoteMeta(want))
		}
		if got := d.damageForRestore(); len(got) != 1 || !strings.Contains(got[0].Error(), want) {
			t.Errorf("a restore finds %v, want the %s", got, want)
		}
	}
}

func TestArchiveReadersIgnoreOtherFiles(t *testing.T) {
	const in = evidencetest.First + "/"
	d := newAuditorsDesk(t)
	d.put("README.txt", "audit-1767225600.txt", "lost+found/", "reports/march.pdf", ".snapshot/daily/"+in+"0000000001.seg",
		"keys.pub -> "+d.KeyFile, in+"Thumbs.db", in+"._0000000001.seg", "._"+evidencetest.First)

	var said strings.Builder
	code := Run(t.Context(), []string{"audit", "--archive", d.Folder, "--key", d.KeyFile}, nil, io.Discard, &said)
	if damages := d.damageForRestore(); code != exitcode.Fine || said.Len() > 0 || len(damages) > 0 {
		t.Errorf("exit code %d, damage %v: %s", code, damages, &said)
	}
}

func TestArchiveWithNothingButStrays(t *testing.T) {
	d := newAuditorsDesk(t)
	d.Folder = t.TempDir()
	for i := range maxUnreadShown + 2 {
		d.put(fmt.Sprintf("%010d.seg", i+1))
	}
	d.expect("audit ARCHIVE", exitcode.Failed, `no segments.*"0000000001.seg".*"0000000050.seg"[^\n]*\ntenure: and 2 more`)
}

func TestPipeNamedLikeASegmentIsRefused(t *testing.T) {
	d := newAuditorsDesk(t)
	if err := syscall.Mkfifo(filepath.Join(d.Folder, archive.Name(evidencetest.First, 3)), 0o600); err != nil {
		t.Fatal(err)
	}
	d.expect("audit ARCHIVE", exitcode.Failed, "0000000003.seg.*not a regular file")
}
