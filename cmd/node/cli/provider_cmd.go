package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node"
)

const (
	probeTimeout = 2 * time.Minute // a local server loads the model first
	usualCompany = "company.yaml"
)

func (c *cli) providerCommand() *cobra.Command {
	const example = `  tenure provider check --company company.yaml
  tenure provider check router --company company.yaml --secrets-dir secrets
  tenure provider check anthropic --model MODEL`
	var file, model string
	check := &cobra.Command{
		Use:   "check [NAME...]",
		Short: "ask each model to call a tool, and say what works or what to change",
		Long: `Makes one small request with a tool to each model of the company, fallbacks included.
NAME chooses a provider, a role, or chat for the model of the node file. With --model,
that model is asked, and no role needs to use it yet.

The requests come from this machine, with the environment, the node file and the secrets
that a node would have here, and count against no budget. The command reads the company
from --company. Without that flag it reads ` + usualCompany + `, if that file exists and you give
no --addr. Otherwise it asks the node for the company in force. The exit code is 1 if a
model cannot hold a seat.`,
		Example: example,
		RunE: func(cmd *cobra.Command, names []string) error {
			if i := slices.IndexFunc(names, isCompanyFile); i >= 0 && file == "" { // as company validate takes it
				file, names = names[i], slices.Concat(names[:i], names[i+1:])
			}
			return c.checkProviders(cmd, file, model, names)
		},
	}
	flags := check.Flags()
	flags.StringVar(&file, "company", "", "company `file`, or - for stdin")
	flags.StringVar(&model, "model", "", "ask for the model with this `name`, in place of those of the roles")
	addModelFlags(flags)
	return group(&cobra.Command{
		Use:     "provider",
		Short:   "check the providers of language models",
		Long:    "Providers serve the language models that hold seats. The company file declares them; anthropic and openai are built in.",
		Example: example,
	}, check)
}

func isCompanyFile(arg string) bool {
	return arg == "-" || strings.Contains(arg, "/") || slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(arg))
}

func (c *cli) checkProviders(cmd *cobra.Command, file, model string, names []string) error {
	if c.timeout <= 0 {
		return exitcode.Usagef("--timeout: %s is not a time to wait; write one such as 30s", c.timeout)
	}
	cfg, _, err := configFromFlags(cmd.Flags())
	if err != nil {
		return err
	}
	pool, err := node.OpenProviders(cfg)
	if err != nil {
		return err
	}
	models, err := c.modelsToCheck(cmd, file, provider.Selection{Names: names, Model: model, HasChat: pool.Chat != nil})
	if err != nil {
		return err
	}
	timeout := probeTimeout
	if cmd.Flags().Changed("timeout") {
		timeout = c.timeout
	}
	out, failed := c.output(cmd), 0
	var findings []provider.Finding
	for _, m := range models {
		ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
		f := pool.Probe(ctx, m)
		cancel()
		if findings = append(findings, f); !f.OK {
			failed++
		}
		if err := cmp.Or(context.Cause(cmd.Context()), out.finding(f)); err != nil {
			return err
		}
	}
	if out.format == formatJSON {
		err = out.json(map[string]any{"models": findings})
	}
	if err == nil && failed > 0 {
		err = fmt.Errorf("%d of %s failed the check", failed, display.Count(len(models), "model"))
	}
	return err
}

// modelsToCheck finds the company, and selects from its models.
func (c *cli) modelsToCheck(cmd *cobra.Command, file string, s provider.Selection) ([]company.ModelChoice, error) {
	if _, err := os.Stat(usualCompany); err == nil && file == "" && c.addr == "" {
		file = usualCompany
	}
	var acme company.Company
	var unread error // of a node's company, which built-in providers and the chat do without
	if file == "" {
		if acme, unread = c.companyInForce(cmd); unread != nil && c.addr != "" {
			return nil, unread
		}
	} else {
		name, doc, err := readDocument(cmd, file)
		if err != nil {
			return nil, err
		}
		if acme, err = company.Parse(name, doc); err != nil {
			return nil, badDocument(name, problemsOf(err))
		}
	}
	models, err := s.From(acme)
	switch {
	case err != nil && unread != nil:
		return nil, exitcode.Usagef("%w; there is no company to look in, so name its file with --company (the node: %w)", err, unread)
	case err != nil:
		return nil, exitcode.Usagef("%w", err)
	}
	return models, nil
}

func (c *cli) companyInForce(cmd *cobra.Command) (company.Company, error) {
	got, err := askNode[struct{ Company *struct{ Document *string } }](c, cmd, `query { company { document } }`, nil)
	if err != nil {
		return company.Company{}, err
	}
	if got.Company == nil || got.Company.Document == nil {
		return company.Company{}, errors.New("the node has no company document to show; name a file with --company")
	}
	return company.ParseApplied("the company in force", []byte(*got.Company.Document))
}

// finding prints what a model has shown, as soon as it is known. A JSON document has them all at the end.
func (o output) finding(f provider.Finding) error {
	switch o.format {
	case formatJSON:
		return nil
	case formatJSONL:
		return o.json(f)
	default:
	}
	verdict := "failed"
	if f.OK {
		verdict = "ok"
	}
	rows := [][]string{{verdict, display.Text(cmp.Or(f.Provider, provider.ChatName) + " " + f.Model)}}
	add := func(label string, texts ...string) {
		for _, text := range texts {
			if text != "" {
				rows = append(rows, []string{"  " + label, display.Text(text)})
			}
		}
	}
	if f.URL != "" {
		add("asked", f.URL+" ("+f.API+")")
	}
	add("works", strings.Join(f.Works, ", "))
	add("problem", f.Problem)
	add("do", f.Fix)
	add("note", f.Notes...)
	return o.table(nil, rows)
}
