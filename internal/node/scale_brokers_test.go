package node_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
)

// asBroker has this binary be one broker: a server.Config as JSON.
const asBroker = "TENURE_TEST_BROKER"

// scaleBrokers are three brokers, each a process of its own. In the nodes' process
// their goroutines would stand in one line with those of a hundred nodes, and each
// of the dozen steps of a request wait for its turn; a system's scheduler gives a
// process its share.
type scaleBrokers struct {
	tb      testing.TB
	configs [3]server.Config
	procs   [3]*brokerProcess
}

type brokerProcess struct {
	cmd *exec.Cmd
	in  io.WriteCloser
	out *bufio.Reader
	url string // of a node's connection
}

// brokerTold is what a broker's process says: at its start, and whenever it is asked.
type brokerTold struct {
	URL string        `json:"url"`
	CPU time.Duration `json:"cpu"` // used so far
}

func newScaleBrokers(tb testing.TB) *scaleBrokers {
	b := &scaleBrokers{tb: tb}
	listen, routes := natstest.FreePorts(tb, 3), natstest.FreePorts(tb, 3)
	urls := make([]string, len(routes))
	for i, addr := range routes {
		urls[i] = "nats-route://" + addr
	}
	for i := range b.configs {
		name := fmt.Sprintf("b%d", i+1)
		b.configs[i] = server.Config{
			Name: name, StoreDir: filepath.Join(tb.TempDir(), name), Prefix: natstest.Prefix, Listen: listen[i], Secret: "s3cret",
			Cluster: &server.ClusterConfig{Name: "acme", Listen: routes[i], Routes: urls},
		}
	}
	tb.Cleanup(func() {
		for i := range b.procs {
			b.Stop(i)
		}
	})
	for i := range b.procs {
		b.Start(i)
	}
	return b
}

// Start starts broker i, again after Stop, and returns once it takes connections.
func (b *scaleBrokers) Start(i int) {
	b.tb.Helper()
	config, err := json.Marshal(b.configs[i])
	if err != nil {
		b.tb.Fatal(err)
	}
	p := &brokerProcess{cmd: exec.Command(os.Args[0])} // the test's own program
	p.cmd.Env = append(os.Environ(), asBroker+"="+string(config))
	p.cmd.Stderr = os.Stderr
	if p.in, err = p.cmd.StdinPipe(); err != nil {
		b.tb.Fatal(err)
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		b.tb.Fatal(err)
	}
	p.out = bufio.NewReader(out)
	if err := p.cmd.Start(); err != nil {
		b.tb.Fatal(err)
	}
	b.procs[i] = p
	p.url = b.told(i).URL
}

// told reads what the broker says next.
func (b *scaleBrokers) told(i int) (told brokerTold) {
	b.tb.Helper()
	line, err := b.procs[i].out.ReadBytes('\n')
	if err == nil {
		err = json.Unmarshal(line, &told)
	}
	if err != nil {
		b.tb.Fatalf("broker %d: %v", i, err)
	}
	return told
}

// Stop shuts broker i down and waits for it; it does nothing where it is stopped.
func (b *scaleBrokers) Stop(i int) {
	p := b.procs[i]
	if p == nil {
		return
	}
	b.procs[i] = nil
	_ = p.in.Close() // the process ends by it
	if err := p.cmd.Wait(); err != nil {
		b.tb.Errorf("broker %d: %v", i, err)
	}
}

// urls are for the connections of node n: each begins with another broker.
func (b *scaleBrokers) urls(n int) (urls []string) {
	for i := range b.procs {
		urls = append(urls, b.procs[(n+i)%len(b.procs)].url)
	}
	return urls
}

// cpu is what the brokers that run have used.
func (b *scaleBrokers) cpu() (used time.Duration) {
	b.tb.Helper()
	for i, p := range b.procs {
		if p == nil {
			continue
		}
		if _, err := fmt.Fprintln(p.in); err != nil {
			b.tb.Fatalf("broker %d: %v", i, err)
		}
		used += b.told(i).CPU
	}
	return used
}

// brokerCode is what TestMain runs when the binary is to be a broker: until nobody
// asks any more.
func brokerCode() (code int, is bool) {
	text := os.Getenv(asBroker)
	if text == "" {
		return 0, false
	}
	if err := serveBroker(text, os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "broker:", err)
		return 1, true
	}
	return 0, true
}

func serveBroker(text string, in io.Reader, out io.Writer) error {
	var cfg server.Config
	if err := json.Unmarshal([]byte(text), &cfg); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	s, err := server.Start(ctx, cfg)
	if err != nil {
		return err
	}
	defer s.Shutdown()
	asked := bufio.NewScanner(in)
	for {
		var used syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
			return err
		}
		told := brokerTold{s.NodeURL(), time.Duration(used.Utime.Nano() + used.Stime.Nano())}
		if err := json.NewEncoder(out).Encode(told); err != nil {
			return err
		}
		if !asked.Scan() {
			return asked.Err()
		}
	}
}
