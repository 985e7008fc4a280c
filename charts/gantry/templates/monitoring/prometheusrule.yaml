{{- $rule := .Values.monitoring.prometheusRule }}
{{- if $rule.enabled }}
{{- if not (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1/PrometheusRule") }}
{{- include "gantry.refuse" "monitoring.prometheusRule.enabled: this cluster has no kind PrometheusRule (monitoring.coreos.com/v1); install the Prometheus operator first, or set it to false (helm template: --api-versions monitoring.coreos.com/v1/PrometheusRule)" }}
{{- end }}
{{- $series := include "gantry.rule.series" . }}
{{- $forcibly := .Values.broker.config.diskSpaceCleanForciblyRatio | default 85 | int }}
# Each alert has a runbook in docs/operations/runbooks.md.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "gantry.fullname" . }}
  labels:
    {{- include "gantry.labels" . | nindent 4 }}
    {{- with $rule.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    - name: gantry
      rules:
        - record: gantry:is_standby
          expr: min by (namespace, job, cluster, node_id) ({{ include "gantry.rule.held" (list "gantry_site_is_standby" $series) }})
        {{- $standby := printf "last_over_time(gantry:is_standby{%s}[6h]) == 1" $series }}
        # By broker set. When no member answers, its voters are those that it had last. A standby has none.
        - record: gantry:voters
          expr: |-
            max by (namespace, job, cluster, node_id) (gantry_raft_members{ {{- $series -}} ,kind="voter"})
            or max by (namespace, job, cluster, node_id) (last_over_time(gantry_raft_members{ {{- $series -}} ,kind="voter"}[6h]))
              unless {{ $standby }}
        - record: gantry:members_answering
          expr: |-
            count by (namespace, job, cluster, node_id) (gantry_raft_term{ {{- $series -}} })
            or 0 * gantry:voters{ {{- $series -}} }
        - alert: GantryNoQuorum
          expr: gantry:members_answering{ {{- $series -}} } <= gantry:voters{ {{- $series -}} } / 2
          for: 2m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryNoQuorum" "severity" "critical") | nindent 10 }}
            summary: '{{`Broker set {{ $labels.node_id }} has lost its quorum`}}'
            description: '{{`{{ $value }} members of broker set {{ $labels.node_id }} are reachable, too few to elect a leader. The set accepts no messages.`}}'
        # Without a majority, the alert above is enough. Followers vouch for a leader whose scrape fails.
        - alert: GantryNoLeader
          expr: |-
            max by (namespace, job, cluster, node_id) (gantry_raft_is_leader{ {{- $series -}} }) == 0
            and gantry:members_answering{ {{- $series -}} } > gantry:voters{ {{- $series -}} } / 2
            unless max by (namespace, job, cluster, node_id) (gantry_raft_has_leader{ {{- $series -}} }) == 1
          for: 1m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryNoLeader" "severity" "critical") | nindent 10 }}
            summary: '{{`Broker set {{ $labels.node_id }} has no leader`}}'
            description: '{{`A quorum of broker set {{ $labels.node_id }} is reachable, but no member is the leader. The set accepts no messages.`}}'
        - alert: GantryBrokerNameConflict
          expr: max by (namespace, job) ({{ include "gantry.rule.held" (list "gantry_namesrv_contested_brokers" $series) }}) > 0
          for: 2m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryBrokerNameConflict" "severity" "critical") | nindent 10 }}
            summary: Two different stores use one brokerName
            description: A NameServer routes clients to only one of them, so the other's messages are not delivered.
        - alert: GantryMemberMissing
          expr: |-
            gantry:members_answering{ {{- $series -}} } < gantry:voters{ {{- $series -}} }
            and max_over_time(gantry:members_answering{ {{- $series -}} }[2m]) > gantry:voters{ {{- $series -}} } / 2
          for: 15m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryMemberMissing" "severity" "warning") | nindent 10 }}
            summary: '{{`A member of broker set {{ $labels.node_id }} is unreachable`}}'
            description: '{{`Only {{ $value }} members of broker set {{ $labels.node_id }} are reachable. The set is available, but tolerates fewer failures.`}}'
        - alert: GantryMemberLagging
          expr: |-
            max by (namespace, job, cluster, node_id, member) ({{ include "gantry.rule.held" (list "gantry_raft_lag_bytes" $series) }}) > {{ int64 $rule.memberLagBytes }}
            >= max by (namespace, job, cluster, node_id, member) (last_over_time(gantry_raft_lag_bytes{ {{- $series -}} }[5m] offset 5m))
          for: 10m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryMemberLagging" "severity" "warning") | nindent 10 }}
            summary: '{{`A member of broker set {{ $labels.node_id }} is lagging`}}'
            description: '{{`Member {{ $labels.member }} of broker set {{ $labels.node_id }} is {{ $value | humanize1024 }}B behind the leader and is not catching up.`}}'
        - alert: GantryDiskFilling
          # The value is the time at which the broker begins to delete messages before they expire.
          expr: |-
            time() + clamp_min({{ include "gantry.rule.held" (list "gantry_volume_available_bytes" $series) }}
              - {{ divf (sub 100 $forcibly) 100 }} * {{ include "gantry.rule.held" (list "gantry_volume_size_bytes" $series) }}, 0)
              / (-deriv(gantry_volume_available_bytes{ {{- $series -}} }[1h]) > 0)
            < time() + {{ $rule.diskFullHours }} * 3600
          for: 15m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryDiskFilling" "severity" "warning") | nindent 10 }}
            summary: '{{`The volume of {{ $labels.pod }} will be full at {{ $value | humanizeTimestamp }}`}}'
            description: '{{`At the growth rate of the last hour, the volume of {{ $labels.pod }} will be`}} {{ $forcibly }} {{`% full at {{ $value | humanizeTimestamp }}. The broker then deletes consumed messages early, and rejects sends if that is not enough.`}}'
        - alert: GantryDiskHeld
          # Four days of notice outlast a long weekend.
          expr: min by (namespace, job, cluster, node_id, consumer_group, topic, reason) ({{ include "gantry.rule.held" (list "gantry_retention_full_in_seconds" $series) }}) < 4 * 86400
          for: 15m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryDiskHeld" "severity" "warning") | nindent 10 }}
            summary: '{{`{{ if $labels.consumer_group }}Consumer group {{ $labels.consumer_group }}{{ else }}Topic {{ $labels.topic }}{{ end }} will fill the disks of broker set {{ $labels.node_id }} in {{ $value | humanizeDuration }}`}}'
            description: '{{`Its oldest message keeps {{ range printf "max(last_over_time(gantry_retention_held_bytes{namespace=%q,job=%q,consumer_group=%q,topic=%q}[5m]))" $labels.namespace $labels.job $labels.consumer_group $labels.topic | query }}{{ . | value | humanize1024 }}B of {{ end }}the log from being deleted. On full disks, the set rejects sends.`}}'
        - alert: GantryDiskFull
          expr: {{ include "gantry.rule.held" (list "gantry_disk_full" $series) }} == 1
          for: 1m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryDiskFull" "severity" "critical") | nindent 10 }}
            summary: '{{`The volume of {{ $labels.pod }} is full`}}'
            description: '{{`{{ $labels.pod }} rejects messages because its volume is full.`}}'
        - alert: GantryTierFailing
          expr: max by (namespace, job, cluster, node_id) ({{ include "gantry.rule.held" (list "gantry_tier_failing" $series) }}) == 1
          for: 15m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryTierFailing" "severity" "warning") | nindent 10 }}
            summary: '{{`Broker set {{ $labels.node_id }} cannot use its bucket`}}'
            description: The local log grows, and offloaded messages may be unreadable.
        # While requests fail, the alert above is enough.
        - alert: GantryTierBehind
          expr: |-
            max by (namespace, job, cluster, node_id) ({{ include "gantry.rule.held" (list "gantry_tier_pending_bytes" $series) }})
            > (max by (namespace, job, cluster, node_id) (last_over_time(gantry_tier_pending_bytes{ {{- $series -}} }[5m] offset 30m)) > 0)
            unless max by (namespace, job, cluster, node_id) ({{ include "gantry.rule.held" (list "gantry_tier_failing" $series) }}) == 1
          for: 30m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryTierBehind" "severity" "warning") | nindent 10 }}
            summary: '{{`The uploads of broker set {{ $labels.node_id }} are falling behind`}}'
            description: The log grows faster than it is offloaded, so the volumes will fill up.
        - alert: GantryRecoveryPointOverdue
          expr: max by (namespace, job, cluster, node_id) ({{ include "gantry.rule.held" (list "gantry_tier_recovery_point_overdue" $series) }}) == 1
          for: 10m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryRecoveryPointOverdue" "severity" "warning") | nindent 10 }}
            summary: '{{`Broker set {{ $labels.node_id }} has no recent recovery point`}}'
            description: A restore from the bucket would lose everything since the last one.
        - alert: GantryStandbyLagging
          expr: min by (namespace, job, cluster, node_id) ({{ include "gantry.rule.held" (list "gantry_standby_lag_seconds" $series) }}) > {{ $rule.standbyLagSeconds }}
          for: 5m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryStandbyLagging" "severity" "warning") | nindent 10 }}
            summary: '{{`The standby of broker set {{ $labels.node_id }} is lagging`}}'
            description: A promotion would lose the messages that the standby has not copied.
        - alert: GantryStandbyNotReady
          expr: max by (namespace, job, cluster, node_id, setting) ({{ include "gantry.rule.held" (list "gantry_standby_difference" $series) }}) == 1
          for: 5m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryStandbyNotReady" "severity" "warning") | nindent 10 }}
            summary: '{{`The standby of broker set {{ $labels.node_id }} falls short of its primary in {{ $labels.setting }}`}}'
            description: A switch may be refused. `gantry standby status` describes the difference.
        - alert: GantrySiteLinkFailing
          expr: |-
            max by (namespace, job, cluster, node_id) ({{ include "gantry.rule.held" (list "gantry_site_problem" $series) }}) == 1
            unless max by (namespace, job, cluster, node_id) ({{ include "gantry.rule.held" (list "gantry_site_fenced" $series) }}) == 1
          for: 5m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantrySiteLinkFailing" "severity" "warning") | nindent 10 }}
            summary: '{{`Broker set {{ $labels.node_id }} has a problem with the other site`}}'
            description: The standby may not be following. `gantry standby status` names the cause.
        - alert: GantrySiteFenced
          expr: max by (namespace, job, cluster, node_id) ({{ include "gantry.rule.held" (list "gantry_site_fenced" $series) }}) == 1
          for: 1m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantrySiteFenced" "severity" "critical") | nindent 10 }}
            summary: '{{`Broker set {{ $labels.node_id }} is fenced at this site`}}'
            description: It may have messages that the primary lacks, and copies nothing until it rejoins.
        - alert: GantryStandbyMemberMissing
          expr: |-
            (count by (namespace, job, cluster, node_id) (gantry_site_is_standby{ {{- $series -}} }) or 0 * ({{ $standby }})) < {{ .Values.broker.replicas }}
            and {{ $standby }}
          for: 15m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryStandbyMemberMissing" "severity" "warning") | nindent 10 }}
            summary: '{{`A standby member of broker set {{ $labels.node_id }} is unreachable`}}'
            description: A switch or promotion must give up the missing members.
        - alert: GantryDedupWindowShort
          expr: |-
            min by (namespace, job, cluster, node_id) ({{ include "gantry.rule.held" (list "gantry_dedup_window_seconds" $series) }}
              / {{ include "gantry.rule.held" (list "gantry_dedup_configured_window_seconds" $series) }}) < 1
          for: 5m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryDedupWindowShort" "severity" "warning") | nindent 10 }}
            summary: '{{`The deduplication window of broker set {{ $labels.node_id }} is full`}}'
            description: Messages leave it before dedupWindow has passed, so a late retry is stored twice.
        {{- $groups := printf "%s,is_system=\"false\"" $series }}
        {{- with $rule.ignoredGroups }}{{ $groups = printf "%s,consumer_group!~%s" $groups (quote .) }}{{ end }}
        {{- $lag := include "gantry.rule.held" (list "rocketmq_consumer_lag_messages" $groups) }}
        # By broker set. Every member knows the lag, but a follower's may be out of date.
        - record: gantry:consumer_lag
          expr: |-
            max by (namespace, job, cluster, node_id, consumer_group, topic) ({{ $lag }}
              and on (namespace, job, instance) gantry_raft_is_leader{ {{- $series -}} } == 1)
            or max by (namespace, job, cluster, node_id, consumer_group, topic) ({{ $lag }})
        - alert: GantryConsumerLagGrowing
          expr: |-
            sum by (namespace, cluster, consumer_group, topic) (gantry:consumer_lag{ {{- $series -}} }) > {{ int64 $rule.consumerLagMessages }}
            > sum by (namespace, cluster, consumer_group, topic) (last_over_time(gantry:consumer_lag{ {{- $series -}} }[5m] offset 15m))
            unless on (namespace, cluster) min by (namespace, cluster) (gantry:is_standby{ {{- $series -}} }) == 1
          for: 15m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryConsumerLagGrowing" "severity" "warning" "withoutJob" true) | nindent 10 }}
            summary: '{{`Consumer group {{ $labels.consumer_group }} has growing lag on topic {{ $labels.topic }}`}}'
            description: '{{`The lag of consumer group {{ $labels.consumer_group }} on topic {{ $labels.topic }} is {{ $value }} messages and growing.`}}'
        - alert: GantryDeadLetters
          {{- $dead := printf "rocketmq_send_to_dlq_messages_total{%s}" $series }}
          {{- $start := printf "process_start_time_seconds{%s}" $series }}
          {{- $ofProcess := "ignoring (topic, consumer_group, is_system)" }}
          # The first dead letter creates the series, so increase() misses it, and a new series counts in full. A series
          # is not new if it existed ten minutes ago, if only a failed scrape hid it then, or if every scrape of an older
          # process has had it.
          expr: |-
            sum by (namespace, cluster, consumer_group, topic) (
              (last_over_time({{ $dead }}[10m])
                unless {{ $dead }} offset 10m
                unless (last_over_time({{ $dead }}[1h] offset 10m) unless {{ $ofProcess }} {{ $start }} offset 10m)
                unless (count_over_time({{ $dead }}[10m]) >= {{ $ofProcess }} group_left () count_over_time({{ $start }}[10m])
                  and {{ $ofProcess }} min_over_time({{ $start }}[10m]) < time() - 600))
              or increase({{ $dead }}[10m])) > 0
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryDeadLetters" "severity" "warning" "withoutJob" true) | nindent 10 }}
            summary: '{{`Consumer group {{ $labels.consumer_group }} is dead-lettering messages`}}'
            description: '{{`About {{ $value | printf "%.0f" }} messages of topic {{ $labels.topic }} went to the dead-letter topic of consumer group {{ $labels.consumer_group }} in the last ten minutes.`}}'
        - alert: GantryTransactionsDiscarded
          expr: sum by (namespace, job, cluster, node_id) (increase(gantry_discarded_transactions_total{ {{- $series -}} }[1h])) > 0
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryTransactionsDiscarded" "severity" "critical") | nindent 10 }}
            summary: '{{`Broker set {{ $labels.node_id }} has discarded transactions`}}'
            description: Their producers never knew the outcome. No consumer gets their messages until they are reopened and committed.
        - alert: GantryRestarts
          expr: changes(process_start_time_seconds{ {{- $series -}} }[1h]) > {{ $rule.restartsPerHour }}
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryRestarts" "severity" "warning") | nindent 10 }}
            summary: '{{`{{ $labels.pod }} is restarting repeatedly`}}'
            description: '{{`A container of {{ $labels.pod }} (port {{ $labels.endpoint }}) has restarted {{ $value }} times within an hour.`}}'
        - alert: GantryAnonymousAccess
          expr: max by (namespace, job, cluster, node_id) ({{ include "gantry.rule.held" (list "gantry_anonymous_allowed" $series) }}) == 1
          for: 15m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryAnonymousAccess" "severity" "warning") | nindent 10 }}
            summary: '{{`Broker set {{ $labels.node_id }} serves anonymous clients`}}'
            description: '{{`Anyone who can reach broker set {{ $labels.node_id }} can read, send and delete messages without credentials.`}}'
        - alert: GantryMetricsLeftOut
          expr: max by (namespace, job, path, of) ({{ include "gantry.rule.held" (list "gantry_metrics_left_out" $series) }}) > 0
          for: 15m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryMetricsLeftOut" "severity" "info") | nindent 10 }}
            summary: '{{`Metrics of {{ $labels.job }} are incomplete`}}'
            description: '{{`{{ $labels.path }} omits {{ $value }} {{ $labels.of }}, so consumer alerts do not cover them.`}}'
        {{- if .Values.operator.enabled }}
        {{- $operator := printf "namespace=%q,job=%q" .Release.Namespace (include "gantry.operator.name" .) }}
        - alert: GantryMajorityColocated
          expr: max by (namespace, job, broker_set) ({{ include "gantry.rule.held" (list "gantry_operator_majority_colocated" $operator) }}) == 1
          for: 10m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryMajorityColocated" "severity" "warning") | nindent 10 }}
            summary: '{{`One node or zone has a majority of broker set {{ $labels.broker_set }}`}}'
            description: '{{`Broker set {{ $labels.broker_set }} stops if that node or zone fails. The condition QuorumAtRisk of its GantryCluster names it.`}}'
        - alert: GantrySetRemovedUndrained
          expr: max by (namespace, job) ({{ include "gantry.rule.held" (list "gantry_operator_sets_removed_undrained" $operator) }}) > 0
          for: 1m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantrySetRemovedUndrained" "severity" "critical") | nindent 10 }}
            summary: A broker set was removed without draining
            description: Consumers cannot read its remaining messages. Keep its volumes, and raise broker.sets again.
        {{- if .Values.backup.schedule }}
        - alert: GantryBackupOverdue
          # The series is absent if the operator is down, or cannot read the Jobs.
          expr: |-
            max by (namespace, job) ({{ include "gantry.rule.held" (list "gantry_operator_backup_age_seconds" $operator) }}) > {{ $rule.backupAgeHours }} * 3600
            or absent_over_time(gantry_operator_backup_age_seconds{ {{- $operator -}} }[1h])
          for: 15m
          {{- include "gantry.rule.labels" (dict "root" $ "alert" "GantryBackupOverdue" "severity" "warning") | nindent 10 }}
            summary: The cluster has no recent backup
            description: No backup is known to have succeeded in the last {{ $rule.backupAgeHours }} hours.
        {{- end }}
        {{- end }}
{{- end }}
