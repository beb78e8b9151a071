package steps_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

var jobKey = events.RowKey("job")

// launch stores the steps from one number to another, of a job that the mail m began.
func (r *rig) launch(sandbox string, launch, from, to int, text string) {
	r.t.Helper()
	work := events.DigestAll("m")
	e := events.LaunchRecorded{
		Handle: "dev", Key: jobKey, Work: events.TurnToken(work), Launch: sandbox, Copied: events.LaunchCopied{Bytes: int64(to), Number: to},
		TurnAttempt: events.TurnAttempt{Run: sandbox, Attempt: launch, Epoch: 1, Owner: owner, WorkKey: work},
	}
	for n := from; n <= to; n++ {
		e.Steps = append(e.Steps, events.TurnStep{Number: n, Kind: events.StepAnswer, Model: sandbox, Text: text})
	}

	shell := commands.New(broker.NewLog(r.conn), r.Subjects, owner)
	if err := r.AppendLaunch(r.t.Context(), shell, events.LaunchCopied{Bytes: int64(from - 1), Number: from - 1}, e); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) jobSteps(after steps.JobCursor, limit int) steps.JobPage {
	r.t.Helper()
	page, err := r.JobSteps(r.t.Context(), "dev", jobKey, after, limit)
	if err != nil {
		r.t.Fatal(err)
	}
	return page
}

// Holders overlap and repeat each other, and a restored job uses a number again, while a reader follows with small pages.
func TestEachStepOfAJobIsReadOnceAndInOrder(t *testing.T) {
	for seed := range uint64(20) {
		withRig(t, func(t *testing.T, r *rig) {
			random := rand.New(rand.NewPCG(seed, 1))
			written, read := map[string]int{}, map[string]int{}
			var cursor steps.JobCursor
			poll := func() bool {
				page := r.jobSteps(cursor, 1+random.IntN(4))
				for _, s := range page.Steps {
					if s.Kind == events.StepGap && !strings.HasPrefix(s.Text, "steps ") { // the end of an earlier launch
						if s.Launch != 1 || read["sb2"] > 0 {
							t.Fatalf("seed %d: got %+v after %v", seed, s, read)
						}
						continue
					}
					if read[s.Model]++; s.Number != read[s.Model] {
						t.Fatalf("seed %d: got %+v after %v", seed, s, read)
					}
				}
				cursor = page.Next

				return page.More
			}

			for range 40 {
				i := random.IntN(3)
				sandbox := fmt.Sprint("sb", i)
				from := 1 + random.IntN(written[sandbox]+1)
				to := from + random.IntN(5)
				r.launch(sandbox, 1+i/2, from, to, "")
				written[sandbox] = max(written[sandbox], to)
				poll()
			}
			for poll() {
				continue
			}

			if fmt.Sprint(read) != fmt.Sprint(written) {
				t.Errorf("seed %d: read %v of %v", seed, read, written)
			}
		})
	}
}

func TestLongStepsOfAJob(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		r.launch("sb", 1, 1, 30, key+strings.Repeat("x", 100<<10))

		page := r.jobSteps(steps.JobCursor{}, 500)
		if data, _ := json.Marshal(page.Steps); !page.More || len(data) > 3<<20 || strings.Contains(string(data), key) {
			t.Errorf("a page has %d bytes, or the secret", len(data))
		}

		// If the writer had died after its first message, a successor would have to copy the others.
		first, err := r.Stream.Next(t.Context(), r.Subjects.Launches("", "", "", ""), 1)
		if err != nil || strings.Contains(string(first.Data), `"copied"`) {
			t.Errorf("the first message claims later steps: %.300s, %v", first.Data, err)
		}
	})
}

func TestStepsOfAJobExpireAndAreErasedWithItsTurn(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		r.launch("sb", 1, 1, 3, "old")
		r.advance(40 * time.Minute)
		r.launch("sb", 1, 4, 4, "new")
		r.advance(40 * time.Minute)

		stored := func() (n uint64) {
			counts, _ := r.Stream.Subjects(t.Context(), r.Subjects.Launches("", "", "", ""))
			for _, count := range counts {
				n += count
			}
			return n
		}
		for _, want := range []uint64{2, 1} {
			got := r.jobSteps(steps.JobCursor{}, 10).Steps
			marked := slices.EqualFunc(got, []string{"steps 1 to 3 have expired or were lost", "new"}, func(s steps.JobStep, text string) bool { return s.Text == text })
			if !marked || stored() != want {
				t.Errorf("got %+v from %d messages", got, stored())
			}
			if err := r.trimmer.Trim(t.Context()); err != nil {
				t.Fatal(err)
			}
		}

		if err := r.Erase(t.Context(), "dev", events.DigestAll("m")); err != nil || stored() > 0 {
			t.Errorf("%d messages are left: %v", stored(), err)
		}
	})
}

func TestStepsOfJobsCrowdOutNoTurn(t *testing.T) {
	withRig(t, func(t *testing.T, r *rig) {
		r.begin("dev", "c", "m").End(events.TurnStep{}, false)
		r.Sync(t.Context())
		for n := range 1100 {
			r.launch("sb", 1, 1, 1+n/1099, "")
		}

		if list, next, err := r.List(t.Context(), steps.Query{Limit: 1}); err != nil || len(list) != 1 || list[0].Conversation != "c" || next != 0 {
			t.Errorf("got %+v, %d, %v", list, next, err)
		}

		first := r.jobSteps(steps.JobCursor{}, 500)
		if rest := r.jobSteps(first.Next, 500); len(first.Steps) != 1 || len(rest.Steps) != 1 || rest.More {
			t.Errorf("a page of doubles ends with %+v, and the next is %+v", first, rest)
		}
	})
}
