package broker_test

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"regexp"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
)

// altered passes on what a server sends, after alter has changed each line in place.
type altered struct {
	from  *bufio.Reader
	alter func(line []byte)
	left  []byte
}

func (a *altered) Read(p []byte) (n int, err error) {
	if len(a.left) == 0 {
		if a.left, err = a.from.ReadBytes('\n'); err != nil {
			return 0, err
		}
		a.alter(a.left)
	}
	n = copy(p, a.left)
	a.left = a.left[n:]
	return n, nil
}

// altering returns the stream FLEET as a client sees it for whom each connection's lines are altered.
func altering(t *testing.T, s *server.Server, alter func() func(line []byte)) broker.Stream {
	t.Helper()
	at := strings.TrimPrefix(s.ClientURL(), "nats://")
	addr := relay(t, at, func(client, up net.Conn) (io.Reader, io.Reader) {
		return client, &altered{from: bufio.NewReader(up), alter: alter()}
	})
	return open(t, broker.ConnectConfig{Name: "n1", URLs: []string{strings.Replace(s.NodeURL(), at, addr, 1)}}).Stream(events.StreamFleet)
}

// saidPending is how many messages are pending, where the broker says it.
var saidPending = regexp.MustCompile(`(?:\$JS\.ACK\.\S+\.|"num_pending":)([0-9]+)`)

// nonePending has a server say with each message, and of each new consumer, that nothing more is pending, as a
// server does whose copy of the stream lags.
func nonePending(line []byte) {
	if at := saidPending.FindSubmatchIndex(line); at != nil {
		copy(line[at[2]:at[3]], "0"+strings.Repeat(" ", at[3]-at[2]-1))
	}
}

// TestFollowFromServerThatLags proves that a reader skips nothing, and is not told that it is level, because a
// server says that it has no more: all that the stream's leader has comes first.
func TestFollowFromServerThatLags(t *testing.T) {
	t.Parallel()
	const n = 2000
	fleet := altering(t, natstest.R1(t).Server(0), func() func([]byte) { return nonePending })
	var all []events.Write
	for i := range n {
		all = append(all, write(grammar.Host([]string{"ada", "bob"}[i%2]), fmt.Sprint(i), nil))
	}
	for len(all) > 0 {
		if _, err := fleet.AppendBatch(t.Context(), all[:500]); err != nil {
			t.Fatal(err)
		}
		all = all[500:]
	}
	adas := map[string][]string{"ada's": {grammar.Host("ada")}, "ada's and markers": {grammar.Host("ada"), grammar.FleetLog()}}
	read := func(from, want int, name string, filters ...string) {
		t.Helper()
		got, _, err := follow(t.Context(), fleet, uint64(from), filters)
		if wantErr(t, "Follow", err, errEnough); len(got) != want {
			t.Errorf("%s from %d on: %d messages before the reader was level, want %d", name, from, len(got), want)
		}
	}
	for _, from := range []int{1, n - 101, n - 1, n} {
		read(from, n+1-from, "all")
		for name, filters := range adas {
			read(from, (n+1-from)/2, name, filters...) // the last one is bob's
		}
	}
	if err := fleet.Purge(t.Context(), grammar.Host("bob"), n+1); err != nil {
		t.Fatal(err)
	}
	for name, filters := range adas {
		read(1, n/2, name+", and the last message is gone,", filters...)
	}
}

// saidLooked is how far a consumer has looked, where the broker says it.
var saidLooked = regexp.MustCompile(`^Nats-Last-Stream: ([0-9]+)`)

// TestFollowLeavesServerThatStopped proves that a reader which gets no further asks for another consumer. A server
// copies a stream no more after a write error, but its consumers go on to give signs of life.
func TestFollowLeavesServerThatStopped(t *testing.T) {
	t.Parallel()
	fleet := altering(t, natstest.R1(t).Server(0), func() func([]byte) {
		consumers := 0
		return func(line []byte) {
			if bytes.Contains(line, []byte("consumer_create_response")) {
				consumers++
			}
			if at := saidLooked.FindSubmatchIndex(line); at != nil && consumers == 1 {
				copy(line[at[2]:at[3]], strings.Repeat("0", at[3]-at[2]))
			}
		}
	})
	mustAppend(t, fleet, write(grammar.Host("ada"), "", nil))
	mustAppend(t, fleet, write(grammar.Host("bob"), "", nil))
	ctx, cancel := context.WithTimeout(t.Context(), enough)
	defer cancel()
	// Level is what only the second consumer says: to the first, bob's message is still to come.
	_, _, err := follow(ctx, fleet, 2, []string{grammar.Host("ada")})
	wantErr(t, "Follow", err, errEnough)
}
