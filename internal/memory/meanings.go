package memory

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// Limits of asking the endpoint.
const (
	questionFor = 500 * time.Millisecond // then a search goes by words alone
	maxMeant    = 1_000                  // characters of each text: small models take no more
	restMin     = 10 * time.Second       // after the endpoint failed
	restMax     = 5 * time.Minute
)

// meanings turns texts into vectors, for all seats of a node.
type meanings struct {
	endpoint *llm.Embeddings // nil: there is none
	began    time.Time       // when this process did
	log      *slog.Logger

	mu       sync.Mutex          // guards what follows
	everyday []textsearch.Vector // of textsearch.Everyday, once prepare has them
	rests    time.Time           // until then the endpoint is not asked
}

// model describes the model that makes the vectors.
func (m *meanings) model() events.EmbeddingModel {
	return events.EmbeddingModel{Model: m.endpoint.Model, Width: m.endpoint.Width, Since: m.began}
}

// prepare gets the vectors of textsearch.Everyday, which of needs. A slow endpoint takes longer for so many texts than a
// question can wait. If it fails, the next call tries again.
func (m *meanings) prepare(ctx context.Context) {
	m.mu.Lock()
	has := m.everyday != nil
	m.mu.Unlock()
	if has {
		return
	}
	if vectors, err := m.ask(ctx, textsearch.Everyday); err == nil {
		m.mu.Lock()
		m.everyday = vectors
		m.mu.Unlock()
	}
}

// of returns the vector of a question, or the zero vector if the endpoint does not answer in time.
func (m *meanings) of(ctx context.Context, question string) textsearch.Vector {
	if m.endpoint == nil || strings.TrimSpace(question) == "" {
		return textsearch.Vector{}
	}
	m.mu.Lock()
	everyday := m.everyday
	m.mu.Unlock()
	if everyday == nil {
		return textsearch.Vector{}
	}
	ctx, cancel := context.WithTimeout(ctx, questionFor)
	defer cancel()
	vectors, err := m.ask(ctx, []string{shorten.Runes(question, maxMeant, "")})
	if err != nil {
		return textsearch.Vector{}
	}
	return vectors[0].Among(everyday)
}

// errResting: the endpoint failed a moment ago, and is not asked.
var errResting = errors.New("the embeddings endpoint failed a moment ago, and is not asked yet")

// ask returns the vector of each text. Errors are errResting and those of the endpoint.
func (m *meanings) ask(ctx context.Context, texts []string) ([]textsearch.Vector, error) {
	m.mu.Lock()
	resting := time.Now().Before(m.rests)
	m.mu.Unlock()
	if resting {
		return nil, errResting
	}
	vectors, err := m.endpoint.Embed(ctx, texts)
	var later *llm.LaterError
	if errors.As(err, &later) {
		rest := min(max(later.After, restMin), restMax)
		m.log.Warn("embeddings_unavailable", "err", logsafe.Own(m.log, err), "again_in", rest,
			"do", "nothing if it passes; else look at the endpoint and at the section embeddings of the node file. Meanwhile memories are searched by words")
		m.mu.Lock()
		m.rests = time.Now().Add(rest)
		m.mu.Unlock()
		err = errResting
	}
	return vectors, err
}
