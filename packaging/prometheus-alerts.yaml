# Prometheus alert rules for Clouduler. They expect the scrape jobs' names to begin with `clouduler`.
# Several nodes can report the same problem, so the rules combine the nodes of one job.
groups:
  - name: clouduler
    rules:
      - alert: CloudulerCritical
        expr: max by (job, kind, subject) ({__name__=~"clouduler_(container_)?problem", severity="critical"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: {{ $labels.kind }} {{ $labels.subject }}"
          description: Run `clouduler status` for the details and the remedy.
      - alert: CloudulerWarning
        expr: max by (job, kind, subject) ({__name__=~"clouduler_(container_)?problem", severity=~"warning|unknown"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: {{ $labels.kind }} {{ $labels.subject }}"
          description: Run `clouduler status` for the details and the remedy.
      - alert: CloudulerNodeNotScraped
        expr: up{job=~"clouduler.*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: Prometheus cannot scrape {{ $labels.instance }}"
          description: Check the node, and the token of the scrape job.
      - alert: CloudulerClusterDown
        expr: max by (job) (up{job=~"clouduler.*"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: no node responds"
          description: No node can report problems. Check the machines and the network.
      - alert: CloudulerWrongTokens
        expr: sum by (job) (rate(clouduler_access_refusals_total{token="wrong"}[10m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: requests with invalid access tokens"
          description: A client uses an old token or is guessing.
