package node

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/history/erase/eraser"
)

// wire makes the node's modules. The host, the inboxes, the duties and the operator are made afterwards, from what the
// modules return, so a module reaches those through functions that are called once the node runs.
func (n *Node) wire(ctx context.Context, retirer events.Incarnation) modules {
	// First come the modules that others need. The compiler checks this order.
	secrets := (&hook.SecretCache{Read: n.secret}).Get
	alarms := n.newAlarms()
	slack := n.slackAPI(secrets)
	posture, postureModule := n.wirePosture()
	backups, backupsModule := n.wireBackups()
	allowances, allowancesModule := n.wireAllowances()
	blocks, blocksModule := n.wireBlocks()
	flags, flagsModule := n.wireFlags()

	meter, budgetModule := n.wireBudget(allowances)
	providers, providersModule := n.wireProviders(secrets, alarms.Report)
	services, servicesModule := n.wireServices(secrets, alarms.Report)
	transcripts, transcriptsModule := n.wireTranscripts()
	previews, previewsModule := n.wirePreviews()

	var erasures *eraser.Eraser // it needs the jobs, which need the sandboxes
	erased := func(ctx context.Context, seat string) (uint64, error) { return erasures.LastOn(ctx, seat) }
	sandboxes, slots, sandboxRouter, sandboxesModule := n.wireSandboxes(meter, erased)
	channels, channelsModule := n.wireChannels(posture, alarms.Report)
	emailAccess := n.newEmailAccess(secrets)
	memories, asker, memoryModule := n.wireMemory(ctx, meter, providers)

	issues, pollers, repositoryModule := n.wireRepositoryChannel(secrets, channels, memories, blocks, alarms.Report)
	pollers.Status = n.wireStatus(channels, meter)
	repositories, publishingModule := n.wirePublishing(issues, pollers, sandboxRouter)

	steps, recordsModule := n.wireRecords(memories)
	conversations, conversationsModule := n.wireConversations()
	jobs, jobsModule := n.wireJobs(memories, sandboxes, slots, meter, allowances, channels, repositories, sandboxRouter, n.launchRecords(steps))
	notices, noticesModule := n.wireNotices(secrets, emailAccess, channels.Outbox, directMessages(slack), posture, asker)
	files, attachmentsModule := n.wireAttachments(memories, allowances, notices)
	programs, programsModule := n.wirePrograms()
	sessions, sessionsModule := n.wireSessions(memories)
	servers, serversModule := n.wireMCP(ctx, alarms.Report, transcripts)
	estate, estateModule := n.wireEstate(posture, meter, backups, asker)
	erasures, erasureModule := n.wireErasure(channels, notices, memories, jobs, steps, transcripts, sessions, conversations)

	n.exposed = exposed{posture, backups, estate}
	draftRunner := n.Runner
	if n.Runner == nil {
		builtIn := runners{n, transcripts, providers, services, programs}
		n.Runner = builtIn.of
		draftRunner = builtIn.ofDraft
	}

	// Seat parts, tools, checks, steps of duties, and the wrappers and limits of a turn take effect in this order.
	return modules{
		n.wireBriefing(channels),
		n.wireLevel(), n.wireNodeRemoval(), postureModule, n.wireTokens(), n.wireTokenFiles(), n.wireLogServers(), n.wireServerHealth(alarms),
		n.wireLostMail(), n.wireWitness(alarms),
		backupsModule, n.wireArchive(), n.wireMasking(), n.wireRetention(),
		allowancesModule, blocksModule, flagsModule, n.wireRequesters(),
		n.wireHooks(secrets, posture),
		providersModule, transcriptsModule, n.wireTracing(), previewsModule,
		n.wirePreflight(), serversModule, servicesModule, sandboxesModule, n.wireSlotViews(ctx, slots, jobs),
		channelsModule,
		n.wireSlack(slack, channels, files, notices, posture, blocks),
		n.wireCallbacks(secrets, channels),
		n.wireWebChat(secrets, channels, files, previews, allowances, meter, posture, blocks, flags),
		n.wireEmail(emailAccess, channels, files, allowances, blocks, jobs, alarms.Report),
		{parts: []component.Part{jobs.EntryCheck()}},
		budgetModule, memoryModule, recordsModule, conversationsModule,
		jobsModule, repositoryModule, publishingModule, noticesModule, attachmentsModule,
		n.wireLearning(memories, jobs),
		n.wireRetirement(retirer, jobs),
		n.wireAskTimeout(jobs, meter),
		n.wireCancellation(ctx, jobs),
		n.wireRuleChecks(jobs, servers),
		n.wireReviews(servers, draftRunner, estate),
		n.wireSchedules(posture),
		n.wireIntegrations(posture, slack.Check),
		estateModule, programsModule, sessionsModule,
		erasureModule,
		n.wireRehearsals(providers, channels, memories, meter, files, servers, estate, erasures),
		n.wireSignIn(),
		n.wireAlarms(alarms, jobs, notices),
		n.wireAlerts(notices.Sender, meter, allowances, alarms, posture),
	}
}
