package archtest_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// areas are the folders of internal/. Each imports only from those before it.
var areas = []string{
	"support", "fleet", "budget", "model", "job", "estate", "agent", "work",
	"channel", "notify", "erasure", "archive", "backup", "rehearsal", "api", "cli", "check",
}

// areaOf returns the area of a package, or "" outside internal/.
func areaOf(pkg string) string {
	rest, internal := strings.CutPrefix(pkg, "internal/")
	if !internal {
		return ""
	}
	area, _, _ := strings.Cut(rest, "/")
	return area
}

var areaParagraph = regexp.MustCompile(`This area owns (.+)\. Start reading at (.+)\.$`)

// describeArea returns what the package comment of an area's own folder says about the area.
func describeArea(pkg goPackage) (owns, start string, ok bool) {
	for _, file := range pkg.files {
		if m := areaParagraph.FindStringSubmatch(strings.Join(strings.Fields(file.ast.Doc.Text()), " ")); m != nil {
			return m[1], m[2], true
		}
	}
	return "", "", false
}

// onlyGroups reports whether a package is an area's folder with nothing but its comment.
func onlyGroups(pkg goPackage) bool {
	return pkg.path == "internal/"+areaOf(pkg.path) && len(pkg.files) == 1 && len(pkg.files[0].ast.Decls) == 0
}

// checkAreas: a newcomer can read internal/ area by area. The packages at the root are outside this order, and
// import any area that their rows allow.
func checkAreas(whole tree) []string {
	var violations []string
	for _, pkg := range whole.packages {
		area := areaOf(pkg.path)
		_, _, described := describeArea(pkg)
		switch {
		case area == "":
		case !slices.Contains(areas, area):
			violations = append(violations, fmt.Sprintf("%s: %s is no area; move the package into one of %s", pkg.path, area, strings.Join(areas, ", ")))
		case pkg.path == "internal/"+area && !described:
			violations = append(violations, fmt.Sprintf(`%s: end its package comment with "This area owns ... Start reading at ..."`, pkg.path))
		}
	}
	return append(violations, eachFile(whole, laterAreas)...)
}

// laterAreas lists the imports of a file that go against the order of the areas.
func laterAreas(file goFile) (violations []string) {
	from := areaOf(file.path)
	if from == "" || file.test {
		return nil
	}
	for imported, spec := range file.imports() {
		to := areaOf(strings.TrimPrefix(imported, module+"/"))
		if slices.Index(areas, to) > slices.Index(areas, from) {
			violations = append(violations, fmt.Sprintf(
				"%s: the area %s comes after %s; move what both need into an earlier area, or take it as an argument", file.at(spec), to, from))
		}
	}
	return violations
}
