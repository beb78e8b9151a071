package reload

import (
	"crypto/tls"
	"fmt"
)

// KeyPair reads a certificate and its key from PEM files. A server takes it as
//
//	GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return pair.Get(), nil }
func KeyPair(cert, key string, told func(error)) (*Value[*tls.Certificate], error) {
	return New(func() (*tls.Certificate, error) {
		pair, err := tls.LoadX509KeyPair(cert, key)
		if err != nil {
			return nil, fmt.Errorf("certificate %s with key %s: %w", cert, key, err)
		}
		return &pair, nil
	}, told, cert, key)
}
