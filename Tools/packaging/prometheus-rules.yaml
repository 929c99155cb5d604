# These alerts expect the nodes of one cluster in a job named "magpie". See operate/monitoring.md.
groups:
  - name: magpie
    rules:
      - alert: MagpieDown
        expr: up{job="magpie"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          description: "Start the node, or check its network."
      - alert: MagpieNotReady
        expr: magpie_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} serves no clients."
          description: "Its /readyz says what it waits for."
      - alert: MagpieDiskFull
        expr: magpie_disk_room > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses messages, because its disk is nearly full."
          description: "Free some space or enlarge the disk."
      - alert: MagpieDamage
        expr: magpie_tables_quarantined > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has damaged tables."
          description: "Its log names the files, and operate/repairs.md says what to do."
      - alert: MagpieBackupFailed
        expr: magpie_backup_failed > 0
        labels: {severity: warning}
        annotations:
          summary: "The nightly backup of {{ $labels.instance }} has failed or is incomplete."
          description: "Run 'magpie admin server' for the cause."
      - alert: MagpieElections
        expr: changes(magpie_shard_term[1h]) > 10
        labels: {severity: warning}
        annotations:
          summary: "Shard {{ $labels.shard }} keeps electing leaders."
          description: "Look for a slow disk or network."
      - alert: MagpieSaturated
        expr: magpie_apply_busy_ratio >= 0.7
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is near its limit of messages."
          description: "Run 'magpie admin hot' to see where they come from."
      - alert: MagpieBusy
        expr: magpie_load_ratio >= 0.7 and magpie_apply_busy_ratio < 0.7
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has little capacity left."
          description: "Give it more cores, or add a node."
      - alert: MagpieLargeShard
        expr: max by (job, shard) (magpie_shard_bytes and ignoring (shard) magpie_nodes > 1) > 50e9
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Shard {{ $labels.shard }} is above 50 GB, so a new node takes long to copy it."
          description: "Limit its growth with 'magpie admin retention'."
