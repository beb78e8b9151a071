# Prometheus for a fleet: it reads the metrics of each node and raises the alarms
# of alerts.yaml. The token's role should be `read`: docs/howto/narrow-rights.md.

global:
  scrape_interval: 15s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: tenure
    # For nodes without TLS, such as a single one from `tenure init`, remove these two lines.
    scheme: https
    tls_config: {ca_file: ca.pem} # a copy of the ca.pem that `tenure init` wrote
    authorization: {credentials_file: tenure.token}
    static_configs:
      # Write each host as you gave it to `tenure init`, because its certificate has only that name.
      - targets: [10.0.0.1:8420, 10.0.0.2:8420, 10.0.0.3:8420]
