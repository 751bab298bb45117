# Alerts. Each has tests in alerts_test.yml, which grafana/check.py verifies.
#
# `description` says what an alert means, and `action` what to do. `make references` writes docs/reference/runbook.md from them, and
# turns the names of alerts and the paths of pages into links. Both are Markdown blocks without templates.
#
# critical: tasks are lost, or will be within the hour, so somebody must act now. warning: somebody must look today.
#
# Every alert has the label `target_chain`, unless its node does not report one: see grafana/README.md.
# - An alert about one node looks the label up, through `*critical` or `*warning`. A join would drop nodes without it.
# - An alert about a whole network joins `ditto_network_info`, so that a healthy network cannot hide another. Its `or` keeps
#   the nodes of releases up to 0.4, which lack that metric.
groups:
  - name: ditto-process
    rules:
      # Each node's network. A node that is down keeps its last one. The dashboards' variables read this too.
      - record: instance:ditto_network:info
        expr: |
          group by (job, instance, target_chain, network) (
            ditto_network_info
            or on (job, instance) (instance:ditto_network:info{target_chain!="unknown"} and on (job, instance) up == 0)
            or on (job, instance) label_replace(up{job=~"ditto-.*"}, "target_chain", "unknown", "target_chain", "")
          )

      - alert: DittoDown
        expr: up{job=~"ditto-(operator|aggregator|verifier)"} == 0
        for: 2m
        labels: &critical
          severity: critical
          target_chain: &target_chain >-
            {{ with printf "instance:ditto_network:info{job=%q,instance=%q,target_chain!='unknown'}" $labels.job $labels.instance | query -}}
            {{ . | first | label "target_chain" }}{{ else }}{{ $labels.target_chain }}{{ end }}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} is not responding"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittodown"
          description: >-
            Prometheus cannot scrape the node.
          action: |
            If `/health/live` answers on the node's machine, check the firewall, `telemetry.listen` and Prometheus' targets.
            Otherwise the node cannot start, and its log repeats the error every 5 seconds. See
            docs/operator/troubleshooting.md#starting.

      # The process starts repeatedly. DittoDown only notices one that stays down. `changes` counts the scraped starts.
      - alert: DittoRestarting
        expr: changes(process_start_time_seconds{job=~"ditto-(operator|aggregator)"}[30m]) > 3
        labels: *critical
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} was started {{ printf \"%.0f\" $value }} times in half an hour"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittorestarting"
          description: >-
            The process keeps restarting. Manual restarts count too.
          action: |
            Find the cause with `journalctl -u ditto-operator -g 'ditto-operator: |error|exited|watchdog'`:

            - Exit status 1: the preceding line gives the reason, such as a disk failure (DittoJournalFailure).
            - `oom-kill`: raise `MemoryMax`, or lower `sandbox.workers` and `sandbox.children_per_worker`.
            - `watchdog`: the process was blocked for 30 seconds, by the machine or by a bug (DittoStagePanicked).

      # `disk`, the operator's `peers`, `signer`, `agreement` and `executor`, and the standby's checks have separate alerts.
      # No node of a new network is ready until the first operator set is final, which can take half an hour.
      - alert: DittoNotReady
        expr: |
          ditto_ready{check!~"disk|peers|signer|agreement|executor|standby_.*"} == 0
          unless on (job, instance) ditto_chain_first_set_settling == 1
        for: 5m
        labels: *critical
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} is not ready: {{ $labels.check }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittonotready"
          description: >-
            A readiness check is failing. The alert does not fire while a new network waits for its first operator set.
          action: |
            Act on the label `check`. `/health/ready` shows the check's message.

            - `chain`, `target_chain`, `head`: the endpoints fail (DittoNodeFailing), the chain has stopped (DittoChainHeadStale),
              or the clock is ahead (DittoClockDrift). The check clears when the operator next plans a slot.
              - "the registry is incomplete" or "cannot read the registry's events": either `registry_first_block` is not the block
                in which the registry was created, or the endpoint has pruned those logs. `doctor` tests each endpoint.
              - "not all of its logs": the endpoint indexes logs late. Use one that supports `eth_getBlockReceipts`.
            - `triggers`, `trials`: most trigger checks, runs or dry runs failed in three consecutive slots, so the operator
              abstains. The message quotes the last error, which usually comes from the endpoint. "Executions are indexed up to
              block …" clears by itself. A warning about conditions that need old state is for the workflows' authors, and needs no
              action from you.
            - `announcement`: the operator cannot read the network's on-chain configuration, and signs nothing. Its endpoint is
              behind, fails the calls, or lacks the logs of earlier versions. See docs/spec/announcements.md#missing-history.
            - `edition`: the network is outside the edition of the protocol that this release runs, so the node waits. The message
              names the slot to wait for, or the step to take. See docs/operator/upgrading.md.
            - `contracts`: no endpoint answers, or the configuration has a wrong `attestation_center` or `validator_module`.
            - `operator_set`: no endpoint answers, `chains.N.contracts.obls` is wrong, or OBLS has no settled operator set yet. In
              the last case, the log names the block to wait for. On the aggregator, the task definition may be inactive.
            - `votes`: the operator's votes do not count. The message and `doctor` name the cause.
            - `rules`: a setting differs from the on-chain configuration, so votes are lost. Add the line that the check prints, and
              restart.
            - `alone`: doppelganger detection found another process with this consensus key, at the address shown. Neither process
              signs. Stop the wrong one immediately. It is usually a restored backup, a cloned machine or a stray container.
            - `journal`: the signing journal refuses to sign.
              - "Nothing is signed before slot …": the operator waits two slots after a start. If that slot is far ahead, check the
                clock.
              - "This machine's clock is behind": correct the clock. On a test chain, the chain's time may be ahead instead.
              - "It signs for no slot before …": the journal was created while the clock was ahead. Wait for that slot, or replace
                the journal. See docs/operator/slashing-protection.md#replacing-the-journal.
            - `ledger`: see DittoJournalFailure.
            - `funds`: see DittoBalanceLow.
            - `p2p`: the port is in use, or `p2p.listen` contains another machine's address.
            - `web3signer`: the remote signer is down. See docs/operator/keys.md#web3signer.
            - `term`: governance has replaced this aggregator's key. See docs/operator/aggregator.md#replacing-the-key.

      - alert: DittoStagePanicked
        expr: increase(ditto_stage_panics_total[15m]) > 0
        labels: &warning { severity: warning, target_chain: *target_chain }
        annotations:
          summary: "Stage {{ $labels.stage }} of {{ $labels.instance }} panicked"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittostagepanicked"
          description: >-
            A pipeline stage hit a bug, and lost one item.
          action: |
            Report the panic from the log, with the version and any workflow that triggers it.

      # Failures of the excluded stores lose nothing and recover automatically.
      - alert: DittoJournalFailure
        expr: increase(ditto_store_changes_total{outcome="failed",store!~"moments|index|executor_checks"}[15m]) > 0
        labels: *critical
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} cannot write its {{ $labels.store }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittojournalfailure"
          description: >-
            The signing journal or the ledger cannot be written, so the node signs and submits nothing. The process restarts to
            reopen the database.
          action: |
            Check `journalctl -k`, and run `df -h` and `df -i` on `/var/lib/private`. Free some space, or repair the disk.

            If the log says that the journal has vanished, put it back. Replace a damaged journal, and restore a damaged ledger from
            a backup. Before you do any of these, read docs/operator/slashing-protection.md.

      # Prometheus uses the time at which the scrape starts, so the difference includes the way to the node. On one machine both
      # clocks are the same; then blocks from the future, the kernel's estimate and DittoClockSuspect show an error.
      - alert: DittoClockDrift
        expr: |
          abs(ditto_clock_seconds - timestamp(ditto_clock_seconds)) > 0.5
          or ditto_chain_head_timestamp_seconds - on (job, instance) group_left ditto_clock_seconds > 2
          or ditto_clock_max_error_seconds > 0.2 and ditto_clock_synchronised == 1
        for: 2m
        labels: *warning
        annotations:
          summary: "The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} off"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoclockdrift"
          description: >-
            The node's clock differs from that of Prometheus or of a chain, or the kernel estimates a large error. Proposals that
            are early or late get no votes.
          action: |
            Check `timedatectl` and `chronyc tracking`, and enable chrony's wait service. If all nodes show the same offset,
            Prometheus' clock is wrong. A slow scrape also looks like drift, so scrape from nearby or raise the threshold.

      - alert: DittoDescriptorsLow
        expr: process_open_fds{job=~"ditto-.*"} / process_max_fds > 0.8
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its file descriptors open"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittodescriptorslow"
          description: >-
            The process is running out of file descriptors.
          action: |
            Raise `LimitNOFILE` with `systemctl edit`, or lower `p2p.max_peers` or `sandbox.children_per_worker`. Then restart. A
            slow, steady rise is a leak: report it with the output of `ls -l /proc/PID/fd`.

      # The journal or the ledger is on it: a disk that is full ends both binaries.
      - alert: DittoDiskFull
        expr: ditto_disk_free_bytes < 268435456
        for: 2m
        labels: *critical
        annotations:
          summary: "The disk of {{ $labels.instance }} has only {{ $value | humanize1024 }}B free"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittodiskfull"
          description: >-
            The disk is nearly full, and the check `disk` names the directory. A node with a full disk stops signing and submitting.
          action: |
            Remove old logs (`journalctl --vacuum-size 500M`), packages or backups, but **never the signing journal**.
            `history.max_bytes` and the aggregator's `ledger.keep_slots` limit the node's own usage. The node recovers by itself
            once there is space.

      - alert: DittoDiskFilling
        expr: predict_linear(ditto_disk_free_bytes[6h], 86400) < 0
        for: 30m
        labels: *warning
        annotations:
          summary: "At the rate of the last six hours, the disk of {{ $labels.instance }} will be full within a day"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittodiskfilling"
          description: >-
            At the current rate, the disk will be full within a day.
          action: |
            It is normal for a new operator's history to grow until it reaches `history.max_bytes`. Otherwise free some space, as
            for DittoDiskFull.

      # The process goes on with the old values. The next start may fail, or begin with the new ones.
      - alert: DittoReloadRefused
        expr: ditto_warning{check="configuration"} == 1
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} did not fully apply its reloaded configuration"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoreloadrefused"
          description: >-
            A reload was not fully applied, or a key file is missing. The old values still apply, but the next start may fail.
          action: |
            Correct what the check `configuration` names, run `config check`, and reload. Most keys need a restart instead. See
            docs/reference/configuration.md#reloading.

      - alert: DittoAnnouncementIgnored
        expr: ditto_warning{check="announcement"} == 1
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} cannot apply the network's announcement"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoannouncementignored"
          description: >-
            The node cannot apply part of the network's on-chain configuration. The check `announcement` names the key.
          action: |
            If it announces a new edition, set a timer that installs the new release at the hard fork, and not before. If another key
            belongs to a newer release, upgrade before it takes effect. If the configuration is malformed, tell governance, and
            change nothing.

      # Messages that this node dropped because of a full queue, without those beyond a single peer's limits.
      - alert: DittoMessagesDropped
        expr: sum by (job, instance, what) (increase(ditto_p2p_dropped_total{reason="queue_full"}[10m])) > 10
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} dropped {{ printf \"%.0f\" $value }} {{ $labels.what }} messages in 10 minutes"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittomessagesdropped"
          description: >-
            The node dropped messages from peers because a queue was full. A brief burst after a restart is normal.
          action: |
            For votes, check the stage `collect`. For gossip, check the stage `judge`. See DittoQueueSaturated.

  - name: ditto-pipeline
    rules:
      # Slots that were not planned because a pin, a set, an endpoint or time was missing, and slots that did not begin
      # here at all: after a suspension, the machine counts all of them at once. Ethereum misses about one block in 200.
      - alert: DittoSlotsMissed
        expr: sum by (job, instance) (increase(ditto_operator_slots_missed_total[10m])) > 4
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} missed {{ printf \"%.0f\" $value }} slots in 10 minutes"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoslotsmissed"
          description: >-
            The operator did not take part in some slots. A missed slot is never repeated.
          action: |
            The panel "Slots by outcome" on the operator's dashboard shows the cause:

            - `no_pin`: the slot had no reference block. The chain head is stale (DittoChainHeadStale), the chain missed
              a block, or `pin_lag_seconds` is too short. That key must be equal on all operators.
            - `rpc`: see DittoNodeFailing.
            - `no_set`: the operator set cannot be read. See `operator_set` under DittoNotReady.
            - Drops in the stage `plan`: check the JSON-RPC latency. Such drops are normal during the first start.
            - "missed slots" in the log: the machine was suspended or overloaded (DittoSlotsLate), or its clock jumped.

      # A machine that is not overloaded plans a slot within milliseconds of its start.
      - alert: DittoSlotsLate
        expr: histogram_quantile(0.9, sum by (job, instance, le) (rate(ditto_operator_slot_lag_seconds_bucket[10m]))) > 0.5
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is starting slots {{ $value | humanizeDuration }} late"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoslotslate"
          description: >-
            The operator starts its slots late, usually because the machine is busy.
          action: |
            Check `uptime`, `/proc/pressure/cpu` and the steal time (column `st` of `vmstat 1`). Dedicate the machine to the
            operator, or set `sandbox.workers` below the number of cores. If the steal time is high, change hosts.

      # A burst may last some slots. A network that always has too much work needs faster operators, or higher prices.
      - alert: DittoOverloaded
        expr: |
          sum by (job, instance) (increase(ditto_operator_put_off_total[10m]))
            > 0.1 * sum by (job, instance) (increase(ditto_operator_due_total[10m]))
          or sum by (job, instance) (ditto_operator_workflows{state="queued"}) > 0
        for: 10m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is overloaded and defers workflows"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittooverloaded"
          description: >-
            The operator has more work than it can finish, so it defers some runs. **This is not urgent, and no stake is at risk.**
            It costs rewards, and it delays workflows if a third of the voting power is affected.
          action: |
            The panel "Limiting resource" (`ditto_operator_limited_slots_total`) names the bottleneck:

            - `processor`: add cores or simulation workers. See docs/operator/scaling.md.
            - `endpoint`: if `ditto_rpc_paced_total` rises, raise the provider's rate limit or
              `chains.N.limits.requests_per_second`. A very low limit also causes missed slots. Otherwise use a faster node.
            - `memory`: raise `sandbox.children_per_worker` and `stages.simulate.workers`, and restart.
            - `block_space`: see DittoChainFull.

            If all operators have this alert, the network is at capacity. See docs/design/performance.md.

      - alert: DittoChainFull
        expr: ditto_operator_waiting_for_room > 0
        for: 5m
        labels: *warning
        annotations:
          summary: "The chain is full: {{ $value }} occurrences wait for room at {{ $labels.instance }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittochainfull"
          description: >-
            More runs are due than the chain includes. **No stake is at risk, and a faster machine does not help.**
          action: |
            If other traffic keeps outbidding the network, ask governance to raise the operations' tip.

      # The depth is only known at each scrape: a queue that is full at every scrape for two minutes is not a burst.
      - alert: DittoQueueSaturated
        expr: ditto_stage_queue_depth / ditto_stage_queue_capacity > 0.8
        for: 2m
        labels: *warning
        annotations:
          summary: "The queue of stage {{ $labels.stage }} of {{ $labels.instance }} is {{ $value | humanizePercentage }} full"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoqueuesaturated"
          description: >-
            A pipeline stage cannot keep up, and its queue is nearly full. A longer queue helps only with bursts.
          action: |
            Find the busy stage on the network dashboard:

            - `simulate`: raise `sandbox.workers` if cores are free, and look for workflows that time out.
            - `plan`, `build`, `submit`, `confirm`: check the JSON-RPC latency.
            - `sign`, `aggregate`, `collect`: check the disk's latency (`ditto_store_commit_seconds`).
            - `judge`, `propose`: each has only one worker, which a large number of proposals can saturate.
            - `verify`: the CPU is busy, possibly with invalid votes (DittoBadVotes).
            - `cast`: the aggregator is slow or unreachable.

      # A shutdown causes `closed` and `abandoned`; drops of stage plan are missed slots.
      - alert: DittoStageDrops
        expr: sum by (job, instance, stage, reason) (increase(ditto_stage_drops_total{stage!="plan",reason=~"full|deadline"}[10m])) > 0
        for: 1m
        labels: *warning
        annotations:
          summary: "Stage {{ $labels.stage }} of {{ $labels.instance }} is dropping items: {{ $labels.reason }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittostagedrops"
          description: >-
            A pipeline stage dropped items because its queue was `full`, or because their `deadline` had passed.
          action: |
            A few missed deadlines are normal after a start or a brief endpoint failure. Otherwise see DittoQueueSaturated.

  - name: ditto-chain
    rules:
      # Raise the threshold for a chain that only produces blocks when it has transactions.
      - alert: DittoChainHeadStale
        expr: time() - ditto_chain_head_timestamp_seconds > 60
        for: 1m
        labels: *critical
        annotations:
          summary: "{{ $labels.instance }} has seen no block of chain {{ $labels.chain }} for {{ $value | humanizeDuration }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittochainheadstale"
          description: >-
            No new blocks arrive. On the target chain, this stops all workflows. On another chain, it stops only the workflows that
            read that chain.
          action: |
            Compare the endpoint's head with a block explorer. If the endpoint is behind, repair it, or put another one first in
            `chains.N.rpc` and reload. If the chain has stopped, wait: missed runs are retried. Raise the alert's threshold for a
            chain with infrequent blocks.

      - alert: DittoNodeFailing
        expr: sum by (job, instance, chain, endpoint) (rate(ditto_rpc_failures_total[5m])) > 0.1
        for: 5m
        labels: *warning
        annotations:
          summary: "Requests from {{ $labels.instance }} to {{ $labels.endpoint }} (chain {{ $labels.chain }}) are failing"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittonodefailing"
          description: >-
            Requests to an endpoint get no usable answer within `chains.N.timeout_ms`.
          action: |
            Check the endpoint's log and limits. Repair it, or put another one first in `chains.N.rpc` and reload.

            - If only large batches fail, lower `chains.N.batch`.
            - "it does not keep to one chain": the provider splits a batch across machines, which is not supported.
            - `overtaken`: one workflow's calls are slow. This delays other workflows only slightly.

      - alert: DittoEndpointDown
        expr: ditto_rpc_endpoint_up == 0
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.endpoint }} (chain {{ $labels.chain }}) is down for {{ $labels.instance }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoendpointdown"
          description: >-
            An endpoint is unusable. **If it is the only one, every slot is lost.**
          action: |
            Repair or replace the endpoint. The panel "Failures" on the chain dashboard shows the cause:

            - `unreachable`: the network or the endpoint's process is down.
            - `status`, `limited`: the provider refuses the requests.
            - `wrong_chain`: the URL belongs to another chain. The check `endpoints` shows its chain id, which the node reads again
              four times a minute.

      # Several endpoints report the pinned block. One that differs from most is on a fork, or lies.
      - alert: DittoNodeOnFork
        expr: |
          sum by (job, instance, chain) (increase(ditto_rpc_pins_outvoted_total[15m])) > 0
          or sum by (job, instance, chain) (increase(ditto_rpc_set_aside_total{reason="contradicts"}[15m])) > 0
        labels: *warning
        annotations:
          summary: "An endpoint of {{ $labels.instance }} disagrees with the majority on blocks of chain {{ $labels.chain }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittonodeonfork"
          description: >-
            One endpoint reported a different reference block than most others. The node can detect this only if it has several
            providers.
          action: |
            The panel "Pins" on the chain dashboard names the endpoint. Remove it if this repeats. A single case after a
            reorganisation is harmless, although it can mean that `pin_lag_seconds` is too short.

      # State is loaded from one endpoint, and some of it is proved against the header.
      - alert: DittoFalseState
        expr: increase(ditto_evm_false_state_total[1h]) > 0
        labels: *warning
        annotations:
          summary: "{{ $labels.endpoint }} returned invalid state of chain {{ $labels.chain }} to {{ $labels.instance }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittofalsestate"
          description: >-
            An endpoint returned state that contradicts the block's header. The operator ignores that endpoint's state until the
            next start, but still sends it other requests. Votes may be wrong and unpaid. No stake is at risk.
          action: |
            Find the endpoint with `journalctl -u ditto-operator -g 'header contradicts'`. **Replace it immediately** in
            `chains.N.rpc`, and reload. To confirm the fault, compare the output of
            `cast proof CONTRACT --block BLOCK --rpc-url URL` for two endpoints.

      # One difference is enough for the node to run all calls until the next start, so the count stays until then.
      - alert: DittoCallsDiffer
        expr: ditto_evm_compared_total{result="different"} > 0
        labels: *warning
        annotations:
          summary: "A call on chain {{ $labels.chain }} returned different results in {{ $labels.instance }} and at its endpoint"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittocallsdiffer"
          description: >-
            A call gave different results in the operator's own EVM and in the endpoint's `eth_call`, even after the state was
            loaded again. The endpoint runs all calls until the next restart. **If the endpoint is wrong, votes are lost**, and
            DittoDisagrees or DittoNotReady follows. Otherwise this is not urgent.
          action: |
            `journalctl -u ditto-operator -g 'another result here'` shows both results, and up to 1,000 characters of the request.
            Repeat the request at another provider that runs another client: `cast rpc eth_call --raw 'REQUEST' --rpc-url URL`.

            If your endpoint is wrong, replace it and restart. A reload does not resume local execution. If your endpoint is right,
            set `chains.N.evm.calls = "node"`, report the log line, and look for an update.

      - alert: DittoSleeperDiffers
        expr: ditto_operator_sleep_differences_total > 0
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} missed a change that mattered to a sleeping workflow"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittosleeperdiffers"
          description: >-
            The operator skips idle workflows until the state that they read changes, and it has missed such a change. Until the
            next restart, it no longer skips that workflow, and reloads all watched state in every slot. **This is not urgent.**
          action: |
            `journalctl -u ditto-operator -g 'sleeping workflow|traces left out'` shows the cause. If the endpoint's block traces
            were incomplete, use another endpoint or set `watchers.trace_from = 1000000000`, and restart. Incomplete traces can also
            cause the message about a sleeping workflow. Report that message if it recurs with traces turned off.

      - alert: DittoRulesUnknown
        expr: ditto_evm_unknown_rules > 0
        for: 10m
        labels: *warning
        annotations:
          summary: "Chain {{ $labels.chain }} uses EVM rules unknown to the release on {{ $labels.instance }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittorulesunknown"
          description: >-
            This release does not know the chain's EVM rules, so the endpoint runs all calls. **This costs requests, but no votes.**
          action: |
            After a hard fork, upgrade. Otherwise the endpoint runs an unusual client, and `doctor` shows what it supports.

  - name: ditto-operator
    rules:
      - alert: DittoPeersLost
        # An operator without power waits for governance, and nobody connects to it: DittoNotInSet reports this as a warning.
        # One that has other operators as peers is not the cause, and its votes arrive: see the next alert.
        expr: |
          ditto_ready{job="ditto-operator",check="peers"} == 0
          and on (job, instance) ditto_operator_own_power > 0
          unless on (job, instance) ditto_p2p_peers{role="operator"} > 0
        for: 2m
        labels: *critical
        annotations:
          summary: "{{ $labels.instance }} has no peers"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittopeerslost"
          description: >-
            The operator has no peers, so its votes are lost.
          action: |
            Check the firewall (port 9100, TCP and UDP) and `p2p.external`. If the log says "this node is not admitted by a peer",
            the cause is one of these:

            - The operator is not in the operator set (DittoNotInSet), or it is on another chain.
            - Its rules differ from the network's. Set the value that the check `peers` names, and restart. If the check names none,
              compare `[network]` in `config show` with another operator's. `network_id` in `/status` must match.
            - It is banned for invalid votes (DittoBadVotes). A first ban ends after the aggregator's `verification.ban_ms`.

      # When the aggregator is down, every operator sees this, and its own operator is paged.
      - alert: DittoAggregatorLost
        expr: |
          ditto_ready{job="ditto-operator",check="peers"} == 0
          and on (job, instance) ditto_operator_own_power > 0
          and on (job, instance) ditto_p2p_peers{role="operator"} > 0
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is connected to other operators, but not to the aggregator"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoaggregatorlost"
          description: >-
            The operator is not connected to the aggregator, so its votes travel by gossip. It reconnects by itself.
          action: |
            If other operators see the same, the aggregator is down. Otherwise look for a firewall or a ban.

            You can restart during the outage, because the operator dials the peers that it saved in `<state_dir>/peers.txt`. It
            forgets a peer after seven days of absence. A new operator has no such file, so add another operator's address to its
            `p2p.bootstrap`.

      - alert: DittoNoOtherOperator
        expr: ditto_warning{job="ditto-operator",check="peers"} == 1
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is connected to the aggregator, but to no other operator"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittonootheroperator"
          description: >-
            The operator's votes count, but they would reach no standby if the aggregator stopped. Either all other operators are
            down, or neither side can dial the other.
          action: |
            1. Open port 9100 for TCP and UDP in the firewall. Behind NAT or in a container, also forward it to the same port.
            2. If the public port differs, or outgoing connections come from another IP address, set `p2p.external` and restart. An
               example is `["/ip4/192.0.2.7/tcp/19100", "/ip4/192.0.2.7/udp/19100/quic-v1"]`.

            The node then advertises only those addresses. Add its private address if operators in the same private network cannot
            dial the public one. Peers keep at least five addresses for each node. Other operators connect within a minute, and
            `peers` in `/status` lists them.

      # Abstentions that the operator has configured do not count. Releases up to 0.4 do not report them.
      - alert: DittoAbstaining
        expr: |
          (
            sum by (job, instance) (rate(ditto_operator_verdicts_total{verdict="abstain"}[10m]))
              - sum by (job, instance) (rate(ditto_operator_listed_abstentions_total[10m]))
            or sum by (job, instance) (rate(ditto_operator_verdicts_total{verdict="abstain"}[10m]))
          )
          / sum by (job, instance) (rate(ditto_operator_verdicts_total[10m])) > 0.2
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} abstains from {{ $value | humanizePercentage }} of the tasks"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoabstaining"
          description: >-
            The operator abstains from many tasks, which costs rewards and endangers the quorum. Tasks that match your `[abstain]`
            table do not count towards this alert; the panel "Verdicts" shows them separately.
          action: |
            See the panel "Runs by outcome" on the operator's dashboard:

            - `timed_out`, `out_of_memory`, `crashed`, `busy`: add cores, or remove other load. A single hostile workflow needs no
              action.
            - `read_failed`: see DittoNodeFailing.

            Other causes are a different engine (DittoOtherEngine), an avoided conflict (DittoConflictAvoided), and a feed whose
            signed values conflict.

      - alert: DittoNotInSet
        expr: ditto_operator_own_power == 0
        for: 10m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} has no voting power in the operator set"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittonotinset"
          description: >-
            The operator has no voting power. This is normal while a new operator waits for admission and for the next operator set.
          action: |
            Run `doctor`. It shows whether `keys.consensus` is the registered key, whether stake is missing, and whether the
            operator is jailed (DittoConvicted).

      # Its votes count, but all operators refuse its proposals, and each of its turns waits for the next rank.
      # Until it has an operator set, it cannot compare the keys.
      - alert: DittoWrongSigner
        expr: ditto_ready{job="ditto-operator",check="signer"} == 0 unless on (job, instance) ditto_ready{check="operator_set"} == 0
        for: 2m
        labels: *warning
        annotations:
          summary: "The signer key of {{ $labels.instance }} does not match the operator set"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittowrongsigner"
          description: >-
            `keys.signer` is not the registered signer. The operator's proposals are refused, but its votes count. The check
            `signer` shows both addresses.
          action: |
            Restore the registered key, and restart. **Send no ether to the wrong key's address**, whatever the log says about
            funds. If you have just run `set-signer`, `doctor` says when to restart. See docs/operator/keys.md.

      # It looks healthy, but its votes are lost: a rule, the release or an endpoint differs from all others'. Not before it has
      # started: until then, all checks are 0.
      - alert: DittoDisagrees
        expr: ditto_ready{job="ditto-operator",check="agreement"} == 0 and on (job, instance) ditto_ready{check="operator_set"} == 1
        for: 5m
        labels: *critical
        annotations:
          summary: "{{ $labels.instance }} disagrees with all other operators, and its votes are lost"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittodisagrees"
          description: >-
            The operator refuses all other performers' proposals, or is outvoted on every verdict. Its votes are lost.
          action: |
            The check `agreement` lists settings to compare with another operator's `config show`. Correct them, and restart. The
            check also names the kind of disagreement:

            - `other_engine`: see DittoOtherEngine.
            - `wrong_pin`: `chains` or `pin_lag_seconds` differs, or an endpoint is on a fork (DittoNodeOnFork).
            - `not_elected`: the target chain's endpoint lags (DittoChainHeadStale).
            - `too_early`: the clock is wrong (DittoClockDrift).
            - `reject (…)`: `[network]`, `registry_first_block` or an endpoint's answers differ.

      # It votes and looks healthy, and is not paid for proposals.
      - alert: DittoLosesTurns
        expr: ditto_warning{check="turns"} == 1
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is suspended as a performer because a quorum rejected its proposals"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittolosesturns"
          description: >-
            A quorum rejected this operator's proposals, so it may not propose for a while. Its votes count, and its stake is safe.
          action: |
            Compare your `trace` with another operator's. The cause is usually a faulty endpoint (DittoFalseState), or else a
            setting (DittoDisagrees). The check `turns` shows when the suspension ends. Fix the cause by then, or the operator is
            suspended again after three more slots as the first performer.

      # The journal protects an operator from slashing. If it had to, find out why.
      - alert: DittoConflictAvoided
        expr: increase(ditto_operator_conflicts_avoided_total[15m]) > 0
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} withheld verdicts that contradict earlier ones"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoconflictavoided"
          description: >-
            The signing journal blocked a verdict that would have contradicted one that is already signed. One case after a crash is
            normal.
          action: |
            Look for a second process with this key, or a restored snapshot, and stop it. See docs/operator/slashing-protection.md.
            Report an unexplained case with the log and the output of `trace TASK`.

      - alert: DittoVotesLost
        expr: sum by (job, instance, reason) (increase(ditto_operator_votes_missed_total{reason=~"no_plan|refused|undelivered"}[10m])) > 2
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is losing votes: {{ $labels.reason }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittovoteslost"
          description: >-
            The operator's votes are not cast, do not arrive, or are refused.
          action: |
            Act on the label `reason`:

            - `no_plan`: see DittoSlotsMissed.
            - `undelivered`: see DittoPeersLost.
            - `refused`: the log gives the aggregator's answer.
              - `unwanted`: the network, the operator set or the committee rule differs, or the operator is banned.
              - `malformed`: the releases differ.
              - `late`: the machine is slow, or its clock is wrong.

      - alert: DittoSandboxFailing
        expr: |
          sum by (job, instance) (increase(ditto_sandbox_zygotes_lost_total[10m])) > 2
          or sum by (job, instance) (ditto_sandbox_zygotes) == 0
        for: 1m
        labels: *critical
        annotations:
          summary: "The sandbox zygotes of {{ $labels.instance }} are failing"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittosandboxfailing"
          description: >-
            The zygotes, which are the processes that start each sandboxed run, keep dying. Without one, the operator abstains from
            everything.
          action: |
            The log line "lost a sandbox zygote" gives the reason, and `doctor` checks that seccomp and Landlock are available.

            - After out-of-memory kills (`journalctl -k`), raise `MemoryMax`, or lower `sandbox.workers` and
              `sandbox.templates_bytes`.
            - After "did not load the engine in time", raise `sandbox.zygote_patience_ms`.
            - If one workflow is the cause, report a bug.

      - alert: DittoWorkerDown
        expr: ditto_workers_up == 0 and max_over_time(ditto_workers_up[1h]) == 1
        for: 5m
        labels: *warning
        annotations:
          summary: "Worker {{ $labels.worker }} of {{ $labels.instance }} gets no work"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoworkerdown"
          description: >-
            A simulation worker gets no work. If you have removed the worker, the alert ends after an hour.
          action: |
            Read the worker's `/health/ready` and its log. See docs/operator/scaling.md#how-many-workers.

      - alert: DittoWorkersUnusable
        expr: ditto_warning{check="workers"} == 1
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} has no broker or no worker, or refuses one"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoworkersunusable"
          description: >-
            The operator cannot use its broker, has no simulation worker, or refuses one. It may become overloaded.
          action: |
            Read `workers` in the output of `doctor`. Every worker must run the same release as the operator.

      - alert: DittoWorkerLate
        expr: |
          sum by (job, instance, worker) (rate(ditto_workers_runs_total{result=~"late|failed"}[10m]))
          > 0.05 * sum by (job, instance, worker) (rate(ditto_workers_runs_total[10m]))
        for: 10m
        labels: *warning
        annotations:
          summary: "Worker {{ $labels.worker }} of {{ $labels.instance }} does not complete its scripts"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoworkerlate"
          description: >-
            A simulation worker's scripts fail or finish too late.
          action: |
            If its scripts are `late` and its processors are busy, add workers. Otherwise check that the worker's endpoint receives
            blocks as early as the operator's, and that both have the same `[chains]`.

      - alert: DittoOtherEngine
        expr: sum by (job, instance) (increase(ditto_stage_items_total{stage="judge",outcome="other_engine"}[30m])) > 3
        for: 30m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is receiving proposals from a different engine"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittootherengine"
          description: >-
            Other operators' proposals come from a different JavaScript engine, so this operator abstains from them.
          action: |
            Compare `engine_id` in `/status` with other operators'. Those whose release does not run the network's edition must
            upgrade. Keep `sandbox.limits` at its defaults, because the limits are part of the engine id.

      # Proposals that are too early by this clock show that it may be wrong, even if nothing else does.
      - alert: DittoClockSuspect
        expr: sum by (job, instance) (increase(ditto_stage_items_total{stage="judge",outcome=~"too_early|out_of_time"}[10m])) > 3
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is receiving mistimed proposals, so its clock may be wrong"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoclocksuspect"
          description: >-
            Proposals arrive more than 200 ms early, or outside their slot.
          action: |
            If only this operator has the alert, fix its clock as for DittoClockDrift. Otherwise a performer is misbehaving, and the
            log names it.

      # This does not affect its votes, and /health/ready does not include these checks.
      - alert: DittoNotStandingBy
        expr: ditto_ready{check=~"standby_.*"} == 0 unless on (job, instance) ditto_chain_first_set_settling == 1
        for: 15m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} cannot act as a standby for the aggregator: {{ $labels.check }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittonotstandingby"
          description: >-
            The operator votes normally, but cannot act as a standby for the aggregator.
          action: |
            Either opt out with `standby.enabled = false`, or read `standby` in `/status`:

            - `standby_ledger`: check the disk, as for DittoJournalFailure. If the ledger in `<state_dir>/standby` does not open,
              stop the operator and move that ledger away, but only when the signer has no pending transaction. Unlike the signing
              journal, the ledger does not protect against slashing.
            - `standby_chain`: see DittoNodeFailing.
            - `standby_set`: OBLS has no settled operator set, or the task definition is inactive.

      # A set that settles holds up the next one, and L1's blocks are read when they are final: up to an hour is usual. Some nodes
      # may be wrong about L1, so the newest time counts.
      - alert: DittoStakeNotFollowed
        expr: |
          time() - max by (job, target_chain, network) (
            ditto_operator_stake_followed_timestamp_seconds * on (job, instance) group_left (target_chain, network) ditto_network_info
            or on (job, instance) ditto_operator_stake_followed_timestamp_seconds
          ) > 7200
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "Voting power has not followed the stake on L1 for {{ $value | humanizeDuration }}{{ with $labels.target_chain }} (chain {{ . }}){{ end }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittostakenotfollowed"
          description: >-
            Voting power no longer follows the stake on L1. Workflows execute, but new operators cannot join, and operators that
            have left keep their power.
          action: |
            Compare `ditto_operator_stake_rounds_total` across operators:

            - `no_quorum`: more than two thirds of the voting power must have a `[stake]` table. Their `governance`, `round_seconds`
              and `lag_seconds` must be equal, and so must the target chain's `pin_lag_seconds`.
            - `abstained`: see DittoStakeAbstaining.
            - `certified`: the new set is certified, but cannot be sent. Look for "cannot send a certified message" in the log, and
              at `ditto_operator_stake_transactions_total`. At least one delegated signer needs funds.

            If a third of the power is gone for good, governance can propose a rescue. See docs/spec/contracts.md#stake.

      # An operator without power in the current set cannot certify, so it is excluded.
      - alert: DittoStakeAbstaining
        expr: increase(ditto_operator_stake_abstentions_total{reason!="no_power"}[1h]) > 5
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is abstaining from certifying operator sets: {{ $labels.reason }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittostakeabstaining"
          description: >-
            The operator does not sign new operator sets. Its votes on workflows still count.
          action: |
            Run `doctor`, and act on the label `reason`:

            - `l1`: `stake.rpc` does not answer, or cannot serve state that is 20 minutes old. Use a full node.
            - `l1_not_final`: the L1 node is behind, or L1 is not finalising.
            - `l1_outvoted`: your L1 endpoints disagree. Remove the one that is on a fork.
            - `no_pin`, `target_chain`: see DittoNodeFailing and DittoChainHeadStale.
            - `outside_edition`: see the check `edition` of DittoNotReady.
            - `power_source`: voting power does not follow stake in this network. Remove `[stake]` until governance announces that
              it does.

      # Its votes count nothing, and its stake is at risk.
      - alert: DittoConvicted
        expr: ditto_operator_convicted > 0
        labels: *critical
        annotations:
          summary: "{{ $labels.instance }} is convicted of contradicting itself, or barred on L1"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoconvicted"
          description: >-
            This operator was convicted of double signing, or has been ejected (barred) on L1. It loses its votes. For contradictory
            votes, it also loses some stake.
          action: |
            **Stop the operator first.** The usual cause is a second process with the same key, or a restored signing journal.
            `doctor` shows the fault, its slot, and when the conviction becomes final. `trace` shows what this node signed.

            - If it signed only one of the two messages, and you run no copy, the key is stolen.
            - If it signed both with an intact journal, the software is at fault. Report it with the output of `journal export`.

            You can return after 18 days: call the handler's `release`, and ask L1's governance to lift any ejection. See
            docs/spec/contracts.md#convictions.

      # Fires while governance can still refuse the conviction.
      - alert: DittoOperatorConvicted
        expr: |
          max by (job, target_chain, network) (
            ditto_operator_convictions{state="refusable"} * on (job, instance) group_left (target_chain, network) ditto_network_info
            or on (job, instance) ditto_operator_convictions{state="refusable"}
          ) > 0
        labels: { severity: warning }
        annotations:
          summary: "Operator convictions that governance can still refuse: {{ $value }}{{ with $labels.target_chain }} (chain {{ . }}){{ end }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittooperatorconvicted"
          description: >-
            An operator of the network was convicted, and governance can still refuse the conviction. Double signing jails the
            operator. Workflows execute as long as a quorum remains.
          action: |
            The `Convicted` events of the `ChallengeManager` name the operator and its fault. After one of the optional penalties,
            governance should check whether the operator was honest. See docs/operator/stake.md#the-optional-penalties.

      # L1's finality takes 20 minutes, and the operators read it every five. Some nodes may be wrong, so the smallest number counts.
      - alert: DittoSlashingWaits
        expr: |
          min by (job, target_chain, network) (
            ditto_operator_convictions{state="final"} * on (job, instance) group_left (target_chain, network) ditto_network_info
            or on (job, instance) ditto_operator_convictions{state="final"}
          ) > 0
        for: 2h
        labels: { severity: warning }
        annotations:
          summary: "Final convictions awaiting slashing on L1: {{ $value }}{{ with $labels.target_chain }} (chain {{ . }}){{ end }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoslashingwaits"
          description: >-
            A conviction is final, but has not been slashed on L1, so the stake could be withdrawn.
          action: |
            Check that a delegated signer has ether on L1, and that the `Slasher`'s `targets()` include this network. If the log
            says that the conviction has no valid proof, check whether governance replaced the `ChallengeManager`. If you hold the
            evidence, run `challenge FILE --l1 --send`.

      # Counts epochs in which others earned. An operator without power earns nothing, so it is excluded.
      - alert: DittoNotEarning
        expr: ditto_operator_unpaid_epochs > 1 and on (job, instance) ditto_operator_own_power > 0
        for: 10m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} has voting power but earned nothing in {{ $value }} epochs"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittonotearning"
          description: >-
            The operator earned nothing in reward epochs that paid others. Lost votes are never paid later.
          action: |
            Check these in order:

            1. Do the checks `peers`, `agreement` and `signer` pass? If not, see DittoPeersLost, DittoDisagrees or DittoWrongSigner.
            2. Is `last_vote` in `/status` `refused` or `undelivered`? Then see DittoVotesLost.
            3. Was its executor certified as idle? See docs/operator/executor.md#idle-executors.
            4. Does `slots` in `/status` show committee seats (`attests`)? Small operators get few.
            5. Is its power below `minimum_attester_power` in the aggregator's `/status`?

      # Nothing is lost: the next certified epoch contains the earlier ones.
      - alert: DittoEarningsNotCertified
        expr: |
          min by (job, target_chain, network) (
            ditto_operator_uncertified_epochs * on (job, instance) group_left (target_chain, network) ditto_network_info
            or on (job, instance) ditto_operator_uncertified_epochs
          ) > 2
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Operator earnings for the last {{ $value }} epochs are not certified{{ with $labels.target_chain }} (chain {{ . }}){{ end }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoearningsnotcertified"
          description: >-
            The operators have not certified their earnings for several reward epochs. The next certified epoch will include them.
          action: |
            Check whether too few operators sign (DittoStakeNotFollowed), or the rewards are unfunded (DittoRewardsUnfunded).
            Otherwise an endpoint lacks some of the epoch's logs or transactions, and must be replaced.

      - alert: DittoRewardsUnfunded
        expr: |
          max by (job, target_chain, network) (
            ditto_operator_funded_epochs * on (job, instance) group_left (target_chain, network) ditto_network_info
            or on (job, instance) ditto_operator_funded_epochs
          ) < 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The Rewards contract has ether for only {{ printf \"%.2f\" $value }} epochs{{ with $labels.target_chain }} (chain {{ . }}){{ end }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittorewardsunfunded"
          description: >-
            `Rewards.free()` is below the cost of one reward epoch, so operators certify only what it covers. Rewards that are
            already certified remain claimable.
          action: |
            Notify governance. Anyone can send ether to the contract. `ditto-operator rewards` shows how many epochs are owed, and
            `lacking_wei` in the log is the amount missing for the oldest 16 of them.

      # Payments are daily on Ethereum, so about a week is left.
      - alert: DittoStakerPayUnfunded
        expr: |
          max by (job, target_chain, network) (
            ditto_operator_funded_staker_payments * on (job, instance) group_left (target_chain, network) ditto_network_info
            or on (job, instance) ditto_operator_funded_staker_payments
          ) < 7
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Governance has tokens for only {{ printf \"%.2f\" $value }} more payments to stakers{{ with $labels.target_chain }} (chain {{ . }}){{ end }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittostakerpayunfunded"
          description: >-
            The payer's balance or allowance on L1 covers only a few more payments to stakers. An unfunded payment is delayed, not
            lost.
          action: |
            Ask governance to add tokens, to `approve` more, or to end the payments with `setStakerPayments(0)`. The contract at
            `AvsGovernance.stakerPayments()` names its `token()` and its `payer()`.

      - alert: DittoStrategyUnlisted
        expr: |
          max by (job, target_chain, network, strategy) (
            ditto_operator_unlisted_strategy * on (job, instance) group_left (target_chain, network) ditto_network_info
            or on (job, instance) ditto_operator_unlisted_strategy
          ) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Stakers of {{ $labels.strategy }} are not paid while it is off EigenLayer's whitelist{{ with $labels.target_chain }} (chain {{ . }}){{ end }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittostrategyunlisted"
          description: >-
            EigenLayer has taken one of the network's strategies off its deposit whitelist. Payments leave its stakers out. With the
            `StakerPayments` of release 1.0.0-rc.3 or earlier, all payments wait while that strategy has a weight.
          action: |
            Ask governance to remove the strategy from `stake.weights`, and to run `ditto-network apply`. After the timelock, stake
            in that strategy gives no voting power, and any payments that waited are made.

      # In whole coins of the chain. Set it to the cost of some submissions. Only a standby operator pays for them, and only
      # it has a metric of open batches.
      - alert: DittoSignerBalanceLow
        expr: ditto_operator_balance_wei / 1e18 < 0.01 and on (job, instance) ditto_aggregator_open_batches
        for: 10m
        labels: *warning
        annotations:
          summary: "The delegated signer of {{ $labels.instance }} has {{ printf \"%.4f\" $value }} coins left"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittosignerbalancelow"
          description: >-
            The delegated signer, which pays when this operator submits as a standby, is low on funds. Votes are not affected.
          action: |
            Fund the address under `balance` in `/status`, or set `standby.enabled = false`. Set the alert's threshold to the cost
            of a few submissions.

      - alert: DittoGovernanceChange
        expr: |
          max by (job, target_chain, network, change) (
            ditto_operator_governance_pending * on (job, instance) group_left (target_chain, network) ditto_network_info
            or on (job, instance) ditto_operator_governance_pending
          ) == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Governance is changing the {{ $labels.change }}{{ with $labels.target_chain }} (chain {{ . }}){{ end }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittogovernancechange"
          description: >-
            Governance is changing what accounts pay, or whom they trust. The label `change` names the kind. New operator sets are
            routine where voting power follows stake.
          action: |
            `ditto-network pending` shows the change, and when it applies. If it is unexpected, ask governance to withdraw it, and
            tell account owners to run `workflow revoke` before it applies.

      # The contracts allow these steps, and each can put accounts or stake at risk. The gauge covers seven days.
      - alert: DittoGovernanceUsedPower
        expr: |
          max by (job, target_chain, network, power) (
            ditto_governance_power_used * on (job, instance) group_left (target_chain, network) ditto_network_info
            or on (job, instance) ditto_governance_power_used
          ) > 0
        labels: { severity: critical }
        annotations:
          summary: "Governance used an exceptional power in the last seven days: {{ $labels.power }}{{ with $labels.target_chain }} (chain {{ . }}){{ end }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittogovernanceusedpower"
          description: >-
            Governance took a step that the contracts allow, but that can put accounts or stake at risk. The alert lasts for seven
            days after the last such step, and for as long as another slasher is proposed. It is expected when governance first lets
            voting power follow stake.
          action: |
            Each step also has a legitimate use, so ask governance whether it was intended. `ditto-network check` shows who holds
            each right, and `ditto-network pending` shows what is still waiting. If governance cannot explain the step, act on the
            label `power`:

            - `handler_changed`: the handler that sets voting power in OBLS was replaced, or governance appointed itself. Governance
              can then jail a third of the power without delay, and needs only 45% of the power to be the quorum. **Tell account
              owners to run `workflow revoke` now.** Look for jailed operators with `ditto-network operators`, even if the handler
              has been restored.
            - `set_withdrawn`: governance withdrew a certified operator set. If this repeats, the old set stays in force after its
              stake has left, and cannot be slashed. Tell account owners to revoke their sessions before that stake can leave, which
              takes 14 days.
            - `slasher_changed`: another slasher was proposed on L1, or has taken effect. No contract limits what a slasher takes.
              Leave the network, and tell your delegators. The timelock is 17.5 days and stake stays slashable for 14, so **act
              within three days of the proposal**. See docs/operator/stake.md#leaving.
            - `successor_announced`: this network has begun as the successor of another, and only its own operators get the alert.
              Its quorum can repeat a run that the predecessor has executed. Tell account owners not to move their accounts.

            Silence only the `power` that you have checked. The silence also hides further uses of that power.

  - name: ditto-verifier
    rules:
      - alert: DittoQuorumDiffers
        expr: ditto_verifier_operations_total{result="different"} > 0
        labels: *critical
        annotations:
          summary: "A quorum certified calls that {{ $labels.instance }} does not get from the published code"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoquorumdiffers"
          description: >-
            A verifier ran a workflow's published code, and got different calls than a quorum certified.
          action: |
            The verifier's output names the transaction and its signers. Repeat the check with another endpoint. If the difference
            remains, revoke the affected sessions, and tell governance. See docs/network/verify.md.

      - alert: DittoVerifierBlind
        expr: increase(ditto_verifier_operations_total{result="unknown"}[15m]) > 0 or changes(ditto_verifier_block[15m]) == 0
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} cannot verify some batches"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoverifierblind"
          description: >-
            A verifier cannot read some batches, or has stopped advancing.
          action: |
            Its output names the cause, which is usually the endpoint. Afterwards, check the missed blocks with `--from-block`.

      - alert: DittoVerifierBehind
        expr: ditto_verifier_blocks_behind > 64
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is far behind the head"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoverifierbehind"
          description: >-
            A verifier is more than 64 blocks behind. A full node keeps the state of about 128, and older batches cannot be verified there.
          action: |
            Give it a faster endpoint, or more processors. Check the blocks that it reports as not verified with `--from-block` and an archive node.

  # Operators that run vaults' workflows at a DittoEntryPoint.
  - name: ditto-executor
    rules:
      # In whole coins of the chain. An executor begins with 0.01, and the price of a transaction must be there in advance.
      - alert: DittoExecutorBalanceLow
        expr: ditto_executor_balance_wei / 1e18 < 0.003
        for: 10m
        labels: *warning
        annotations:
          summary: "The executor of {{ $labels.instance }} has {{ printf \"%.4f\" $value }} coins left"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoexecutorbalancelow"
          description: >-
            The executor's signer is low on funds. It must cover the maximum price of each transaction in advance.
          action: |
            Send ether to the signer. If `status` shows more spent than earned, look in `ditto_executor_runs_total` for failed and
            refused runs, for which the executor pays.

      # Before a turn is missed, if the cause can be foreseen; otherwise afterwards, until a turn goes well.
      - alert: DittoExecutorHindered
        expr: ditto_executor_hindered == 1
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} cannot run vault workflows with signer {{ $labels.signer }}: {{ $labels.reason }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoexecutorhindered"
          description: >-
            The executor cannot run vaults' workflows, and loses their pay. The check `executor` gives the details.
          action: |
            Act on the label `reason`:

            - `no_funds`: send the amount shown to the signer.
            - `too_dear`: fees exceed `executor.max_fee_wei`. Raise that key if vaults pay such prices, or wait.
            - `silent_node`: no endpoint answers (DittoNodeFailing), or no blocks arrive (DittoChainHeadStale). Votes are lost too.
            - `not_simulated`: use a responsive node whose `eth_call` supports state and block overrides.
            - `not_taken`: the node refused the transaction, and the log says why. Stop other users of the signer's key, or change
              nodes.
            - `inactive`: set the delegated signer at the DittoEntryPoint, or delegate stake.
            - `no_entry_point`: correct `executor.entry_point`, and restart.
            - `twin`: two processes share the key, and neither sends. Stop one of them.
            - `late`: the executor did not finish looking for due workflows within its turn, or its transaction was not mined. Use a
              faster node.

            A standalone executor detects a copy of itself only on its own machine. The message "another transaction used the
            executor's nonce" can mean a copy elsewhere, or a command that you ran with the signer's key. To find out, stop your
            executor, which deactivates the signer. A minute later, run
            `ditto-operator status --node-url URL --contract-addr DITTO_ENTRY_POINT --address SIGNER`. If it prints `active yes`, a
            copy has reactivated the signer. If you cannot stop that copy, `set-signer` ends its turns immediately.

      # The executor sent nothing in a turn that had, or may have had, due workflows. It has since recovered.
      - alert: DittoExecutorTurnMissed
        expr: |
          sum by (job, instance) (increase(ditto_executor_turns_total{result="missed"}[1h])) > 0
            unless on (job, instance) ditto_executor_hindered == 1
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} missed {{ printf \"%.0f\" $value }} of its executor turns in the last hour"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoexecutorturnmissed"
          description: >-
            The executor executed nothing in a turn in which workflows may have been due. It has since recovered.
          action: |
            `status` shows the reason, which DittoExecutorHindered explains.

      # The executors begin the next epoch within a slot or two. Until then, joiners wait and stake that left still counts.
      - alert: DittoEpochNotArranged
        expr: ditto_executor_epoch_overdue_slots > 3 or ditto_executor_epoch == 0
        for: 10m
        labels: *warning
        annotations:
          summary: "The next epoch at the DittoEntryPoint of {{ $labels.instance }} has not started"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoepochnotarranged"
          description: >-
            No executor has started the DittoEntryPoint's next epoch. New executors get no turns, and withdrawn stake still counts.
          action: |
            `ditto-operator arrange` explains why, and `arrange --send` starts the epoch. The endpoint must return complete block
            headers. After the error `DittoEntryPoint_NoStake`, operators must first delegate stake and activate.

  # Standby operators have metrics with the same names, so the aggregator's alerts select its job.
  - name: ditto-aggregator
    rules:
      - alert: DittoNoQuorum
        expr: |
          sum by (job, instance) (increase(ditto_aggregator_batches_total{job="ditto-aggregator",fate="accepted"}[5m])) > 0
          and sum by (job, instance) (increase(ditto_aggregator_certificates_total{job="ditto-aggregator"}[5m])) == 0
        for: 1m
        labels: *critical
        annotations:
          summary: "Batches are being proposed, but none reaches quorum (aggregator {{ $labels.instance }})"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittonoquorum"
          description: >-
            The aggregator certifies no batches, so nothing executes.
          action: |
            See the panel "Votes by outcome" on the aggregator's dashboard:

            - Few `received`: operators are disconnected (DittoOperatorsLost).
            - `wrong_set`, `stranger`, `unknown_batch`: compare the set id and `network_id` in the nodes' `/status`.
            - `not_in_committee`, `below_minimum`: operators' endpoints lag, or governance has just changed the rule.
            - `bad_signature`: see DittoBadVotes.
            - `accepted`: the operators disagree, because only some have upgraded (compare `engine_id`) or their endpoints are on
              different forks. Otherwise the ledger is failing (DittoJournalFailure).

      - alert: DittoTasksExpire
        expr: |
          sum by (job, instance) (increase(ditto_aggregator_tasks_total{job="ditto-aggregator",state="expired"}[10m]))
          / sum by (job, instance) (increase(ditto_aggregator_tasks_total{job="ditto-aggregator",state="proposed"}[10m])) > 0.05
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of proposed tasks are expiring (aggregator {{ $labels.instance }})"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittotasksexpire"
          description: >-
            Proposed tasks expire before they are executed.
          action: |
            The log or the ledger says why each task expired:

            - `no_quorum`: look for a workflow whose result differs between operators, and see DittoNoQuorum.
            - `abstained`: see DittoAbstaining.
            - `not_submitted`: see DittoSubmissionsHindered and DittoSubmissionsFail.

      # A quorum needs strictly more than two thirds of the power. This counts operators, because there is no metric of their power.
      - alert: DittoOperatorsLost
        expr: |
          3 * ditto_p2p_peers{job="ditto-aggregator",role="operator"}
          <= 2 * max_over_time(ditto_p2p_peers{job="ditto-aggregator",role="operator"}[6h])
          and max_over_time(ditto_p2p_peers{job="ditto-aggregator",role="operator"}[6h]) > 0
        for: 2m
        labels: *critical
        annotations:
          summary: "At least a third of the operators seen in the last six hours have disconnected (aggregator {{ $labels.instance }})"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittooperatorslost"
          description: >-
            A third of the operators have disconnected from the aggregator. The alert counts operators, not voting power. If they
            have left for good, it ends after six hours.
          action: |
            See `peers` in `/status`. If all operators left at once, test port 9100 from outside, over TCP and UDP. Otherwise
            suspect a new release, and contact the operators.

      # Honest operators cause these only briefly, when a set changes or a release is rolled out.
      - alert: DittoBadVotes
        expr: |
          sum by (job, instance) (increase(ditto_aggregator_votes_total{job="ditto-aggregator",fate=~"bad_signature|equivocation|impostor|malformed|stranger|wrong_length"}[10m])) > 10
          and sum by (job, instance) (increase(ditto_aggregator_votes_total{job="ditto-aggregator",fate=~"bad_signature|equivocation|impostor|malformed|stranger|wrong_length"}[10m]))
          > 0.01 * sum by (job, instance) (increase(ditto_aggregator_votes_total{job="ditto-aggregator",fate="received"}[10m]))
        labels: *warning
        annotations:
          summary: "{{ printf \"%.0f\" $value }} invalid votes in 10 minutes (aggregator {{ $labels.instance }})"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittobadvotes"
          description: >-
            The aggregator receives invalid votes, which slow down verification.
          action: |
            See the panel "Votes by outcome" on the aggregator's dashboard:

            - `bad_signature`: ask the attester that the log names to check its key and its release.
            - `equivocation`: keep the log, and see DittoEquivocation.
            - `impostor`, `malformed`: this is an attack or a mismatch of releases, and automatic bans handle it. Raise
              `verification.ban_ms` only if the stage `verify` becomes the bottleneck.
            - `stranger`: this is normal for a short time after the operator set changes.

      # The aggregator stores the evidence; an operator only sees second proposals.
      - alert: DittoEquivocation
        expr: |
          increase(ditto_aggregator_equivocations_total[1h]) > 0
          or increase(ditto_operator_equivocations_total[1h]) > 0
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} saw an operator contradict itself"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittoequivocation"
          description: >-
            An operator signed contradictory messages, which may be slashable.
          action: |
            `ditto-aggregator evidence` and `ditto-operator challenge` list the evidence. If the operator is yours, **stop it
            immediately**, and find the cause as for DittoConvicted. Otherwise submit the proof. See
            docs/operator/stake.md#slashing.

      # Batches are certified, but nothing reaches the chain. Certificates that only reject, or would settle nothing, do not count.
      - alert: DittoNothingMined
        expr: |
          sum by (job, instance) (increase(ditto_aggregator_submissions_total{job="ditto-aggregator",outcome="mined"}[10m])) == 0
          and sum by (job, instance) (increase(ditto_aggregator_certificates_total{job="ditto-aggregator"}[10m])) > 0
          and sum by (job, instance) (increase(ditto_aggregator_tasks_total{job="ditto-aggregator",state=~"executed|superseded"}[10m])) == 0
          and (
            sum by (job, instance) (increase(ditto_aggregator_submissions_total{job="ditto-aggregator",outcome="sent"}[10m])) > 0
            or sum by (job, instance) (increase(ditto_aggregator_hindrances_total{job="ditto-aggregator",hindrance!~"settles_nothing|superseded|done|small|not_yet|no_turn"}[10m])) > 0
          )
        for: 2m
        labels: *critical
        annotations:
          summary: "{{ $labels.instance }} is certifying batches, but none reaches the chain"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittonothingmined"
          description: >-
            Batches are certified, but none reaches the chain.
          action: |
            Read the log, and see DittoSubmissionsHindered. If the nonce on the chain dashboard stays constant while "sent" rises, a
            transaction is stuck. It is safe to restart the aggregator.

      # Selects the reasons that need action; the others clear automatically.
      - alert: DittoSubmissionsHindered
        expr: sum by (job, instance, hindrance) (increase(ditto_aggregator_hindrances_total{hindrance=~"funds|fees|key|nonce|behind|ledger"}[10m])) > 2
        for: 2m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} cannot submit certificates: {{ $labels.hindrance }}"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittosubmissionshindered"
          description: >-
            The node has certificates that it cannot submit. The log shows the amounts involved.
          action: |
            Act on the label `hindrance`:

            - `funds`: see DittoBalanceLow.
            - `fees`: the base fee exceeds `submission.max_fee_wei`, or `standby.submission.max_fee_wei` on an operator. Raise that
              key, remove it, or wait. The log says if the cause is the endpoint's own fee cap instead.
            - `key`: `keys.submitter` cannot sign.
            - `nonce`: stop the other process that uses the submitter's key.
            - `behind`: see DittoChainHeadStale.
            - `ledger`: see DittoJournalFailure.

      - alert: DittoSubmissionsFail
        expr: sum by (job, instance, outcome) (increase(ditto_aggregator_submissions_total{job="ditto-aggregator",outcome=~"reverted|dropped|lost|cancelled"}[15m])) > 2
        labels: *warning
        annotations:
          summary: "Submissions are failing: {{ $labels.outcome }} (aggregator {{ $labels.instance }})"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittosubmissionsfail"
          description: >-
            The aggregator's transactions fail. The log names each transaction and its reason.
          action: |
            Act on the label `outcome`:

            - `reverted`: look up the contract's error in docs/operator/troubleshooting.md#the-aggregator.
            - `lost`: stop the other process that uses the submitter's key.
            - `dropped`: the transaction would have reverted, so it was not sent.
            - `cancelled`: the transaction expired before it was mined, or became unnecessary. It may have been stuck at
              `submission.max_fee_wei`, or at the endpoint's fee cap.

      # In whole coins of the chain: the cost of transactions, and what their operations paid.
      - alert: DittoSubmittingLoses
        expr: |
          (
            sum by (job, instance, chain) (increase(ditto_aggregator_submission_cost_gwei_total[1h]))
            - sum by (job, instance, chain) (increase(ditto_aggregator_submission_earned_gwei_total[1h]))
          ) / 1e9 > 0
        for: 10m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} lost {{ printf \"%.6f\" $value }} coins on submissions to chain {{ $labels.chain }} in the last hour"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittosubmittingloses"
          description: >-
            Submissions cost more than their operations repaid, including tips and a rollup's data fees.
          action: |
            See the panel "Costs and returns" on the chain dashboard. Some batches are expected to lose money, and a service fee
            that is not passed on to accounts is also a loss. Otherwise compare the network's gas parameters with the chain's
            prices, and ask governance to raise them. See docs/operator/aggregator.md#when-the-submitter-loses-money.

      # In whole coins of the chain. Set it to about a day's fees.
      - alert: DittoBalanceLow
        expr: ditto_aggregator_balance_wei{job="ditto-aggregator"} / 1e18 < 0.1
        for: 10m
        labels: *warning
        annotations:
          summary: "The submitter has {{ printf \"%.4f\" $value }} coins left (aggregator {{ $labels.instance }})"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittobalancelow"
          description: >-
            The submitter is low on funds.
          action: |
            Fund the address `submitter` in `/status`. Set the alert's threshold to about a day's fees. If the balance keeps
            falling, see DittoSubmittingLoses.

      # Set it to about an hour's fees.
      - alert: DittoBalanceOut
        expr: ditto_aggregator_balance_wei{job="ditto-aggregator"} / 1e18 < 0.01
        for: 1m
        labels: *critical
        annotations:
          summary: "The submitter has {{ printf \"%.4f\" $value }} coins left (aggregator {{ $labels.instance }})"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittobalanceout"
          description: >-
            The submitter is nearly out of funds, so tasks will soon expire.
          action: |
            Fund the address `submitter` in `/status` immediately. No restart is needed.

      - alert: DittoBalanceFalling
        expr: predict_linear(ditto_aggregator_balance_wei{job="ditto-aggregator"}[6h], 86400) < 0
        for: 30m
        labels: *warning
        annotations:
          summary: "At the rate of the last six hours, the submitter will run out of funds within a day (aggregator {{ $labels.instance }})"
          runbook: "{{ $externalLabels.runbooks }}docs/reference/runbook.md#dittobalancefalling"
          description: >-
            At the current rate, the submitter's funds will run out within a day.
          action: |
            Fund the address `submitter` in `/status`. Look for higher gas prices, or for reverted submissions
            (DittoSubmissionsFail).
