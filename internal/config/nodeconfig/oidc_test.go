package nodeconfig_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

func TestOIDC(t *testing.T) {
	for _, c := range []struct{ issuer, id, file, want string }{
		{"https://id.example/realms/shop/", "12345", "secret", "<nil>"},
		{"http://127.0.0.1:9000", "tenure", "secret", "<nil>"},
		{"http://id.example", "tenure", "secret", "is not encrypted"},
		{"id.example", "tenure", "secret", "is not the URL of an issuer"},
		{"", "tenure", "secret", "issuer, client_id and client_secret_file"},
		{"https://id.example", "", "secret", "api.oidc.client_id"},
		{"https://id.example", "tenure", "", "api.oidc.client_secret_file"},
	} {
		_, _, err := nodeconfig.Load("", nil, map[string]string{"api-oidc-issuer": c.issuer, "api-oidc-client-id": c.id, "api-oidc-client-secret-file": c.file})
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestNoTrustInAnIssuerForEverybody(t *testing.T) {
	for issuer, open := range map[string]bool{
		"https://id.example/application/o/tenure/":                                    false,
		"https://login.microsoftonline.com/11111111-2222-3333-4444-555555555555/v2.0": false,
		"https://login.microsoftonline.com/9188040d-6c67-4c5b-b112-36a304b66dad/v2.0": true,
		"https://login.microsoftonline.com/common/v2.0":                               true,
		"https://login.microsoftonline.com/Common/v2.0":                               true,
		"https://gitlab.company.example":                                              false,
		"https://accounts.google.com":                                                 true,
	} {
		for _, trust := range []bool{true, false} {
			_, _, err := nodeconfig.Load("", nil, map[string]string{
				"api-oidc-issuer": issuer, "api-oidc-client-id": "tenure", "api-oidc-client-secret-file": "secret", "api-oidc-trust-email": fmt.Sprint(trust),
			})
			if (err != nil) != (open && trust) {
				t.Errorf("%s, with trust %v: got %v", issuer, trust, err)
			}
		}
	}
}
