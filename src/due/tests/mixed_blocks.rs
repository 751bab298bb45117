//! An endpoint that answers from other blocks, and hides the logs of an execution.

use ditto_protocol::userop::{Sequences, kernel_key};

use super::indexes::counted;
use super::*;

impl Bench {
    async fn prove_blocks(&self) {
        self.batcher.rpc().clone().with_block_proofs(&ChainConfig::new(Vec::new())).await.unwrap();
    }

    /// The sequence numbers of the operation that a new operator would build. `None` if it would build none.
    async fn sequences(&self, slot: Slot, workflow: &Arc<Workflow>) -> Option<Option<Sequences>> {
        let due = self.operator().candidates(slot, workflow).await.into_iter().find(|due| due.evidence.is_ok())?;
        Some(due.events.owed.progress.as_ref().and_then(|progress| progress.sequences))
    }
}

#[tokio::test(start_paused = true)]
async fn an_operation_in_its_own_lane_counts_the_executions_that_were_seen() {
    // The last execution is in the block after the pin, or in the pin.
    for (last, ahead) in [(600, (5, 0)), (599, (0, -1))] {
        let bench = Bench::new();
        *bench.chain() = Chain { hidden: vec![201, 401, last], ahead, ..Chain::default() };
        bench.chain().execute(100, 201, false, Default::default());
        bench.chain().execute(200, 401, true, (Share::Discarded, Trailer::default()));
        bench.chain().execute(299, last, true, Default::default());
        assert_eq!(bench.sequences(300, &counted(1)).await, Some(Some([2, 0, 0])), "{ahead:?}");
    }
}

/// Each workflow has just executed, and its next nonce does not show whether the operator knows that.
#[tokio::test(start_paused = true)]
async fn the_proof_protects_workflows_whose_nonce_cannot() {
    let edited = Workflow {
        id: ID + 1,
        options: Ok(Options { replaces: vec![ID], ..Options::default() }),
        predecessors: vec![counted(1).publication()],
        ..Workflow::clone(&counted(1))
    };
    let predecessor = Address::repeat_byte(0x33);
    let moved = Chain { predecessor, key: Some((lane_key(predecessor, ID as u32), 0)), ..Chain::default() };
    let shared_lane = Chain { key: Some((kernel_key(MODULE, ID as u32), 4)), ..Chain::default() };
    let old =
        Chain { executed: [100, 19_980, 19_990].map(|slot| (slot, 2 * slot + 1, true)).into(), ..Chain::default() };
    for (name, workflow, mut chain) in [
        ("an edit", Arc::new(edited), Chain::default()),
        ("a successor", counted(1), moved),
        ("overlap", Arc::new(overlapping(vec![every(1), limit(1, 0)])), Chain::default()),
        ("a shared lane", counted(1), shared_lane),
        ("a partial record", Arc::new(workflow(vec![every(10)])), old),
    ] {
        chain.executed.push((20_000, 40_001, true));
        chain.hidden = chain.executed.iter().map(|(_, block, _)| *block).collect();
        let bench = Bench::new();
        *bench.chain() = Chain { ahead: (0, -1), ..chain };
        assert!(bench.sequences(20_001, &workflow).await.is_some(), "{name} runs again without the proof");
        bench.prove_blocks().await;
        assert_eq!(bench.sequences(20_001, &workflow).await, None, "{name}");
        bench.chain().ahead = (0, 0);
        assert_eq!(bench.sequences(20_001, &workflow).await, None, "{name}");
        bench.chain().executed.pop();
        assert!(bench.sequences(20_001, &workflow).await.is_some(), "{name} runs with the proof if it is owed");
    }
}
