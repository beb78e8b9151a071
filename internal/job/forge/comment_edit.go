package forge

import "context"

// EditComment replaces the text of a comment on an issue or a pull request.
func (c *Client) EditComment(ctx context.Context, id int64, body string) error {
	_, err := c.call(ctx, c.at("/issues/comments/%d", id), patch{"body": body}, new(Comment))
	return err
}
