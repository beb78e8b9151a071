package evidence

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// A Report is the audit of an archive. Its counts, except that of seats, are sums over the chapters.
type Report struct {
	audit.Report
	Chapters []Chapter `json:"chapters"`
}

// What an audit of an archive cannot tell.
const (
	limitSignature = "who really wrote an event: a signature proves only that the key's holder saw it. It exposes neither a forger at the broker, nor calls that bypassed the seat's tools"
	limitNoHead    = "a removed tail, or a rewrite by the key's holder: only object lock, or a head that you keep elsewhere and pass with --head, protects against these"
	limitAfterHead = "a removed tail, or a rewrite by the key's holder, after the heads that you passed; only object lock or a later head protects against these"
	limitDamage    = "the events of %s after the damage in chapter %s; `tenure call ls` still lists their calls"
	limitContent   = "words, results, denials, schedules, the seats' rules and the renewals of leases: an archive does not have them"
)

func newReport(heads []string) Report {
	tail := limitNoHead
	if len(heads) > 0 {
		tail = limitAfterHead
	}
	return Report{Chapters: []Chapter{}, Report: audit.Report{
		Violations: []audit.Finding{}, Notes: []audit.Finding{}, Checked: []audit.Checked{},
		Unchecked: []string{limitSignature, tail, limitContent}, TokenDecisions: map[string]int{},
	}}
}

// Empty returns the report on a store without segments. It fails, since somebody may have removed them all.
func Empty() Report {
	r := newReport(nil)
	r.damaged(archive.ErrEmpty)
	return r
}

// Audit verifies all segments, requires those with the given heads, and judges each chapter as a history of its own.
// Damage is in the report. An error says that the store could not be read, which is no verdict.
func Audit(ctx context.Context, from *archive.Reader, heads []string) (Report, error) {
	a := auditing{report: newReport(heads), seats: map[string]bool{}}
	a.repeats = repeats{chapters: int32(len(from.Chapters())), used: map[callID]use{}, refused: map[callID]bool{}}
	chapters, damages, err := verifyAll(ctx, from, heads, a.add)
	if err != nil {
		return Report{}, err
	}
	a.finishChapter()
	repeated := a.repeats.notes()
	a.report.merge(audit.Report{Notes: repeated, NoteCount: uint64(len(repeated))}, "")

	a.report.Chapters = describeAll(chapters)
	a.report.Seats = len(a.seats)
	for _, damage := range damages {
		a.report.damaged(damage)
	}
	for _, c := range chapters {
		if c.AfterDamage > 0 {
			a.report.Unchecked = append(a.report.Unchecked, fmt.Sprintf(limitDamage, display.Count(c.AfterDamage, "genuine segment"), c.Name))
		}
	}

	return a.report, nil
}

// auditing is an audit under way.
type auditing struct {
	report  Report
	seats   map[string]bool // by the subject of their claims
	repeats repeats

	chapter  string
	subjects events.Subjects
	auditor  *audit.Auditor // of that chapter; nil before the first
}

func (a *auditing) several() bool { return a.repeats.chapters > 1 }

func (a *auditing) add(s *archive.Segment) error {
	if s.Chapter != a.chapter {
		subjects, err := events.NewSubjects(s.Header.Prefix)
		if err != nil {
			return err
		}
		a.finishChapter()
		a.chapter = s.Chapter
		a.subjects = subjects
		a.repeats.current++
		a.auditor = audit.New(subjects)
	}
	for _, m := range s.Messages {
		a.auditor.Add(m)
		if a.several() {
			a.repeats.add(a.subjects, a.chapter, m)
		}
		if claimsSeat(m) {
			a.seats[m.Subject] = true
		}
	}

	return nil
}

func claimsSeat(m events.Message) bool { return m.Header.Get(events.HeaderType) == "seat-claimed" }

func (a *auditing) finishChapter() {
	if a.auditor == nil {
		return
	}
	place := ""
	if a.several() {
		place = "chapter " + a.chapter + ": "
	}
	a.report.merge(a.auditor.Finish(), place)
}

// merge adds a chapter's report, and puts place before the messages of its findings.
func (r *Report) merge(chapter audit.Report, place string) {
	r.Events += chapter.Events
	r.Tenures += chapter.Tenures
	r.Calls += chapter.Calls
	r.Unjudged += chapter.Unjudged
	for name, count := range chapter.TokenDecisions {
		r.TokenDecisions[name] += count
	}

	r.ViolationCount += chapter.ViolationCount
	r.NoteCount += chapter.NoteCount
	r.ForeignCount += chapter.ForeignCount
	r.Violations = appendFindings(r.Violations, chapter.Violations, place)
	r.Notes = appendFindings(r.Notes, chapter.Notes, place)

	for _, checked := range chapter.Checked {
		checked.What = strings.Replace(checked.What, "; a due time fires once", "", 1) // see limitContent
		checked.What = place + "each segment is signed by a trusted key and continues the one before; " + checked.What
		r.Checked = append(r.Checked, checked)
	}
	for _, what := range chapter.Unchecked {
		forExports := strings.HasPrefix(what, "who really wrote an event") // limitSignature replaces it
		if !forExports && !slices.Contains(r.Unchecked, what) {
			r.Unchecked = append(r.Unchecked, what)
		}
	}
}

func appendFindings(list, more []audit.Finding, place string) []audit.Finding {
	for _, f := range more {
		f.Message = place + f.Message
		list = append(list, f)
	}
	slices.SortStableFunc(list, func(a, b audit.Finding) int { return rank(a) - rank(b) })
	return list[:min(len(list), audit.MaxFindings)]
}

// rank puts the findings about the archive as a whole first, so that others cannot crowd them out.
func rank(f audit.Finding) int {
	if slices.Contains([]audit.Rule{audit.RuleArchive, audit.NoteRestore, audit.NoteUnarchived, NoteRepeated}, f.Rule) {
		return 0
	}
	return 1
}

func (r *Report) damaged(why error) {
	r.ViolationCount++
	r.Violations = appendFindings(r.Violations, []audit.Finding{{Rule: audit.RuleArchive, Message: why.Error()}}, "")
}

// WriteJSON writes the report as one JSON object and a line break.
func (r Report) WriteJSON(w io.Writer) error { return json.NewEncoder(w).Encode(r) }

// WriteText writes the report for people. It ends with the chapters and their heads.
func (r Report) WriteText(w io.Writer) error {
	if err := r.Report.WriteText(w); err != nil {
		return err
	}

	var b strings.Builder
	if len(r.Chapters) > 1 {
		b.WriteString("a chapter repeats events of earlier ones, and the counts above include the repeats\n")
	}
	for _, c := range r.Chapters {
		fmt.Fprintf(&b, "%v, head %s\n", c, c.Head)
	}
	_, err := io.WriteString(w, b.String())

	return err
}
