# Alert rules for Prometheus. 'promtool test rules alerts.test.yml' tests them.
groups:
  - name: opensips-bin
    rules:
      # A host that is off cannot report its drain, so its last report counts.
      - alert: BINServiceDown
        expr: up{job="opensips-bin"} == 0 unless on (instance) last_over_time(bin_agent_drained_until_seconds[7d]) > time()
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          description: "Look at 'systemctl status' of the service on this machine."

      - alert: BINLinkDown
        expr: bin_node_link_up == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has had no link to node {{ $labels.node }} for two minutes."
          description: "'opensips-bin doctor' names the cause, and the phones and calls that are missing on other nodes."

      - alert: BINFinding
        expr: sum by (instance, rule, severity) (bin_doctor_findings{severity="critical"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The doctor found {{ $labels.rule }}."
          description: "'opensips-bin doctor --explain {{ $labels.rule }}' shows the effect and the remedy."

      # Each warning makes the status faulty, too.
      - alert: BINWarning
        expr: sum by (instance, rule) (bin_doctor_findings{severity="warning"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The doctor found {{ $labels.rule }}."
          description: "'opensips-bin doctor --explain {{ $labels.rule }}' shows the effect and the remedy."

      - alert: BINHostUnknown
        expr: bin_agent_hosts_unknown > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has had no answer from the agents of {{ $value }} servers for five minutes."
          description: "Their data are not compared. 'opensips-bin status' names the servers and the reason."

      - alert: BINLongMaintenance
        expr: bin_agent_drained_until_seconds > 0 or bin_agent_failover_paused > 0
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been drained, or failover has been paused, for a day."
          description: "No takeover is possible meanwhile. 'opensips-bin status' shows the reason."

      - alert: BINAgentBehind
        expr: bin_agent_behind > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gets more changes than it can process."
          description: "It neither compares nor reads its server meanwhile. Give it more processor time."

      - alert: BINHealingStopped
        expr: bin_agent_heal_stopped > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} holds back its removals, because they would take too many records."
          description: "'opensips-bin agent repairs --held' lists them. If they have ended, run 'opensips-bin agent resume' there."

      - alert: BINPacketsRefused
        expr: sum by (instance, reason) (rate(bin_node_packets_refused_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses packets: {{ $labels.reason }}."

      # Between two owners of a tag, there is none for two to three seconds.
      - alert: BINTagWithoutServer
        expr: sum by (cluster, tag) (bin_failover_tag_active) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No server has the tag {{ $labels.tag }}."
          description: "Its phones get no pings, or its address is not reachable. 'opensips-bin failover status' shows the servers."

      - alert: BINTagOnSeveralServers
        expr: sum by (cluster, tag) (bin_failover_tag_active) > 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} servers have the tag {{ $labels.tag }}."

      - alert: BINTagWithoutOwner
        expr: max by (cluster, tag) (bin_failover_tag_owner) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No node has a lease on the tag {{ $labels.tag }}."

      - alert: BINFailoverWithoutMajority
        expr: bin_failover_majority == 0 unless on (instance) last_over_time(bin_agent_drained_until_seconds[7d]) > time()
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} sees no majority, so its server cannot have tags."

      - alert: BINFailoverNeedsAttention
        expr: bin_failover_notes > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Plans differ, or a server fails its checks. See 'opensips-bin failover status' on {{ $labels.instance }}."

      - alert: BINTrunksNotRegistered
        expr: bin_failover_trunks_faulty == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Trunks of the tag {{ $labels.tag }} are not registered. See 'opensips-bin failover status' on {{ $labels.instance }}."

      - alert: BINServerNotReady
        expr: bin_failover_server_ready == 0 unless on (instance) last_over_time(bin_agent_drained_until_seconds[7d]) > time()
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The server beside {{ $labels.instance }} cannot take tags."

      - alert: BINMirrorFailing
        expr: bin_mirror_failing == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write to its database."

      - alert: BINCopyStale
        expr: bin_copy_current == 0 unless on (instance) last_over_time(bin_agent_drained_until_seconds[7d]) > time()
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The copy of {{ $labels.instance }} has not been current for two minutes."
          description: "Its /healthz gives the reason."

      - alert: BINServersLostContacts
        expr: bin_mirror_contacts_lost > 0
        labels: {severity: critical}
        annotations:
          summary: "The servers lack {{ $value }} contacts that {{ $labels.instance }} had."
          description: "Restart the mirror with --restore to give them back, or with --replace to forget them."

      - alert: BINMirrorBehind
        expr: min_over_time(bin_mirror_records_waiting[5m]) > 10000
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} records of {{ $labels.instance }} have not reached the database for five minutes."

      - alert: BINGossipMemberDown
        expr: max by (cluster) (bin_gossip_members{status="down"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Members of the gossip in cluster {{ $labels.cluster }} are down: {{ $value }}."
