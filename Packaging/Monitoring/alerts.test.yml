# Each test has one alert that must fire, and the same metric in a state in which it must not.
rule_files: [alerts.yml]
evaluation_interval: 15s

tests:
  - name: a service that does not answer
    interval: 15s
    input_series:
      - {series: 'up{job="opensips-bin", instance="a"}', values: "1x8 0x20"}
      - {series: 'up{job="opensips-bin", instance="b"}', values: "1x40"}
    alert_rule_test:
      - {eval_time: 2m30s, alertname: BINServiceDown}
      - eval_time: 4m
        alertname: BINServiceDown
        exp_alerts:
          - exp_labels: {severity: critical, job: opensips-bin, instance: a}
            exp_annotations:
              summary: "a does not answer."
              description: "Look at 'systemctl status' of the service on this machine."

  - name: a link that is down, and one that was down for a minute
    interval: 15s
    input_series:
      - {series: 'bin_node_link_up{instance="a", cluster="1", node="2"}', values: "0x40"}
      - {series: 'bin_node_link_up{instance="a", cluster="1", node="3"}', values: "1x8 0x4 1x20"}
    alert_rule_test:
      - eval_time: 3m
        alertname: BINLinkDown
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, cluster: 1, node: 2}
            exp_annotations:
              summary: "a has had no link to node 2 for two minutes."
              description: "'opensips-bin doctor' names the cause, and the phones and calls that are missing on other nodes."

  - name: each finding that makes the status faulty
    interval: 15s
    input_series:
      - {series: 'bin_doctor_findings{instance="a", rule="one-way-link", severity="critical"}', values: "1x40"}
      - {series: 'bin_doctor_findings{instance="a", rule="slow-link", severity="warning"}', values: "1x40"}
      - {series: 'bin_doctor_findings{instance="a", rule="known-bugs", severity="notice"}', values: "1x40"}
    alert_rule_test:
      - eval_time: 6m
        alertname: BINWarning
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, rule: slow-link}
            exp_annotations:
              summary: "The doctor found slow-link."
              description: "'opensips-bin doctor --explain slow-link' shows the effect and the remedy."
      - eval_time: 2m
        alertname: BINFinding
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, rule: one-way-link}
            exp_annotations:
              summary: "The doctor found one-way-link."
              description: "'opensips-bin doctor --explain one-way-link' shows the effect and the remedy."

  - name: refused packets
    interval: 1m
    input_series:
      - {series: 'bin_node_packets_refused_total{instance="a", cluster="1", reason="unknownNode"}', values: "0+5x30"}
      - {series: 'bin_node_packets_refused_total{instance="b", cluster="1", reason="unknownNode"}', values: "7x30"}
    alert_rule_test:
      - eval_time: 20m
        alertname: BINPacketsRefused
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, reason: unknownNode}
            exp_annotations: {summary: "a refuses packets: unknownNode."}

  - name: a tag that moves, one that nobody has, and one on two servers
    interval: 5s
    input_series:
      - {series: 'bin_failover_tag_active{instance="a", cluster="1", tag="moves"}', values: "1x10 0x50"}
      - {series: 'bin_failover_tag_active{instance="b", cluster="1", tag="moves"}', values: "0x11 1x49"}
      - {series: 'bin_failover_tag_active{instance="a", cluster="1", tag="lost"}', values: "0x60"}
      - {series: 'bin_failover_tag_active{instance="b", cluster="1", tag="lost"}', values: "0x60"}
      - {series: 'bin_failover_tag_active{instance="a", cluster="1", tag="twice"}', values: "1x60"}
      - {series: 'bin_failover_tag_active{instance="b", cluster="1", tag="twice"}', values: "1x60"}
    alert_rule_test:
      - eval_time: 1m
        alertname: BINTagWithoutServer
        exp_alerts:
          - exp_labels: {severity: critical, cluster: 1, tag: lost}
            exp_annotations:
              summary: "No server has the tag lost."
              description: "Its phones get no pings, or its address is not reachable. 'opensips-bin failover status' shows the servers."
      - eval_time: 1m
        alertname: BINTagOnSeveralServers
        exp_alerts:
          - exp_labels: {severity: critical, cluster: 1, tag: twice}
            exp_annotations: {summary: "2 servers have the tag twice."}

  - name: trunks that are not registered
    interval: 5s
    input_series:
      - {series: 'bin_failover_trunks_faulty{instance="a", cluster="1", tag="trunks"}', values: "1x60"}
      - {series: 'bin_failover_trunks_faulty{instance="b", cluster="1", tag="trunks"}', values: "1x3 0x57"}
    alert_rule_test:
      - eval_time: 2m
        alertname: BINTrunksNotRegistered
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, cluster: "1", tag: trunks}
            exp_annotations: {summary: "Trunks of the tag trunks are not registered. See 'opensips-bin failover status' on a."}

  - name: a failover node without a majority, a tag without a lease, and plans that differ
    interval: 15s
    input_series:
      - {series: 'bin_failover_majority{instance="a", cluster="1"}', values: "0x60"}
      - {series: 'bin_failover_majority{instance="b", cluster="1"}', values: "1x60"}
      - {series: 'bin_failover_tag_owner{instance="a", cluster="1", tag="owned"}', values: "0x60"}
      - {series: 'bin_failover_tag_owner{instance="b", cluster="1", tag="owned"}', values: "2x60"}
      - {series: 'bin_failover_tag_owner{instance="b", cluster="1", tag="lost"}', values: "0x60"}
      - {series: 'bin_failover_notes{instance="b", cluster="1"}', values: "1x60"}
    alert_rule_test:
      - eval_time: 1m
        alertname: BINFailoverWithoutMajority
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, cluster: 1}
            exp_annotations: {summary: "a sees no majority, so its server cannot have tags."}
      - eval_time: 1m
        alertname: BINTagWithoutOwner
        exp_alerts:
          - exp_labels: {severity: critical, cluster: 1, tag: lost}
            exp_annotations: {summary: "No node has a lease on the tag lost."}
      - eval_time: 11m
        alertname: BINFailoverNeedsAttention
        exp_alerts:
          - exp_labels: {severity: warning, instance: b, cluster: 1}
            exp_annotations: {summary: "Plans differ, or a server fails its checks. See 'opensips-bin failover status' on b."}

  - name: a server that cannot take tags
    interval: 15s
    input_series:
      - {series: 'bin_failover_server_ready{instance="a", cluster="1"}', values: "0x40"}
      - {series: 'bin_failover_server_ready{instance="b", cluster="1"}', values: "1x40"}
    alert_rule_test:
      - eval_time: 2m
        alertname: BINServerNotReady
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, cluster: 1}
            exp_annotations: {summary: "The server beside a cannot take tags."}

  - name: a mirror whose database refuses changes, and one that is slow
    interval: 15s
    input_series:
      - {series: 'bin_mirror_failing{instance="a"}', values: "1x40"}
      - {series: 'bin_mirror_failing{instance="b"}', values: "0x40"}
      - {series: 'bin_mirror_records_waiting{instance="a"}', values: "90000x40"}
      - {series: 'bin_mirror_records_waiting{instance="b"}', values: "90000x10 0x5 90000x25"}
    alert_rule_test:
      - eval_time: 6m
        alertname: BINMirrorFailing
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "a cannot write to its database."}
      - eval_time: 6m
        alertname: BINMirrorBehind
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "90000 records of a have not reached the database for five minutes."}

  - name: a copy that stays stale, one that recovers, and servers that came back empty
    interval: 15s
    input_series:
      - {series: 'bin_copy_current{instance="a"}', values: "0x20"}
      - {series: 'bin_copy_current{instance="b"}', values: "1x8 0x2 1x10"}
      - {series: 'bin_mirror_contacts_lost{instance="a"}', values: "0x20"}
      - {series: 'bin_mirror_contacts_lost{instance="b"}', values: "0x8 480x12"}
    alert_rule_test:
      - eval_time: 3m
        alertname: BINCopyStale
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: "The copy of a has not been current for two minutes."
              description: "Its /healthz gives the reason."
      - eval_time: 3m
        alertname: BINServersLostContacts
        exp_alerts:
          - exp_labels: {severity: critical, instance: b}
            exp_annotations:
              summary: "The servers lack 480 contacts that b had."
              description: "Restart the mirror with --restore to give them back, or with --replace to forget them."

  - name: a member of the gossip that is down
    interval: 1m
    input_series:
      - {series: 'bin_gossip_members{instance="a", cluster="1", status="down"}', values: "1x20"}
      - {series: 'bin_gossip_members{instance="a", cluster="1", status="left"}', values: "3x20"}
    alert_rule_test:
      - eval_time: 10m
        alertname: BINGossipMemberDown
        exp_alerts:
          - exp_labels: {severity: warning, cluster: 1}
            exp_annotations: {summary: "Members of the gossip in cluster 1 are down: 1."}

  - name: repairs that have stopped
    interval: 15s
    input_series:
      - {series: 'bin_agent_heal_stopped{instance="a"}', values: "0x4 1x4"}
    alert_rule_test:
      - {eval_time: 1m, alertname: BINHealingStopped}
      - eval_time: 2m
        alertname: BINHealingStopped
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: "a holds back its removals, because they would take too many records."
              description: "'opensips-bin agent repairs --held' lists them. If they have ended, run 'opensips-bin agent resume' there."

  - name: an agent that is behind
    interval: 15s
    input_series:
      - {series: 'bin_agent_behind{instance="a"}', values: "1x8"}
      - {series: 'bin_agent_behind{instance="b"}', values: "1x2 0x6"}
    alert_rule_test:
      - eval_time: 2m
        alertname: BINAgentBehind
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: "a gets more changes than it can process."
              description: "It neither compares nor reads its server meanwhile. Give it more processor time."

  - name: a host whose agent does not answer
    interval: 15s
    input_series:
      - {series: 'bin_agent_hosts_unknown{instance="a"}', values: "2x40"}
      - {series: 'bin_agent_hosts_unknown{instance="b"}', values: "1x8 0x32"}
    alert_rule_test:
      - {eval_time: 4m, alertname: BINHostUnknown}
      - eval_time: 6m
        alertname: BINHostUnknown
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: "a has had no answer from the agents of 2 servers for five minutes."
              description: "Their data are not compared. 'opensips-bin status' names the servers and the reason."

  - name: a drained host may be off until its drain ends
    interval: 1m
    input_series:
      - {series: 'up{job="opensips-bin", instance="sip1:5580"}', values: 1 1 0x30}
      - {series: 'bin_agent_drained_until_seconds{job="opensips-bin", instance="sip1:5580"}', values: 0 1200 stale}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="BINServiceDown"})', eval_time: 15m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="BINServiceDown", alertstate="firing"})', eval_time: 25m, exp_samples: [{labels: '{}', value: 1}]}
