// Package channel delivers a seat's messages to people and programs outside the company.
//
// A Router picks the Channel by the scheme of a reply address. One Outbox serves all channels: it records each attempt
// in a write-once step before it makes it, so a message survives its node, and only one node sends it.
//
// Receiving is each channel's own business. It acknowledges a sender only after the mail is stored, and derives the
// mail's id from the message, so that a repeat runs nothing. Package channeltest checks both directions.
//
// The channels lie below this package: slack, which is the fullest example, email, webchat, repository and callback.
// Packages hook and schedule only bring mail in, integration runs periodic programs, and notify writes to the staff.
//
// # Adding a channel
//
//  1. Add its settings as "Adding a company key" in package company describes. In the same file, call addChannel from
//     init. That call states the channel's scheme (the prefix of its addresses, such as "slack"), whether strangers can
//     reach a seat through it, whether it proves who a person is, and how to check "post_to: SCHEME:NAME". Check
//     refuseRenamedSecrets and OnlyForStrangers in that package too, which have their own lists of channels.
//  2. Receive messages through a hook.Route in the routes of its module (step 4), or in one of the module's loops.
//     Acknowledge a message only after its mail is stored. Derive the mail's id from the message, so that a message
//     that arrives twice starts only one turn. Begin the id, the sender, the conversation and the reply address with
//     "SCHEME:", as slack/events.go does.
//  3. Implement [Channel], and embed [Defaults] for the methods that you do not need. Send makes one attempt; the outbox
//     records it first, and retries. Mark an error as [Permanent] or [NotSent] if you are sure of that. After any other
//     error the post may have arrived, and Traits.Resend tells the outbox what to do then.
//  4. Give it a module (see "Adding a module" in package node) whose function takes the [Router] and calls Add. The
//     smallest example is internal/node/wire_callbacks.go, and wire_email.go there also receives messages. If its
//     callers wait for their replies, as in the web chat, take mail in through Node.newIntake.
//  5. Add the scheme to Channels in internal/mail/conversation and to WithStranger in internal/mail/outcome, or its
//     conversations are shown as "api". Add it to Channels and channelOf in events/requester, which tell the company's
//     rules which channel a request came from. Name it beside "slack" in schema.graphql, and in customer.tsx and
//     turn.tsx of internal/node/console/ui/src. Then run `make generate` and `make web`.
//  6. Run channeltest.Run against a fake of the service. Write a how-to page, and a reference page that says when a
//     message can arrive twice.
//
// Such a channel carries a seat's conversations. Notices and alerts to the staff are sent only by Slack and e-mail. To
// add a third way, follow the uses of company.ViaSlack in internal/config/company/notices.go and in package notify.
package channel
