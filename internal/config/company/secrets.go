package company

import (
	"fmt"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// secretPattern matches ${secret:NAME}.
var secretPattern = lazy.Regexp(`\$\{secret:([^}]*)\}`)

// secretsIn returns the NAME of each ${secret:NAME} in text.
func secretsIn(text string) []string {
	var names []string
	for _, found := range secretPattern.FindAllStringSubmatch(text, -1) {
		names = append(names, found[1])
	}
	return names
}

// ValidSecret reports whether name can name a secret. On nodes it names a file, and is an argument of a program.
func ValidSecret(name string) bool { return secretName.MatchString(name) }

// cutSecret returns NAME if all of text is ${secret:NAME}, and otherwise text.
func cutSecret(text string) (name string, found bool) {
	if names := secretsIn(text); len(names) == 1 && text == "${secret:"+names[0]+"}" {
		return names[0], true
	}
	return text, false
}

// readSecretName reads the name of a secret on the nodes, written as NAME or as ${secret:NAME}. The caller checks it.
func readSecretName(n strictyaml.Place) (string, bool) {
	text, ok := n.Text()
	name, _ := cutSecret(text)
	return name, ok
}

// channelSecret matches the paths at which a role's channels name a secret on the nodes.
var channelSecret = lazy.Regexp(`\.(token|app_token|signing_secret|password|secret|key)$`)

// refuseRenamedSecrets refuses ${secret:NAME} in a role's channels if the role's secrets give NAME another name on the
// nodes. The same text would mean one secret there, and another in the role's env.
func refuseRenamedSecrets(role strictyaml.Map, secrets map[string]string) {
	for _, key := range []string{"slack", "email_account", "web", "repository"} {
		channel, ok := role.Get(key)
		if !ok {
			continue
		}
		channel.EachText(func(n strictyaml.Place, text string) {
			name, wrapped := cutSecret(text)
			if onNode, listed := secrets[name]; wrapped && listed && onNode != name && channelSecret.MatchString(n.Path()) {
				n.Refuse("is ambiguous, because the role's secrets give that name to another secret", "write the name on the nodes alone, such as "+onNode)
			}
		})
	}
}

// ExpandSecrets returns text with the value of each ${secret:NAME}. secrets is Role.Secrets, and get reads
// a secret by its name on the node.
func ExpandSecrets(text string, secrets map[string]string, get func(name string) (string, error)) (string, error) {
	var failed error
	full := secretPattern.ReplaceAllStringFunc(text, func(found string) string {
		name := secretsIn(found)[0]
		onNode, known := secrets[name]
		if !known {
			failed = fmt.Errorf("the role has no secret %q; write it into the role's secrets", name)
		}
		if failed != nil {
			return ""
		}
		value, err := get(onNode)
		failed = err
		return value
	})
	if failed != nil {
		return "", failed
	}
	return full, nil
}

// checkSecrets refuses text that names a secret which the role does not have.
func checkSecrets(n strictyaml.Place, text string, secrets map[string]string) {
	for _, name := range secretsIn(text) {
		if _, known := secrets[name]; known {
			continue
		}
		fix := fmt.Sprintf("write secrets: {%s: its name on the nodes} into the role", name)
		if near := strictyaml.Nearest(name, slices.Collect(maps.Keys(secrets)), 1); len(near) == 1 {
			fix = "write ${secret:" + near[0] + "}"
		}
		n.Refuse("the role has no secret "+strictyaml.Quote(name), fix)
	}
}

// literal matches where a runner's texts reach its program as they are.
var literal = lazy.Regexp(`^roles\[\d+\]\.runner\.(exec|args|cli)\b`)

// refuseSecrets refuses secrets where a program would get their names in place of their values.
func refuseSecrets(root strictyaml.Place) {
	root.EachText(func(n strictyaml.Place, text string) {
		if len(secretsIn(text)) > 0 && literal.MatchString(n.Path()) {
			n.Refuse("names a secret, which is not filled in here", "write it into the role's env")
		}
	})
}

// ExpandNodeSecrets is ExpandSecrets for a text that belongs to no role, and so uses the names on the nodes.
func ExpandNodeSecrets(text string, get func(name string) (string, error)) (string, error) {
	names := map[string]string{}
	for _, name := range secretsIn(text) {
		names[name] = name
	}
	return ExpandSecrets(text, names, get)
}
