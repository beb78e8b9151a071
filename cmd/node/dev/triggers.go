package dev

import (
	"cmp"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

// triggerOptions are what webhooks and Slack need, and how to isolate the programs that they start.
type triggerOptions struct{ listen, secretsDir, slackURL, hide, show, except string }

func (o *triggerOptions) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&o.listen, "hooks-listen", "", "take webhooks, web chat and Slack's events at host:port; further nodes take the ports after it")
	flags.StringVar(&o.secretsDir, "secrets-dir", "", "folder of secrets, one file each (default $"+nodeconfig.EnvName("secrets.dir")+")")
	flags.StringVar(&o.slackURL, "slack-url", "", "base address of Slack's Web API, for an emulator (default $"+nodeconfig.EnvName("slack.url")+")")
	confine := func(at *string, path, usage string) {
		flags.StringVar(at, nodeconfig.FlagName(path), "", usage+", separated by commas (default $"+nodeconfig.EnvName(path)+")")
	}
	confine(&o.hide, "confine.hide", "further files and folders that programs do not see")
	confine(&o.show, "confine.show", "further files and folders that programs can read")
	confine(&o.except, "confine.except", "the seats, or *, whose programs are not isolated")
}

// settings returns the values of node i's file, by path.
func (o triggerOptions) settings(i int) (set map[string]string, err error) {
	set = map[string]string{}
	if url := cmp.Or(o.slackURL, os.Getenv(nodeconfig.EnvName("slack.url"))); url != "" {
		set["slack.url"] = url
	}
	for path, given := range map[string]string{"confine.hide": o.hide, "confine.show": o.show, "confine.except": o.except} {
		if list := cmp.Or(given, os.Getenv(nodeconfig.EnvName(path))); list != "" {
			set[path] = list
		}
	}
	if dir := cmp.Or(o.secretsDir, os.Getenv(nodeconfig.EnvName("secrets.dir"))); dir != "" {
		dir, _ = nodeconfig.ExpandHome(dir, os.Getenv("HOME"))
		set["secrets.dir"], err = filepath.Abs(dir)
	}
	if err == nil && o.listen != "" {
		set["hooks.listen"], err = nthListen("--hooks-listen", o.listen, i)
	}
	return set, err
}
