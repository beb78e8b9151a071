# Alarms on the metrics of Tenure's nodes. docs/reference/runbook.md says what to do about
# each. With several fleets on one Prometheus, give each a `job_name` of its own.

groups:
  - name: tenure
    rules:
      - alert: TenureNodeDown
        expr: up{job=~"tenure.*"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.instance }} does not answer.'

      - alert: TenureNodeNotReady
        expr: tenure_node_ready == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.instance }} runs, but cannot serve.'

      - alert: TenureBrokerUnreachable
        expr: tenure_broker_connected == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'The broker does not answer node {{ $labels.instance }}. Its seats move after a lease TTL.'

      - alert: TenureLogReplicaMissing
        expr: max(tenure_log_replicas_missing) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The event log lacks a replica, and may not survive the next loss. See `tenure server ls`.'

      - alert: TenureLogServerSick
        expr: max by (job, server, problem) (tenure_log_server_problem) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Server {{ $labels.server }} of the event log has the problem {{ $labels.problem }}. See `tenure server ls`.'

      - alert: TenureBrokerStoreStopped
        expr: tenure_broker_store_stopped == 1
        labels: {severity: critical}
        annotations:
          summary: 'The broker in node {{ $labels.instance }} refuses writes to the log until the node is restarted.'

      - alert: TenureRenewalsUnanswered
        expr: increase(tenure_renew_seconds_count{outcome="unknown"}[10m]) > 2
        labels: {severity: warning}
        annotations:
          summary: 'The broker does not answer renewals of node {{ $labels.instance }}.'

      - alert: TenureSeatsDark
        expr: min by (job) (min_over_time(tenure_seats_free[1m])) > 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} seats have no node, though a live node may run them.'

      - alert: TenureClaimsStopped
        expr: count by (job) (up{job=~"tenure.*"}) unless count by (job) (min_over_time(tenure_seats_free[1m]))
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: 'No node can take seats, so a seat that loses its node stops working.'

      - alert: TenureSeatsUnplaceable
        expr: max by (job) (max_over_time(tenure_seats_unplaceable[1m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'No live node can run {{ $value }} seats.'

      - alert: TenureSeatUnproven
        expr: tenure_seats_unproven_oldest_seconds > 60
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.instance }} cannot end the programs of a seat, so no other node may run it.'

      - alert: TenureProjectionStopped
        expr: tenure_projection_state{state="out_of_service"} == 1
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.instance }} has stopped reading the stream {{ $labels.stream }}.'

      - alert: TenureViewLags
        expr: min_over_time(tenure_projection_lag_events[1m]) > 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.instance }} stays {{ $value }} events behind the stream {{ $labels.stream }}.'

      - alert: TenureForeignMessages
        expr: max by (job, stream) (increase(tenure_foreign_messages_total[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: 'A program other than a node wrote into the stream {{ $labels.stream }} in the last hour.'

      - alert: TenureBudgetLow
        expr: max by (job, seat, unit, window) (tenure_budget_used_ratio) >= 0.8 < 1
        labels: {severity: warning}
        annotations:
          summary: '{{ or $labels.seat "The company" }} has used 80% of its {{ $labels.unit }} for the {{ $labels.window }}.'

      - alert: TenureBudgetExhausted
        expr: max by (job, seat, unit, window) (tenure_budget_used_ratio) >= 1
        labels: {severity: critical}
        annotations:
          summary: '{{ or $labels.seat "The company" }} has used all its {{ $labels.unit }} for the {{ $labels.window }}, and mail waits.'

      # A seat with concurrency 1 knows how long mail has waited only once its turn begins.
      - alert: TenureMailWaits
        expr: |
          max by (job, seat) (
            tenure_seat_oldest_wait_seconds
            or rate(tenure_seat_mailbox_wait_seconds_sum[30m]) / rate(tenure_seat_mailbox_wait_seconds_count[30m])
          ) > 600
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Mail to seat {{ $labels.seat }} waits over ten minutes for its turn.'

      - alert: TenureJobStuck
        expr: sum by (job) (tenure_jobs{state="stuck"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'A job is stuck until a person retries or cancels it.'

      # In these two, `unless` finds a series that began above 0, in which `increase` sees no change.
      # `last_over_time` keeps a series from looking new after a failed scrape.
      - alert: TenureHookRefused
        expr: |
          sum by (job, hook, status) (
            (tenure_hook_requests_total{hook!~"chat:.*|[(]unknown[)]", status=~"400|401|413|5.."} unless last_over_time(tenure_hook_requests_total[1h] offset 15m))
            or increase(tenure_hook_requests_total{hook!~"chat:.*|[(]unknown[)]", status=~"400|401|413|5.."}[15m])
          ) > 0
        labels: {severity: warning}
        annotations:
          summary: 'The hook {{ $labels.hook }} has refused a delivery with status {{ $labels.status }}.'

      - alert: TenureCallUnknown
        expr: |
          sum by (job, server) (
            (tenure_tool_calls_total{outcome="unknown"} unless last_over_time(tenure_tool_calls_total[1h] offset 1h))
            or increase(tenure_tool_calls_total{outcome="unknown"}[1h])
          ) > 0
        labels: {severity: warning}
        annotations:
          summary: 'A call to {{ $labels.server }} in the last hour may or may not have taken effect.'

      - alert: TenureMailLoop
        expr: max by (job) (tenure_mail_loops) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Seats kept writing to each other and were stopped in the last 24 hours.'

      - alert: TenureMailParked
        expr: sum by (job) (increase(tenure_mail_parked_total[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Mail was set aside in the last hour, because its turns failed or it cannot be read.'

      - alert: TenureAlarm
        expr: max by (job, kind) (tenure_alarms{kind!="certificate"}) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'The fleet has {{ $value }} alarms of the kind {{ $labels.kind }}. See `tenure fleet`.'

      # The fleet's alarm also covers the nodes that serve no metrics. For those, this warning is the only alert.
      - alert: TenureCertificateExpires
        expr: max by (job) (tenure_alarms{kind="certificate"}) > 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} certificates expire within 30 days. See `tenure fleet`.'

      - alert: TenureCertificateLastWeek
        expr: tenure_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'The certificate in {{ $labels.key }} of {{ $labels.instance }} expires within a week, or has expired.'

      - alert: TenureSeatFails
        expr: sum by (job, seat) (increase(tenure_seat_turns_failed_total[3h])) > 3
        labels: {severity: warning}
        annotations:
          summary: 'The turns of seat {{ $labels.seat }} fail again and again.'

      # Even an idle fleet writes a segment every hour.
      - alert: TenureArchiveStale
        expr: min by (job) (tenure_archive_segment_age_seconds) > 7200
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The newest segment of the archive is {{ $value | humanizeDuration }} old.'

      - alert: TenureArchiveMissing
        expr: max by (job) (tenure_archive_enabled) == 1 unless min by (job) (tenure_archive_segment_age_seconds)
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: 'The company has an archive, but no segment of it is on record.'

      - alert: TenureBackupStale
        expr: min by (job) (tenure_backup_age_seconds) > 2 * max by (job) (tenure_backup_tick_seconds) + 900
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The newest scheduled backup is {{ $value | humanizeDuration }} old.'

      - alert: TenureBackupMissing
        expr: max by (job) (tenure_backup_tick_seconds) unless min by (job) (tenure_backup_age_seconds)
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: 'Backups are scheduled, but none is on record.'
