package config_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/process/config"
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
		_, _, err := config.Load("", nil, map[string]string{"api-oidc-issuer": c.issuer, "api-oidc-client-id": c.id, "api-oidc-client-secret-file": c.file})
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
