# `make generate` runs gqlgen here. The resolvers are written by hand, so none
# are generated; a field is a resolver where it takes arguments or reads more
# than its parent did.
schema:
  - ../schema.graphql

exec:
  filename: generated/exec.gen.go
  package: generated
  # Goroutines per list, bounded for long ones. A page has 50 elements, and waits for none of them to begin.
  worker_limit: 64

model:
  filename: model/models.gen.go
  package: model

autobind:
  - github.com/seat-tenure/tenure/graph/model

omit_root_models: true
omit_getters: true
# The command line must read the enum values of a newer node.
omit_enum_json_marshalers: true
omit_gqlgen_version_in_file_notice: true
# Never: go.mod belongs to people.
skip_mod_tidy: true

models:
  ID:
    model: github.com/99designs/gqlgen/graphql.String
  Int:
    model: github.com/99designs/gqlgen/graphql.Int
  Count:
    model: github.com/99designs/gqlgen/graphql.Int64
  Time:
    model: github.com/seat-tenure/tenure/graph/model.Time
  Duration:
    model: [github.com/seat-tenure/tenure/graph/model.Duration, github.com/seat-tenure/tenure/graph/model.Elapsed]
  Position:
    model: github.com/seat-tenure/tenure/graph/model.Position
  Epoch:
    model: [github.com/seat-tenure/tenure/graph/model.Epoch, github.com/99designs/gqlgen/graphql.UintID]
  JSON:
    model: github.com/seat-tenure/tenure/graph/model.JSON
  Refused:
    model: github.com/seat-tenure/tenure/graph/model.Refusal
  Task:
    model: github.com/seat-tenure/tenure/aggregates/records.Task
  Page:
    model: github.com/seat-tenure/tenure/aggregates/records.Page
  File:
    model: github.com/seat-tenure/tenure/aggregates/records.File
  Path:
    model: github.com/seat-tenure/tenure/aggregates/records.Path
  PageOrigin:
    model: github.com/seat-tenure/tenure/events.PageOrigin
  SearchHit:
    model: github.com/seat-tenure/tenure/aggregates/records.SearchHit
  SearchResult:
    model: github.com/seat-tenure/tenure/aggregates/records.Result
  MailWait:
    model: github.com/seat-tenure/tenure/internal/mail/outcome.Wait
  TurnExplanation:
    model: github.com/seat-tenure/tenure/internal/mail/explain.TurnExplanation
  ExplainedMail:
    model: github.com/seat-tenure/tenure/internal/mail/explain.ExplainedMail
  ExplainedTurn:
    model: github.com/seat-tenure/tenure/internal/mail/explain.ExplainedTurn
  ExplainedAttempt:
    model: github.com/seat-tenure/tenure/internal/mail/explain.ExplainedAttempt
  ExplainedCall:
    model: github.com/seat-tenure/tenure/internal/mail/explain.ExplainedCall
  Approval:
    model: github.com/seat-tenure/tenure/internal/mail/explain.Approval
  ExplainedJob:
    model: github.com/seat-tenure/tenure/internal/mail/explain.ExplainedJob
  ExplainedCost:
    model: github.com/seat-tenure/tenure/internal/mail/explain.ExplainedCost
  ExplainedAnswer:
    model: github.com/seat-tenure/tenure/internal/mail/explain.ExplainedAnswer
  TaskNote:
    model: github.com/seat-tenure/tenure/events.TaskNote
  Caller:
    model: github.com/seat-tenure/tenure/graph/model.Caller
  Attempt:
    fields:
      took: {type: "*github.com/seat-tenure/tenure/graph/model.Elapsed"}
  TurnStep:
    fields:
      took: {type: "*github.com/seat-tenure/tenure/graph/model.Elapsed"}
  Saga:
    fields:
      darkFor: {type: "*github.com/seat-tenure/tenure/graph/model.Elapsed"}
  CompanyRevision:
    fields:
      document: {resolver: true}
  ConversationStatus:
    fields:
      turns: {resolver: true}
      messages: {resolver: true}
      flags: {resolver: true}
  Fleet:
    fields:
      nodes: {resolver: true}
      unplaceable: {resolver: true}
      logReplicas: {resolver: true}
      restores: {resolver: true}
      archive: {resolver: true}
      backup: {resolver: true}
      tokenFiles: {resolver: true}
      sandboxes: {resolver: true}
      limitsReached: {resolver: true}
      alarms: {resolver: true}
      load: {resolver: true}
  Node:
    fields:
      presenceExpiresAt: {resolver: true}
      load: {resolver: true}
      seats: {resolver: true}
  Seat:
    fields:
      holder: {resolver: true}
      expiresAt: {resolver: true}
      tenures: {resolver: true}
      unprovenSeconds: {resolver: true}
      lastError: {resolver: true}
      unknownCalls: {resolver: true}
      withheldTools: {resolver: true}
      budgetWait: {resolver: true}
      turnsByHour: {resolver: true}
      prompt: {resolver: true}
      silence: {resolver: true}
  Tenure:
    fields:
      lapse: {resolver: true}
      restore: {resolver: true}
