package nodeconfig

import (
	"errors"
	"io/fs"
	"os"

	"github.com/spf13/pflag"
)

// defaultFile is read when no file is named and it is there.
const defaultFile = "node.yaml"

// fileFlag names the node file.
const fileFlag = "config"

// AddFlags gives flags the one that names the node file and one flag for
// every value of it.
func AddFlags(flags *pflag.FlagSet) {
	flags.StringP(fileFlag, "c", "", "node file (default "+defaultFile+" when it is there)")
	defaults := Default()
	for _, f := range everyField {
		name := FlagName(f.path)
		usage := f.usage
		if shown := textValue(f.value(&defaults)); shown != `""` && shown != "[]" && shown != "{}" {
			usage += " (default " + shown + ")"
		}
		flags.String(name, "", usage)
		if _, ok := f.at(&defaults).(*bool); ok {
			flags.Lookup(name).NoOptDefVal = "true"
		}
	}
}

// FromFlags loads the configuration that a command with these flags was called with,
// as Load does.
func FromFlags(flags *pflag.FlagSet) (Config, Sources, error) {
	path, err := nodeFile(flags)
	if err != nil {
		return Config{}, nil, err
	}
	set := map[string]string{}
	for _, f := range everyField {
		if flag := flags.Lookup(FlagName(f.path)); flag != nil && flag.Changed {
			set[flag.Name] = flag.Value.String()
		}
	}
	return Load(path, os.Environ(), set)
}

// nodeFile is the file to read: the one that was named, else node.yaml when it
// is there, else none.
func nodeFile(flags *pflag.FlagSet) (string, error) {
	path, err := flags.GetString(fileFlag)
	if err != nil || path != "" || flags.Changed(fileFlag) {
		return path, err
	}
	_, err = os.Stat(defaultFile)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return defaultFile, nil // there, or not to be looked at: reading it says why
}
