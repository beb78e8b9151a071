package job_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

type gathered struct {
	Answers []struct {
		To, Question, Failed string
		Reply                json.RawMessage
		Cut                  bool
	}
}

func askingJob(seats ...string) job.Record {
	j := job.Record{Handle: "lead", Key: events.RowKey("job"), Kind: events.JobQuestions, Tool: "ask_all"}
	for i, seat := range seats {
		j.Asks = append(j.Asks, events.JobAsk{To: seat, Question: job.Text(fmt.Sprint(i))})
	}

	return job.TraitsOf(j.Kind).Begin(j, job.Request{})
}

// answerTo returns what the seat of the ith question sends back.
func answerTo(j job.Record, i int, reply string) events.Mail {
	asked := job.QuestionMail(j, i, "")
	return asked.Answers().Owed[0].Answer(asked.Handle, 1, json.RawMessage(reply), "")
}

func gatheredBy(t rapid.TB, j job.Record) (g gathered, size int) {
	data, err := json.Marshal(job.TraitsOf(j.Kind).Result(j, func(v events.JobData) json.RawMessage { return v.Bytes }))
	if err == nil {
		err = json.Unmarshal(data, &g)
	}
	if err != nil {
		t.Fatal(err)
	}

	return g, len(data)
}

func TestEachQuestionKeepsItsFirstAnswerInAnyOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		j := askingJob(rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b"}), 1, 5).Draw(t, "seats")...)
		want := make([]string, len(j.Asks))
		now := time.Unix(1e9, 0)
		for n := 0; j.State == events.JobWaiting; n++ {
			i := rapid.IntRange(0, len(want)-1).Draw(t, "question")
			switch rapid.SampledFrom([]string{"answer", "answer", "sent", "refused", "overdue"}).Draw(t, "event") {
			case "answer":
				j, _ = job.Collect(j, answerTo(j, i, fmt.Sprint(n)), now)
				if want[i] == "" {
					want[i] = fmt.Sprint(n)
				}
			case "sent":
				j, _ = job.Sent(j, map[int]string{i: ""}, now)
			case "refused":
				if job.Unsent(j.Asks[i]) {
					want[i] = "failed"
				}
				j, _ = job.Sent(j, map[int]string{i: "no"}, now)
			case "overdue":
				if _, changed := job.Collect(j, job.OverdueMail(j), now); changed {
					t.Fatal("the wait has ended before its time")
				}
				j, _ = job.Collect(job.Lapse(j, "", now), job.OverdueMail(j), now)
			}
		}

		got, _ := gatheredBy(t, j)
		for i, a := range got.Answers {
			failed := want[i] == "" || want[i] == "failed"
			if a.Question != fmt.Sprint(i) || failed != (a.Failed != "") || (!failed && string(a.Reply) != want[i]) {
				t.Fatalf("answer %d is %+v, want %q", i, a, want[i])
			}
		}
		if _, changed := job.Collect(j, answerTo(j, 0, "1"), now); changed || j.Round != 1 {
			t.Fatalf("a late answer has changed the job, or it was ready %d times", j.Round)
		}
	})
}

func TestTheAnswersTogetherFitOneLine(t *testing.T) {
	for _, letter := range []string{"a", "😀", `\"`, `\u0001`} {
		j := askingJob(slices.Repeat([]string{"a"}, 32)...)
		for i := range j.Asks {
			j, _ = job.Collect(j, answerTo(j, i, `"`+strings.Repeat(letter, i*i*100/len(letter))+`"`), time.Time{})
		}

		got, size := gatheredBy(t, j)
		if size > events.MaxMailData+4096 || size < events.MaxMailData*9/10 || got.Answers[10].Cut || !got.Answers[31].Cut {
			t.Errorf("%s: the answers have %d bytes, or the wrong ones are cut", letter, size)
		}
	}
}
