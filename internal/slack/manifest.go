package slack

import (
	"errors"
	"net/url"
	"strings"
)

const maxAppName = 35

// Manifest returns the manifest of a seat's app, to be encoded as JSON. base is the public address of the hooks listener.
func Manifest(handle, base string) (any, error) {
	u, err := url.Parse(strings.TrimSpace(base))
	if err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http" || u.RawQuery != "" || u.Fragment != "" {
		return nil, errors.New("write the public address of hooks.listen, such as https://hooks.example.com")
	}
	u.Path = strings.TrimSuffix(u.Path, "/slack/"+handle)
	type object = map[string]any
	return object{
		"display_information": object{"name": handle[:min(len(handle), maxAppName)]},
		"features": object{
			"bot_user": object{"display_name": handle, "always_online": true},
			"app_home": object{"messages_tab_enabled": true, "messages_tab_read_only_enabled": false},
		},
		"oauth_config": object{"scopes": object{
			"bot": []string{"app_mentions:read", "chat:write", "channels:history", "groups:history", "im:history", "mpim:history"},
		}},
		"settings": object{
			"event_subscriptions": object{"request_url": u.JoinPath("slack", handle).String(), "bot_events": []string{"app_mention", "message.im"}},
			"socket_mode_enabled": false, "token_rotation_enabled": false,
		},
	}, nil
}
