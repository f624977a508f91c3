# Scrapes the three nodes of compose.yaml. docs/reference/metrics.md describes the metrics.
global:
  scrape_interval: 5s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: martlet
    static_configs:
      - targets: [martlet-1:9095, martlet-2:9095, martlet-3:9095]
