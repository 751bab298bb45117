//! Each violation is found in a batch that is otherwise correct.

use super::*;

const GWEI: u128 = 1_000_000_000;

/// Judges a lone operation, after a change to its batch and to itself.
fn judge(change: impl FnOnce(&mut Batch, &mut Operation)) -> Result<(), BatchViolation> {
    let mut operation = Operation {
        allowed_fee: 1_000 * GWEI,
        allowed_call_gas: 300_000,
        measured_gas: Some(50_000),
        call_gas: 75_000,
        price: 295_000,
        gas: 570_000,
        tip: 1,
        max_fee: 1_000 * GWEI,
        ..Operation::default()
    };
    let mut batch = Batch {
        pin: Pin { base_fee: GWEI, usual_tip: 1, has_room: true },
        shape: Shape { operations: 1, gas: operation.gas, tip: 1 },
        receipt: Receipt { base_fee: GWEI, gas_used: 370_000, earned: 370_000 * GWEI },
        ..Batch::default()
    };
    change(&mut batch, &mut operation);
    batch.executed.insert(0, operation);
    batch.shape.tip = operation.tip;
    batch.judge()
}

#[test]
fn a_tip_is_paid_within_the_policy() {
    let with = |allowed_fee, tip| {
        judge(|_, operation| {
            operation.urgency.tip = 3_000;
            *operation = Operation { allowed_fee, max_fee: allowed_fee, tip, ..*operation };
        })
    };
    let wrong = |paid, owed| Err(BatchViolation::WrongTip { id: 0, paid, owed });
    assert_eq!([1, 3_000].map(|tip| with(2 * GWEI, tip)), [wrong(1, 3_000), Ok(())]);
    assert_eq!([700, 3_000].map(|tip| with(GWEI + 700, tip)), [Ok(()), wrong(3_000, 700)]);
    for max_fee in [GWEI, 1_001 * GWEI] {
        assert_eq!(judge(|_, operation| operation.max_fee = max_fee), Err(BatchViolation::WrongMaxFee { id: 0 }));
    }
}

#[test]
fn a_batch_has_one_tip() {
    let mixed = judge(|batch, operation| {
        batch.shape.operations = 2;
        operation.price = 155_000;
        batch.executed.push(Operation { tip: 9, urgency: Urgency { tip: 9, ..Urgency::default() }, ..*operation });
    });
    assert_eq!(mixed, Err(BatchViolation::MixedTips));
}

#[test]
fn spare_gas_is_added_up_to_the_policys_limit() {
    for (spare_gas, owed) in [(100_000, 175_000), (900_000, 300_000)] {
        let urgency = Urgency { spare_gas, ..Urgency::default() };
        let with = |call_gas| judge(|_, operation| *operation = Operation { urgency, call_gas, ..*operation });
        assert_eq!(
            [owed, 75_000].map(with),
            [Ok(()), Err(BatchViolation::WrongCallGas { id: 0, given: 75_000, owed })]
        );
    }
}

#[test]
fn an_operation_pays_its_share_of_its_batch() {
    let with = |price| judge(|_, operation| operation.price = price);
    let wrong = |paid| Err(BatchViolation::WrongPrice { id: 0, paid });
    assert_eq!([80_000, 295_000, 400_000].map(with), [wrong(80_000), Ok(()), wrong(400_000)]);
}

#[test]
fn several_payments_fit_the_cap_on_fees() {
    let with = |payments, gwei: u128| {
        judge(|batch, operation| {
            batch.pin.base_fee = gwei * GWEI;
            *operation = Operation { payments, gas: 1_500_000, ..*operation };
        })
    };
    assert_eq!(with(2, 500), Err(BatchViolation::OverFeeCap { id: 0 }));
    assert_eq!([with(2, 499), with(1, 500)], [Ok(()); 2]);
}

#[test]
fn a_split_needs_a_reason() {
    let with = |reason: fn(&mut Batch)| {
        judge(|batch, _| {
            batch.neighbours.push(batch.shape);
            reason(batch);
        })
    };
    assert_eq!(with(|_| ()), Err(BatchViolation::NeedlessSplit));
    assert_eq!(with(|batch| batch.neighbours[0].tip = 2), Ok(()));
    assert_eq!(with(|batch| batch.neighbours[0].gas = 15_000_000), Ok(()));
    assert_eq!(with(|batch| batch.pin.base_fee = 700 * GWEI), Ok(()));
    assert_eq!(with(|batch| batch.pin.has_room = false), Ok(()));
}

#[test]
fn a_whole_batch_repays_its_submitter() {
    let with = |operations, price| {
        judge(|batch, operation| {
            batch.receipt.earned = 7;
            batch.shape.operations = operations;
            operation.price = price;
        })
    };
    assert_eq!(with(1, 295_000), Err(BatchViolation::NotRepaid { earned: 7, cost: 370_000 * GWEI }));
    assert_eq!(with(2, 155_000), Ok(()));
}
