package nodeconfig

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Print writes every effective value, and where each came from unless
// sources is nil. Passwords in URLs are hidden. The formats are text (one value
// a line), json and yaml; yaml is a node file again.
func Print(w io.Writer, c Config, sources Sources, format string) error {
	switch format {
	case "text":
		return printText(w, c, sources)
	case "json":
		return printJSON(w, c, sources)
	case "yaml":
		return printYAML(w, c, sources)
	}
	return fmt.Errorf("%q is not an output format; write text, json or yaml", format)
}

func printText(w io.Writer, c Config, sources Sources) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, f := range everyField {
		line := f.path + "\t" + textValue(f.value(&c))
		if sources != nil {
			line += "\t" + sources[f.path].String()
		}
		if _, err := fmt.Fprintln(t, line); err != nil {
			return err
		}
	}
	return t.Flush()
}

// printJSON writes the node file's shape; with sources, one object a path.
func printJSON(w io.Writer, c Config, sources Sources) error {
	type sourced struct {
		Value  any    `json:"value"`
		Source string `json:"source"`
	}
	root := map[string]any{}
	for _, f := range everyField {
		if sources != nil {
			root[f.path] = sourced{f.value(&c), sources[f.path].String()}
			continue
		}
		level := root
		parts := strings.Split(f.path, ".")
		for _, section := range parts[:len(parts)-1] {
			next, ok := level[section].(map[string]any)
			if !ok {
				next = map[string]any{}
				level[section] = next
			}
			level = next
		}
		level[parts[len(parts)-1]] = f.value(&c)
	}
	out := json.NewEncoder(w)
	out.SetIndent("", "  ")
	return out.Encode(root)
}

func printYAML(w io.Writer, c Config, sources Sources) error {
	return writeYAML(w, everyField, func(f field) string {
		value := yamlValue(f.value(&c))
		if sources != nil {
			value += "  # " + sources[f.path].String()
		}
		return value
	})
}

// Write writes a node file that has these values of c, by path, and behind
// each the comment that notes has for it. It hides no secret: a node reads the file.
func Write(w io.Writer, c Config, paths []string, notes map[string]string) error {
	var fields []field
	for _, f := range everyField {
		if slices.Contains(paths, f.path) {
			f.secret = false
			fields = append(fields, f)
		}
	}
	return writeYAML(w, fields, func(f field) string {
		value := yamlValue(f.value(&c))
		if note := notes[f.path]; note != "" {
			value += "  # " + note
		}
		return value
	})
}

// writeYAML writes fields as a node file, each with the text that value gives.
func writeYAML(w io.Writer, fields []field, value func(field) string) error {
	var open []string // the sections that are open
	for _, f := range fields {
		parts := strings.Split(f.path, ".")
		sections, key := parts[:len(parts)-1], parts[len(parts)-1]
		same := 0
		for same < len(sections) && same < len(open) && sections[same] == open[same] {
			same++
		}
		for i := same; i < len(sections); i++ {
			if _, err := fmt.Fprintf(w, "%s%s:\n", strings.Repeat("  ", i), sections[i]); err != nil {
				return err
			}
		}
		open = sections
		if _, err := fmt.Fprintf(w, "%s%s: %s\n", strings.Repeat("  ", len(sections)), key, value(f)); err != nil {
			return err
		}
	}
	return nil
}

// value is what may be shown: a string, number, bool, []string or
// map[string]string; durations as people write them.
func (f field) value(c *Config) any {
	switch at := f.at(c).(type) {
	case *string:
		if f.secret && *at != "" {
			return hidden
		}
		return *at
	case *float64:
		return *at
	case *int:
		return *at
	case *OrAuto:
		if n, set := at.Int(); set {
			return n
		}
		return string(*at)
	case *bool:
		return *at
	case *time.Duration:
		return strictyaml.ShortDuration(*at)
	case *[]string:
		shown := make([]string, len(*at))
		for i, s := range *at {
			shown[i] = s
			if f.secret {
				shown[i] = redact(s)
			}
		}
		return shown
	case *map[string]string:
		return maps.Clone(*at)
	}
	panic(fmt.Sprintf("config: no way to show a %T", f.at(c)))
}

// textValue is yamlValue for people: text has no quotes where it needs none.
func textValue(v any) string {
	if s, ok := v.(string); ok && s != "" && !strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r == '"' || r == 0x7f }) {
		return s
	}
	return yamlValue(v)
}

func yamlValue(v any) string {
	switch v := v.(type) {
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case string:
		return yamlText(v)
	case []string:
		parts := make([]string, len(v))
		for i, s := range v {
			parts[i] = yamlText(s)
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case map[string]string:
		parts := make([]string, 0, len(v))
		for _, key := range slices.Sorted(maps.Keys(v)) {
			parts = append(parts, yamlText(key)+": "+yamlText(v[key]))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	}
	return fmt.Sprint(v)
}

// plainYAML matches text that every YAML reader takes as text without quotes: a word or
// a path.
var plainYAML = lazy.Regexp(`^(\.{0,2}/|[A-Za-z])[A-Za-z0-9./_-]*$`)

func yamlText(s string) string {
	reserved := []string{"true", "false", "null", "yes", "no", "on", "off", "y", "n"}
	if plainYAML.MatchString(s) && !slices.Contains(reserved, strings.ToLower(s)) {
		return s
	}
	quoted, err := json.Marshal(s) // a JSON string is a YAML string
	if err != nil {
		panic(fmt.Sprintf("config: text that JSON cannot write: %v", err)) // no string does that
	}
	return string(quoted)
}
