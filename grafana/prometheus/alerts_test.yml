# scripts/monitoring.sh runs these tests, on a copy of alerts.yml without the annotations `description` and `action`.
#
# Every alert fires for `bad` and for nobody else, and not before its time. The node `good` serves a healthy network on
# chain 10, which must not hide the failing one on chain 1. Each node's `ditto_network_info` is defined where it is first used.
rule_files:
  - alerts.yml
evaluation_interval: 1m
# The first group records each node's network for the others.
group_eval_order: [ditto-process, ditto-pipeline, ditto-chain, ditto-operator, ditto-verifier, ditto-executor, ditto-aggregator]
tests:
  - name: 'DittoDown: a node that is gone, after two minutes and not before'
    interval: 1m
    input_series:
      - series: up{job="ditto-operator",instance="bad"}
        values: 1 0x5
      - series: up{job="ditto-operator",instance="good"}
        values: 1x6
      - series: up{job="something-else",instance="bad"}
        values: '0x6'
      - &bad-operator
        series: ditto_network_info{job="ditto-operator",instance="bad",network="example",target_chain="1"}
        values: 1x600
      - &good-operator
        series: ditto_network_info{job="ditto-operator",instance="good",network="example",target_chain="10"}
        values: 1x600
    alert_rule_test:
      - eval_time: 2m
        alertname: DittoDown
      - eval_time: 4m
        alertname: DittoDown
        exp_alerts:
          - exp_labels:
              severity: critical
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "ditto-operator at bad is not responding"
              runbook: docs/reference/runbook.md#dittodown
  - name: 'DittoRestarting: a process that comes up and ends, four times; one restart is none of that'
    interval: 1m
    input_series:
      - series: process_start_time_seconds{job="ditto-operator",instance="bad"}
        values: 100x5 _ 200 _ 300 _ 400 _ 500x20
      - series: process_start_time_seconds{job="ditto-operator",instance="good"}
        values: 100x10 _ 200x20
      - series: process_start_time_seconds{job="something-else",instance="bad"}
        values: 100+1x30
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 12m
        alertname: DittoRestarting
      - eval_time: 14m
        alertname: DittoRestarting
        exp_alerts:
          - exp_labels:
              severity: critical
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: ditto-operator at bad was started 4 times in half an hour
              runbook: docs/reference/runbook.md#dittorestarting
  - name: 'DittoNotReady: any check but the operator''s peers, and what it needs to stand by'
    interval: 1m
    input_series:
      - series: ditto_ready{job="ditto-aggregator",instance="bad",check="ledger"}
        values: 1 0x10
      - series: ditto_ready{job="ditto-aggregator",instance="good",check="ledger"}
        values: 1x11
      - series: ditto_ready{job="ditto-operator",instance="good",check="peers"}
        values: '0x11'
      - series: ditto_ready{job="ditto-operator",instance="good",check="executor"}
        values: '0x11'
      - series: ditto_ready{job="ditto-operator",instance="good",check="standby_ledger"}
        values: '0x11'
      - &bad-aggregator
        series: ditto_network_info{job="ditto-aggregator",instance="bad",network="example",target_chain="1"}
        values: 1x600
      - &good-aggregator
        series: ditto_network_info{job="ditto-aggregator",instance="good",network="example",target_chain="10"}
        values: 1x600
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoNotReady
      - eval_time: 7m
        alertname: DittoNotReady
        exp_alerts:
          - exp_labels:
              severity: critical
              check: ledger
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: 'ditto-aggregator at bad is not ready: ledger'
              runbook: docs/reference/runbook.md#dittonotready
  - name: 'DittoStagePanicked: one panic'
    interval: 1m
    input_series:
      - series: ditto_stage_panics_total{job="ditto-operator",instance="bad",stage="build"}
        values: 0x5 1x5
      - series: ditto_stage_panics_total{job="ditto-operator",instance="good",stage="build"}
        values: 1x10
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoStagePanicked
      - eval_time: 8m
        alertname: DittoStagePanicked
        exp_alerts:
          - exp_labels:
              severity: warning
              stage: build
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: Stage build of bad panicked
              runbook: docs/reference/runbook.md#dittostagepanicked
  - name: 'DittoJournalFailure: one failed write, of journal or ledger; refusals are no failures'
    interval: 1m
    input_series:
      - series: ditto_store_changes_total{job="ditto-operator",instance="bad",store="journal",outcome="failed"}
        values: 0x3 1x10
      - series: ditto_store_changes_total{job="ditto-aggregator",instance="bad",store="ledger",outcome="failed"}
        values: 0x3 4x10
      - series: ditto_store_changes_total{job="ditto-operator",instance="good",store="journal",outcome="refused"}
        values: 0+9x13
      - series: ditto_store_changes_total{job="ditto-operator",instance="good",store="executor_checks",outcome="failed"}
        values: 0x3 4x10
      - *bad-operator
      - *bad-aggregator
      - *good-operator
    alert_rule_test:
      - eval_time: 3m
        alertname: DittoJournalFailure
      - eval_time: 5m
        alertname: DittoJournalFailure
        exp_alerts:
          - exp_labels:
              severity: critical
              store: journal
              outcome: failed
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: ditto-operator at bad cannot write its journal
              runbook: docs/reference/runbook.md#dittojournalfailure
          - exp_labels:
              severity: critical
              store: ledger
              outcome: failed
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: ditto-aggregator at bad cannot write its ledger
              runbook: docs/reference/runbook.md#dittojournalfailure
  - name: 'DittoSlotsMissed: slots without a pin'
    interval: 1m
    input_series:
      - series: ditto_stage_items_total{job="ditto-operator",instance="bad",stage="plan",outcome="planned"}
        values: 0+30x20
      - series: ditto_stage_items_total{job="ditto-operator",instance="bad",stage="plan",outcome="no_pin"}
        values: 0x10 1+1x9
      - series: ditto_stage_drops_total{job="ditto-operator",instance="bad",stage="plan",reason="deadline"}
        values: '0x20'
      - series: ditto_operator_slots_missed_total{job="ditto-operator",instance="bad"}
        values: 0x10 1+1x9
      - series: ditto_operator_slots_missed_total{job="ditto-operator",instance="good"}
        values: 9x20
      - series: ditto_stage_items_total{job="ditto-operator",instance="good",stage="plan",outcome="planned"}
        values: 0+30x20
      - series: ditto_stage_items_total{job="ditto-operator",instance="good",stage="plan",outcome="no_pin"}
        values: '0x20'
      - series: ditto_stage_drops_total{job="ditto-operator",instance="good",stage="plan",reason="deadline"}
        values: '0x20'
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 10m
        alertname: DittoSlotsMissed
      - eval_time: 20m
        alertname: DittoSlotsMissed
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: bad missed 10 slots in 10 minutes
              runbook: docs/reference/runbook.md#dittoslotsmissed
  - name: 'DittoSlotsMissed: a machine that slept counts all of them at once; and it ends after ten minutes'
    interval: 1m
    input_series:
      - series: ditto_stage_items_total{job="ditto-operator",instance="bad",stage="plan",outcome="planned"}
        values: '0x40'
      - series: ditto_stage_items_total{job="ditto-operator",instance="bad",stage="plan",outcome="no_pin"}
        values: '0x40'
      - series: ditto_stage_items_total{job="ditto-operator",instance="good",stage="plan",outcome="planned"}
        values: '0x40'
      - series: ditto_stage_items_total{job="ditto-operator",instance="good",stage="plan",outcome="no_pin"}
        values: '0x40'
      - series: ditto_stage_drops_total{job="ditto-operator",instance="bad",stage="plan",reason="deadline"}
        values: '0x40'
      - series: ditto_stage_drops_total{job="ditto-operator",instance="good",stage="plan",reason="deadline"}
        values: '0x40'
      - series: ditto_operator_slots_missed_total{job="ditto-operator",instance="bad"}
        values: 0x15 30x25
      - series: ditto_operator_slots_missed_total{job="ditto-operator",instance="good"}
        values: 5x40
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 15m
        alertname: DittoSlotsMissed
      - eval_time: 30m
        alertname: DittoSlotsMissed
      - eval_time: 20m
        alertname: DittoSlotsMissed
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: bad missed 30 slots in 10 minutes
              runbook: docs/reference/runbook.md#dittoslotsmissed
  - name: 'DittoQueueSaturated: more than four fifths, for two minutes'
    interval: 1m
    input_series:
      - series: ditto_stage_queue_depth{job="ditto-operator",instance="bad",stage="judge"}
        values: 0 4000x5
      - series: ditto_stage_queue_capacity{job="ditto-operator",instance="bad",stage="judge"}
        values: 4096x6
      - series: ditto_stage_queue_depth{job="ditto-operator",instance="good",stage="judge"}
        values: 4000 0 4000 0 4000 0
      - series: ditto_stage_queue_capacity{job="ditto-operator",instance="good",stage="judge"}
        values: 4096x6
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 2m
        alertname: DittoQueueSaturated
      - eval_time: 4m
        alertname: DittoQueueSaturated
        exp_alerts:
          - exp_labels:
              severity: warning
              stage: judge
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: The queue of stage judge of bad is 97.66% full
              runbook: docs/reference/runbook.md#dittoqueuesaturated
  - name: 'DittoOverloaded: more than a tenth of what is due, for ten minutes'
    interval: 1m
    input_series:
      - series: ditto_operator_due_total{job="ditto-operator",instance="bad"}
        values: 0+100x40
      - series: ditto_operator_put_off_total{job="ditto-operator",instance="bad"}
        values: 0+20x40
      - series: ditto_operator_due_total{job="ditto-operator",instance="good"}
        values: 0+100x40
      - series: ditto_operator_put_off_total{job="ditto-operator",instance="good"}
        values: 0x5 0+50x3 150x30
      - series: ditto_operator_workflows{job="ditto-operator",instance="good",state="queued"}
        values: 0x24 9000x6 0x10
      - series: ditto_operator_workflows{job="ditto-operator",instance="slow",state="queued"}
        values: 9000x40
      - *bad-operator
      - *good-operator
      - &slow-operator
        series: ditto_network_info{job="ditto-operator",instance="slow",network="example",target_chain="1"}
        values: 1x600
    alert_rule_test:
      - eval_time: 8m
        alertname: DittoOverloaded
      - eval_time: 30m
        alertname: DittoOverloaded
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad is overloaded and defers workflows"
              runbook: docs/reference/runbook.md#dittooverloaded
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: slow
              target_chain: "1"
            exp_annotations:
              summary: "slow is overloaded and defers workflows"
              runbook: docs/reference/runbook.md#dittooverloaded
  - name: 'DittoChainFull: a backlog for five minutes, and not a burst'
    interval: 1m
    input_series:
      - series: ditto_operator_waiting_for_room{job="ditto-operator",instance="bad"}
        values: 0 300x10
      - series: ditto_operator_waiting_for_room{job="ditto-operator",instance="good"}
        values: 0 900 900 0x8
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 3m
        alertname: DittoChainFull
      - eval_time: 8m
        alertname: DittoChainFull
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "The chain is full: 300 occurrences wait for room at bad"
              runbook: docs/reference/runbook.md#dittochainfull
  - name: 'DittoStageDrops: drops for lack of room or time, and not those of a stop'
    interval: 1m
    input_series:
      - series: ditto_stage_drops_total{job="ditto-operator",instance="bad",stage="judge",reason="full"}
        values: 0x5 10x10
      - series: ditto_stage_drops_total{job="ditto-operator",instance="good",stage="sign",reason="closed"}
        values: 0x5 10x10
      - series: ditto_stage_drops_total{job="ditto-operator",instance="good",stage="plan",reason="deadline"}
        values: 0x5 1x10
      - series: ditto_stage_drops_total{job="ditto-operator",instance="good",stage="judge",reason="full"}
        values: 7x15
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoStageDrops
      - eval_time: 8m
        alertname: DittoStageDrops
        exp_alerts:
          - exp_labels:
              severity: warning
              stage: judge
              reason: full
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "Stage judge of bad is dropping items: full"
              runbook: docs/reference/runbook.md#dittostagedrops
  - name: 'DittoChainHeadStale: a minute without a block, for another'
    interval: 1m
    input_series:
      - series: ditto_chain_head_timestamp_seconds{job="ditto-operator",instance="bad",chain="8453"}
        values: '0x10'
      - series: ditto_chain_head_timestamp_seconds{job="ditto-operator",instance="good",chain="8453"}
        values: 0+60x10
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 2m
        alertname: DittoChainHeadStale
      - eval_time: 4m
        alertname: DittoChainHeadStale
        exp_alerts:
          - exp_labels:
              severity: critical
              chain: '8453'
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: bad has seen no block of chain 8453 for 4m 0s
              runbook: docs/reference/runbook.md#dittochainheadstale
  - name: 'DittoNodeFailing: an endpoint that keeps failing, from a series that was absent'
    interval: 1m
    input_series:
      - series: ditto_rpc_failures_total{job="ditto-operator",instance="bad",chain="1",endpoint="node:8545"}
        values: _x5 1+60x20
      - series: ditto_rpc_failures_total{job="ditto-operator",instance="good",chain="1",endpoint="node:8545"}
        values: _x5 1x20
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 9m
        alertname: DittoNodeFailing
      - eval_time: 16m
        alertname: DittoNodeFailing
        exp_alerts:
          - exp_labels:
              severity: warning
              chain: '1'
              endpoint: node:8545
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "Requests from bad to node:8545 (chain 1) are failing"
              runbook: docs/reference/runbook.md#dittonodefailing
  - name: 'DittoPeersLost: a member of the set without any peer; who waits for governance, or only lacks the aggregator, is not woken'
    interval: 1m
    input_series:
      - series: ditto_ready{job="ditto-operator",instance="bad",check="peers"}
        values: 1 0x6
      - series: ditto_operator_own_power{job="ditto-operator",instance="bad"}
        values: 100x8
      - series: ditto_p2p_peers{job="ditto-operator",instance="bad",role="operator"}
        values: 3 0x6
      - series: ditto_ready{job="ditto-operator",instance="good",check="peers"}
        values: 1 0 1x6
      - series: ditto_operator_own_power{job="ditto-operator",instance="good"}
        values: 100x8
      - series: ditto_ready{job="ditto-operator",instance="waits",check="peers"}
        values: 0x8
      - series: ditto_operator_own_power{job="ditto-operator",instance="waits"}
        values: 0x8
      - series: ditto_ready{job="ditto-operator",instance="others",check="peers"}
        values: 1 0x6
      - series: ditto_operator_own_power{job="ditto-operator",instance="others"}
        values: 100x8
      - series: ditto_p2p_peers{job="ditto-operator",instance="others",role="operator"}
        values: 3x8
      - *bad-operator
      - *good-operator
      - &waits-operator
        series: ditto_network_info{job="ditto-operator",instance="waits",network="example",target_chain="1"}
        values: 1x600
      - &others-operator
        series: ditto_network_info{job="ditto-operator",instance="others",network="example",target_chain="1"}
        values: 1x600
    alert_rule_test:
      - eval_time: 2m
        alertname: DittoPeersLost
      - eval_time: 4m
        alertname: DittoPeersLost
        exp_alerts:
          - exp_labels:
              severity: critical
              check: peers
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad has no peers"
              runbook: docs/reference/runbook.md#dittopeerslost
  - name: 'DittoAggregatorLost: an operator that only lacks the aggregator, which is the aggregator''s trouble'
    interval: 1m
    input_series:
      - series: ditto_ready{job="ditto-operator",instance="bad",check="peers"}
        values: 1 0x9
      - series: ditto_operator_own_power{job="ditto-operator",instance="bad"}
        values: 100x10
      - series: ditto_p2p_peers{job="ditto-operator",instance="bad",role="operator"}
        values: 3x10
      - series: ditto_ready{job="ditto-operator",instance="alone",check="peers"}
        values: 1 0x9
      - series: ditto_operator_own_power{job="ditto-operator",instance="alone"}
        values: 100x10
      - series: ditto_p2p_peers{job="ditto-operator",instance="alone",role="operator"}
        values: 0x10
      - series: ditto_ready{job="ditto-operator",instance="good",check="peers"}
        values: '1x10'
      - series: ditto_operator_own_power{job="ditto-operator",instance="good"}
        values: '100x10'
      - series: ditto_p2p_peers{job="ditto-operator",instance="good",role="operator"}
        values: '3x10'
      - *bad-operator
      - &alone-operator
        series: ditto_network_info{job="ditto-operator",instance="alone",network="example",target_chain="1"}
        values: 1x600
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoAggregatorLost
      - eval_time: 7m
        alertname: DittoAggregatorLost
        exp_alerts:
          - exp_labels:
              severity: warning
              check: peers
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: bad is connected to other operators, but not to the aggregator
              runbook: docs/reference/runbook.md#dittoaggregatorlost
  - name: 'DittoNoOtherOperator: an operator whose only peer is the aggregator'
    interval: 1m
    input_series:
      - series: ditto_warning{job="ditto-operator",instance="bad",check="peers"}
        values: 0 1x9
      - series: ditto_warning{job="ditto-operator",instance="good",check="peers"}
        values: 0 1 0x8
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoNoOtherOperator
      - eval_time: 7m
        alertname: DittoNoOtherOperator
        exp_alerts:
          - exp_labels:
              severity: warning
              check: peers
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: bad is connected to the aggregator, but to no other operator
              runbook: docs/reference/runbook.md#dittonootheroperator
  - name: 'DittoWrongSigner: an operator whose signer is not the registered one, and nobody is woken as for one that cannot vote'
    interval: 1m
    input_series:
      - series: ditto_ready{job="ditto-operator",instance="bad",check="signer"}
        values: 1 0x9
      - series: ditto_ready{job="ditto-operator",instance="good",check="signer"}
        values: 1 0 1x8
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 8m
        alertname: DittoNotReady
      - eval_time: 4m
        alertname: DittoWrongSigner
        exp_alerts:
          - exp_labels:
              severity: warning
              check: signer
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "The signer key of bad does not match the operator set"
              runbook: docs/reference/runbook.md#dittowrongsigner
  - name: 'DittoDisagrees: an operator that all others contradict, and none that still starts'
    interval: 1m
    input_series:
      - series: ditto_ready{job="ditto-operator",instance="bad",check="agreement"}
        values: 1 0x9
      - series: ditto_ready{job="ditto-operator",instance="bad",check="operator_set"}
        values: 1x10
      - series: ditto_ready{job="ditto-operator",instance="starts",check="agreement"}
        values: 0x10
      - series: ditto_ready{job="ditto-operator",instance="starts",check="operator_set"}
        values: 0x10
      - series: ditto_ready{job="ditto-operator",instance="good",check="agreement"}
        values: 1 0 0 1x7
      - series: ditto_ready{job="ditto-operator",instance="good",check="operator_set"}
        values: 1x10
      - *bad-operator
      - &starts-operator
        series: ditto_network_info{job="ditto-operator",instance="starts",network="example",target_chain="1"}
        values: 1x600
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoDisagrees
      - eval_time: 8m
        alertname: DittoDisagrees
        exp_alerts:
          - exp_labels:
              severity: critical
              check: agreement
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad disagrees with all other operators, and its votes are lost"
              runbook: docs/reference/runbook.md#dittodisagrees
  - name: 'DittoAbstaining: more than a fifth abstained'
    interval: 1m
    input_series:
      - series: ditto_operator_verdicts_total{job="ditto-operator",instance="bad",verdict="approve"}
        values: 0+60x30
      - series: ditto_operator_verdicts_total{job="ditto-operator",instance="bad",verdict="abstain"}
        values: _x5 1+40x25
      - series: ditto_operator_verdicts_total{job="ditto-operator",instance="good",verdict="approve"}
        values: 0+60x30
      - series: ditto_operator_verdicts_total{job="ditto-operator",instance="good",verdict="abstain"}
        values: _x5 1+5x25
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 6m
        alertname: DittoAbstaining
      - eval_time: 25m
        alertname: DittoAbstaining
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: bad abstains from 40% of the tasks
              runbook: docs/reference/runbook.md#dittoabstaining
  - name: 'DittoClockSuspect: proposals at the wrong time'
    interval: 1m
    input_series:
      - series: ditto_stage_items_total{job="ditto-operator",instance="bad",stage="judge",outcome="too_early"}
        values: 0+2x25
      - series: ditto_stage_items_total{job="ditto-operator",instance="good",stage="judge",outcome="too_early"}
        values: 0x10 1x15
      - series: ditto_stage_items_total{job="ditto-operator",instance="good",stage="judge",outcome="taken"}
        values: 0+30x25
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 20m
        alertname: DittoClockSuspect
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad is receiving mistimed proposals, so its clock may be wrong"
              runbook: docs/reference/runbook.md#dittoclocksuspect
  - name: 'DittoNoQuorum: batches and no certificate; a network at rest is fine, and so is one whose batches are refused'
    interval: 1m
    input_series:
      # An operator that stands by takes up late batches and certifies none: the aggregator had them all.
      - series: ditto_aggregator_batches_total{job="ditto-operator",instance="standby",fate="accepted"}
        values: 0x5 6+1x14
      - series: ditto_aggregator_certificates_total{job="ditto-operator",instance="standby"}
        values: 0x20
      - series: ditto_aggregator_batches_total{job="ditto-aggregator",instance="bad",fate="accepted"}
        values: 0+30x20
      - series: ditto_aggregator_certificates_total{job="ditto-aggregator",instance="bad"}
        values: 0+30x5 150x15
      - series: ditto_aggregator_batches_total{job="ditto-aggregator",instance="good",fate="accepted"}
        values: 0+30x20
      - series: ditto_aggregator_certificates_total{job="ditto-aggregator",instance="good"}
        values: 0+30x20
      - series: ditto_aggregator_batches_total{job="ditto-aggregator",instance="rest",fate="accepted"}
        values: 9x20
      - series: ditto_aggregator_certificates_total{job="ditto-aggregator",instance="rest"}
        values: 9x20
      - series: ditto_aggregator_batches_total{job="ditto-aggregator",instance="refused",fate="limits"}
        values: 0+30x20
      - series: ditto_aggregator_certificates_total{job="ditto-aggregator",instance="refused"}
        values: '0x20'
      - &standby-operator
        series: ditto_network_info{job="ditto-operator",instance="standby",network="example",target_chain="1"}
        values: 1x600
      - *bad-aggregator
      - *good-aggregator
      - &rest-aggregator
        series: ditto_network_info{job="ditto-aggregator",instance="rest",network="example",target_chain="1"}
        values: 1x600
      - &refused-aggregator
        series: ditto_network_info{job="ditto-aggregator",instance="refused",network="example",target_chain="1"}
        values: 1x600
    alert_rule_test:
      - eval_time: 9m
        alertname: DittoNoQuorum
      - eval_time: 13m
        alertname: DittoNoQuorum
        exp_alerts:
          - exp_labels:
              severity: critical
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "Batches are being proposed, but none reaches quorum (aggregator bad)"
              runbook: docs/reference/runbook.md#dittonoquorum
  - name: 'DittoTasksExpire: more than one in twenty'
    interval: 1m
    input_series:
      - series: ditto_aggregator_tasks_total{job="ditto-aggregator",instance="bad",state="proposed"}
        values: 0+600x30
      - series: ditto_aggregator_tasks_total{job="ditto-aggregator",instance="bad",state="expired"}
        values: 0+60x30
      - series: ditto_aggregator_tasks_total{job="ditto-aggregator",instance="good",state="proposed"}
        values: 0+600x30
      - series: ditto_aggregator_tasks_total{job="ditto-aggregator",instance="good",state="expired"}
        values: 0+6x30
      - series: ditto_aggregator_tasks_total{job="ditto-aggregator",instance="rest",state="proposed"}
        values: 5x30
      - series: ditto_aggregator_tasks_total{job="ditto-aggregator",instance="rest",state="expired"}
        values: 2x30
      - *bad-aggregator
      - *good-aggregator
      - *rest-aggregator
    alert_rule_test:
      - eval_time: 20m
        alertname: DittoTasksExpire
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "10% of proposed tasks are expiring (aggregator bad)"
              runbook: docs/reference/runbook.md#dittotasksexpire
  - name: 'DittoOperatorsLost: two thirds are not enough, one more is'
    interval: 1m
    input_series:
      - series: ditto_p2p_peers{job="ditto-aggregator",instance="bad",role="operator"}
        values: 9x9 6x9
      - series: ditto_p2p_peers{job="ditto-aggregator",instance="good",role="operator"}
        values: 9x9 7x9
      - series: ditto_p2p_peers{job="ditto-aggregator",instance="new",role="operator"}
        values: '0x18'
      - series: ditto_p2p_peers{job="ditto-operator",instance="good",role="operator"}
        values: 9x9 1x9
      - *bad-aggregator
      - *good-aggregator
      - &new-aggregator
        series: ditto_network_info{job="ditto-aggregator",instance="new",network="example",target_chain="1"}
        values: 1x600
      - *good-operator
    alert_rule_test:
      - eval_time: 9m
        alertname: DittoOperatorsLost
      - eval_time: 13m
        alertname: DittoOperatorsLost
        exp_alerts:
          - exp_labels:
              severity: critical
              role: operator
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "At least a third of the operators seen in the last six hours have disconnected (aggregator bad)"
              runbook: docs/reference/runbook.md#dittooperatorslost
  - name: 'DittoBadVotes: a surge, and neither a few nor a small share'
    interval: 1m
    input_series:
      - series: ditto_aggregator_votes_total{job="ditto-aggregator",instance="bad",fate="received"}
        values: 0+100x20
      - series: ditto_aggregator_votes_total{job="ditto-aggregator",instance="bad",fate="bad_signature"}
        values: 0x10 20+2x10
      - series: ditto_aggregator_votes_total{job="ditto-aggregator",instance="bad",fate="equivocation"}
        values: '0x20'
      - series: ditto_aggregator_votes_total{job="ditto-aggregator",instance="few",fate="received"}
        values: 0+10x20
      - series: ditto_aggregator_votes_total{job="ditto-aggregator",instance="few",fate="bad_signature"}
        values: 0x10 5x10
      - series: ditto_aggregator_votes_total{job="ditto-aggregator",instance="share",fate="received"}
        values: 0+100000x20
      - series: ditto_aggregator_votes_total{job="ditto-aggregator",instance="share",fate="stranger"}
        values: 0x10 100x10
      - series: ditto_aggregator_votes_total{job="ditto-aggregator",instance="late",fate="received"}
        values: 0+100x20
      - series: ditto_aggregator_votes_total{job="ditto-aggregator",instance="late",fate="late"}
        values: 0+50x20
      - series: ditto_aggregator_votes_total{job="ditto-aggregator",instance="good",fate="received"}
        values: '0+100000x20'
      - *bad-aggregator
      - &few-aggregator
        series: ditto_network_info{job="ditto-aggregator",instance="few",network="example",target_chain="1"}
        values: 1x600
      - &share-aggregator
        series: ditto_network_info{job="ditto-aggregator",instance="share",network="example",target_chain="1"}
        values: 1x600
      - &late-aggregator
        series: ditto_network_info{job="ditto-aggregator",instance="late",network="example",target_chain="1"}
        values: 1x600
      - *good-aggregator
    alert_rule_test:
      - eval_time: 10m
        alertname: DittoBadVotes
      - eval_time: 20m
        alertname: DittoBadVotes
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "38 invalid votes in 10 minutes (aggregator bad)"
              runbook: docs/reference/runbook.md#dittobadvotes
  - name: 'DittoSubmissionsFail: reverted ones; replaced ones were mined in the end'
    interval: 1m
    input_series:
      - series: ditto_aggregator_submissions_total{job="ditto-aggregator",instance="bad",outcome="reverted"}
        values: 0+1x20
      - series: ditto_aggregator_submissions_total{job="ditto-aggregator",instance="good",outcome="replaced"}
        values: 0+5x20
      - series: ditto_aggregator_submissions_total{job="ditto-aggregator",instance="good",outcome="reverted"}
        values: 0x10 1x10
      - *bad-aggregator
      - *good-aggregator
    alert_rule_test:
      - eval_time: 15m
        alertname: DittoSubmissionsFail
        exp_alerts:
          - exp_labels:
              severity: warning
              outcome: reverted
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "Submissions are failing: reverted (aggregator bad)"
              runbook: docs/reference/runbook.md#dittosubmissionsfail
  - name: 'DittoNotStandingBy: a ledger that does not open; a start takes a moment'
    interval: 1m
    input_series:
      - series: ditto_ready{job="ditto-operator",instance="bad",check="standby_ledger"}
        values: 1x3 0x30
      - series: ditto_ready{job="ditto-operator",instance="good",check="standby_ledger"}
        values: 0x3 1x30
      - series: ditto_ready{job="ditto-operator",instance="good",check="journal"}
        values: 0x33
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 15m
        alertname: DittoNotStandingBy
      - eval_time: 20m
        alertname: DittoNotStandingBy
        exp_alerts:
          - exp_labels:
              severity: warning
              check: standby_ledger
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad cannot act as a standby for the aggregator: standby_ledger"
              runbook: docs/reference/runbook.md#dittonotstandingby
  - name: 'DittoStakeNotFollowed: a set that settles is no reason, and one node that stands still is none either'
    interval: 1m
    input_series:
      - series: ditto_operator_stake_followed_timestamp_seconds{job="ditto-operator",instance="one"}
        values: 0x200
      - series: ditto_operator_stake_followed_timestamp_seconds{job="ditto-operator",instance="two"}
        values: 0x59 3600x140
      - series: ditto_operator_stake_followed_timestamp_seconds{job="ditto-operator",instance="good"}
        values: '0+60x200'
      - &one-operator
        series: ditto_network_info{job="ditto-operator",instance="one",network="example",target_chain="1"}
        values: 1x600
      - &two-operator
        series: ditto_network_info{job="ditto-operator",instance="two",network="example",target_chain="1"}
        values: 1x600
      - *good-operator
    alert_rule_test:
      - eval_time: 150m
        alertname: DittoStakeNotFollowed
      - eval_time: 189m
        alertname: DittoStakeNotFollowed
      - eval_time: 195m
        alertname: DittoStakeNotFollowed
        exp_alerts:
          - exp_labels:
              severity: critical
              job: ditto-operator
              target_chain: "1"
              network: example
            exp_annotations:
              summary: "Voting power has not followed the stake on L1 for 2h 15m 0s (chain 1)"
              runbook: docs/reference/runbook.md#dittostakenotfollowed
  - name: 'DittoStakeAbstaining: an L1 node that does not answer; a new operator waits for its first set'
    interval: 5m
    input_series:
      - series: ditto_operator_stake_abstentions_total{job="ditto-operator",instance="bad",reason="l1"}
        values: 0x3 1+1x20
      - series: ditto_operator_stake_abstentions_total{job="ditto-operator",instance="good",reason="l1"}
        values: 0x3 2x20
      - series: ditto_operator_stake_abstentions_total{job="ditto-operator",instance="good",reason="no_power"}
        values: 0+1x23
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 30m
        alertname: DittoStakeAbstaining
      - eval_time: 80m
        alertname: DittoStakeAbstaining
        exp_alerts:
          - exp_labels:
              severity: warning
              reason: l1
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad is abstaining from certifying operator sets: l1"
              runbook: docs/reference/runbook.md#dittostakeabstaining
  - name: 'DittoConvicted and DittoOperatorConvicted: everybody sees a conviction, and one operator that it is its own'
    interval: 1m
    input_series:
      - series: ditto_operator_convicted{job="ditto-operator",instance="bad"}
        values: 0x10 1x20
      - series: ditto_operator_convicted{job="ditto-operator",instance="good"}
        values: 0x30
      - series: ditto_operator_convictions{job="ditto-operator",instance="one",state="refusable"}
        values: 0x10 1x20
      - series: ditto_operator_convictions{job="ditto-operator",instance="good",state="refusable"}
        values: '0x30'
      - *bad-operator
      - *good-operator
      - *one-operator
    alert_rule_test:
      - eval_time: 9m
        alertname: DittoConvicted
      - eval_time: 9m
        alertname: DittoOperatorConvicted
      - eval_time: 15m
        alertname: DittoConvicted
        exp_alerts:
          - exp_labels:
              severity: critical
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: 'bad is convicted of contradicting itself, or barred on L1'
              runbook: docs/reference/runbook.md#dittoconvicted
      - eval_time: 15m
        alertname: DittoOperatorConvicted
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              target_chain: "1"
              network: example
            exp_annotations:
              summary: "Operator convictions that governance can still refuse: 1 (chain 1)"
              runbook: docs/reference/runbook.md#dittooperatorconvicted
  - name: 'DittoSlashingWaits: finality takes its time, and one node that is behind is no reason'
    interval: 5m
    input_series:
      - series: ditto_operator_convictions{job="ditto-operator",instance="one",state="final"}
        values: 1x60
      - series: ditto_operator_convictions{job="ditto-operator",instance="two",state="final"}
        values: 1x10 0x10 2x40
      - series: ditto_operator_convictions{job="ditto-operator",instance="good",state="final"}
        values: '0x60'
      - *one-operator
      - *two-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 50m
        alertname: DittoSlashingWaits
      - eval_time: 150m
        alertname: DittoSlashingWaits
      - eval_time: 240m
        alertname: DittoSlashingWaits
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              target_chain: "1"
              network: example
            exp_annotations:
              summary: "Final convictions awaiting slashing on L1: 1 (chain 1)"
              runbook: docs/reference/runbook.md#dittoslashingwaits
  - name: 'DittoGovernanceChange: a hook is proposed'
    interval: 1m
    input_series:
      - series: ditto_operator_governance_pending{job="ditto-operator",instance="a",change="hook"}
        values: 0x3 1x20
      - series: ditto_operator_governance_pending{job="ditto-operator",instance="a",change="set"}
        values: 0x23
      - series: ditto_operator_governance_pending{job="ditto-operator",instance="good",change="hook"}
        values: '0x23'
      - &a-operator
        series: ditto_network_info{job="ditto-operator",instance="a",network="example",target_chain="1"}
        values: 1x600
      - *good-operator
    alert_rule_test:
      - eval_time: 12m
        alertname: DittoGovernanceChange
      - eval_time: 16m
        alertname: DittoGovernanceChange
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              change: hook
              target_chain: "1"
              network: example
            exp_annotations:
              summary: "Governance is changing the hook (chain 1)"
              runbook: docs/reference/runbook.md#dittogovernancechange
  - name: 'DittoSignerBalanceLow: little left to stand by with; who does not stand by needs none'
    interval: 1m
    input_series:
      - series: ditto_operator_balance_wei{job="ditto-operator",instance="bad"}
        values: 20000000000000000x3 5000000000000000x40
      - series: ditto_aggregator_open_batches{job="ditto-operator",instance="bad"}
        values: 0x43
      - series: ditto_operator_balance_wei{job="ditto-operator",instance="good"}
        values: 20000000000000000x43
      - series: ditto_aggregator_open_batches{job="ditto-operator",instance="good"}
        values: 0x43
      - series: ditto_operator_balance_wei{job="ditto-operator",instance="votes only"}
        values: 0x43
      - *bad-operator
      - *good-operator
      - &votes-only-operator
        series: ditto_network_info{job="ditto-operator",instance="votes only",network="example",target_chain="1"}
        values: 1x600
    alert_rule_test:
      - eval_time: 12m
        alertname: DittoSignerBalanceLow
      - eval_time: 16m
        alertname: DittoSignerBalanceLow
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: The delegated signer of bad has 0.0050 coins left
              runbook: docs/reference/runbook.md#dittosignerbalancelow
  - name: 'DittoExecutorBalanceLow: little left to run with; what the guide says is enough to begin with'
    interval: 1m
    input_series:
      - series: ditto_executor_balance_wei{job="ditto-operator",instance="bad"}
        values: 10000000000000000x3 2000000000000000x40
      - series: ditto_executor_balance_wei{job="ditto-operator",instance="good"}
        values: 10000000000000000x43
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 12m
        alertname: DittoExecutorBalanceLow
      - eval_time: 16m
        alertname: DittoExecutorBalanceLow
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: The executor of bad has 0.0020 coins left
              runbook: docs/reference/runbook.md#dittoexecutorbalancelow
  - name: 'DittoExecutorHindered: the cause and the signer are named, and a short one disturbs nobody'
    interval: 1m
    input_series:
      - series: ditto_executor_hindered{job="ditto-operator",instance="bad",reason="no_funds",signer="0x01"}
        values: 0x3 1x20
      - series: ditto_executor_hindered{job="ditto-operator",instance="bad",reason="twin",signer="0x01"}
        values: 0x23
      - series: ditto_executor_hindered{job="ditto-operator",instance="good",reason="silent_node",signer="0x02"}
        values: 0x3 1x3 0x17
      - series: ditto_executor_turns_total{job="ditto-operator",instance="bad",result="missed"}
        values: 0x5 1x18
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 8m
        alertname: DittoExecutorHindered
      - eval_time: 12m
        alertname: DittoExecutorTurnMissed
      - eval_time: 12m
        alertname: DittoExecutorHindered
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              reason: no_funds
              signer: '0x01'
              target_chain: "1"
            exp_annotations:
              summary: "bad cannot run vault workflows with signer 0x01: no_funds"
              runbook: docs/reference/runbook.md#dittoexecutorhindered
  - name: 'DittoExecutorTurnMissed: a turn without a transaction although something was due'
    interval: 1m
    input_series:
      - series: ditto_executor_turns_total{job="ditto-operator",instance="bad",result="missed"}
        values: 0x10 1x50
      - series: ditto_executor_turns_total{job="ditto-operator",instance="good",result="missed"}
        values: 0x60
      - series: ditto_executor_turns_total{job="ditto-operator",instance="good",result="nothing_due"}
        values: 0+1x60
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 9m
        alertname: DittoExecutorTurnMissed
      - eval_time: 60m
        alertname: DittoExecutorTurnMissed
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad missed 1 of its executor turns in the last hour"
              runbook: docs/reference/runbook.md#dittoexecutorturnmissed
  - name: 'DittoEpochNotArranged: an epoch that nobody ends, or that never was; the next one needs a slot or two'
    interval: 1m
    input_series:
      - series: ditto_executor_epoch_overdue_slots{job="ditto-operator",instance="bad"}
        values: 0x3 4+1x40
      - series: ditto_executor_epoch{job="ditto-operator",instance="bad"}
        values: 7x43
      - series: ditto_executor_epoch_overdue_slots{job="ditto-operator",instance="good"}
        values: 0x3 1 2 0x40
      - series: ditto_executor_epoch{job="ditto-operator",instance="good"}
        values: 7x5 8x40
      - series: ditto_executor_epoch{job="ditto-operator",instance="first"}
        values: 0x43
      - *bad-operator
      - *good-operator
      - &first-operator
        series: ditto_network_info{job="ditto-operator",instance="first",network="example",target_chain="1"}
        values: 1x600
    alert_rule_test:
      - eval_time: 9m
        alertname: DittoEpochNotArranged
      - eval_time: 20m
        alertname: DittoEpochNotArranged
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "The next epoch at the DittoEntryPoint of bad has not started"
              runbook: docs/reference/runbook.md#dittoepochnotarranged
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: first
              target_chain: "1"
            exp_annotations:
              summary: "The next epoch at the DittoEntryPoint of first has not started"
              runbook: docs/reference/runbook.md#dittoepochnotarranged
  - name: 'DittoBalanceLow: little left'
    interval: 1m
    input_series:
      - series: ditto_aggregator_balance_wei{job="ditto-aggregator",instance="bad"}
        values: 200000000000000000x3 50000000000000000x40
      - series: ditto_aggregator_balance_wei{job="ditto-aggregator",instance="good"}
        values: 200000000000000000x40
      - *bad-aggregator
      - *good-aggregator
    alert_rule_test:
      - eval_time: 12m
        alertname: DittoBalanceLow
      - eval_time: 16m
        alertname: DittoBalanceLow
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "The submitter has 0.0500 coins left (aggregator bad)"
              runbook: docs/reference/runbook.md#dittobalancelow
  - name: 'DittoBalanceOut: next to nothing left'
    interval: 1m
    input_series:
      - series: ditto_aggregator_balance_wei{job="ditto-aggregator",instance="bad"}
        values: 20000000000000000x3 9000000000000000x5
      - series: ditto_aggregator_balance_wei{job="ditto-aggregator",instance="good"}
        values: 20000000000000000x9
      - *bad-aggregator
      - *good-aggregator
    alert_rule_test:
      - eval_time: 3m
        alertname: DittoBalanceOut
      - eval_time: 6m
        alertname: DittoBalanceOut
        exp_alerts:
          - exp_labels:
              severity: critical
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "The submitter has 0.0090 coins left (aggregator bad)"
              runbook: docs/reference/runbook.md#dittobalanceout
  - name: 'DittoBalanceFalling: enough today, nothing tomorrow'
    interval: 1m
    input_series:
      - series: ditto_aggregator_balance_wei{job="ditto-aggregator",instance="bad"}
        values: 1000000000000000000-1000000000000000x60
      - series: ditto_aggregator_balance_wei{job="ditto-aggregator",instance="good"}
        values: 1000000000000000000-100000000000000x60
      - series: ditto_aggregator_balance_wei{job="ditto-aggregator",instance="topped"}
        values: 1000000000000000000-1000000000000000x30 2000000000000000000-100000000000000x30
      - *bad-aggregator
      - *good-aggregator
      - &topped-aggregator
        series: ditto_network_info{job="ditto-aggregator",instance="topped",network="example",target_chain="1"}
        values: 1x600
    alert_rule_test:
      - eval_time: 20m
        alertname: DittoBalanceFalling
      - eval_time: 45m
        alertname: DittoBalanceFalling
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "At the rate of the last six hours, the submitter will run out of funds within a day (aggregator bad)"
              runbook: docs/reference/runbook.md#dittobalancefalling
  - name: 'DittoSlotsLate: nine of ten slots begin within half a second, or not'
    interval: 1m
    input_series:
      - series: ditto_operator_slot_lag_seconds_bucket{job="ditto-operator",instance="bad",le="0.5"}
        values: 0+3x30
      - series: ditto_operator_slot_lag_seconds_bucket{job="ditto-operator",instance="bad",le="1.0"}
        values: 0+30x30
      - series: ditto_operator_slot_lag_seconds_bucket{job="ditto-operator",instance="bad",le="+Inf"}
        values: 0+30x30
      - series: ditto_operator_slot_lag_seconds_bucket{job="ditto-operator",instance="good",le="0.5"}
        values: 0+29x30
      - series: ditto_operator_slot_lag_seconds_bucket{job="ditto-operator",instance="good",le="1.0"}
        values: 0+30x30
      - series: ditto_operator_slot_lag_seconds_bucket{job="ditto-operator",instance="good",le="+Inf"}
        values: 0+30x30
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 4m
        alertname: DittoSlotsLate
      - eval_time: 20m
        alertname: DittoSlotsLate
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad is starting slots 944.4ms late"
              runbook: docs/reference/runbook.md#dittoslotslate
  - name: 'DittoClockDrift: a clock ahead, one behind the chain, and those that are right'
    interval: 1m
    input_series:
      - series: ditto_clock_seconds{job="ditto-operator",instance="bad"}
        values: 2+60x10
      - series: ditto_clock_seconds{job="ditto-operator",instance="good"}
        values: 0.2+60x10
      - series: ditto_clock_max_error_seconds{job="ditto-operator",instance="loose"}
        values: 0.3x10
      - series: ditto_clock_synchronised{job="ditto-operator",instance="loose"}
        values: 1x10
      - series: ditto_clock_max_error_seconds{job="ditto-operator",instance="good"}
        values: 16x10
      - series: ditto_clock_synchronised{job="ditto-operator",instance="good"}
        values: '0x10'
      - series: ditto_clock_seconds{job="ditto-aggregator",instance="bad"}
        values: 0+60x10
      - series: ditto_chain_head_timestamp_seconds{job="ditto-aggregator",instance="bad",chain="1"}
        values: 5+60x10
      - series: ditto_chain_head_timestamp_seconds{job="ditto-operator",instance="good",chain="1"}
        values: 1+60x10
      - *bad-operator
      - *good-operator
      - &loose-operator
        series: ditto_network_info{job="ditto-operator",instance="loose",network="example",target_chain="1"}
        values: 1x600
      - *bad-aggregator
    alert_rule_test:
      - eval_time: 1m
        alertname: DittoClockDrift
      - eval_time: 5m
        alertname: DittoClockDrift
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: The clock of bad is 2s off
              runbook: docs/reference/runbook.md#dittoclockdrift
          - exp_labels:
              severity: warning
              chain: '1'
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: The clock of bad is 5s off
              runbook: docs/reference/runbook.md#dittoclockdrift
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: loose
              target_chain: "1"
            exp_annotations:
              summary: The clock of loose is 300ms off
              runbook: docs/reference/runbook.md#dittoclockdrift
  - name: 'DittoDiskFull: room for the journal, or hardly any'
    interval: 1m
    input_series:
      - series: ditto_disk_free_bytes{job="ditto-operator",instance="bad"}
        values: 1073741824x2 134217728x10
      - series: ditto_disk_free_bytes{job="ditto-operator",instance="good"}
        values: 1073741824x12
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 3m
        alertname: DittoDiskFull
      - eval_time: 6m
        alertname: DittoDiskFull
        exp_alerts:
          - exp_labels:
              severity: critical
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "The disk of bad has only 128MiB free"
              runbook: docs/reference/runbook.md#dittodiskfull
  - name: 'DittoDiskFilling: a disk that is full tomorrow; one whose logs are rotated'
    interval: 5m
    input_series:
      - series: ditto_disk_free_bytes{job="ditto-operator",instance="bad"}
        values: 20000000000-100000000x120
      - series: ditto_disk_free_bytes{job="ditto-operator",instance="good"}
        values: 20000000000x120
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 20m
        alertname: DittoDiskFilling
      - eval_time: 300m
        alertname: DittoDiskFilling
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "At the rate of the last six hours, the disk of bad will be full within a day"
              runbook: docs/reference/runbook.md#dittodiskfilling
  - name: 'DittoLosesTurns: while it rests, and not for another warning'
    interval: 1m
    input_series:
      - series: ditto_warning{job="ditto-operator",instance="bad",check="turns"}
        values: 0x5 1x10 0x5
      - series: ditto_warning{job="ditto-operator",instance="good",check="disk"}
        values: 1x20
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoLosesTurns
      - eval_time: 6m
        alertname: DittoLosesTurns
        exp_alerts:
          - exp_labels:
              severity: warning
              check: turns
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad is suspended as a performer because a quorum rejected its proposals"
              runbook: docs/reference/runbook.md#dittolosesturns
      - eval_time: 20m
        alertname: DittoLosesTurns
  - name: 'DittoReloadRefused: a key that is not in force; one that is mended at once'
    interval: 1m
    input_series:
      - series: ditto_warning{job="ditto-operator",instance="bad",check="configuration"}
        values: 0 1x10
      - series: ditto_warning{job="ditto-operator",instance="good",check="configuration"}
        values: 0 1 0x10
      - series: ditto_warning{job="ditto-operator",instance="good",check="disk"}
        values: 1x11
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoReloadRefused
      - eval_time: 7m
        alertname: DittoReloadRefused
        exp_alerts:
          - exp_labels:
              severity: warning
              check: configuration
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "ditto-operator at bad did not fully apply its reloaded configuration"
              runbook: docs/reference/runbook.md#dittoreloadrefused
  - name: 'DittoAnnouncementIgnored: a broken text; one that is corrected at once'
    interval: 1m
    input_series:
      - series: ditto_warning{job="ditto-operator",instance="bad",check="announcement"}
        values: 0 1x10
      - series: ditto_warning{job="ditto-operator",instance="good",check="announcement"}
        values: 0 1 0x10
      - series: ditto_warning{job="ditto-operator",instance="good",check="disk"}
        values: 1x11
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoAnnouncementIgnored
      - eval_time: 7m
        alertname: DittoAnnouncementIgnored
        exp_alerts:
          - exp_labels:
              severity: warning
              check: announcement
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "ditto-operator at bad cannot apply the network's announcement"
              runbook: docs/reference/runbook.md#dittoannouncementignored
  - name: 'DittoNotEarning: others are paid; an operator without power expects nothing'
    interval: 5m
    input_series:
      - series: ditto_operator_unpaid_epochs{job="ditto-operator",instance="bad"}
        values: 0 1x3 2x10
      - series: ditto_operator_own_power{job="ditto-operator",instance="bad"}
        values: 100x14
      - series: ditto_operator_unpaid_epochs{job="ditto-operator",instance="good"}
        values: 1x14
      - series: ditto_operator_own_power{job="ditto-operator",instance="good"}
        values: 100x14
      - series: ditto_operator_unpaid_epochs{job="ditto-operator",instance="watcher"}
        values: 5x14
      - series: ditto_operator_own_power{job="ditto-operator",instance="watcher"}
        values: '0x14'
      - *bad-operator
      - *good-operator
      - &watcher-operator
        series: ditto_network_info{job="ditto-operator",instance="watcher",network="example",target_chain="1"}
        values: 1x600
    alert_rule_test:
      - eval_time: 15m
        alertname: DittoNotEarning
      - eval_time: 25m
        alertname: DittoNotEarning
      - eval_time: 35m
        alertname: DittoNotEarning
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad has voting power but earned nothing in 2 epochs"
              runbook: docs/reference/runbook.md#dittonotearning
  - name: 'DittoEarningsNotCertified: one node that is behind is no reason'
    interval: 5m
    input_series:
      - series: ditto_operator_uncertified_epochs{job="ditto-operator",instance="one"}
        values: 3x20
      - series: ditto_operator_uncertified_epochs{job="ditto-operator",instance="two"}
        values: 1x9 3x11
      - series: ditto_operator_uncertified_epochs{job="ditto-operator",instance="good"}
        values: '0x20'
      - *one-operator
      - *two-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 45m
        alertname: DittoEarningsNotCertified
      - eval_time: 60m
        alertname: DittoEarningsNotCertified
      - eval_time: 85m
        alertname: DittoEarningsNotCertified
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              target_chain: "1"
              network: example
            exp_annotations:
              summary: "Operator earnings for the last 3 epochs are not certified (chain 1)"
              runbook: docs/reference/runbook.md#dittoearningsnotcertified
  - name: 'DittoRewardsUnfunded: less than what an epoch costs'
    interval: 5m
    input_series:
      - series: ditto_operator_funded_epochs{job="ditto-operator",instance="one"}
        values: 1.5x3 0.5x10
      - series: ditto_operator_funded_epochs{job="ditto-operator",instance="two"}
        values: 1.5x3 0.5x10
      - series: ditto_operator_funded_epochs{job="ditto-operator",instance="good"}
        values: '30x14'
      - *one-operator
      - *two-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 15m
        alertname: DittoRewardsUnfunded
      - eval_time: 20m
        alertname: DittoRewardsUnfunded
      - eval_time: 35m
        alertname: DittoRewardsUnfunded
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              target_chain: "1"
              network: example
            exp_annotations:
              summary: "The Rewards contract has ether for only 0.50 epochs (chain 1)"
              runbook: docs/reference/runbook.md#dittorewardsunfunded
  - name: 'DittoStakerPayUnfunded: one more payment; who stopped paying is left alone'
    interval: 5m
    input_series:
      - series: ditto_operator_funded_staker_payments{job="ditto-operator",instance="one"}
        values: 7.5x6 1.5x20 NaN NaN NaN NaN NaN NaN
      - series: ditto_operator_funded_staker_payments{job="ditto-operator",instance="two"}
        values: 7.5x6 1.5x20 NaN NaN NaN NaN NaN NaN
      - series: ditto_operator_funded_staker_payments{job="ditto-operator",instance="good"}
        values: '30x34'
      - *one-operator
      - *two-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 30m
        alertname: DittoStakerPayUnfunded
      - eval_time: 50m
        alertname: DittoStakerPayUnfunded
      - eval_time: 90m
        alertname: DittoStakerPayUnfunded
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              target_chain: "1"
              network: example
            exp_annotations:
              summary: "Governance has tokens for only 1.50 more payments to stakers (chain 1)"
              runbook: docs/reference/runbook.md#dittostakerpayunfunded
      - eval_time: 165m
        alertname: DittoStakerPayUnfunded
  - name: 'DittoStrategyUnlisted: until its weight is zero'
    interval: 5m
    input_series:
      - series: ditto_operator_unlisted_strategy{job="ditto-operator",instance="one",strategy="0x57"}
        values: 1x12 0x12
      - series: ditto_operator_unlisted_strategy{job="ditto-operator",instance="good",strategy="0x57"}
        values: '0x25'
      - *one-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 20m
        alertname: DittoStrategyUnlisted
      - eval_time: 50m
        alertname: DittoStrategyUnlisted
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              target_chain: "1"
              network: example
              strategy: "0x57"
            exp_annotations:
              summary: "Stakers of 0x57 are not paid while it is off EigenLayer's whitelist (chain 1)"
              runbook: docs/reference/runbook.md#dittostrategyunlisted
      - eval_time: 90m
        alertname: DittoStrategyUnlisted
  - name: 'DittoDescriptorsLow: four fifths of what may be open'
    interval: 1m
    input_series:
      - series: process_open_fds{job="ditto-operator",instance="bad"}
        values: 100x2 900x10
      - series: process_max_fds{job="ditto-operator",instance="bad"}
        values: 1000x12
      - series: process_open_fds{job="ditto-operator",instance="good"}
        values: 700x12
      - series: process_max_fds{job="ditto-operator",instance="good"}
        values: 1000x12
      - series: process_open_fds{job="other",instance="bad"}
        values: 900x12
      - series: process_max_fds{job="other",instance="bad"}
        values: 1000x12
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 6m
        alertname: DittoDescriptorsLow
      - eval_time: 9m
        alertname: DittoDescriptorsLow
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: bad has 90% of its file descriptors open
              runbook: docs/reference/runbook.md#dittodescriptorslow
  - name: 'DittoMessagesDropped: for lack of room, and not what one peer sends beyond its limits'
    interval: 1m
    input_series:
      - series: ditto_p2p_dropped_total{job="ditto-aggregator",instance="bad",what="vote",reason="queue_full"}
        values: 0x5 20x10
      - series: ditto_p2p_dropped_total{job="ditto-aggregator",instance="good",what="gossip",reason="rate_limited"}
        values: 0x5 500x10
      - series: ditto_p2p_dropped_total{job="ditto-aggregator",instance="good",what="vote",reason="queue_full"}
        values: 3x15
      - *bad-aggregator
      - *good-aggregator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoMessagesDropped
      - eval_time: 10m
        alertname: DittoMessagesDropped
        exp_alerts:
          - exp_labels:
              severity: warning
              what: vote
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad dropped 20 vote messages in 10 minutes"
              runbook: docs/reference/runbook.md#dittomessagesdropped
  - name: 'DittoEndpointDown: an endpoint that is down for five minutes, while another answers'
    interval: 1m
    input_series:
      - series: ditto_rpc_endpoint_up{job="ditto-operator",instance="bad",chain="1",endpoint="a:1"}
        values: 1x2 0x10
      - series: ditto_rpc_endpoint_up{job="ditto-operator",instance="bad",chain="1",endpoint="b:1"}
        values: 1x12
      - series: ditto_rpc_endpoint_up{job="ditto-operator",instance="good",chain="1",endpoint="a:1"}
        values: 1 0 0 1 0 0 1 1 1 1 1 1
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 6m
        alertname: DittoEndpointDown
      - eval_time: 9m
        alertname: DittoEndpointDown
        exp_alerts:
          - exp_labels:
              severity: warning
              chain: '1'
              endpoint: a:1
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: 'a:1 (chain 1) is down for bad'
              runbook: docs/reference/runbook.md#dittoendpointdown
  - name: 'DittoNodeOnFork: a pin outvoted, an endpoint that contradicts; one that is merely behind is no fork'
    interval: 1m
    input_series:
      - series: ditto_rpc_pins_outvoted_total{job="ditto-operator",instance="bad",chain="1"}
        values: 0x5 1x10
      - series: ditto_rpc_set_aside_total{job="ditto-operator",instance="bad",chain="1",endpoint="a:1",reason="contradicts"}
        values: 0x5 1x10
      - series: ditto_rpc_set_aside_total{job="ditto-aggregator",instance="bad",chain="1",endpoint="a:1",reason="contradicts"}
        values: 0x5 1x10
      - series: ditto_rpc_set_aside_total{job="ditto-operator",instance="good",chain="1",endpoint="a:1",reason="unknown"}
        values: 0x5 9x10
      - series: ditto_rpc_pins_outvoted_total{job="ditto-operator",instance="good",chain="1"}
        values: 4x15
      - *bad-operator
      - *bad-aggregator
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoNodeOnFork
      - eval_time: 8m
        alertname: DittoNodeOnFork
        exp_alerts:
          - exp_labels:
              severity: warning
              chain: '1'
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "An endpoint of bad disagrees with the majority on blocks of chain 1"
              runbook: docs/reference/runbook.md#dittonodeonfork
          - exp_labels:
              severity: warning
              chain: '1'
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "An endpoint of bad disagrees with the majority on blocks of chain 1"
              runbook: docs/reference/runbook.md#dittonodeonfork
  - name: 'DittoFalseState: an endpoint whose state was disproved, and not one that never was'
    interval: 1m
    input_series:
      - series: ditto_evm_false_state_total{job="ditto-operator",instance="bad",chain="1",endpoint="a:1"}
        values: 0x5 1x10
      - series: ditto_evm_false_state_total{job="ditto-operator",instance="bad",chain="1",endpoint="b:1"}
        values: 0x15
      - series: ditto_evm_false_state_total{job="ditto-operator",instance="good",chain="1",endpoint="a:1"}
        values: '0x15'
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoFalseState
      - eval_time: 8m
        alertname: DittoFalseState
        exp_alerts:
          - exp_labels:
              severity: warning
              chain: '1'
              endpoint: a:1
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "a:1 returned invalid state of chain 1 to bad"
              runbook: docs/reference/runbook.md#dittofalsestate
  - name: 'DittoSleeperDiffers: from the first difference until the next start'
    interval: 1m
    input_series:
      - series: ditto_operator_sleep_differences_total{job="ditto-operator",instance="bad",kind="traces"}
        values: 0x5 1x300
      - series: ditto_operator_sleep_differences_total{job="ditto-operator",instance="good",kind="traces"}
        values: 0x300
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoSleeperDiffers
      - eval_time: 290m
        alertname: DittoSleeperDiffers
        exp_alerts:
          - exp_labels:
              severity: warning
              kind: traces
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad missed a change that mattered to a sleeping workflow"
              runbook: docs/reference/runbook.md#dittosleeperdiffers
  - name: 'A verifier that finds a difference, and then stops advancing'
    interval: 1m
    input_series:
      - series: ditto_verifier_operations_total{job="ditto-verifier",instance="v",result="different"}
        values: 0x5 1x60
      - series: ditto_verifier_block{job="ditto-verifier",instance="v"}
        values: 1+5x20 101x40
      - series: ditto_verifier_operations_total{job="ditto-verifier",instance="good",result="different"}
        values: '0x65'
      - series: ditto_verifier_block{job="ditto-verifier",instance="good"}
        values: '1+5x60'
      - &v-verifier
        series: ditto_network_info{job="ditto-verifier",instance="v",network="example",target_chain="1"}
        values: 1x600
      - &good-verifier
        series: ditto_network_info{job="ditto-verifier",instance="good",network="example",target_chain="10"}
        values: 1x600
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoQuorumDiffers
      - eval_time: 20m
        alertname: DittoVerifierBlind
      - eval_time: 10m
        alertname: DittoQuorumDiffers
        exp_alerts:
          - exp_labels: { severity: critical, result: different, job: ditto-verifier, instance: v, target_chain: "1" }
            exp_annotations:
              summary: "A quorum certified calls that v does not get from the published code"
              runbook: docs/reference/runbook.md#dittoquorumdiffers
      - eval_time: 50m
        alertname: DittoVerifierBlind
        exp_alerts:
          - exp_labels: { severity: warning, job: ditto-verifier, instance: v, target_chain: "1" }
            exp_annotations:
              summary: "v cannot verify some batches"
              runbook: docs/reference/runbook.md#dittoverifierblind
  - name: 'DittoVerifierBehind: not while it catches up after a restart'
    interval: 1m
    input_series:
      - series: ditto_verifier_blocks_behind{job="ditto-verifier",instance="v"}
        values: 500 100 3x8 100x10
    alert_rule_test:
      - eval_time: 10m
        alertname: DittoVerifierBehind
      - eval_time: 20m
        alertname: DittoVerifierBehind
        exp_alerts:
          - exp_labels: { severity: warning, job: ditto-verifier, instance: v }
            exp_annotations:
              summary: "v is far behind the head"
              runbook: docs/reference/runbook.md#dittoverifierbehind
  - name: 'DittoCallsDiffer: from the first difference until the next start'
    interval: 1m
    input_series:
      - series: ditto_evm_compared_total{job="ditto-operator",instance="bad",chain="1",result="different"}
        values: 0x5 1x300 0x5
      - series: ditto_evm_compared_total{job="ditto-operator",instance="good",chain="1",result="different"}
        values: 0x300
      - series: ditto_evm_compared_total{job="ditto-operator",instance="good",chain="1",result="same"}
        values: 0+9x300
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoCallsDiffer
      - eval_time: 290m
        alertname: DittoCallsDiffer
        exp_alerts:
          - exp_labels:
              severity: warning
              chain: '1'
              result: different
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "A call on chain 1 returned different results in bad and at its endpoint"
              runbook: docs/reference/runbook.md#dittocallsdiffer
      - eval_time: 310m
        alertname: DittoCallsDiffer
  - name: 'DittoRulesUnknown: ten minutes after a fork, until an update knows it'
    interval: 1m
    input_series:
      - series: ditto_evm_unknown_rules{job="ditto-operator",instance="bad",chain="8453"}
        values: 0x5 1x20 0x5
      - series: ditto_evm_unknown_rules{job="ditto-operator",instance="good",chain="8453"}
        values: '0x32'
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 10m
        alertname: DittoRulesUnknown
      - eval_time: 20m
        alertname: DittoRulesUnknown
        exp_alerts:
          - exp_labels:
              severity: warning
              chain: '8453'
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "Chain 8453 uses EVM rules unknown to the release on bad"
              runbook: docs/reference/runbook.md#dittorulesunknown
      - eval_time: 30m
        alertname: DittoRulesUnknown
  - name: 'DittoNotInSet: an operator without power for ten minutes'
    interval: 1m
    input_series:
      - series: ditto_operator_own_power{job="ditto-operator",instance="bad"}
        values: 1000x2 0x15
      - series: ditto_operator_own_power{job="ditto-operator",instance="good"}
        values: 1000x17
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 11m
        alertname: DittoNotInSet
      - eval_time: 14m
        alertname: DittoNotInSet
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: bad has no voting power in the operator set
              runbook: docs/reference/runbook.md#dittonotinset
  - name: 'DittoConflictAvoided: one is enough'
    interval: 1m
    input_series:
      - series: ditto_operator_conflicts_avoided_total{job="ditto-operator",instance="bad"}
        values: 0x5 1x10
      - series: ditto_operator_conflicts_avoided_total{job="ditto-operator",instance="good"}
        values: 7x15
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoConflictAvoided
      - eval_time: 8m
        alertname: DittoConflictAvoided
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: bad withheld verdicts that contradict earlier ones
              runbook: docs/reference/runbook.md#dittoconflictavoided
  - name: 'DittoVotesLost: votes that reach nobody; abstaining is DittoAbstaining'
    interval: 1m
    input_series:
      - series: ditto_operator_votes_missed_total{job="ditto-operator",instance="bad",reason="undelivered"}
        values: 0x5 5x10
      - series: ditto_operator_votes_missed_total{job="ditto-operator",instance="good",reason="abstained"}
        values: 0+5x15
      - series: ditto_operator_votes_missed_total{job="ditto-operator",instance="good",reason="refused"}
        values: 0x5 1x10
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoVotesLost
      - eval_time: 9m
        alertname: DittoVotesLost
        exp_alerts:
          - exp_labels:
              severity: warning
              reason: undelivered
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad is losing votes: undelivered"
              runbook: docs/reference/runbook.md#dittovoteslost
  - name: 'DittoSandboxFailing: zygotes that die again and again, or none at all; one that is replaced is fine'
    interval: 1m
    input_series:
      - series: ditto_sandbox_zygotes_lost_total{job="ditto-operator",instance="bad"}
        values: 0x5 6x10
      - series: ditto_sandbox_zygotes{job="ditto-operator",instance="bad"}
        values: 2x15
      - series: ditto_sandbox_zygotes_lost_total{job="ditto-operator",instance="good"}
        values: 0x5 1x10
      - series: ditto_sandbox_zygotes{job="ditto-operator",instance="good"}
        values: 2x5 0 2x9
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoSandboxFailing
      - eval_time: 9m
        alertname: DittoSandboxFailing
        exp_alerts:
          - exp_labels:
              severity: critical
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "The sandbox zygotes of bad are failing"
              runbook: docs/reference/runbook.md#dittosandboxfailing
  - name: 'DittoSandboxFailing: none ready'
    interval: 1m
    input_series:
      - series: ditto_sandbox_zygotes_lost_total{job="ditto-operator",instance="bad"}
        values: '0x10'
      - series: ditto_sandbox_zygotes{job="ditto-operator",instance="bad"}
        values: 2x3 0x7
      - series: ditto_sandbox_zygotes{job="ditto-operator",instance="good"}
        values: '2x10'
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 4m
        alertname: DittoSandboxFailing
      - eval_time: 6m
        alertname: DittoSandboxFailing
        exp_alerts:
          - exp_labels:
              severity: critical
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "The sandbox zygotes of bad are failing"
              runbook: docs/reference/runbook.md#dittosandboxfailing
  - name: 'DittoOtherEngine: for half an hour: longer than it takes to bring out a release'
    interval: 1m
    input_series:
      - series: ditto_stage_items_total{job="ditto-operator",instance="bad",stage="judge",outcome="other_engine"}
        values: 0+1x90
      - series: ditto_stage_items_total{job="ditto-operator",instance="good",stage="judge",outcome="other_engine"}
        values: 0+1x20 20x70
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 30m
        alertname: DittoOtherEngine
      - eval_time: 80m
        alertname: DittoOtherEngine
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad is receiving proposals from a different engine"
              runbook: docs/reference/runbook.md#dittootherengine
  - name: 'DittoEquivocation: proven at the aggregator, seen at an operator'
    interval: 1m
    input_series:
      - series: ditto_aggregator_equivocations_total{job="ditto-aggregator",instance="bad",fault="votes"}
        values: 0x5 1x10
      - series: ditto_operator_equivocations_total{job="ditto-operator",instance="bad"}
        values: 0x5 1x10
      - series: ditto_operator_equivocations_total{job="ditto-operator",instance="good"}
        values: 2x15
      - *bad-aggregator
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoEquivocation
      - eval_time: 8m
        alertname: DittoEquivocation
        exp_alerts:
          - exp_labels:
              severity: warning
              fault: votes
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: bad saw an operator contradict itself
              runbook: docs/reference/runbook.md#dittoequivocation
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: bad saw an operator contradict itself
              runbook: docs/reference/runbook.md#dittoequivocation
  - name: 'DittoNothingMined: certificates and no transaction; a standby whose aggregator works is fine, and so is a network at rest'
    interval: 1m
    input_series:
      - series: ditto_aggregator_submissions_total{job="ditto-aggregator",instance="bad",outcome="mined"}
        values: 0+2x10 20x20
      - series: ditto_aggregator_submissions_total{job="ditto-aggregator",instance="bad",outcome="sent"}
        values: 0+2x10 20x20
      - series: ditto_aggregator_hindrances_total{job="ditto-aggregator",instance="bad",hindrance="node"}
        values: 0x10 0+2x20
      - series: ditto_aggregator_certificates_total{job="ditto-aggregator",instance="bad"}
        values: 0+2x30
      - series: ditto_aggregator_tasks_total{job="ditto-aggregator",instance="bad",state="executed"}
        values: 0+9x10 90x20
      - series: ditto_aggregator_submissions_total{job="ditto-aggregator",instance="refusing",outcome="mined"}
        values: '0x30'
      - series: ditto_aggregator_submissions_total{job="ditto-aggregator",instance="refusing",outcome="sent"}
        values: '0x30'
      - series: ditto_aggregator_hindrances_total{job="ditto-aggregator",instance="refusing",hindrance="settles_nothing"}
        values: 0+2x30
      - series: ditto_aggregator_certificates_total{job="ditto-aggregator",instance="refusing"}
        values: 0+2x30
      - series: ditto_aggregator_tasks_total{job="ditto-aggregator",instance="refusing",state="executed"}
        values: '0x30'
      - series: ditto_aggregator_tasks_total{job="ditto-aggregator",instance="bad",state="superseded"}
        values: '0x30'
      - series: ditto_aggregator_submissions_total{job="ditto-aggregator",instance="standby",outcome="mined"}
        values: '0x30'
      - series: ditto_aggregator_certificates_total{job="ditto-aggregator",instance="standby"}
        values: 0+2x30
      - series: ditto_aggregator_tasks_total{job="ditto-aggregator",instance="standby",state="superseded"}
        values: 0+9x30
      - series: ditto_aggregator_submissions_total{job="ditto-aggregator",instance="rest",outcome="mined"}
        values: 5x30
      - series: ditto_aggregator_certificates_total{job="ditto-aggregator",instance="rest"}
        values: 5x30
      - series: ditto_aggregator_tasks_total{job="ditto-aggregator",instance="rest",state="executed"}
        values: 5x30
      - series: ditto_aggregator_submissions_total{job="ditto-aggregator",instance="good",outcome="mined"}
        values: '0+2x30'
      - series: ditto_aggregator_certificates_total{job="ditto-aggregator",instance="good"}
        values: '0+2x30'
      - series: ditto_aggregator_tasks_total{job="ditto-aggregator",instance="good",state="executed"}
        values: '0+9x30'
      - *bad-aggregator
      - &refusing-aggregator
        series: ditto_network_info{job="ditto-aggregator",instance="refusing",network="example",target_chain="1"}
        values: 1x600
      - &standby-aggregator
        series: ditto_network_info{job="ditto-aggregator",instance="standby",network="example",target_chain="1"}
        values: 1x600
      - *rest-aggregator
      - *good-aggregator
    alert_rule_test:
      - eval_time: 15m
        alertname: DittoNothingMined
      - eval_time: 25m
        alertname: DittoNothingMined
        exp_alerts:
          - exp_labels:
              severity: critical
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad is certifying batches, but none reaches the chain"
              runbook: docs/reference/runbook.md#dittonothingmined
  - name: 'DittoSubmittingLoses: over an hour, on each chain by itself'
    interval: 1m
    input_series:
      - series: ditto_aggregator_submission_cost_gwei_total{job="ditto-aggregator",instance="bad",chain="1",part="execution"}
        values: 0+20000000x90
      - series: ditto_aggregator_submission_cost_gwei_total{job="ditto-aggregator",instance="bad",chain="1",part="data"}
        values: 0+5000000x90
      - series: ditto_aggregator_submission_earned_gwei_total{job="ditto-aggregator",instance="bad",chain="1"}
        values: 0+15000000x90
      - series: ditto_aggregator_submission_cost_gwei_total{job="ditto-aggregator",instance="good",chain="1",part="execution"}
        values: 0+20000000x90
      - series: ditto_aggregator_submission_earned_gwei_total{job="ditto-aggregator",instance="good",chain="1"}
        values: 0+21000000x90
      - *bad-aggregator
      - *good-aggregator
    alert_rule_test:
      - eval_time: 5m
        alertname: DittoSubmittingLoses
      - eval_time: 80m
        alertname: DittoSubmittingLoses
        exp_alerts:
          - exp_labels:
              severity: warning
              chain: '1'
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad lost 0.600000 coins on submissions to chain 1 in the last hour"
              runbook: docs/reference/runbook.md#dittosubmittingloses
  - name: DittoWorkerDown
    interval: 1m
    input_series:
      - series: ditto_workers_up{job="ditto-operator",instance="bad",worker="a"}
        values: 1 0x20
      - series: ditto_workers_up{job="ditto-operator",instance="good",worker="a"}
        values: 1x21
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 3m
        alertname: DittoWorkerDown
      - eval_time: 15m
        alertname: DittoWorkerDown
        exp_alerts:
          - exp_labels: { severity: warning, job: ditto-operator, instance: bad, worker: a, target_chain: "1" }
            exp_annotations:
              summary: "Worker a of bad gets no work"
              runbook: docs/reference/runbook.md#dittoworkerdown
  - name: DittoWorkersUnusable
    interval: 1m
    input_series:
      - series: ditto_warning{job="ditto-operator",instance="bad",check="workers"}
        values: 1x21
      - series: ditto_warning{job="ditto-operator",instance="good",check="workers"}
        values: 0x21
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 3m
        alertname: DittoWorkersUnusable
      - eval_time: 15m
        alertname: DittoWorkersUnusable
        exp_alerts:
          - exp_labels: { severity: warning, job: ditto-operator, instance: bad, check: workers, target_chain: "1" }
            exp_annotations:
              summary: "bad has no broker or no worker, or refuses one"
              runbook: docs/reference/runbook.md#dittoworkersunusable
  - name: DittoWorkerLate
    interval: 1m
    input_series:
      - series: ditto_workers_runs_total{job="ditto-operator",instance="bad",worker="a",result="late"}
        values: 0+20x21
      - series: ditto_workers_runs_total{job="ditto-operator",instance="good",worker="a",result="late"}
        values: 0+1x21
      - series: ditto_workers_runs_total{job="ditto-operator",instance="bad",worker="a",result="idle"}
        values: 0+100x21
      - series: ditto_workers_runs_total{job="ditto-operator",instance="good",worker="a",result="idle"}
        values: 0+100x21
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 3m
        alertname: DittoWorkerLate
      - eval_time: 15m
        alertname: DittoWorkerLate
        exp_alerts:
          - exp_labels: { severity: warning, job: ditto-operator, instance: bad, worker: a, target_chain: "1" }
            exp_annotations:
              summary: "Worker a of bad does not complete its scripts"
              runbook: docs/reference/runbook.md#dittoworkerlate
  - name: 'DittoSubmissionsHindered: by what somebody has to mend; waiting for a turn is no hindrance to act on'
    interval: 1m
    input_series:
      - series: ditto_aggregator_hindrances_total{job="ditto-aggregator",instance="bad",hindrance="funds"}
        values: 0x5 0+1x10
      - series: ditto_aggregator_hindrances_total{job="ditto-aggregator",instance="good",hindrance="not_yet"}
        values: 0+5x15
      - series: ditto_aggregator_hindrances_total{job="ditto-aggregator",instance="good",hindrance="nonce"}
        values: 0x5 1x10
      - *bad-aggregator
      - *good-aggregator
    alert_rule_test:
      - eval_time: 7m
        alertname: DittoSubmissionsHindered
      - eval_time: 14m
        alertname: DittoSubmissionsHindered
        exp_alerts:
          - exp_labels:
              severity: warning
              hindrance: funds
              job: ditto-aggregator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad cannot submit certificates: funds"
              runbook: docs/reference/runbook.md#dittosubmissionshindered
  - name: 'DittoGovernanceUsedPower: one operator that sees it is enough'
    interval: 1m
    input_series:
      - series: ditto_governance_power_used{job="ditto-operator",instance="one",power="set_withdrawn"}
        values: '0x3 2x10 0x5'
      - series: ditto_governance_power_used{job="ditto-operator",instance="one",power="handler_changed"}
        values: '0x20'
      - series: ditto_governance_power_used{job="ditto-operator",instance="two",power="set_withdrawn"}
        values: '0x20'
      - series: ditto_governance_power_used{job="ditto-operator",instance="good",power="set_withdrawn"}
        values: '0x20'
      - *one-operator
      - *two-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 3m
        alertname: DittoGovernanceUsedPower
      - eval_time: 4m
        alertname: DittoGovernanceUsedPower
        exp_alerts:
          - exp_labels:
              severity: critical
              job: ditto-operator
              power: set_withdrawn
              target_chain: "1"
              network: example
            exp_annotations:
              summary: "Governance used an exceptional power in the last seven days: set_withdrawn (chain 1)"
              runbook: docs/reference/runbook.md#dittogovernanceusedpower
      - eval_time: 16m
        alertname: DittoGovernanceUsedPower
  - name: 'DittoAbstaining: listed tasks do not count'
    interval: 1m
    input_series:
      - series: ditto_operator_verdicts_total{job="ditto-operator",instance="bad",verdict="abstain"}
        values: '0+90x20'
      - series: ditto_operator_verdicts_total{job="ditto-operator",instance="bad",verdict="approve"}
        values: '0+30x20'
      - series: ditto_operator_listed_abstentions_total{job="ditto-operator",instance="bad"}
        values: '0+30x20'
      - series: ditto_operator_verdicts_total{job="ditto-operator",instance="good",verdict="abstain"}
        values: '0+90x20'
      - series: ditto_operator_verdicts_total{job="ditto-operator",instance="good",verdict="approve"}
        values: '0+30x20'
      - series: ditto_operator_listed_abstentions_total{job="ditto-operator",instance="good"}
        values: '0+90x20'
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 20m
        alertname: DittoAbstaining
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "bad abstains from 50% of the tasks"
              runbook: docs/reference/runbook.md#dittoabstaining
  - name: 'DittoNotReady: a new network waits for its first set'
    interval: 1m
    input_series:
      - series: ditto_ready{job="ditto-operator",instance="good",check="signer"}
        values: '0x26 1x10'
      - series: ditto_ready{job="ditto-operator",instance="bad",check="operator_set"}
        values: '0x37'
      - series: ditto_ready{job="ditto-operator",instance="bad",check="standby_ledger"}
        values: '0x37'
      - series: ditto_chain_first_set_settling{job="ditto-operator",instance="bad",chain="1"}
        values: '1x26 0x10'
      - series: ditto_ready{job="ditto-operator",instance="good",check="operator_set"}
        values: '0x26 1x10'
      - series: ditto_ready{job="ditto-operator",instance="good",check="standby_ledger"}
        values: '0x26 1x10'
      - series: ditto_chain_first_set_settling{job="ditto-operator",instance="good",chain="10"}
        values: '1x26 0x10'
      - *bad-operator
      - *good-operator
    alert_rule_test:
      - eval_time: 26m
        alertname: DittoNotReady
      - eval_time: 26m
        alertname: DittoNotStandingBy
      - eval_time: 26m
        alertname: DittoWrongSigner
      - eval_time: 35m
        alertname: DittoNotReady
        exp_alerts:
          - exp_labels:
              severity: critical
              job: ditto-operator
              instance: bad
              check: operator_set
              target_chain: "1"
            exp_annotations:
              summary: "ditto-operator at bad is not ready: operator_set"
              runbook: docs/reference/runbook.md#dittonotready
  - name: 'A node that is down keeps its chain; one of release 0.4 has that of its scrape target, or none'
    interval: 1m
    input_series:
      - series: up{job="ditto-operator",instance="bad"}
        values: '1 0x60'
      - series: ditto_network_info{job="ditto-operator",instance="bad",network="example",target_chain="1"}
        values: '1 stale'
      - series: up{job="ditto-operator",instance="old"}
        values: '1 0x60'
      - series: up{job="ditto-operator",instance="labelled",target_chain="137"}
        values: '1 0x60'
      - series: up{job="ditto-operator",instance="good"}
        values: '1x61'
      - *good-operator
    alert_rule_test:
      - eval_time: 60m
        alertname: DittoDown
        exp_alerts:
          - exp_labels:
              severity: critical
              job: ditto-operator
              instance: bad
              target_chain: "1"
            exp_annotations:
              summary: "ditto-operator at bad is not responding"
              runbook: docs/reference/runbook.md#dittodown
          - exp_labels:
              severity: critical
              job: ditto-operator
              instance: old
            exp_annotations:
              summary: "ditto-operator at old is not responding"
              runbook: docs/reference/runbook.md#dittodown
          - exp_labels:
              severity: critical
              job: ditto-operator
              instance: labelled
              target_chain: "137"
            exp_annotations:
              summary: "ditto-operator at labelled is not responding"
              runbook: docs/reference/runbook.md#dittodown
  - name: 'A healthy network hides neither nodes of release 0.4 nor another network on its chain'
    interval: 1m
    input_series:
      - series: ditto_operator_funded_epochs{job="ditto-operator",instance="old"}
        values: '0.5x15'
      - series: ditto_operator_funded_epochs{job="ditto-operator",instance="labelled",target_chain="137"}
        values: '0.5x15'
      - series: ditto_operator_funded_epochs{job="ditto-operator",instance="successor"}
        values: '0.5x15'
      - series: ditto_network_info{job="ditto-operator",instance="successor",network="successor",target_chain="10"}
        values: '1x15'
      - series: ditto_operator_funded_epochs{job="ditto-operator",instance="good"}
        values: '30x15'
      - *good-operator
    alert_rule_test:
      - eval_time: 15m
        alertname: DittoRewardsUnfunded
        exp_alerts:
          - exp_labels:
              severity: warning
              job: ditto-operator
            exp_annotations:
              summary: "The Rewards contract has ether for only 0.50 epochs"
              runbook: docs/reference/runbook.md#dittorewardsunfunded
          - exp_labels:
              severity: warning
              job: ditto-operator
              target_chain: "137"
            exp_annotations:
              summary: "The Rewards contract has ether for only 0.50 epochs (chain 137)"
              runbook: docs/reference/runbook.md#dittorewardsunfunded
          - exp_labels:
              severity: warning
              job: ditto-operator
              target_chain: "10"
              network: successor
            exp_annotations:
              summary: "The Rewards contract has ether for only 0.50 epochs (chain 10)"
              runbook: docs/reference/runbook.md#dittorewardsunfunded
