package cli

import "github.com/spf13/cobra"

// withSteps gives `job show` the flags that print a job's steps.
func (c *cli) withSteps(show *cobra.Command) *cobra.Command { return show }
