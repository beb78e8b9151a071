package company

import (
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/seat-tenure/tenure/company/strictyaml"
)

// secretPattern matches ${secret:NAME}.
var secretPattern = regexp.MustCompile(`\$\{secret:([^}]*)\}`)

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
var literal = regexp.MustCompile(`^roles\[\d+\]\.runner\.(exec|args|cli)\b`)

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
