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
      - alert: MagpieShardDown
        expr: magpie_shards_down > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} finds shards without a majority."
          description: "Run 'magpie admin status' for the shards and the remedy."
      - alert: MagpieNoLeader
        expr: max by (job, shard) (magpie_shard_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Shard {{ $labels.shard }} has no leader."
          description: "Run 'magpie admin status'."
      - alert: MagpieLagging
        expr: >-
          magpie_shard_lag_entries > 10000 and deriv(magpie_shard_lag_entries[10m]) > 0
          or magpie_shard_learner_lag_entries > 10000
          and deriv(magpie_shard_learner_lag_entries[10m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A replica of shard {{ $labels.shard }} falls further behind."
          description: "Look for a node that is down, or a slow disk or network."
      - alert: MagpieDiskHangs
        expr: magpie_disk_hanging > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} takes seconds to sync."
          description: "Check the disk, or replace it."
      - alert: MagpieLinkBroken
        expr: magpie_links_broken > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach a node that others can."
          description: "Run 'magpie admin status' for the pair, and check the network between them."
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
