package estate

import (
	"context"
	"hash/maphash"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

const (
	embeddedRunes = 1000
	// A search waits this long for its query's vector, so that words can still answer within the router's timeout.
	queryTimeout = 900 * time.Millisecond
	queryBackoff = 10 * time.Second
)

// searchIndex finds records by words and by meaning.
type searchIndex struct {
	mu        sync.Mutex
	words     wordIndex
	seed      maphash.Seed
	documents map[records.Key]document
	vectors   map[records.Key]vector
	vectorsAt uint64 // position in VECTORS
	deletions uint64
	pending   int // documents whose words are not indexed yet

	baseline []textsearch.Vector // of textsearch.Everyday
	retryAt  time.Time           // after a failure of the endpoint
}

type document struct {
	sum     uint64 // of the indexed text, which a claim leaves as it is
	digest  string // of the text to embed; "" for a file
	pending bool
}

type vector struct {
	textsearch.Vector
	digest string
}

func (x *searchIndex) reset() {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.words, x.seed, x.vectorsAt, x.pending = wordIndex{}, maphash.MakeSeed(), 0, 0
	x.documents, x.vectors = map[records.Key]document{}, map[records.Key]vector{}
	x.deletions++
}

// content is the text of a record that people wrote.
func content(r records.Record) string {
	if r.Kind != events.EstateTask {
		return r.Text
	}
	parts := []string{r.Task.Title, r.Text}
	for _, n := range r.Task.Notes {
		parts = append(parts, n.Text)
	}
	return strings.Join(parts, "\n")
}

func embeddedText(r records.Record) string {
	heading := r.ID
	if r.Kind == events.EstateTask {
		heading = r.Task.Title
	}
	return strings.TrimSpace(shorten.Runes(heading+"\n"+shorten.Runes(r.Text, embeddedRunes, ""), embeddedRunes, ""))
}

var pathWords = strings.NewReplacer("/", " ", ".", " ", "_", " ", "-", " ")

// namesOf returns the words of a record's path, and of the name of its document, which may have letters that no path has.
func namesOf(r records.Record) string {
	return r.ID + " " + pathWords.Replace(r.ID+" "+r.Origin.Document)
}

func digestOf(r records.Record) string {
	if r.Kind == events.EstateFile {
		return ""
	}
	return events.Digest(embeddedText(r))
}

// putLater notes a new record whose words a later put will index.
func (x *searchIndex) putLater(r records.Record) {
	if r.Kind == events.EstateNode || r.Deleted {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.documents[records.KeyOf(r)] = document{digest: digestOf(r), pending: true}
	x.pending++
}

func (x *searchIndex) complete() bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.pending == 0
}

func (x *searchIndex) put(r records.Record) {
	k := records.KeyOf(r)
	if k.Kind == events.EstateNode {
		return
	}
	text := content(r) + "\n" + strings.Join(r.Task.Labels, " ")
	if k.Kind != events.EstateTask {
		text += namesOf(r)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.documents[k].pending {
		x.pending--
	}
	if r.Deleted {
		x.words.remove(k)
		delete(x.documents, k)
		delete(x.vectors, k)
		x.deletions++
		return
	}
	d := document{sum: maphash.String(x.seed, text), digest: digestOf(r)}
	if x.documents[k] != d {
		x.documents[k] = d
		x.words.put(r, text)
		x.attach(k)
	}
}

// attach gives a document its vector, if that is of its current text. Either may arrive first.
func (x *searchIndex) attach(k records.Key) {
	if v, ok := x.vectors[k]; ok && v.digest == x.documents[k].digest {
		x.words.whole.PutVector(k.String(), v.Vector)
	}
}

// embedded reports whether a document has a vector of its current text from this model, or from any if that is nil.
func (x *searchIndex) embedded(k records.Key, model *llm.Embeddings) bool {
	v, ok := x.vectors[k]
	return ok && v.digest == x.documents[k].digest && (model == nil || v.Model == model.Model && len(v.Values) == model.Width)
}

// unembedded returns the digests of the texts that lack a vector.
func (x *searchIndex) unembedded(model *llm.Embeddings) map[records.Key]string {
	x.mu.Lock()
	defer x.mu.Unlock()
	pending := map[records.Key]string{}
	for k, d := range x.documents {
		if d.digest != "" && !x.embedded(k, model) {
			pending[k] = d.digest
		}
	}
	return pending
}

// followVectors reads VECTORS from its start. Whatever goes wrong there only costs search its vectors.
func (r *replica) followVectors(ctx context.Context) {
	x := &r.index
	x.mu.Lock()
	clear(x.vectors)
	x.vectorsAt = 0
	x.mu.Unlock()
	_ = r.Store.Stream(events.StreamVectors).Follow(ctx, 1, nil, func(batch []events.Message, _ bool) error {
		for _, m := range batch {
			e, _, _ := decode[events.RecordEmbedded](r.Service, m, nil)
			x.mu.Lock()
			if k := (records.Key{Kind: e.Kind, ID: e.ID}); e.ID != "" {
				x.vectors[k] = vector{textsearch.Vector{Model: e.Model, Values: e.Values}, e.Digest}
				x.attach(k)
			}
			x.vectorsAt = m.Seq
			x.mu.Unlock()
		}
		return nil
	})
}

// queryVector returns the zero vector if there is nothing to compare it with, or if the endpoint fails.
func (r *replica) queryVector(ctx context.Context, q records.Request) textsearch.Vector {
	if r.Embeddings == nil {
		return textsearch.Vector{}
	}
	x, useful := &r.index, false
	x.mu.Lock()
	for k := range x.vectors {
		if useful = (q.Kind == "" || q.Kind == k.Kind) && x.embedded(k, r.Embeddings); useful {
			break
		}
	}
	texts, retryAt := []string{shorten.Runes(q.Query, embeddedRunes, "")}, x.retryAt
	if x.baseline == nil {
		texts = append(texts, textsearch.Everyday...)
	}
	x.mu.Unlock()
	if !useful || time.Now().Before(retryAt) {
		return textsearch.Vector{}
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	vectors, err := r.Embeddings.Embed(ctx, texts)
	x.mu.Lock()
	defer x.mu.Unlock()
	if err != nil {
		x.retryAt = time.Now().Add(queryBackoff)
		return textsearch.Vector{}
	}
	if len(vectors) > 1 {
		x.baseline = vectors[1:]
	}
	return vectors[0].Among(x.baseline)
}

// fetchBaseline gets the baseline after a search failed to: a slow endpoint may manage one text in time, but not nine.
func (r *replica) fetchBaseline(ctx context.Context) {
	x := &r.index
	x.mu.Lock()
	needed := x.baseline == nil && time.Now().Before(x.retryAt)
	x.mu.Unlock()
	if !needed {
		return
	}
	if vectors, err := r.Embeddings.Embed(ctx, textsearch.Everyday); err == nil {
		x.mu.Lock()
		defer x.mu.Unlock()
		x.baseline = vectors
	}
}

func (r *replica) search(ctx context.Context, q records.Request) (res records.Result, err error) {
	res.Hits = []records.SearchHit{}
	hits, semantic, err := r.find(ctx, q)
	if err != nil {
		return res, err
	}

	res.Semantic = semantic
	for _, hit := range hits {
		w, err := r.stored(keyOf(hit.ID))
		if err != nil {
			return res, err
		}
		if found := w.Record; records.Exists(found) {
			res.Hits = append(res.Hits, records.SearchHit{Kind: found.Kind, ID: found.ID, Excerpt: excerpt(content(found), hit.Why), By: found.By})
		}
	}

	return res, nil
}

// find returns what matches the request's query, the best first. It reports whether vectors took part.
func (r *replica) find(ctx context.Context, q records.Request) (_ []textsearch.Hit, semantic bool, _ error) {
	if !r.index.complete() {
		return nil, false, errcode.New(codeRebuilding, "still indexing for search")
	}
	if strings.TrimSpace(q.Query) == "" {
		return nil, false, nil
	}

	meaning := r.queryVector(ctx, q)

	return r.index.find(q, q.Query, meaning, q.PageSize()), meaning.Values != nil, nil
}

// find searches the records that a request may see.
func (x *searchIndex) find(q records.Request, text string, meaning textsearch.Vector, limit int) []textsearch.Hit {
	x.mu.Lock()
	defer x.mu.Unlock()

	return x.words.search(text, meaning, limit, func(k records.Key) bool { return (q.Kind == "" || q.Kind == k.Kind) && q.Reaches(k) })
}

// titlesOf returns the titles of some pages, by the ids of their hits.
func (x *searchIndex) titlesOf(hits []textsearch.Hit) map[string]string {
	x.mu.Lock()
	defer x.mu.Unlock()

	titles := map[string]string{}
	for _, hit := range hits {
		titles[hit.ID] = x.words.pages[keyOf(hit.ID)].title
	}

	return titles
}

// meaningsOf returns the vectors of some texts, or nil if the endpoint does not answer by a deadline. Unlike queryVector, it
// does not back off then: an endpoint that is too slow for these may still manage the query itself.
func (r *replica) meaningsOf(ctx context.Context, texts []string, deadline time.Time) map[string]textsearch.Vector {
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()

	texts = slices.Compact(slices.Sorted(slices.Values(texts)))
	beginnings := make([]string, len(texts))
	for i, text := range texts {
		beginnings[i] = shorten.Runes(text, embeddedRunes, "")
	}
	vectors, err := r.Embeddings.Embed(ctx, beginnings)
	if err != nil {
		return nil
	}

	r.index.mu.Lock()
	defer r.index.mu.Unlock()

	meanings := map[string]textsearch.Vector{}
	for i, text := range texts {
		meanings[text] = vectors[i].Among(r.index.baseline)
	}

	return meanings
}
