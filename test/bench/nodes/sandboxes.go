package nodes

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/test/bench/brokers"
	"github.com/seat-tenure/tenure/test/bench/measure"
)

// sandboxCompany has a command that prints when it began, when it ended, and its folder, which is in its node's data.
const sandboxCompany = `company: {name: Acme}
roles:
  - handle: dev
    runner: {sandbox: {}}
    concurrency: %d
    sandbox: {placement: any, command: [sh, -c, 'date +%%s%%N; sleep %f; date +%%s%%N; pwd']}
`

// Sandboxes is a burst of tasks for one role, whose commands only wait.
type Sandboxes struct {
	Tasks int
	Slots int // of each node
	Wait  time.Duration
}

// commandRun is what one command has printed. Its times count from 1970.
type commandRun struct {
	began, ended time.Duration
	node         string
}

// Run measures the burst on one node, and then on four. It keeps their data in dir.
func (s Sandboxes) Run(ctx context.Context, program, dir string) (figures []measure.Figure, err error) {
	if s.Slots < 1 || s.Tasks <= 4*s.Slots {
		return nil, fmt.Errorf("%d tasks for %d slots a node: give each node a slot, and send more tasks than four nodes have slots", s.Tasks, s.Slots)
	}

	doc := filepath.Join(dir, "company.yaml")
	if err := os.WriteFile(doc, fmt.Appendf(nil, sandboxCompany, s.Tasks, s.Wait.Seconds()), 0o600); err != nil {
		return nil, err
	}

	took := map[int]time.Duration{}
	for _, size := range []int{1, 4} {
		var runs []commandRun
		if runs, took[size], err = s.onFleet(ctx, program, doc, size); err != nil {
			return nil, err
		}

		gaps := refills(runs, s.Slots)
		if slices.Min(gaps) < 0 {
			return nil, fmt.Errorf("a node ran more than %d commands at once", s.Slots)
		}

		prefix := fmt.Sprintf("sandboxes/%d-nodes/", size)
		longest := measure.Milliseconds(prefix+"refill-max", slices.Max(gaps))
		longest.Goal = 1000
		longest.AtMost = true
		figures = append(figures, seconds(prefix+"all-tasks", took[size]), measure.Milliseconds(prefix+"refill-p50", measure.Percentile(gaps, 50)), longest)
	}

	speedup := measure.Round(took[1].Seconds() / took[4].Seconds())

	return append(figures, measure.Figure{Name: "sandboxes/4-over-1/rate", Unit: "ratio", Value: speedup, Goal: 3.6}), nil
}

// onFleet starts a broker and size nodes, and times the burst from the first task to the last reply.
func (s Sandboxes) onFleet(ctx context.Context, program, doc string, size int) ([]commandRun, time.Duration, error) {
	broker, err := brokers.Start(ctx, 1, true)
	if err != nil {
		return nil, 0, err
	}
	defer broker.Close()

	var fleet []*node
	defer func() {
		for _, n := range fleet {
			_ = n.stop() // the figures are taken
		}
	}()
	for i := range size {
		id := fmt.Sprintf("node-%d-of-%d", i+1, size)
		flags := append(externalFlags(broker), "--company", doc, "--node-id", id, "--seat-sandboxes", fmt.Sprint(s.Slots))
		n, err := start(ctx, program, filepath.Join(filepath.Dir(doc), id), flags...)
		if err != nil {
			return nil, 0, err
		}

		fleet = append(fleet, n)
		if _, err := n.established(ctx, time.Now(), 1); err != nil {
			return nil, 0, err
		}
	}

	runs := make([]commandRun, s.Tasks)
	errs := make([]error, s.Tasks)
	began := time.Now()
	var sending sync.WaitGroup
	for i := range runs {
		sending.Go(func() { runs[i], errs[i] = fleet[0].runTask(ctx, fmt.Sprint("task-", i)) })
	}
	sending.Wait()

	return runs, time.Since(began), cmp.Or(errs...)
}

// runTask sends a task, and waits for its command's output.
func (n *node) runTask(ctx context.Context, id string) (run commandRun, err error) {
	url := n.api.Addr() + "/seats/dev/mail?wait=10m&follow=true&conversation=" + id
	text, err := roundTrip(ctx, &http.Client{Timeout: 11 * time.Minute}, url, n.api.Token, id, `{"text":"Wait."}`)
	if err != nil {
		return run, err
	}

	var answer struct {
		Completion struct{ Reply struct{ Text string } }
	}
	if err := json.Unmarshal(text, &answer); err != nil {
		return run, err
	}

	output := answer.Completion.Reply.Text
	if _, err := fmt.Sscan(output, &run.began, &run.ended); err != nil {
		return run, fmt.Errorf("%s did not end with its command's output: %s", id, text)
	}

	_, folder, _ := strings.Cut(output, "/")
	run.node, _, _ = strings.Cut(folder, "/_sandboxes/")

	return run, nil
}

// refills returns how long slots were free between two commands. On a node with four slots, the fifth command to begin
// takes the slot of the first to end.
func refills(runs []commandRun, slots int) (gaps []time.Duration) {
	begins := map[string][]time.Duration{}
	ends := map[string][]time.Duration{}
	for _, r := range runs {
		begins[r.node] = append(begins[r.node], r.began)
		ends[r.node] = append(ends[r.node], r.ended)
	}

	for node := range begins {
		slices.Sort(begins[node])
		slices.Sort(ends[node])
		for i := slots; i < len(begins[node]); i++ {
			gaps = append(gaps, begins[node][i]-ends[node][i-slots])
		}
	}

	return gaps
}
