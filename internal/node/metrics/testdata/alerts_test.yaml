# For `promtool test rules`: each alert begins with its cause, even if that happens only once, and ends after it.
rule_files: [../../../../examples/monitoring/alerts.yaml]

tests:
  - interval: 1m
    input_series:
      - {series: 'tenure_seat_oldest_wait_seconds{seat="wide"}', values: 0x70 700x10 0x100}
      - {series: 'tenure_seat_mailbox_wait_seconds_sum{seat="serial"}', values: 0x70 700x110}
      - {series: 'tenure_seat_mailbox_wait_seconds_count{seat="serial"}', values: 1x70 2x110}
      - {series: 'tenure_jobs{state="stuck"}', values: 0x70 1x10 0x100}
      - {series: 'tenure_jobs{state="waiting"}', values: 1x180}
      - {series: 'tenure_hook_requests_total{hook="first", status="503"}', values: _x70 1x110}
      - {series: 'tenure_hook_requests_total{hook="again", status="401"}', values: 1x70 2x110}
      - {series: 'tenure_hook_requests_total{hook="fine", status="202"}', values: 0+1x180}
      - {series: 'tenure_hook_requests_total{hook="chat:support", status="401"}', values: 0+1x180}
      - {series: 'tenure_hook_requests_total{hook="(unknown)", status="503"}', values: 0+1x180}
      - {series: 'tenure_tool_calls_total{server="first", outcome="unknown"}', values: _x70 1x110}
      - {series: 'tenure_tool_calls_total{server="again", outcome="unknown"}', values: 1x70 2x110}
      - {series: 'tenure_tool_calls_total{server="fine", outcome="unknown"}', values: _x70 0x110}
      - {series: 'tenure_alarms{kind="channel"}', values: 0x70 1x10 0x100}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 65m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 75m
        exp_samples:
          - {labels: '{alertname="TenureMailWaits"}', value: 2}
          - {labels: '{alertname="TenureAlarm"}', value: 1}
          - {labels: '{alertname="TenureJobStuck"}', value: 1}
          - {labels: '{alertname="TenureHookRefused"}', value: 2}
          - {labels: '{alertname="TenureCallUnknown"}', value: 2}
      - {expr: ALERTS, eval_time: 140m, exp_samples: []}

  - name: one failed scrape raises no alert later
    interval: 1m
    input_series:
      - {series: 'tenure_hook_requests_total{hook="old", status="503"}', values: 1x69 stale 1x70}
      - {series: 'tenure_tool_calls_total{server="old", outcome="unknown"}', values: 1x69 stale 1x70}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 85m, exp_samples: []}
      - {expr: ALERTS, eval_time: 130m, exp_samples: []}

  - name: a certificate warns first, and is critical in its last week
    interval: 1m
    input_series:
      - {series: 'tenure_alarms{kind="certificate"}', values: 1x120 0x60}
      # The first has one week left after an hour, and is renewed after two.
      - {series: 'tenure_certificate_expiry_timestamp_seconds{key="stream.tls.ca"}', values: 608400x120 99000000x60}
      - {series: 'tenure_certificate_expiry_timestamp_seconds{key="api.tls.cert"}', values: 99000000x180}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples:
          - {labels: '{alertname="TenureCertificateExpires"}', value: 1}
      - expr: count by (alertname, key) (ALERTS{severity="critical", alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="TenureCertificateLastWeek", key="stream.tls.ca"}', value: 1}
      - {expr: ALERTS, eval_time: 130m, exp_samples: []}
