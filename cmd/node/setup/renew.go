package setup

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// Renew extends the authority, and writes new certificates for all nodes or, if node is ID[=HOST[:PORT]], for that one.
// A host moves the node. All keys stay, so old and new files work together in any combination.
func Renew(dir, node string, now time.Time) (Result, error) {
	return change(dir, func(d *directory) error {
		nodes := d.members()
		if node != "" {
			n, err := d.choose(node)
			if err != nil {
				return err
			}
			nodes = []folder{n}
		}

		signer, extended, err := d.extendAuthority(now)
		if err != nil {
			return err
		}
		for _, n := range nodes {
			if err := d.renewNode(n, signer, extended, now); err != nil {
				return err
			}
			d.result.Nodes = append(d.result.Nodes, n.node(dir, "https://"))
		}

		return nil
	})
}

// choose returns the one node that text names. If text has a host, it stages the move.
func (d *directory) choose(text string) (folder, error) {
	id, _, moves := strings.Cut(text, "=")
	n, err := d.find(strings.TrimSpace(id))
	switch {
	case err != nil || n.err != nil:
		return n, cmp.Or(err, n.err)
	case n.retired:
		return n, exitcode.Usagef("--node: %s is not in %s, so it is no longer a server of the fleet", n.ID, serversFile)
	case !moves:
		return n, nil
	}

	from := n.Server
	if n.Server, err = parseServer(text, cmp.Or(from.Port, defaultPort)); err != nil {
		return n, err
	}

	// What is staged in spite of a refusal is discarded.
	if d.index(n.ID) < 0 {
		return n, cmp.Or(d.checkAddress(n.Server, apiPort), d.edit(n, rebind(n.config, from, n.Server)))
	}

	return n, cmp.Or(d.checkAddress(n.Server, routePort), d.changeServer(from, n.Server))
}

// extendAuthority stages the fleet's ca.pem, and returns the authority's new certificate.
func (d *directory) extendAuthority(now time.Time) (signer *tls.Certificate, extended []byte, err error) {
	have, err := d.read("", caFile, caKeyFile)
	if err != nil {
		return nil, nil, err
	}
	if signer, err = (keyPair{have[caFile], have[caKeyFile]}).signer(); err != nil {
		return nil, nil, err
	}
	if signer.Leaf.CheckSignatureFrom(signer.Leaf) != nil {
		return nil, nil, exitcode.Usagef("another authority has issued the one in %s; get new certificates from there", caFile)
	}

	if extended, err = sign(*signer.Leaf, signer, now); err != nil {
		return nil, nil, err
	}

	return signer, extended, d.stageFile(d.path(caFile), withRenewed(have[caFile], extended))
}

// renewNode stages a node's ca.pem and node.pem. It needs no node.key, which may be on the node's machine alone.
func (d *directory) renewNode(n folder, signer *tls.Certificate, authority []byte, now time.Time) error {
	caPath, certPath := d.path(n.ID, caFile), d.path(n.ID, certFile)
	have, err := d.read(n.ID, caFile, certFile)
	if err := cmp.Or(n.err, err); err != nil {
		return err
	}

	if trusted := withRenewed(have[caFile], authority); bytes.Equal(trusted, have[caFile]) {
		d.warnf("%s does not have the fleet's authority, and was not changed", caPath)
	} else if err := d.stageFile(caPath, trusted); err != nil {
		return err
	}

	cert := firstCertificate(have[certFile])
	switch {
	case cert == nil:
		return exitcode.Usagef("%s has no certificate; copy it back from the node's machine", certPath)
	case cert.CheckSignatureFrom(signer.Leaf) != nil:
		d.warnf("%s is from another authority, and was not changed; get a new certificate for %s from there", certPath, n.Host)
		return nil
	case cert.VerifyHostname(n.Host) != nil: // the node moves
		setHost(cert, n.Server)
	}

	renewed, err := sign(*cert, signer, now)
	if err != nil {
		return err
	}
	chain := withRenewed(have[certFile], authority) // the operator may have appended the authority

	return d.stageFile(certPath, withRenewed(chain, renewed))
}
