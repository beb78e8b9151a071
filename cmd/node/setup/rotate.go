package setup

import (
	"crypto/rand"
	"net/url"
	"reflect"
	"slices"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// secrets is what a server's file has: the secret of its routes, next_secret and old_secret.
type secrets struct{ used, next, old string }

func secretsOf(cluster nodeconfig.ClusterSection) secrets {
	_, used := cluster.Secret()
	return secrets{used, cluster.NextSecret, cluster.OldSecret}
}

// rotation is a step, from 1 to 3, on the way from one secret to another.
type rotation struct {
	step           int
	user, from, to string
}

// after returns what a server has after a step.
func (r rotation) after(step int) secrets {
	return []secrets{{used: r.from}, {used: r.from, next: r.to}, {used: r.to, old: r.from}, {used: r.to}}[step]
}

// nextRotation returns the first step that not all nodes have taken. A new rotation leads to the secret fresh.
// The first of the nodes is a server.
func nextRotation(nodes []folder, fresh string) rotation {
	user, used := nodes[0].config.Stream.Cluster.Secret()
	r := rotation{step: 1, user: user, from: used, to: fresh}
	for _, n := range nodes {
		switch has := secretsOf(n.config.Stream.Cluster); {
		case has.old != "":
			r = rotation{2, user, has.old, has.used}
		case has.next != "" && r.step == 1:
			r = rotation{1, user, has.used, has.next}
		}
	}

	lags := func(n folder) bool {
		want, fits := r.apply(n.config)
		return fits && !reflect.DeepEqual(want, n.config)
	}
	if !slices.ContainsFunc(nodes, lags) {
		r.step++
	}

	return r
}

// apply returns c after the step. It reports false if c is neither just before the step nor just after it.
func (r rotation) apply(c nodeconfig.Config) (_ nodeconfig.Config, fits bool) {
	before, after := r.after(r.step-1), r.after(r.step)
	fits = true
	if c.Clustered() {
		has := secretsOf(c.Stream.Cluster)
		fits = has == before || has == after
		c.Stream.Cluster.NextSecret, c.Stream.Cluster.OldSecret = after.next, after.old
	}

	links, _ := linksOf(&c)
	for i, text := range *links {
		user, secret := nodeconfig.ClusterSection{Routes: []string{text}}.Secret()
		if user != r.user || secret == after.used { // another user is the operator's own, as for a proxy
			continue
		}
		fits = fits && secret == before.used

		changed := parseLink(text)
		changed.login = url.UserPassword(user, after.used).String() + "@"
		(*links)[i] = changed.String()
	}

	return c, fits
}

// Rotate takes the next of the three steps that change the cluster's secret, or finishes one that was interrupted.
// The result's Nodes are all that must be restarted for the step, also those whose files an interrupted run wrote.
func Rotate(dir string) (Result, error) { return change(dir, (*directory).rotate) }

func (d *directory) rotate() error {
	for _, n := range d.folders {
		switch {
		case n.err != nil: // the rotation would lock that node out
			return n.err
		case n.retired:
			d.warnf("%s is not in %s, and does not get the new secret; if that server is gone, use --remove %[1]s", n.ID, serversFile)
		case d.index(n.ID) >= 0 && secretsOf(n.config.Stream.Cluster).used == "":
			return exitcode.Usagef("%s has no secret in its routes; copy the file back from its machine", d.path(n.ID, nodeFile))
		}
	}

	r := nextRotation(d.members(), rand.Text())
	d.result.Step = r.step
	for _, n := range d.members() {
		want, fits := r.apply(n.config)
		if !fits {
			return exitcode.Usagef("the secrets in %s do not fit those of the other nodes, so no file was changed; copy the node files back from their machines", d.path(n.ID, nodeFile))
		}
		if err := d.edit(n, want); err != nil {
			return err
		}
		if want.Clustered() || r.step == 2 {
			d.result.Nodes = append(d.result.Nodes, n.node(d.dir, "https://"))
		}
	}

	return nil
}
