package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/history/archive/evidence"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// whoInArchive replays the chapter that covers a moment, so that it answers by the same rules as a node.
func (c *cli) whoInArchive(cmd *cobra.Command, from *archiveFlags, handle string, at *moment) error {
	choice, err := at.choice(from.chapter)
	if err != nil {
		return err
	}
	file, err := os.CreateTemp("", "tenure-chapter-*")
	if err != nil {
		return err
	}
	defer os.Remove(file.Name())
	defer file.Close()

	export, _, err := exportChapter(cmd, from, choice, file)
	if errors.Is(err, evidence.ErrOverlap) {
		return exitcode.Usagef("%w", err)
	}
	if err != nil {
		return err
	}

	// A replay ends with its last event. The chapter's last note adds that no claim or release followed until its time.
	asked := at
	afterLastEvent := choice.Time.After(export.Ended)
	if afterLastEvent {
		asked = &moment{}
	}

	return c.nodeOrExport(cmd, file.Name(), func(ctx context.Context, cl *client.Client) error {
		got, err := whoHeld(ctx, cl, handle, asked)
		if err != nil {
			return err
		}
		if got.Seat == nil {
			return fmt.Errorf("%v, has no seat %q; check the handle", export.Chapter, handle)
		}
		if afterLastEvent && got.Certainty == string(model.CertaintyHeld) {
			got.Certainty = string(model.CertaintyUnknown)
			got.Why = "no other node held the seat, but the archive does not show that this one was still running"
		}
		got.Chapter = &export.Chapter

		return c.writeWho(cmd, handle, at.String(), got)
	})
}

// choice asks for the tenures of a chapter that covers the moment.
func (m *moment) choice(chapter string) (choice evidence.Choice, err error) {
	choice = evidence.Choice{Chapter: chapter, Tenures: true}
	switch {
	case m.value["time"] != nil:
		choice.Time, err = time.Parse(time.RFC3339Nano, m.String())
	case m.value["position"] != nil:
		choice.Position, err = strconv.ParseUint(m.String(), 10, 64)
	}
	return choice, err
}
