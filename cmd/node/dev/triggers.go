package dev

import (
	"cmp"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

// triggerOptions are what webhooks and Slack need, and what to hide from the programs that they start.
type triggerOptions struct{ listen, secretsDir, slackURL, hide string }

func (o *triggerOptions) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&o.listen, "hooks-listen", "", "take webhooks, web chat and Slack's events at host:port; further nodes take the ports after it")
	flags.StringVar(&o.secretsDir, "secrets-dir", "", "folder of secrets, one file each (default $"+nodeconfig.EnvName("secrets.dir")+")")
	flags.StringVar(&o.slackURL, "slack-url", "", "base address of Slack's Web API, for an emulator (default $"+nodeconfig.EnvName("slack.url")+")")
	flags.StringVar(&o.hide, nodeconfig.FlagName("confine.hide"), "",
		"further files and folders that confined programs do not see, separated by commas (default $"+nodeconfig.EnvName("confine.hide")+")")
}

// settings returns the values of node i's file, by path.
func (o triggerOptions) settings(i int) (set map[string]string, err error) {
	set = map[string]string{}
	if url := cmp.Or(o.slackURL, os.Getenv(nodeconfig.EnvName("slack.url"))); url != "" {
		set["slack.url"] = url
	}
	if hide := cmp.Or(o.hide, os.Getenv(nodeconfig.EnvName("confine.hide"))); hide != "" {
		set["confine.hide"] = hide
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
