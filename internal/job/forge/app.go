package forge

import (
	"context"
	"path"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

const (
	useTokenFor = 50 * time.Minute // of the hour that it lasts
	signFor     = 9 * time.Minute  // GitHub allows ten, on its own clock
)

type appToken struct {
	Token string
	until time.Time
}

func (c *Client) token(ctx context.Context) (string, error) {
	if c.appID == "" {
		return c.secret, nil
	}
	if t := c.minted.Load(); t != nil && time.Now().Before(t.until) {
		return t.Token, nil
	}

	var installation struct {
		ID          int64
		Permissions map[string]string
	}
	if err := c.asApp(ctx, c.at("/installation"), nil, &installation); err != nil {
		return "", err
	}
	permissions, err := permissionsOf(installation.Permissions, c.shared.ReadOnly, c.workflows)
	if err != nil {
		return "", err
	}

	t := appToken{until: time.Now().Add(useTokenFor)}
	request := map[string]any{"repositories": []string{path.Base(c.name)}, "permissions": permissions}
	if err := c.asApp(ctx, "/app/installations/"+decimal(installation.ID)+"/access_tokens", request, &t); err != nil {
		return "", err
	}
	c.minted.Store(&t)

	return t.Token, nil
}

// permissionsOf chooses those of a token. GitHub refuses a request for any that the installation lacks.
func permissionsOf(granted map[string]string, readOnly, workflows bool) (map[string]string, error) {
	if readOnly {
		return map[string]string{"contents": "read"}, nil
	}

	wanted := map[string]string{"metadata": "read"}
	for _, name := range []string{"contents", "issues", "pull_requests"} {
		if granted[name] != "write" {
			return nil, misconfigured("its app lacks a permission", "let the app write %s, and accept that in its installation", name)
		}
		wanted[name] = "write"
	}
	for _, name := range []string{"checks", "statuses", "actions"} {
		if granted[name] != "" {
			wanted[name] = "read"
		}
	}
	if workflows && granted["workflows"] == "write" { // without it, GitHub also refuses some work that changes none
		wanted["workflows"] = "write"
	}

	return wanted, nil
}

// asApp makes a request that is signed with the app's key.
func (c *Client) asApp(ctx context.Context, path string, body, into any) error {
	key, err := jwt.ParseRSAPrivateKeyFromPEM([]byte(c.secret))
	if err != nil {
		return misconfigured("its app's key is malformed", "store the app's whole .pem file as the secret %s", c.secretName)
	}

	now := time.Now()
	claims := jwt.MapClaims{"iss": c.appID, "iat": now.Add(-time.Minute).Unix(), "exp": now.Add(signFor).Unix()}
	signed, err := jwt.NewWithClaims(jwt.SigningMethodRS256, claims).SignedString(key)
	if err == nil {
		_, err = c.exchange(ctx, signed, path, body, into)
	}

	return err
}
