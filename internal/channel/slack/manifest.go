package slack

import (
	"errors"
	"net/url"
	"strings"
)

const maxAppName = 35

// RequestURL returns where Slack sends a seat's events. base is the public address of the hooks listener.
func RequestURL(handle, base string) (string, error) {
	u, err := url.Parse(strings.TrimSpace(base))
	if err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http" || u.RawQuery != "" || u.Fragment != "" {
		return "", errors.New("write the public address of hooks.listen, such as https://hooks.example.com, or use --socket")
	}
	u.Path = strings.TrimSuffix(u.Path, "/slack/"+handle)
	return u.JoinPath("slack", handle).String(), nil
}

// Manifest returns the manifest of a seat's app, to be encoded as JSON. Without a request URL it uses Socket Mode.
func Manifest(handle, requestURL string) any {
	subscriptions := object{"bot_events": []string{"app_mention", "message.im"}}
	interactivity := object{"is_enabled": true}
	if requestURL != "" {
		subscriptions["request_url"], interactivity["request_url"] = requestURL, requestURL
	}
	return object{
		"display_information": object{"name": handle[:min(len(handle), maxAppName)]},
		"features": object{
			"bot_user": object{"display_name": handle, "always_online": true},
			"app_home": object{"messages_tab_enabled": true, "messages_tab_read_only_enabled": false},
		},
		"oauth_config": object{"scopes": object{"bot": []string{
			"app_mentions:read", "chat:write", "channels:history", "groups:history", "im:history", "im:write", "mpim:history", "files:read", "reactions:write",
		}}},
		"settings": object{"event_subscriptions": subscriptions, "interactivity": interactivity, "socket_mode_enabled": requestURL == "", "token_rotation_enabled": false},
	}
}
