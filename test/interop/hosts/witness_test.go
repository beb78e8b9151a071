package hosts_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	agentArg = "hosttrial-agent" // makes the test binary behave as the seats' program
	envHost  = "HOSTTRIAL_HOST"

	// turnTakes is long enough that stops and kills meet running turns.
	turnTakes = 200 * time.Millisecond
)

var seats = []string{"north", "east", "south", "west", "up", "down"}

// A turn is what an agent notes in the witness file, which all hosts share.
type turn struct {
	Type, Seat   string
	Epoch        int
	Events       []struct{ ID string }
	Host         string
	Began, Ended time.Time
}

func (f *fleet) company() []byte {
	self, err := os.Executable()
	f.Check(err)
	f.Write("witness", "")

	text := []byte("company: {name: Hosts}\nestate: {}\nroles:\n")
	for _, seat := range seats {
		text = fmt.Appendf(text, "  - {handle: %s, runner: {exec: [%q, %s, %q], keep_alive: 10m}}\n", seat, self, agentArg, f.Path("witness"))
	}

	return text
}

// runAgent notes each turn before it reports it as done.
func runAgent(witness string) error {
	file, err := os.OpenFile(witness, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	defer file.Close()

	for lines := json.NewDecoder(os.Stdin); ; {
		var t turn
		switch err := lines.Decode(&t); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case t.Type != "turn":
			continue
		}

		t.Host = os.Getenv(envHost)
		t.Began = time.Now()
		retry.Sleep(context.Background(), turnTakes)
		t.Ended = time.Now()

		if err := json.NewEncoder(file).Encode(t); err != nil {
			return err
		}
		fmt.Fprintln(os.Stdout, `{"type":"done","reply":"ok"}`)
	}
}

// turns returns the turns so far, in the order in which they ended.
func (f *fleet) turns() (all []turn) {
	text, err := os.ReadFile(f.Path("witness"))
	f.Check(err)

	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		var t turn
		f.Check(json.Unmarshal(line, &t))
		all = append(all, t)
	}

	return all
}

// checkEpochs fails if a seat still acted after it had begun under a newer epoch, or acted on two hosts under one.
func checkEpochs(turns []turn) error {
	for i, a := range turns {
		for _, b := range turns[:i] {
			overtaken := (a.Epoch < b.Epoch && a.Ended.After(b.Began)) || (b.Epoch < a.Epoch && b.Ended.After(a.Began))
			shared := a.Epoch == b.Epoch && a.Host != b.Host
			if a.Seat == b.Seat && (overtaken || shared) {
				return fmt.Errorf("these turns exclude each other:\n%+v\n%+v", b, a)
			}
		}
	}

	return nil
}

func TestCheckEpochsCanFail(t *testing.T) {
	on := func(host string, epoch int, began int64) turn {
		return turn{Host: host, Epoch: epoch, Began: time.Unix(began, 0), Ended: time.Unix(began+2, 0)}
	}
	if err := checkEpochs([]turn{on("a", 1, 0), on("a", 1, 3), on("b", 2, 6)}); err != nil {
		t.Error(err)
	}

	for name, turns := range map[string][]turn{
		"an old epoch": {on("b", 2, 0), on("a", 1, 3)},
		"an overlap":   {on("a", 1, 0), on("b", 2, 1)},
		"two hosts":    {on("a", 1, 0), on("b", 1, 3)},
	} {
		if checkEpochs(turns) == nil {
			t.Errorf("%s has passed", name)
		}
	}
}
