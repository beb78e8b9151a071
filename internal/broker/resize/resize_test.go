package resize_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/broker/resize"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// servers reads "ab-c": a and c are online, and b is not.
func servers(text string) (all []resize.Server) {
	for _, r := range text {
		if r == '-' {
			all[len(all)-1].Online = false
		} else {
			all = append(all, resize.Server{Name: string(r), Online: true})
		}
	}

	return all
}

func TestRefusals(t *testing.T) {
	for _, c := range []struct {
		servers        string
		replicas, want int
		code           errcode.Code
		says           string
	}{
		{"a", 1, 3, errcode.TooFewServers, "restore its backup"},
		{"abc", 1, 3, errcode.TooFewServers, "single copy"},
		{"abc", 3, 5, errcode.TooFewServers, "--replica"},
		{"abcd", 3, 5, errcode.TooFewServers, "only a, b, c, d"},
		{"abcde-", 3, 5, errcode.TooFewServers, "offline: e"},
		{"abc-", 3, 3, errcode.TooFewServers, "offline: c"},
		{"abcde", 5, 3, errcode.ServerOnline, "stop the 2"},
		{"abcde-", 5, 3, errcode.ServerOnline, "stop the 1"},
		{"abc-d-e-", 5, 3, errcode.NoQuorum, "2 of 5"},
		{"abcd-e-f-", 5, 3, errcode.NoQuorum, "3 of 6"},
	} {
		cluster := resize.Cluster{Servers: servers(c.servers), Streams: []resize.Stream{{Name: "FLEET", Replicas: c.replicas}}}
		step, err := cluster.Next(c.want)
		if !errcode.Is(err, c.code) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s to %d: got %+v, %v; want %s with %q", c.servers, c.want, step, err, c.code, c.says)
		}
	}
}

func TestWaits(t *testing.T) {
	unfit := func(c *resize.Cluster) { c.Servers[1].Unfit = "has a damaged copy" }
	for _, c := range []struct {
		servers string
		stream  resize.Stream
		change  func(*resize.Cluster)
		says    string
	}{
		{"abcd-e-", resize.Stream{Replicas: 5, Current: 3}, unfit, "server b, which has a damaged copy"},
		{"abc", resize.Stream{Replicas: 5, Current: 3}, unfit, "server b, which has a damaged copy"},
		{"abc", resize.Stream{Name: "MAIL", Replicas: 3, Current: 3, Scaling: true}, nil, "MAIL to have 3 replicas"},
		{"abc", resize.Stream{Name: "MAIL", Replicas: 3, Current: 2}, nil, "replicas of MAIL to be current"},
		{"abc", resize.Stream{Replicas: 3, Current: 3}, func(c *resize.Cluster) { c.Servers[2].Behind = true }, "server c to catch up"},
	} {
		cluster := resize.Cluster{Servers: servers(c.servers), Streams: []resize.Stream{c.stream}}
		if c.change != nil {
			c.change(&cluster)
		}

		step, err := cluster.Next(3)
		if err != nil || step.Action != resize.Wait || !strings.Contains(step.Text, c.says) {
			t.Errorf("%+v: got %+v, %v; want a wait for %q", cluster, step, err, c.says)
		}
	}
}

func TestOutcomeNamesWhoIsRemoved(t *testing.T) {
	got := []string{resize.Cluster{Servers: servers("edcba")}.Outcome(), resize.Cluster{Servers: servers("a-bcd-e")}.Outcome()}
	want := []string{"keep the event log on a, b, c, d, e", "keep the event log on b, c, e, and remove a, d from the cluster"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
