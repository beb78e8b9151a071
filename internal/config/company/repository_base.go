package company

import (
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

var (
	// notABranch matches what `git check-ref-format --branch` refuses, apart from control characters, and git's other name for HEAD.
	notABranch = lazy.Regexp(`^(HEAD|@)$|^[-/]|[/.]$|(^|/)\.|\.lock(/|$)|//|\.\.|@\{|[ ~^:?*\[\\]`)
	// refLead matches what a clone puts before the name of a branch.
	refLead = lazy.Regexp(`^(refs/heads/|((refs/)?remotes/)?origin/)+`)
)

// readBase keeps a name such as 1.10 as it is written.
func readBase(fields strictyaml.Map) string {
	const fix = "write the name of a branch, such as develop or release/1.2, or remove the key to use the default branch"
	n, has := fields.Get("base")
	if !has {
		return ""
	}

	name, ok := n.Scalar()
	bare := refLead.ReplaceAllString(name, "")
	switch {
	case !ok:
	case strings.TrimSpace(name) == "":
		n.Refuse("is empty", fix)
	case strings.Contains(name, "://"): // not quoted, since an address may have a password
		n.Refuse("is an address", fix)
	case bare == "" || notABranch.MatchString(strings.TrimSpace(bare)) || strings.HasPrefix(bare, "refs/"):
		n.Refuse(strictyaml.Quote(name)+" is not the name of a branch", fix)
	case strings.HasPrefix(bare+"/", "tenure/"):
		n.Refuse(strictyaml.Quote(name)+" is among the branches that agents write, so protect could not rely on it", "write a branch outside tenure/")
	case bare != name:
		n.Refuse(strictyaml.Quote(name)+" is how a clone names the branch", "write "+strictyaml.Quote(bare))
	default:
		line(n, name, maxRepositoryText)
	}

	return name
}
