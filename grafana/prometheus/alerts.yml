# Alerts. Each has an entry in docs/runbook.md and tests in alerts_test.yml; grafana/check.py verifies both.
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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittodown"

      # The process starts repeatedly. DittoDown only notices one that stays down. `changes` counts the scraped starts.
      - alert: DittoRestarting
        expr: changes(process_start_time_seconds{job=~"ditto-(operator|aggregator)"}[30m]) > 3
        labels: *critical
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} was started {{ printf \"%.0f\" $value }} times in half an hour"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittorestarting"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittonotready"

      - alert: DittoStagePanicked
        expr: increase(ditto_stage_panics_total[15m]) > 0
        labels: &warning { severity: warning, target_chain: *target_chain }
        annotations:
          summary: "Stage {{ $labels.stage }} of {{ $labels.instance }} panicked"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittostagepanicked"

      # Failures of the excluded stores lose nothing and recover automatically.
      - alert: DittoJournalFailure
        expr: increase(ditto_store_changes_total{outcome="failed",store!~"moments|index|executor_checks"}[15m]) > 0
        labels: *critical
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} cannot write its {{ $labels.store }}"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittojournalfailure"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoclockdrift"

      - alert: DittoDescriptorsLow
        expr: process_open_fds{job=~"ditto-.*"} / process_max_fds > 0.8
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its file descriptors open"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittodescriptorslow"

      # The journal or the ledger is on it: a disk that is full ends both binaries.
      - alert: DittoDiskFull
        expr: ditto_disk_free_bytes < 268435456
        for: 2m
        labels: *critical
        annotations:
          summary: "The disk of {{ $labels.instance }} has only {{ $value | humanize1024 }}B free"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittodiskfull"

      - alert: DittoDiskFilling
        expr: predict_linear(ditto_disk_free_bytes[6h], 86400) < 0
        for: 30m
        labels: *warning
        annotations:
          summary: "At the rate of the last six hours, the disk of {{ $labels.instance }} will be full within a day"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittodiskfilling"

      # The process goes on with the old values. The next start may fail, or begin with the new ones.
      - alert: DittoReloadRefused
        expr: ditto_warning{check="configuration"} == 1
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} did not fully apply its reloaded configuration"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoreloadrefused"

      - alert: DittoAnnouncementIgnored
        expr: ditto_warning{check="announcement"} == 1
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} cannot apply the network's announcement"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoannouncementignored"

      # Messages that this node dropped because of a full queue, without those beyond a single peer's limits.
      - alert: DittoMessagesDropped
        expr: sum by (job, instance, what) (increase(ditto_p2p_dropped_total{reason="queue_full"}[10m])) > 10
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} dropped {{ printf \"%.0f\" $value }} {{ $labels.what }} messages in 10 minutes"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittomessagesdropped"

  - name: ditto-pipeline
    rules:
      # Slots that were not planned because a pin, a set, an endpoint or time was missing, and slots that did not begin
      # here at all: after a suspension, the machine counts all of them at once.
      - alert: DittoSlotsMissed
        expr: sum by (job, instance) (increase(ditto_operator_slots_missed_total[10m])) > 2
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} missed {{ printf \"%.0f\" $value }} slots in 10 minutes"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoslotsmissed"

      # A machine that is not overloaded plans a slot within milliseconds of its start.
      - alert: DittoSlotsLate
        expr: histogram_quantile(0.9, sum by (job, instance, le) (rate(ditto_operator_slot_lag_seconds_bucket[10m]))) > 0.5
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is starting slots {{ $value | humanizeDuration }} late"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoslotslate"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittooverloaded"

      - alert: DittoChainFull
        expr: ditto_operator_waiting_for_room > 0
        for: 5m
        labels: *warning
        annotations:
          summary: "The chain is full: {{ $value }} occurrences wait for room at {{ $labels.instance }}"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittochainfull"

      # The depth is only known at each scrape: a queue that is full at every scrape for two minutes is not a burst.
      - alert: DittoQueueSaturated
        expr: ditto_stage_queue_depth / ditto_stage_queue_capacity > 0.8
        for: 2m
        labels: *warning
        annotations:
          summary: "The queue of stage {{ $labels.stage }} of {{ $labels.instance }} is {{ $value | humanizePercentage }} full"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoqueuesaturated"

      # A shutdown causes `closed` and `abandoned`; drops of stage plan are missed slots.
      - alert: DittoStageDrops
        expr: sum by (job, instance, stage, reason) (increase(ditto_stage_drops_total{stage!="plan",reason=~"full|deadline"}[10m])) > 0
        for: 1m
        labels: *warning
        annotations:
          summary: "Stage {{ $labels.stage }} of {{ $labels.instance }} is dropping items: {{ $labels.reason }}"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittostagedrops"

  - name: ditto-chain
    rules:
      # Raise the threshold for a chain that only produces blocks when it has transactions.
      - alert: DittoChainHeadStale
        expr: time() - ditto_chain_head_timestamp_seconds > 60
        for: 1m
        labels: *critical
        annotations:
          summary: "{{ $labels.instance }} has seen no block of chain {{ $labels.chain }} for {{ $value | humanizeDuration }}"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittochainheadstale"

      - alert: DittoNodeFailing
        expr: sum by (job, instance, chain, endpoint) (rate(ditto_rpc_failures_total[5m])) > 0.1
        for: 5m
        labels: *warning
        annotations:
          summary: "Requests from {{ $labels.instance }} to {{ $labels.endpoint }} (chain {{ $labels.chain }}) are failing"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittonodefailing"

      - alert: DittoEndpointDown
        expr: ditto_rpc_endpoint_up == 0
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.endpoint }} (chain {{ $labels.chain }}) is down for {{ $labels.instance }}"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoendpointdown"

      # Several endpoints report the pinned block. One that differs from most is on a fork, or lies.
      - alert: DittoNodeOnFork
        expr: |
          sum by (job, instance, chain) (increase(ditto_rpc_pins_outvoted_total[15m])) > 0
          or sum by (job, instance, chain) (increase(ditto_rpc_set_aside_total{reason="contradicts"}[15m])) > 0
        labels: *warning
        annotations:
          summary: "An endpoint of {{ $labels.instance }} disagrees with the majority on blocks of chain {{ $labels.chain }}"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittonodeonfork"

      # State is loaded from one endpoint, and some of it is proved against the header.
      - alert: DittoFalseState
        expr: increase(ditto_evm_false_state_total[1h]) > 0
        labels: *warning
        annotations:
          summary: "{{ $labels.endpoint }} returned invalid state of chain {{ $labels.chain }} to {{ $labels.instance }}"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittofalsestate"

      # One difference is enough for the node to run all calls until the next start, so the count stays until then.
      - alert: DittoCallsDiffer
        expr: ditto_evm_compared_total{result="different"} > 0
        labels: *warning
        annotations:
          summary: "A call on chain {{ $labels.chain }} returned different results in {{ $labels.instance }} and at its endpoint"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittocallsdiffer"

      - alert: DittoSleeperDiffers
        expr: ditto_operator_sleep_differences_total > 0
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} missed a change that mattered to a sleeping workflow"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittosleeperdiffers"

      - alert: DittoRulesUnknown
        expr: ditto_evm_unknown_rules > 0
        for: 10m
        labels: *warning
        annotations:
          summary: "Chain {{ $labels.chain }} uses EVM rules unknown to the release on {{ $labels.instance }}"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittorulesunknown"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittopeerslost"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoaggregatorlost"

      - alert: DittoNoOtherOperator
        expr: ditto_warning{job="ditto-operator",check="peers"} == 1
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is connected to the aggregator, but to no other operator"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittonootheroperator"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoabstaining"

      - alert: DittoNotInSet
        expr: ditto_operator_own_power == 0
        for: 10m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} has no voting power in the operator set"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittonotinset"

      # Its votes count, but all operators refuse its proposals, and each of its turns waits for the next rank.
      # Until it has an operator set, it cannot compare the keys.
      - alert: DittoWrongSigner
        expr: ditto_ready{job="ditto-operator",check="signer"} == 0 unless on (job, instance) ditto_ready{check="operator_set"} == 0
        for: 2m
        labels: *warning
        annotations:
          summary: "The signer key of {{ $labels.instance }} does not match the operator set"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittowrongsigner"

      # It looks healthy, but its votes are lost: a rule, the release or an endpoint differs from all others'. Not before it has
      # started: until then, all checks are 0.
      - alert: DittoDisagrees
        expr: ditto_ready{job="ditto-operator",check="agreement"} == 0 and on (job, instance) ditto_ready{check="operator_set"} == 1
        for: 5m
        labels: *critical
        annotations:
          summary: "{{ $labels.instance }} disagrees with all other operators, and its votes are lost"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittodisagrees"

      # It votes and looks healthy, and is not paid for proposals.
      - alert: DittoLosesTurns
        expr: ditto_warning{check="turns"} == 1
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is suspended as a performer because a quorum rejected its proposals"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittolosesturns"

      # The journal protects an operator from slashing. If it had to, find out why.
      - alert: DittoConflictAvoided
        expr: increase(ditto_operator_conflicts_avoided_total[15m]) > 0
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} withheld verdicts that contradict earlier ones"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoconflictavoided"

      - alert: DittoVotesLost
        expr: sum by (job, instance, reason) (increase(ditto_operator_votes_missed_total{reason=~"no_plan|refused|undelivered"}[10m])) > 2
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is losing votes: {{ $labels.reason }}"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittovoteslost"

      - alert: DittoSandboxFailing
        expr: |
          sum by (job, instance) (increase(ditto_sandbox_zygotes_lost_total[10m])) > 2
          or sum by (job, instance) (ditto_sandbox_zygotes) == 0
        for: 1m
        labels: *critical
        annotations:
          summary: "The sandbox zygotes of {{ $labels.instance }} are failing"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittosandboxfailing"

      - alert: DittoWorkerDown
        expr: ditto_workers_up == 0 and max_over_time(ditto_workers_up[1h]) == 1
        for: 5m
        labels: *warning
        annotations:
          summary: "Worker {{ $labels.worker }} of {{ $labels.instance }} gets no work"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoworkerdown"

      - alert: DittoWorkersUnusable
        expr: ditto_warning{check="workers"} == 1
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} has no broker or no worker, or refuses one"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoworkersunusable"

      - alert: DittoWorkerLate
        expr: |
          sum by (job, instance, worker) (rate(ditto_workers_runs_total{result=~"late|failed"}[10m]))
          > 0.05 * sum by (job, instance, worker) (rate(ditto_workers_runs_total[10m]))
        for: 10m
        labels: *warning
        annotations:
          summary: "Worker {{ $labels.worker }} of {{ $labels.instance }} does not complete its scripts"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoworkerlate"

      - alert: DittoOtherEngine
        expr: sum by (job, instance) (increase(ditto_stage_items_total{stage="judge",outcome="other_engine"}[30m])) > 3
        for: 30m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is receiving proposals from a different engine"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittootherengine"

      # Proposals that are too early by this clock show that it may be wrong, even if nothing else does.
      - alert: DittoClockSuspect
        expr: sum by (job, instance) (increase(ditto_stage_items_total{stage="judge",outcome=~"too_early|out_of_time"}[10m])) > 3
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is receiving mistimed proposals, so its clock may be wrong"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoclocksuspect"

      # This does not affect its votes, and /health/ready does not include these checks.
      - alert: DittoNotStandingBy
        expr: ditto_ready{check=~"standby_.*"} == 0 unless on (job, instance) ditto_chain_first_set_settling == 1
        for: 15m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} cannot act as a standby for the aggregator: {{ $labels.check }}"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittonotstandingby"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittostakenotfollowed"

      # An operator without power in the current set cannot certify, so it is excluded.
      - alert: DittoStakeAbstaining
        expr: increase(ditto_operator_stake_abstentions_total{reason!="no_power"}[1h]) > 5
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} is abstaining from certifying operator sets: {{ $labels.reason }}"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittostakeabstaining"

      # Its votes count nothing, and its stake is at risk.
      - alert: DittoConvicted
        expr: ditto_operator_convicted > 0
        labels: *critical
        annotations:
          summary: "{{ $labels.instance }} is convicted of contradicting itself, or barred on L1"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoconvicted"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittooperatorconvicted"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoslashingwaits"

      # Counts epochs in which others earned. An operator without power earns nothing, so it is excluded.
      - alert: DittoNotEarning
        expr: ditto_operator_unpaid_epochs > 1 and on (job, instance) ditto_operator_own_power > 0
        for: 10m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} has voting power but earned nothing in {{ $value }} epochs"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittonotearning"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoearningsnotcertified"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittorewardsunfunded"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittostakerpayunfunded"

      - alert: DittoStrategyUnlisted
        expr: |
          max by (job, target_chain, network, strategy) (
            ditto_operator_unlisted_strategy * on (job, instance) group_left (target_chain, network) ditto_network_info
            or on (job, instance) ditto_operator_unlisted_strategy
          ) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "No staker is paid while {{ $labels.strategy }} is off EigenLayer's whitelist{{ with $labels.target_chain }} (chain {{ . }}){{ end }}"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittostrategyunlisted"

      # An honest operator stays silent when it must, so something is wrong with this one.
      - alert: DittoExposed
        expr: increase(ditto_operator_exposures_total[1h]) > 0
        labels: *critical
        annotations:
          summary: "{{ $labels.instance }} signed a batch on which it had to stay silent, and loses its attester pay for the epoch"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoexposed"

      # In whole coins of the chain. Set it to the cost of some submissions. Only a standby operator pays for them, and only
      # it has a metric of open batches.
      - alert: DittoSignerBalanceLow
        expr: ditto_operator_balance_wei / 1e18 < 0.01 and on (job, instance) ditto_aggregator_open_batches
        for: 10m
        labels: *warning
        annotations:
          summary: "The delegated signer of {{ $labels.instance }} has {{ printf \"%.4f\" $value }} coins left"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittosignerbalancelow"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittogovernancechange"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittogovernanceusedpower"

  - name: ditto-verifier
    rules:
      - alert: DittoQuorumDiffers
        expr: ditto_verifier_operations_total{result="different"} > 0
        labels: *critical
        annotations:
          summary: "A quorum certified calls that {{ $labels.instance }} does not get from the published code"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoquorumdiffers"

      - alert: DittoVerifierBlind
        expr: increase(ditto_verifier_operations_total{result="unknown"}[15m]) > 0 or changes(ditto_verifier_block[15m]) == 0
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} cannot verify some batches"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoverifierblind"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoexecutorbalancelow"

      # Before a turn is missed, if the cause can be foreseen; otherwise afterwards, until a turn goes well.
      - alert: DittoExecutorHindered
        expr: ditto_executor_hindered == 1
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} cannot run vault workflows with signer {{ $labels.signer }}: {{ $labels.reason }}"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoexecutorhindered"

      # The executor sent nothing in a turn that had, or may have had, due workflows. It has since recovered.
      - alert: DittoExecutorTurnMissed
        expr: |
          sum by (job, instance) (increase(ditto_executor_turns_total{result="missed"}[1h])) > 0
            unless on (job, instance) ditto_executor_hindered == 1
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} missed {{ printf \"%.0f\" $value }} of its executor turns in the last hour"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoexecutorturnmissed"

      # The executors begin the next epoch within a slot or two. Until then, joiners wait and stake that left still counts.
      - alert: DittoEpochNotArranged
        expr: ditto_executor_epoch_overdue_slots > 3 or ditto_executor_epoch == 0
        for: 10m
        labels: *warning
        annotations:
          summary: "The next epoch at the DittoEntryPoint of {{ $labels.instance }} has not started"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoepochnotarranged"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittonoquorum"

      - alert: DittoTasksExpire
        expr: |
          sum by (job, instance) (increase(ditto_aggregator_tasks_total{job="ditto-aggregator",state="expired"}[10m]))
          / sum by (job, instance) (increase(ditto_aggregator_tasks_total{job="ditto-aggregator",state="proposed"}[10m])) > 0.05
        for: 5m
        labels: *warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of proposed tasks are expiring (aggregator {{ $labels.instance }})"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittotasksexpire"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittooperatorslost"

      # Honest operators cause these only briefly, when a set changes or a release is rolled out.
      - alert: DittoBadVotes
        expr: |
          sum by (job, instance) (increase(ditto_aggregator_votes_total{job="ditto-aggregator",fate=~"bad_signature|equivocation|impostor|malformed|stranger|wrong_length"}[10m])) > 10
          and sum by (job, instance) (increase(ditto_aggregator_votes_total{job="ditto-aggregator",fate=~"bad_signature|equivocation|impostor|malformed|stranger|wrong_length"}[10m]))
          > 0.01 * sum by (job, instance) (increase(ditto_aggregator_votes_total{job="ditto-aggregator",fate="received"}[10m]))
        labels: *warning
        annotations:
          summary: "{{ printf \"%.0f\" $value }} invalid votes in 10 minutes (aggregator {{ $labels.instance }})"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittobadvotes"

      # The aggregator stores the evidence; an operator only sees second proposals.
      - alert: DittoEquivocation
        expr: |
          increase(ditto_aggregator_equivocations_total[1h]) > 0
          or increase(ditto_operator_equivocations_total[1h]) > 0
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} saw an operator contradict itself"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittoequivocation"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittonothingmined"

      # Selects the reasons that need action; the others clear automatically.
      - alert: DittoSubmissionsHindered
        expr: sum by (job, instance, hindrance) (increase(ditto_aggregator_hindrances_total{hindrance=~"funds|fees|key|nonce|behind|ledger"}[10m])) > 2
        for: 2m
        labels: *warning
        annotations:
          summary: "{{ $labels.instance }} cannot submit certificates: {{ $labels.hindrance }}"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittosubmissionshindered"

      - alert: DittoSubmissionsFail
        expr: sum by (job, instance, outcome) (increase(ditto_aggregator_submissions_total{job="ditto-aggregator",outcome=~"reverted|dropped|lost|cancelled"}[15m])) > 2
        labels: *warning
        annotations:
          summary: "Submissions are failing: {{ $labels.outcome }} (aggregator {{ $labels.instance }})"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittosubmissionsfail"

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
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittosubmittingloses"

      # In whole coins of the chain. Set it to about a day's fees.
      - alert: DittoBalanceLow
        expr: ditto_aggregator_balance_wei{job="ditto-aggregator"} / 1e18 < 0.1
        for: 10m
        labels: *warning
        annotations:
          summary: "The submitter has {{ printf \"%.4f\" $value }} coins left (aggregator {{ $labels.instance }})"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittobalancelow"

      # Set it to about an hour's fees.
      - alert: DittoBalanceOut
        expr: ditto_aggregator_balance_wei{job="ditto-aggregator"} / 1e18 < 0.01
        for: 1m
        labels: *critical
        annotations:
          summary: "The submitter has {{ printf \"%.4f\" $value }} coins left (aggregator {{ $labels.instance }})"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittobalanceout"

      - alert: DittoBalanceFalling
        expr: predict_linear(ditto_aggregator_balance_wei{job="ditto-aggregator"}[6h], 86400) < 0
        for: 30m
        labels: *warning
        annotations:
          summary: "At the rate of the last six hours, the submitter will run out of funds within a day (aggregator {{ $labels.instance }})"
          runbook: "{{ $externalLabels.runbooks }}docs/runbook.md#dittobalancefalling"
