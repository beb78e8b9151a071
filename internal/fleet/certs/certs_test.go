package certs_test

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/certs"
	"github.com/seat-tenure/tenure/internal/fleet/certs/certstest"
)

type list = []*certstest.Cert

func day(n int) time.Time { return time.Date(2030, 1, 1+n, 0, 0, 0, 0, time.UTC) }

func chainOf(all ...*certstest.Cert) certs.Chain {
	return func() (chain []*x509.Certificate) {
		for _, c := range all {
			chain = append(chain, c.Certificate)
		}

		return chain
	}
}

func TestAChainEndsWithItsFirstExpiry(t *testing.T) {
	between := certstest.New(t, "between", nil, day(5))

	var set certs.Set
	set.Add(certs.APICert, "node.pem", chainOf(certstest.New(t, "a", between, day(90)), between))
	if got := set.List()[0].At; !got.Equal(day(5)) {
		t.Errorf("got %v, want %v", got, day(5))
	}
}

func TestWhichAuthorityCounts(t *testing.T) {
	ours := certstest.New(t, "ours", nil, day(10))
	expired := certstest.New(t, "expired", nil, day(-10))
	other := certstest.New(t, "other", nil, day(900))
	between := certstest.New(t, "between", ours, day(50))
	leaf := certstest.New(t, "a", ours, day(50))

	for name, tc := range map[string]struct {
		file, chain list
		want        int
	}{
		"a bundle":                   {list{expired, ours, other}, list{leaf}, 10},
		"beside its extension":       {list{ours, ours.Extended(t, day(500)), other}, list{leaf}, 500},
		"a namesake":                 {list{ours, certstest.New(t, "ours", nil, day(500))}, list{leaf}, 10},
		"through an intermediate":    {list{ours, other}, list{certstest.New(t, "a", between, day(50)), between}, 10},
		"the certificate itself":     {list{leaf, other}, list{leaf}, 50},
		"one that has expired":       {list{expired, other}, list{certstest.New(t, "a", expired, day(50))}, -10},
		"while the chain is unknown": {list{expired, ours}, nil, 10},
	} {
		var set certs.Set
		if err := set.AddAuthorities(certstest.Write(t, filepath.Join(t.TempDir(), "ca.pem"), tc.file...), chainOf(tc.chain...)); err != nil {
			t.Fatal(err)
		}
		if got := set.List()[0]; !got.At.Equal(day(tc.want)) || got.NeedsRestart {
			t.Errorf("%s: got %+v, want %v", name, got, day(tc.want))
		}
	}
}

func TestARenewedAuthorityNeedsARestart(t *testing.T) {
	old := certstest.New(t, "ours", nil, day(10))
	file := certstest.Write(t, filepath.Join(t.TempDir(), "ca.pem"), old)

	var set certs.Set
	if err := set.AddAuthorities(file, chainOf()); err != nil {
		t.Fatal(err)
	}
	certstest.Write(t, file, old.Extended(t, day(900)))

	got := set.List()[0]
	if !got.At.Equal(day(10)) || got.Advice() != "the file is renewed already, so restart this node" {
		t.Errorf("got %+v: %s", got, got.Advice())
	}
}

func TestDue(t *testing.T) {
	all := []certs.Expiry{
		{Key: certs.StreamCA, File: "ca.pem", At: day(30).Add(time.Second)},
		{Key: certs.StreamCert, File: "node.pem", At: day(30)},
		{Key: certs.APICert, File: "node.pem", At: day(30)},
		{Key: certs.HooksCert, File: "hooks.pem", At: day(-1)},
	}

	var got []string
	for _, e := range certs.Due(all, day(0)) {
		got = append(got, e.Key+" "+e.Text(day(0)))
	}

	want := []string{"stream.tls.cert expires on 2030-01-31 00:00 UTC", "hooks.tls.cert expired on 2029-12-31 00:00 UTC"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// FuzzAuthorities: a file has authorities exactly if a connection would find some in it.
func FuzzAuthorities(f *testing.F) {
	good, err := os.ReadFile(certstest.Write(f, filepath.Join(f.TempDir(), "ca.pem"), certstest.New(f, "ours", nil, day(1))))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(good)
	f.Add(good[:len(good)-40])

	f.Fuzz(func(t *testing.T, text []byte) {
		file := filepath.Join(t.TempDir(), "ca.pem")
		if err := os.WriteFile(file, text, 0o600); err != nil {
			t.Fatal(err)
		}

		var set certs.Set
		err := set.AddAuthorities(file, chainOf())
		if usable := x509.NewCertPool().AppendCertsFromPEM(text); usable != (err == nil) || usable != (len(set.List()) == 1) {
			t.Errorf("got %v for a file that is usable: %t", err, usable)
		}
	})
}
