# As prometheus.yaml, with the admin token of compose.secure.yaml.
global:
  scrape_interval: 5s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: martlet
    authorization: { credentials_file: /etc/martlet/admin.token }
    static_configs:
      - targets: [martlet-1:9095, martlet-2:9095, martlet-3:9095]
