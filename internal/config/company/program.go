package company

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

// readProgramOf reads what a role says of its program: what it gets, which user runs it, and where.
func readProgramOf(role *Role, fields strictyaml.Map) {
	if n, ok := fields.Get("secrets"); ok {
		role.Secrets = readSecrets(n)
	}
	if !role.Runner.Traits().Program {
		refuseProgram(fields, "is only for programs and agents", "dir")
		if _, ok := fields.Get("sandbox"); !ok { // a sandbox and its provider are programs
			refuseProgram(fields, "is only for programs and agents", "env", "limits")
			if _, ok := fields.Get("servers"); !ok {
				refuseProgram(fields, "is only for programs and agents", "confine")
			}
		}
	}
	if n, ok := fields.Get("env"); ok {
		role.Env = readEnv(n, role.Secrets)
	}
	if n, ok := fields.Get("user"); ok {
		role.User = readUser(n)
	}
	if n, ok := fields.Get("dir"); ok {
		role.Dir = readDir(n)
	}
	if n, ok := fields.Get("limits"); ok {
		role.Limits = readLimits(n)
	}

	role.readConfine(fields)
	role.readNetwork(fields)
	role.checkServiceSecrets(fields)
	role.checkFolders(fields)
}

func refuseProgram(fields strictyaml.Map, why string, keys ...string) {
	for _, key := range keys {
		if n, ok := fields.Get(key); ok {
			n.Refuse(why, "remove "+key)
		}
	}
}

func readUser(n strictyaml.Place) string {
	user, ok := n.Scalar()
	switch {
	case !ok:
	case !userName.MatchString(user):
		n.Refuse(strictyaml.Quote(user)+" cannot be a user of the operating system", "write a user's name, or its number in quotes")
	case user == "root" || strings.Trim(user, "0") == "":
		n.Refuse("root can do whatever the node can", "write another user, or remove user")
	}
	return user
}

func readDir(n strictyaml.Place) string {
	dir, ok := n.Text()
	if ok && (!filepath.IsAbs(dir) || len(dir) > MaxArg || strings.ContainsRune(dir, 0)) {
		n.Refuse(strictyaml.Quote(dir)+" is not the whole path of a folder", "write one such as /srv/work")
	}
	return dir
}

func readLimits(n strictyaml.Place) (l Limits) {
	fields, _ := n.Fields("memory", "cpu", "processes")
	if memory, ok := fields.Get("memory"); ok {
		l.Memory = readSize(memory, 1e6, 1e15, "an amount of memory", "500MB or 2GB")
	}
	if cpu, ok := fields.Get("cpu"); ok {
		if l.CPU, ok = cpu.Number(); ok && (l.CPU < 0.01 || l.CPU > 1024) {
			cpu.Refuse("is outside 0.01 to 1024 processors", "write one such as 1.5")
		}
	}
	if processes, ok := fields.Get("processes"); ok {
		if l.Processes, ok = processes.Int(); ok && (l.Processes < 1 || l.Processes > 1_000_000) {
			processes.Refuse("is outside 1 to 1000000", "write 200, or what the program needs")
		}
	}
	return l
}

// readSize reads bytes such as 500MB or 2G. what and such are for errors.
func readSize(n strictyaml.Place, least, most float64, what, such string) int64 {
	text, ok := n.Scalar()
	if !ok {
		return 0
	}
	// Stored revisions may have any number that strconv reads, such as 1e3MB.
	decimal := text
	if parts := originalSize.FindStringSubmatch(text); parts != nil {
		if number, err := strconv.ParseFloat(strings.TrimSpace(parts[1]), 64); err == nil {
			decimal = strconv.FormatFloat(number, 'f', -1, 64) + parts[2]
		}
	}
	size, err := units.Size(decimal)
	if err != nil || float64(size) < least || float64(size) > most {
		n.Refuse(strictyaml.Quote(text)+" is not "+what, "write one such as "+such)
		return 0
	}
	return size
}

// originalSize matches the sizes of feature level 1.
var originalSize = lazy.Regexp(`(?s)^(.*)([KMG]i?B)$`)

func readSecrets(n strictyaml.Place) map[string]string {
	names, values, ok := n.Entries(MaxEnv)
	if !ok {
		return nil
	}
	secrets := make(map[string]string, len(names))
	for i, name := range names {
		onNode, ok := readSecretName(values[i])
		if ok && !ValidSecret(onNode) {
			values[i].Refuse(strictyaml.Quote(onNode)+" cannot name a secret: a name is 1 to 63 letters, digits, '.', '_' and '-'", "write the secret's name on the nodes, such as github-token")
		}
		if !ValidSecret(name) {
			values[i].Refuse(strictyaml.Quote(name)+" cannot name a secret: a name is 1 to 63 letters, digits, '.', '_' and '-'", "write one such as github")
		}
		secrets[name] = onNode
	}
	return secrets
}

var (
	secretName   = lazy.Regexp(`^[A-Za-z0-9_][A-Za-z0-9._-]{0,62}$`)
	userName     = lazy.Regexp(`^[A-Za-z0-9_][A-Za-z0-9._-]{0,31}$`)
	variableName = lazy.Regexp(`^[A-Za-z_][A-Za-z0-9_]*$`)
)

func readEnv(n strictyaml.Place, secrets map[string]string) map[string]string {
	names, values, ok := n.Entries(MaxEnv)
	if !ok {
		return nil
	}
	env := make(map[string]string, len(names))
	for i, name := range names {
		text, ok := values[i].Scalar()
		switch {
		case !ok:
		case !variableName.MatchString(name):
			values[i].Refuse(strictyaml.Quote(name)+" is not a variable's name", "write letters, digits and '_', such as GITHUB_TOKEN")
		case strings.HasPrefix(name, "TENURE_"):
			values[i].Refuse("the variables TENURE_… belong to the node", "choose another name")
		case len(text) > MaxArg:
			values[i].Refuse(fmt.Sprintf("is %d bytes, and at most %d are allowed", len(text), MaxArg), "put it into a file")
		case strings.ContainsRune(text, 0):
			values[i].Refuse("holds a zero byte, which no program can be given", "remove it")
		default:
			checkSecrets(values[i], text, secrets)
		}
		env[name] = text
	}
	return env
}
