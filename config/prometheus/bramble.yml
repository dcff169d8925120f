# Scrapes the metrics of voters from their API, and those of boards and pods through a voter. The token belongs to a
# ServiceAccount with two roles: system:monitoring for voters, and one with `get` on nodes/proxy for boards. The boards are
# listed by name, because Debian's Prometheus has no `kubernetes_sd_configs`. See docs/guides/monitoring.md.
scrape_configs:
  - job_name: bramble-voters
    scheme: https
    tls_config: { ca_file: /etc/prometheus/bramble-ca.crt }
    authorization: { credentials_file: /etc/prometheus/bramble.token }
    static_configs:
      - targets: [192.168.1.11:6443, 192.168.1.12:6443, 192.168.1.13:6443]

  - job_name: bramble-boards
    scheme: https
    tls_config: { ca_file: /etc/prometheus/bramble-ca.crt }
    authorization: { credentials_file: /etc/prometheus/bramble.token }
    # Boards measure on request, and the voter waits five seconds for the answer.
    scrape_interval: 60s
    static_configs: &boards
      - targets: [b1, b2, b3]
    relabel_configs:
      - source_labels: [__address__]
        target_label: node
      - source_labels: [__address__]
        target_label: __metrics_path__
        replacement: /api/v1/nodes/$1/proxy/metrics
      - target_label: __address__
        replacement: 192.168.1.11:6443

  # Each container's processor and memory. The dashboards of kube-prometheus ask for this job name and `metrics_path`.
  - job_name: kubelet
    scheme: https
    tls_config: { ca_file: /etc/prometheus/bramble-ca.crt }
    authorization: { credentials_file: /etc/prometheus/bramble.token }
    scrape_interval: 60s
    static_configs: *boards
    relabel_configs:
      - source_labels: [__address__]
        target_label: node
      - source_labels: [__address__]
        target_label: instance
      - source_labels: [__address__]
        target_label: __metrics_path__
        replacement: /api/v1/nodes/$1/proxy/metrics/cadvisor
      - target_label: metrics_path
        replacement: /metrics/cadvisor
      - target_label: __address__
        replacement: 192.168.1.11:6443
