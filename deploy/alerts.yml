# Alert rules for Prometheus: docs/operating/monitoring.md says how to load them.
# docs/operating/emergencies.md has the remedies.
# The label `job` tells clusters apart: give each cluster a job of its own.
groups:
  - name: hearsay
    rules:
      # Covers jobs with `hearsay` in their name, and jobs that had hearsay's metrics within a day.
      - alert: HearsayScrapeFails
        expr: >-
          up{job=~".*hearsay.*"} == 0
          or (up == 0 and on (job) last_over_time(hearsay_primary[1d]))
          or absent(hearsay_primary)
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: Prometheus cannot scrape {{ or $labels.instance "any replica" }}
          description: >-
            The process is down, or the scrape lacks a valid token or CA. Prometheus shows the error under Targets.

      - alert: HearsayReplicaGone
        expr: max by (job, member) (hearsay_member_reachable) == 0
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.member }} is unreachable'
          description: >-
            Restart the replica. If its disk is lost, start it with --replace, which gives up the updates that only it held.
            If it will not come back, remove it with `hearsay retire {{ $labels.member }}`.

      - alert: HearsayNoPrimary
        expr: sum by (job) (hearsay_primary) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: No replica orders forced updates
          description: >-
            Forced updates wait or fail until a majority of the replicas reach each other. Check `hearsay status`.

      - alert: HearsayMemberLags
        expr: >-
          max by (job, member) (hearsay_member_lag_seconds) > 30
          and on (job, member) max by (job, member) (hearsay_member_reachable) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.member }} is {{ $value | humanizeDuration }} behind'
          description: The replica is reachable but does not catch up. Check its CPU, disk and network.

      - alert: HearsayUpdatesFailed
        expr: max by (job) (hearsay_failed_updates) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'Failed updates wait for an operator: {{ $value }}'
          description: List them with `hearsay failed`. Fix the service and retry them, or discard them.

      - alert: HearsayJobsWait
        expr: >-
          max by (job) (hearsay_failed_jobs) > 0
          or max by (job) (hearsay_jobs_overdue_seconds) > 600
          or max by (job) (hearsay_jobs_paused) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Jobs have failed, are overdue, or are paused after a restore
          description: '`hearsay status` names the cause, and `hearsay jobs` lists the errors.'

      - alert: HearsayOrphans
        expr: max by (job) (hearsay_orphan_rows) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Rows have lost their parent: {{ $value }}'
          description: '`hearsay status` prints a statement that lists them. Restore the parents, or change or remove those rows.'

      - alert: HearsayUpdatesUnsettled
        expr: hearsay_unsettled_updates > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Acknowledged updates wait for an operator at {{ $labels.process }}: {{ $value }}'
          description: They returned too late to merge. List and resubmit them with `hearsay unsettled`.

      - alert: HearsayUpdatesLost
        expr: hearsay_lost_updates > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.process }} has lost updates to damage: {{ $value }}'
          description: Read its log, check its disk, and keep its data directory.

      - alert: HearsayReplicaAwaited
        expr: max by (job) (hearsay_awaited_replicas) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The cluster awaits the updates of a retired replica
          description: >-
            Tombstones and sessions grow until the replica returns. `hearsay status` names it.
            `hearsay retire NAME --force` ends the wait, and gives up the updates that only this replica holds.

      - alert: HearsayTimestampsLong
        expr: max by (job) (hearsay_timestamp_entries) > 256
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Timestamps name {{ $value }} starts
          description: >-
            Upgrade and connect every member, or retire it. At 1,280 starts, a restarted replica accepts no updates.

      - alert: HearsayReplicasDiverged
        expr: max by (job) (hearsay_member_diverged) == 1
        labels:
          severity: critical
        annotations:
          summary: Replicas have different states after the same updates
          description: >-
            Clients get different answers. `hearsay status` names the replicas. Fix the service, then run
            `hearsay rebuild NAME --from PEER`, which replaces the state of NAME.

      # A closed branch is no fault. Scrape only the voting members, which report on all branches.
      - alert: HearsayBranchAway
        expr: min by (job, branch) (hearsay_branch_absent_seconds) > 7 * 86400
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The branch {{ $labels.branch }} is away for {{ $value | humanizeDuration }}
          description: >-
            The members keep all updates that the branch lacks, and its own updates have one copy. Bring it back,
            or remove it with `hearsay retire {{ $labels.branch }}`.

      - alert: HearsayBranchOutdated
        expr: max by (job, branch) (hearsay_branch_outdated) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The branch {{ $labels.branch }} receives no updates
          description: Its service is too old for the cluster's updates. Upgrade the branch.

      - alert: HearsayBranchDiverged
        expr: max by (job, branch) (hearsay_branch_diverged) == 1
        labels:
          severity: critical
        annotations:
          summary: The branch {{ $labels.branch }} has another state after the same updates
          description: >-
            Fix the service, and retry any failed updates. If the state still differs, follow the advice of `hearsay status`.
            Keep the branch's data directory, which may hold unsent updates.

      - alert: HearsayBranchDiskLow
        expr: max by (job, branch) (hearsay_branch_disk_level) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The branch {{ $labels.branch }} is running out of disk space
          description: At a full disk, it refuses updates that add data. Free space there, and keep its data directory.

      - alert: HearsayBranchClockWrong
        expr: max by (job, branch) (abs(hearsay_branch_clock_ahead_seconds)) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The clock of the branch {{ $labels.branch }} is off by {{ $value | humanizeDuration }}
          description: After a start without a link, the branch dates its updates wrongly. Set its clock right.

      - alert: HearsayBranchLostUpdates
        expr: max by (job, branch) (hearsay_branch_lost_updates) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The branch {{ $labels.branch }} has lost updates to damage: {{ $value }}'
          description: Read its log, check its disk, and keep its data directory.

      # The count of failed updates is outdated while the branch is away.
      - alert: HearsayBranchUpdatesWait
        expr: >-
          max by (job, branch) (hearsay_branch_unsettled_updates) > 0
          or max by (job, branch) (hearsay_branch_further_failed_updates * hearsay_branch_connected) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Acknowledged updates wait for an operator at the branch {{ $labels.branch }}: {{ $value }}'
          description: List them at the office, with `hearsay unsettled` and `hearsay failed`.

      - alert: HearsayBranchRejected
        expr: max by (job, branch) (hearsay_branch_rejected) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The branch {{ $labels.branch }} is rejected
          description: Its updates may not arrive. `hearsay status` gives the reason. Keep the branch's data directory.

      - alert: HearsayDiskSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, process, le) (rate(hearsay_journal_sync_seconds_bucket[5m]))) > 0.25
          or on (job, process) (
            min_over_time(hearsay_journal_waiting_records[3m]) > 0
            and on (job, process) increase(hearsay_journal_sync_seconds_count[3m]) == 0
          )
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.process }} is slow
          description: >-
            An update is answered once two replicas have it on their disks. One write in a hundred takes more than
            250 ms here, or a write hangs.

      - alert: HearsayDiskFull
        expr: hearsay_disk_free_bytes / hearsay_disk_size_bytes < 0.1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The disk of {{ $labels.process }} has {{ $value | humanizePercentage }} left
          description: A replica that cannot write exits. Free space, or move its data to a larger disk.

      - alert: HearsayDiskNearReserve
        expr: hearsay_disk_low == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The free disk space of {{ $labels.process }} is near or below its reserve
          description: Below the reserve, updates that add data fail. Delete data, free space or enlarge the disk.

      - alert: HearsayQuotaNearlyUsed
        expr: hearsay_state_bytes / (hearsay_state_quota_bytes > 0) > 0.8
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The state of {{ $labels.process }} takes {{ $value | humanizePercentage }} of its quota
          description: At the quota, updates that add data fail. Delete data, or restart the replicas with a larger --quota.

      - alert: HearsayScopeNearlyFull
        expr: hearsay_scope_fill_ratio > 0.8
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: A prefix of the scope {{ $labels.scope }} takes {{ $value | humanizePercentage }} of what a device may hold
          description: Beyond the limit, its queries need the network. The log of {{ $labels.process }} names the prefix. Delete rows, or divide the scope.

      - alert: HearsayClockWrong
        expr: abs(hearsay_clock_ahead_seconds) > 10 or hearsay_floor_ahead_seconds > 0 or abs(hearsay_clock_doubted_seconds) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The clock of {{ $labels.process }} is or was off by {{ $value | humanizeDuration }}
          description: Check the clock. `hearsay status` shows whether the replica rejects or misdates updates, and the remedy.

      # The process decides when a renewal is due, because that depends on the lifetime of the certificate.
      - alert: HearsayCertificateExpiresSoon
        expr: hearsay_certificate_expiry_timestamp_seconds - time() > 0 and hearsay_certificate_renewal_due == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: >-
            Certificate {{ $labels.position }} in --tls-{{ $labels.file }} of {{ $labels.process }} expires in
            {{ $value | humanizeDuration }}
          description: Renew the certificate and replace the file. No restart is needed.

      # The last value counts, because scrapes fail too once the certificate has expired.
      - alert: HearsayCertificateExpired
        expr: >-
          hearsay_certificate_expiry_timestamp_seconds <= time()
          or (last_over_time(hearsay_certificate_expiry_timestamp_seconds[1d]) <= time() and on (job, instance) up == 0)
        labels:
          severity: critical
        annotations:
          summary: Certificate {{ $labels.position }} in --tls-{{ $labels.file }} of {{ $labels.process }} has expired
          description: New connections fail. Renew the certificate and replace the file. No restart is needed.

      - alert: HearsayRequestsFail
        expr: >-
          sum by (job) (rate(hearsay_operations_total{outcome=~"UNAVAILABLE|TIMEOUT|OVERLOADED|EXPIRED|VERSION"}[5m]))
          / sum by (job) (rate(hearsay_operations_total[5m])) > 0.01
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $value | humanizePercentage }} of the requests fail'
          description: >-
            Client errors are not counted. docs/reference/errors.md explains the outcomes; `hearsay status` shows which replicas are
            missing.

      # A backlog for a closed branch is normal, unless a member lags too.
      - alert: HearsayBacklogOnDisk
        expr: >-
          max by (job) (hearsay_backlog_bytes) > 0
          unless on (job) (
          min by (job, branch) (hearsay_branch_connected) == 0
          unless on (job) hearsay_member_lag_seconds > 60)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value | humanize1024 }}B of updates wait on disk for a member'
          description: Updates continue while the disks have room. `hearsay status` names the member. Bring it back.

      - alert: HearsayBacklogFillsDisk
        expr: delta(hearsay_backlog_bytes[1d]) * 7 > hearsay_disk_free_bytes
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: The backlog will fill the disk of {{ $labels.process }} within a week
          description: Updates then fail. Bring back the member or branch that `hearsay status` names, or enlarge the disk.

      - alert: HearsayLogDoesNotShrink
        expr: >-
          min_over_time(hearsay_log_records[10m]) / hearsay_log_records_max > 0.8
          or min_over_time(hearsay_log_bytes[10m]) / hearsay_log_max_bytes > 0.8
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The log of {{ $labels.process }} stays at {{ $value | humanizePercentage }} of its limit
          description: >-
            The replica cannot move to its disk what a member lacks. Free space, or bring the member back: at twice
            the limit, replicas accept no updates.

      - alert: HearsayFilesNearQuota
        expr: max by (job) (hearsay_files_bytes / hearsay_files_quota_bytes) > 0.9
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The files take {{ $value | humanizePercentage }} of their quota
          description: At the quota, uploads fail, and devices keep their files. Raise --file-quota, or use `hearsay erase`.

      # A file that all members lack is normally still on its device.
      - alert: HearsayFilesNotCopied
        expr: hearsay_files_missing - on (job) group_left min by (job) (hearsay_files_missing) > 0
        for: 20m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.process }} lacks {{ $value }} files that another member has'
          description: '`hearsay status` shows why the member cannot copy them.'

      - alert: HearsayFilesDamaged
        expr: increase(hearsay_files_damaged_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.process }} has found damaged files'
          description: The replica fetches them again from the members. Check its disk.

      - alert: HearsayObjectStoreFails
        expr: increase(hearsay_files_store_failures_total[5m]) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: Requests of {{ $labels.process }} to the object store fail
          description: Uploads and downloads fail, and devices keep their files. Check the store, --files and the AWS variables.
