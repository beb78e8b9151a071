package records

import (
	"cmp"
	"hash/crc32"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// maxCandidates is the first choice of a claim and the 32 that it may take after losing that one.
const maxCandidates = 33

// Entry is a record without its text, notes and recent operations.
type Entry struct {
	Record
	Position uint64
	textSize int64
	traits   traits
	digest   string // of a page's text
}

// traits is a Bloom filter of a task's state, owner and labels. It lets a scan skip most entries without reading
// their strings, each of which is a cache miss.
type traits uint64

func traitsOf(values ...string) (t traits) {
	for _, v := range values {
		if v != "" {
			h := crc32.ChecksumIEEE([]byte(v))
			t |= 1<<(h%64) | 1<<(h>>6%64) | 1<<(h>>12%64)
		}
	}
	return t
}

func (t traits) mayHave(want traits) bool { return t&want == want }

// Totals counts the tasks, pages and files that exist, and the bytes of their current versions.
type Totals struct{ Records, Text, Files int64 }

// Catalog indexes the newest version of every record. It is not safe for concurrent use, but its entries never change.
type Catalog struct {
	Totals
	entries    map[Key]*Entry
	claims     map[claim]string // task ids
	tasks      sorted
	paths      sorted
	open       sorted // open tasks, each owner's in the order of claiming
	tombstones sorted
}

type sorted struct {
	entries []*Entry
	compare func(a, b *Entry) int
	loading bool // entries are appended, and sorted at the end
}

// replace takes old out and puts next in. Either may be nil.
func (s *sorted) replace(old, next *Entry) {
	if old != nil {
		i, _ := slices.BinarySearchFunc(s.entries, old, s.compare)
		if next != nil && s.compare(old, next) == 0 {
			s.entries[i] = next
			return
		}
		s.remove(i)
	}
	if next != nil && s.loading {
		s.entries = append(s.entries, next)
	} else if next != nil {
		i, _ := slices.BinarySearchFunc(s.entries, next, s.compare)
		s.entries = slices.Insert(s.entries, i, next)
	}
}

// remove moves the shorter side, because claims take tasks from the front of a long list.
func (s *sorted) remove(i int) {
	if i >= len(s.entries)/2 {
		s.entries = slices.Delete(s.entries, i, i+1)
		return
	}
	copy(s.entries[1:], s.entries[:i])
	s.entries[0], s.entries = nil, s.entries[1:]
}

// after returns the entries that sort after r.
func (s *sorted) after(r Record) []*Entry {
	i, found := slices.BinarySearchFunc(s.entries, &Entry{Record: r}, s.compare)
	if found {
		i++
	}
	return s.entries[i:]
}

func byAge(a, b *Entry) int {
	return cmp.Or(cmp.Compare(a.Task.Order, b.Task.Order), strings.Compare(a.ID, b.ID))
}

func byPath(a, b *Entry) int {
	return cmp.Or(strings.Compare(a.ID, b.ID), strings.Compare(a.Kind, b.Kind))
}

func byOwner(a, b *Entry) int {
	return cmp.Or(strings.Compare(a.Task.Owner, b.Task.Owner), cmp.Compare(a.Task.Priority, b.Task.Priority), byAge(a, b))
}

// NewCatalog returns an empty catalog.
func NewCatalog() *Catalog {
	return &Catalog{
		entries: map[Key]*Entry{}, claims: map[claim]string{},
		tasks: sorted{compare: byAge}, paths: sorted{compare: byPath}, open: sorted{compare: byOwner},
		tombstones: sorted{compare: func(a, b *Entry) int { return cmp.Compare(a.Position, b.Position) }},
	}
}

// LoadCatalog returns a catalog of the records that load puts, each once. For many records in no order it is much
// faster than Put.
func LoadCatalog(load func(put func(r Record, position uint64))) *Catalog {
	c := NewCatalog()
	lists := []*sorted{&c.tasks, &c.paths, &c.open, &c.tombstones}
	for _, s := range lists {
		s.loading = true
	}
	load(c.Put)
	for _, s := range lists {
		s.loading = false
		slices.SortFunc(s.entries, s.compare)
	}
	return c
}

// Put makes r the newest version of its record.
func (c *Catalog) Put(r Record, position uint64) {
	e := &Entry{r, position, textSize(r), traitsOf(r.Task.State, r.Task.Owner) | traitsOf(r.Task.Labels...), ""}
	if r.Kind == events.EstatePage {
		e.digest = events.Digest(r.Text)
	}
	e.Text, e.Task.Notes, e.Task.Baggage, e.Ops, e.Kept = "", nil, nil, nil, events.Kept{}
	c.replace(c.entries[KeyOf(r)], e)
	c.entries[KeyOf(r)] = e
}

// Drop forgets a record whose events were purged.
func (c *Catalog) Drop(k Key) {
	c.replace(c.entries[k], nil)
	delete(c.entries, k)
}

func (c *Catalog) replace(old, next *Entry) {
	index := func(s *sorted, belongs func(*Entry) bool) {
		pair := [...]*Entry{old, next}
		for i, e := range pair {
			if e != nil && !belongs(e) {
				pair[i] = nil
			}
		}
		s.replace(pair[0], pair[1])
	}
	index(&c.tasks, func(e *Entry) bool { return !e.Deleted && e.Kind == events.EstateTask })
	index(&c.paths, func(e *Entry) bool { return !e.Deleted && (e.Kind == events.EstatePage || e.Kind == events.EstateFile) })
	index(&c.open, func(e *Entry) bool { return e.Task.State == Open })
	index(&c.tombstones, func(e *Entry) bool { return e.Deleted })
	c.Records = int64(len(c.tasks.entries) + len(c.paths.entries))
	if old != nil {
		c.Text, c.Files = c.Text-old.textSize, c.Files-old.Size
		delete(c.claims, claimOf(old.Record))
	}
	if next != nil {
		c.Text, c.Files = c.Text+next.textSize, c.Files+next.Size
		if held := claimOf(next.Record); held != (claim{}) {
			c.claims[held] = next.ID
		}
	}
}

// Get returns an entry, which is zero if there is none.
func (c *Catalog) Get(k Key) Entry { return valueOr(c.entries[k], Entry{}) }

// All yields every entry, including tombstones and nodes, in no order.
func (c *Catalog) All() iter.Seq[*Entry] { return maps.Values(c.entries) }

// Tombstones yields the deleted records, oldest first.
func (c *Catalog) Tombstones() iter.Seq[*Entry] { return slices.Values(c.tombstones.entries) }

// Assigned yields the open tasks that have an owner.
func (c *Catalog) Assigned() iter.Seq[*Entry] {
	return slices.Values(c.open.after(Record{Task: events.TaskFields{Priority: lastPriority + 1}}))
}

// Ready reports whether a task is open and all that it needs is closed or deleted.
func (c *Catalog) Ready(t *events.TaskFields) bool {
	return t.State == Open && !slices.ContainsFunc(t.Needs, func(id string) bool {
		need := c.entries[Key{events.EstateTask, id}]
		return need != nil && Unclosed(need.Record)
	})
}

// ClaimedBy returns the id of the task that an operation claimed for a seat, or "" if that claim no longer stands.
func (c *Catalog) ClaimedBy(op, seat string) string { return c.claims[claim{op, seat}] }

// Candidates returns the first ready tasks of an owner ("" for nobody), in the order of claiming.
func (c *Catalog) Candidates(owner, label string) (ids []string) {
	want := traitsOf(label)
	for _, e := range c.open.after(Record{Task: events.TaskFields{Owner: owner}}) {
		if e.Task.Owner != owner || len(ids) == maxCandidates {
			break
		}
		if e.traits.mayHave(want) && c.matches(&e.Task, &Request{Label: label}) && c.Ready(&e.Task) {
			ids = append(ids, e.ID)
		}
	}
	return ids
}

func (c *Catalog) matches(t *events.TaskFields, q *Request) bool {
	return (q.State == "" || t.State == q.State) && (q.Owner == nil || t.Owner == *q.Owner) &&
		(q.Label == "" || slices.Contains(t.Labels, q.Label)) && (q.Ready == nil || c.Ready(t) == *q.Ready)
}

// ListTasks answers a valid request of that method.
func (c *Catalog) ListTasks(q Request) Result {
	res := Result{Tasks: []*Task{}}
	start, _ := parseCursor(q.Method, q.After)
	want := traitsOf(q.State, valueOr(q.Owner, ""), q.Label)
	if valueOr(q.Ready, false) {
		want |= traitsOf(Open)
	}
	for _, e := range c.tasks.after(start) {
		if !e.traits.mayHave(want) || !c.matches(&e.Task, &q) {
			continue
		}
		if !res.extend(strconv.FormatUint(e.Task.Order, 36)+":"+e.ID, q.PageSize()) {
			break
		}
		res.Tasks = append(res.Tasks, summary(e.Record, c.Ready(&e.Task)))
	}
	return res
}

// ListPaths answers a valid request of that method.
func (c *Catalog) ListPaths(q Request) Result {
	res := Result{Paths: []*Path{}}
	start, _ := parseCursor(q.Method, q.After)
	if start.ID < q.Prefix {
		start = Record{ID: q.Prefix}
	}
	for _, e := range c.paths.after(start) {
		if !strings.HasPrefix(e.ID, q.Prefix) {
			break
		}
		if q.Kind != "" && e.Kind != q.Kind || !q.Reaches(KeyOf(e.Record)) {
			continue
		}
		if !res.extend(e.Kind+":"+e.ID, q.PageSize()) {
			break
		}
		res.Paths = append(res.Paths, e.path())
	}
	return res
}

func (e *Entry) path() *Path {
	p := &Path{Kind: e.Kind, Path: e.ID, Version: e.Version}
	if e.Kind == events.EstatePage {
		p.Digest = new(e.digest)
	}
	if e.Origin != (Origin{}) {
		p.Origin = new(e.Origin)
	}
	return p
}

// extend adds the cursor of another item, or reports that the page is full.
func (r *Result) extend(cursor string, limit int) bool {
	if len(r.Cursors) == limit {
		r.Next = &r.Cursors[limit-1]
		return false
	}
	r.Cursors = append(r.Cursors, cursor)
	return true
}

// parseCursor returns a record that sorts where the cursor points. So a cursor outlives the record that it came from.
func parseCursor(m Method, cursor string) (r Record, ok bool) {
	first, id, _ := strings.Cut(cursor, ":")
	switch {
	case cursor == "":
		return r, true
	case m == ListPaths:
		return Record{Kind: first, ID: id}, (first == events.EstatePage || first == events.EstateFile) && ValidatePath(id) == nil
	}
	order, err := strconv.ParseUint(first, 36, 64)
	return Record{ID: id, Task: events.TaskFields{Order: order}}, err == nil && taskID.MatchString(id)
}
