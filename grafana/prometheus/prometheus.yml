# Prometheus for Ditto. Copy this folder to /etc/prometheus, and name the nodes in targets/.
global:
  # A slot lasts seconds, so a longer interval would rarely see a full queue.
  scrape_interval: 5s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

# Sends the alerts to people. Debian's prometheus-alertmanager listens here.
alerting:
  alertmanagers:
    - static_configs:
        - targets: ["127.0.0.1:9093"]

scrape_configs:
  # Dashboards and alerts use these job names. By default `telemetry.listen` is a loopback address, because the
  # endpoint has no authentication: Prometheus runs on the same machine, or connects through a tunnel.
  - job_name: ditto-operator
    file_sd_configs:
      - files: ["targets/operators.yml"]
  - job_name: ditto-aggregator
    file_sd_configs:
      - files: ["targets/aggregators.yml"]
  - job_name: ditto-verifier
    file_sd_configs:
      - files: ["targets/verifiers.yml"]
