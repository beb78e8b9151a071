package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

// readUploads reads the files that --attach names, so that nothing is sent unless all of them can be.
func readUploads(cmd *cobra.Command, f sendFlags) (files []client.Upload, _ error) {
	if len(f.attach) > attach.MaxFiles {
		return nil, exitcode.Usagef("--attach: %s; put them into an archive", attach.TooMany)
	}
	if slices.Contains(f.attach, "-") || slices.Contains(f.attach, "") {
		return nil, exitcode.Usagef("--attach: write the path of a file")
	}
	for _, path := range f.attach {
		_, data, err := readWhole(cmd, "--attach", path, attach.MaxBytes)
		if err != nil {
			return nil, err
		}
		if len(data) > attach.MaxBytes {
			return nil, exitcode.Usagef("--attach %s: %s; send a link to it", display.Text(path), attach.TooLarge)
		}
		if _, readable := attach.Text(data, ""); !readable && strings.HasPrefix(http.DetectContentType(data), "text/") {
			warn(cmd, display.Text(path)+" is not plain text in UTF-8, so a model will not get it, although a program will; save it as UTF-8")
		}

		files = append(files, client.Upload{Name: attach.CleanName(filepath.Base(path)), Data: data})
	}
	return files, nil
}

// sendFiles sends what the mutation with these variables would, and the files, by the HTTP route.
func sendFiles(ctx context.Context, cl *client.Client, handle string, f sendFlags, variables map[string]any) (sent sendResult, _ error) {
	query := url.Values{}
	for name, value := range map[string]string{"type": f.mailType, "conversation": f.conversation, "from": f.from, "from_name": f.fromName, "reply_to": f.replyTo} {
		if value != "" {
			query.Set(name, value)
		}
	}
	data, _ := variables["data"].(json.RawMessage)
	answer, err := cl.SendFiles(ctx, handle, fmt.Sprint(variables["id"]), query, data, f.uploads)
	if err == nil {
		err = json.Unmarshal(answer, &sent)
	}
	return sent, err
}
