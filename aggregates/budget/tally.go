package budget

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// Price is in dollars per million tokens, which is microdollars per token.
type Price struct {
	Input, Cached, Output, Written float64

	// Long, if not nil, is the price of all tokens of a request that has more than Above tokens of input.
	Long  *Price `json:",omitempty"`
	Above int64  `json:",omitempty"`
}

// For returns the price of one request with so many input tokens, cached ones included. It returns nil if p is nil.
func (p *Price) For(input int64) *Price {
	if p != nil && p.Long != nil && input > p.Above {
		return p.Long
	}
	return p
}

// WriteSurcharge is what Anthropic and OpenAI ask for a write to the prompt cache, as a multiple of the input price.
const WriteSurcharge = 1.25

// Report is usage as a model, an agent or a program states it.
type Report struct {
	Input, Cached, Output int64 // Input includes Cached
	USD                   float64
	Priced                bool  // USD was stated
	Written               int64 // of the input that was not cached, what went into the cache; it affects only the cost
}

// maxFigure bounds each figure of a report; more is taken for a mistake.
const maxFigure = 1e9

// Plausible reports whether the figures can be true.
func (r Report) Plausible() bool {
	return min(r.Cached, r.Output) >= 0 && r.Cached <= r.Input && max(r.Input, r.Output) <= maxFigure && r.USD >= 0 && r.USD <= maxFigure
}

// written bounds Written, so that a wrong figure does not void the others.
func (r Report) written() int64 { return max(0, min(r.Written, r.Input-r.Cached)) }

// Usage returns the figures as they are stored.
func (r Report) Usage() events.Usage {
	return events.Usage{Input: r.Input, Cached: r.Cached, Output: r.Output, MicroUSD: rounded(r.USD * 1e6)}
}

// Since returns what an agent's totals add to the earlier ones of its session. Totals that have shrunk, or that have
// not grown although the agent worked, do not include the earlier ones.
func (r Report) Since(earlier events.Usage, worked bool) Report {
	more := Report{
		Input: r.Input - earlier.Input, Cached: r.Cached - earlier.Cached, Output: r.Output - earlier.Output,
		USD: max(0, r.USD-USD.Float(earlier.MicroUSD)), Priced: r.Priced,
	}
	if !more.Plausible() || worked && more.Input == 0 {
		return r
	}
	if fresh := r.Input - r.Cached; fresh > 0 { // earlier writes are not stored, so they are taken to be spread evenly
		more.Written = r.written() * min(more.Input-more.Cached, fresh) / fresh
	}
	return more
}

// ParseCharge reads the arguments of the call charge.
func ParseCharge(args []byte) (Report, error) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(args, &fields) != nil || fields == nil {
		return Report{}, errors.New(`write a JSON object such as {"input_tokens":1200,"output_tokens":80}`)
	}
	var r Report
	tokens := map[string]*int64{"input_tokens": &r.Input, "cached_tokens": &r.Cached, "output_tokens": &r.Output}
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		var n float64
		switch value := fields[key]; {
		case tokens[key] == nil && key != "usd":
			return Report{}, fmt.Errorf("%.64q is not an argument: there are input_tokens, cached_tokens, output_tokens and usd", key)
		case bytes.Equal(value, []byte("null")) || json.Unmarshal(value, &n) != nil || n < 0 || n > maxFigure:
			return Report{}, fmt.Errorf("%s: write a number from 0 to 1000000000", key)
		case key == "usd":
			r.USD, r.Priced = n, true
		case n != math.Trunc(n):
			return Report{}, fmt.Errorf("%s: write a whole number", key)
		default:
			*tokens[key] = int64(n)
		}
	}
	if r.Cached > r.Input {
		return Report{}, errors.New("cached_tokens: they are part of input_tokens, so they cannot be more")
	}
	return r, nil
}

// Tally adds up the plausible reports of one attempt.
type Tally struct {
	Price *Price // for tokens whose cost is not stated; nil if there is none

	used events.Usage
	cost float64 // microdollars, rounded only in the total so that small charges add up
}

// Add counts the sum of any number of requests. A sum does not say whether one of them was long, so the ordinary price applies.
func (t *Tally) Add(r Report) { t.AddAt(r, t.Price) }

// AddRequest counts one request, at the price for its length.
func (t *Tally) AddRequest(r Report) { t.AddAt(r, t.Price.For(r.Input)) }

// AddAt is Add at another price, which may be nil.
func (t *Tally) AddAt(r Report, p *Price) {
	t.used = add(t.used, events.Usage{Input: r.Input, Cached: r.Cached, Output: r.Output})
	switch {
	case r.Priced:
		t.cost += r.USD * 1e6
	case p != nil:
		t.cost += float64(r.Input-r.Cached-r.written())*p.Input + float64(r.written())*p.Written + float64(r.Cached)*p.Cached + float64(r.Output)*p.Output
	default:
		t.used.Unpriced += r.Input + r.Output
	}
}

// AddTotal counts the Total of another tally.
func (t *Tally) AddTotal(total events.Usage) {
	t.used = add(t.used, excess(total, events.Usage{})) // a negative figure takes nothing away
	t.cost += float64(max(0, total.MicroUSD))
}

// Set replaces provisional figures with totals. Tokens that were counted stay.
func (t *Tally) Set(r Report) {
	r.Input, r.Cached, r.Output = max(r.Input, t.used.Input), max(r.Cached, t.used.Cached), max(r.Output, t.used.Output)
	counted := t.cost
	*t = Tally{Price: t.Price}
	t.Add(r)

	if !r.Priced && t.Price != nil && t.Price.Long != nil { // only the provisional figures knew which requests were long
		t.cost = max(t.cost, counted)
	}
}

// Total returns what was counted.
func (t *Tally) Total() events.Usage {
	total := t.used
	total.MicroUSD = rounded(t.cost)
	return total
}

// MaxAmount is where counters saturate, so that none overflows and opens a cap again. JSON numbers hold it exactly.
const MaxAmount = 1 << 52

func rounded(amount float64) int64 { return int64(min(math.Round(amount), MaxAmount)) }

// combine applies f to each pair of counters.
func combine(a, b events.Usage, f func(x, y int64) int64) events.Usage {
	return events.Usage{
		Input: f(a.Input, b.Input), Cached: f(a.Cached, b.Cached), Output: f(a.Output, b.Output), MicroUSD: f(a.MicroUSD, b.MicroUSD),
		Unpriced: f(a.Unpriced, b.Unpriced), Turns: f(a.Turns, b.Turns), Unreported: f(a.Unreported, b.Unreported),
	}
}

func add(a, b events.Usage) events.Usage {
	return combine(a, b, func(x, y int64) int64 { return min(x+min(y, MaxAmount), MaxAmount) })
}

// excess returns by how much each counter of a exceeds that of b.
func excess(a, b events.Usage) events.Usage {
	return combine(a, b, func(x, y int64) int64 { return max(0, x-y) })
}
