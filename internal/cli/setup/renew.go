package setup

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/plain/exit"
)

// Renew extends the authority, and writes new certificates for all nodes or, if node is ID[=HOST[:PORT]], for that one.
// A host moves the node. Keys and names stay, so old and new files work together in any combination.
func Renew(dir, node string, now time.Time) (Result, error) {
	d, err := load(dir)
	if err != nil {
		return Result{}, err
	}
	nodes, err := d.members("")
	if err == nil && node != "" {
		nodes, err = d.choose(nodes, node)
	}
	if err != nil {
		return Result{}, err
	}

	authority, err := d.readAuthority()
	if err != nil {
		return Result{}, exit.Usagef("%w; --renew needs the fleet's authority", err)
	}
	signer, err := extend(authority, now)
	if err != nil {
		return Result{}, err
	}
	trusted, _ := withAuthority(authority.cert, signer.Leaf)
	d.put(d.path(caFile), trusted)

	for _, n := range nodes {
		if err := cmp.Or(d.renewTrust(n.ID, signer.Leaf, trusted), d.renewCertificate(n.Server, signer, now)); err != nil {
			return Result{}, err
		}
		d.result.Nodes = append(d.result.Nodes, n.node(dir, "https://"))
	}

	return d.commit()
}

// choose returns the one node that text names. If text has a host, it prepares the move.
func (d *directory) choose(members []folder, text string) ([]folder, error) {
	id, _, moves := strings.Cut(text, "=")
	var ids []string
	for _, n := range members {
		ids = append(ids, n.ID)
	}
	i := slices.Index(ids, strings.TrimSpace(id))
	if i < 0 {
		return nil, exit.Usagef("--node: %s has no files of a node %q; its nodes are %s", d.dir, id, strings.Join(ids, ", "))
	}

	n := members[i]
	d.result.Warnings = nil // they are about other nodes
	if !moves {
		return []folder{n}, nil
	}
	to, err := parseServer(text, cmp.Or(n.Port, defaultPort))
	if err != nil {
		return nil, err
	}

	if d.index(n.ID) >= 0 {
		err = cmp.Or(d.checkAddress(to, routePort), d.changeServer(n.Server, to))
	} else {
		err = cmp.Or(d.checkAddress(to, apiPort), d.edit(n, rebind(n.config, n.Server, to)))
	}
	n.Server = to

	return []folder{n}, err
}

// renewTrust puts the extended authority into a node's ca.pem. A node without that file gets the fleet's.
func (d *directory) renewTrust(id string, authority *x509.Certificate, fleetsFile []byte) error {
	path := d.path(id, caFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		text = fleetsFile
	} else if err != nil {
		return err
	}

	if text, found := withAuthority(text, authority); found {
		d.put(path, text)
	} else {
		d.warnf("%s does not have the fleet's authority, and was not changed", path)
	}

	return nil
}

func (d *directory) renewCertificate(s Server, signer tls.Certificate, now time.Time) error {
	certPath, keyPath := d.path(s.ID, certFile), d.path(s.ID, keyFile)
	text, err := os.ReadFile(certPath)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	old := firstCertificate(text)
	switch {
	case old == nil && len(text) > 0:
		return exit.Usagef("%s has no certificate; delete it to get a new one", certPath)
	case old != nil && old.CheckSignatureFrom(signer.Leaf) != nil:
		d.warnf("%s is from another authority, and was not changed; get a new certificate for %s from there", certPath, s.Host)
		return nil
	case s.Host == "":
		return exit.Usagef("no certificate says which host the node %s has; run --renew --node %[1]s=HOST first", s.ID)
	}

	key, err := os.ReadFile(keyPath)
	keyIsNew := errors.Is(err, fs.ErrNotExist)
	if keyIsNew {
		key, err = newKey()
	}
	if err != nil {
		return err
	}
	if keyIsNew {
		d.put(keyPath, key)
	}

	public := publicKey(keyPair{text, key})
	if public == nil {
		return exit.Usagef("%s has no key that can be read; delete it to get a new one", keyPath)
	}

	cert, err := sign(nodeCertificate(s, old, now), public, signer)
	if err != nil {
		return err
	}
	if old != nil { // the operator may keep more in the file
		cert, _ = withAuthority(bytes.Replace(text, certificateBlock.Find(text), cert, 1), signer.Leaf)
	}
	d.put(certPath, cert)

	return nil
}

// publicKey returns nil unless the key belongs to the certificate, or has the format that init writes.
func publicKey(pair keyPair) crypto.PublicKey {
	if parsed, err := tls.X509KeyPair(pair.cert, pair.key); err == nil {
		return parsed.Leaf.PublicKey
	}
	if block, _ := pem.Decode(pair.key); block != nil {
		key, _ := x509.ParsePKCS8PrivateKey(block.Bytes) // nil after an error
		if signer, ok := key.(crypto.Signer); ok {
			return signer.Public()
		}
	}

	return nil
}
