# Prometheus for a fleet: it reads the metrics of each node and raises the alarms
# of alerts.yaml. The token's role should be `read`: docs/howto/narrow-rights.md.

global:
  scrape_interval: 15s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: tenure
    authorization: {credentials_file: tenure.token}
    static_configs:
      - targets: [127.0.0.1:8431, 127.0.0.1:8432, 127.0.0.1:8433]
