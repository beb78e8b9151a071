package llm

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// Embeddings is an endpoint that says what texts mean.
type Embeddings struct {
	Endpoint
	Width int // of each vector
}

const vectorsFor = 30 * time.Second // an answer may take

// Embed returns the vector of each text. Errors: *LaterError; the cause when ctx ends; any other
// error is about these texts, and fewer of them may succeed.
func (e *Embeddings) Embed(ctx context.Context, texts []string) ([]textsearch.Vector, error) {
	question, err := json.Marshal(struct {
		Model string   `json:"model"`
		Input []string `json:"input"`
	}{e.Model, texts})
	if err != nil {
		return nil, err
	}
	most := len(texts)*(32*e.Width+1000) + 10_000 // a number takes 25 bytes at most
	body, err := e.ask(ctx, question, exchange{patience: vectorsFor, most: most})
	if err != nil {
		return nil, err
	}
	return e.read(body, len(texts))
}

// read takes the vectors out of an answer, which may have them in any order.
func (e *Embeddings) read(body []byte, texts int) ([]textsearch.Vector, error) {
	var answer struct {
		Data []struct {
			Index     int             `json:"index"`
			Embedding json.RawMessage `json:"embedding"`
		} `json:"data"`
		Error *failure `json:"error"`
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		return nil, fmt.Errorf("the answer of %s: %w", e.where(), err)
	}
	if len(answer.Data) == 0 && answer.Error != nil {
		return nil, e.refused(*answer.Error, 0)
	}
	vectors := make([]textsearch.Vector, texts)
	for _, d := range answer.Data {
		if d.Index < 0 || d.Index >= texts || vectors[d.Index].Values != nil {
			return nil, fmt.Errorf("%s answers with a vector number %d of %d that was not asked for, or twice", e.where(), d.Index+1, texts)
		}
		var values []float32
		err := json.Unmarshal(d.Embedding, &values)
		if bytes.Contains(d.Embedding, []byte("null")) { // it would be read as zero
			err = errors.New("not a number")
		}
		if err != nil {
			return nil, fmt.Errorf("vector %d of %s: %w", d.Index+1, e.where(), err)
		}
		if len(values) != e.Width {
			return nil, later("%s answers with vectors of %d values, and embeddings.width is %d", e.where(), len(values), e.Width)
		}
		if vectors[d.Index], err = textsearch.Quantize(e.Model, values); err != nil {
			return nil, err
		}
	}
	if len(answer.Data) < texts {
		return nil, fmt.Errorf("%s answers with %d vectors for %d texts", e.where(), len(answer.Data), texts)
	}
	return vectors, nil
}
