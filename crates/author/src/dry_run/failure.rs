//! Locates the failure of a dry run: the call path to the contract that reverts.

use crate::chain::run_report::Failed;
use crate::model::decoder::{Decoder, bytes};
use crate::system::{End, TracedCall};

/// The call path to the failure, outermost first. Empty if the traced call succeeds.
pub(crate) fn call_path(steps: &[TracedCall], decoder: &Decoder) -> Vec<Failed> {
    let mut path: Vec<Failed> = Vec::new();
    let mut rest = steps;
    while let Some((step, inner)) = rest.split_first() {
        let reason = match &step.end {
            End::Returned => break,
            End::Reverted(data) => decoder.revert(data),
            End::Halted(why) => (*why).to_owned(),
        };
        // Skip a proxy's call to its implementation: it adds no information.
        if step.code.is_none_or(|code| code == step.to) {
            let call = decoder.call(&step.data).unwrap_or_else(|| bytes(&step.data));
            if let Some(caller) = path.last_mut().filter(|caller| caller.reason == reason) {
                caller.is_own = false;
            }
            let is_own = !is_silent(step);
            path.push(Failed { to: step.to, value: step.value, call, reason, is_own });
        } else if let Some(proxy) = path.last_mut().filter(|proxy| !proxy.is_own && !is_silent(step)) {
            // But a proxy cannot bubble up that its implementation halted.
            proxy.reason = reason;
            proxy.is_own = true;
        }
        // Only the last call counts: a contract that survives a failed call makes others, or fails for another reason.
        let own = inner.iter().take_while(|next| next.depth > step.depth).count();
        let last = inner[..own].iter().rposition(|next| next.depth == step.depth + 1);
        rest = last.map_or(&[][..], |last| &inner[last..own]);
    }
    path
}

/// The outermost reason on a call path. A caller gets none when its callee halts, for example out of gas.
pub(crate) fn cause(path: &[Failed]) -> Option<&str> {
    path.iter().find(|failed| failed.is_own).map(|failed| failed.reason.as_str())
}

fn is_silent(step: &TracedCall) -> bool {
    matches!(&step.end, End::Reverted(data) if data.is_empty())
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{Address, U256};
    use alloy::sol_types::{Revert, SolError};

    use super::*;

    fn step(depth: usize, to: u8, code: u8, end: End) -> TracedCall {
        let to = Address::repeat_byte(to);
        let code = Some(Address::repeat_byte(code));
        TracedCall { depth, to, code, value: U256::ZERO, data: vec![to[0]].into(), end }
    }

    #[test]
    fn the_call_path_leads_to_the_reverting_contract() {
        let no = || End::Reverted(Revert::from("no").abi_encode().into());
        let steps = [
            step(0, 1, 1, no()),
            // Caught by the account.
            step(1, 2, 2, End::Halted("out of gas")),
            step(1, 3, 3, no()),
            step(2, 3, 4, no()),
            step(3, 5, 5, End::Returned),
            step(3, 6, 6, no()),
        ];
        let way = call_path(&steps, &Decoder::standard());
        assert_eq!(way.iter().map(|failed| failed.to[0]).collect::<Vec<_>>(), [1, 3, 6]);
        assert_eq!((way[2].call.as_str(), way[2].reason.as_str()), ("0x06", "\"no\""));
        assert_eq!(call_path(&[step(0, 1, 1, End::Returned)], &Decoder::standard()), []);
    }

    #[test]
    fn a_reason_belongs_to_the_call_that_gave_it() {
        let reverted_with = |reason| End::Reverted(Revert::from(reason).abi_encode().into());
        let silent = || End::Reverted(Vec::new().into());
        let halted = || End::Halted("out of gas");
        for (steps, own, outermost) in [
            (
                [(1, 1, reverted_with("a")), (2, 2, reverted_with("a")), (3, 3, reverted_with("b"))],
                &[2, 3][..],
                Some("\"a\""),
            ),
            ([(1, 1, silent()), (2, 2, silent()), (3, 3, halted())], &[3], Some("out of gas")),
            ([(1, 1, silent()), (2, 2, silent()), (2, 3, halted())], &[2], Some("out of gas")),
            ([(1, 1, silent()), (2, 2, silent()), (3, 3, silent())], &[], None),
        ] {
            let steps = steps.into_iter().enumerate().map(|(depth, (to, code, end))| step(depth, to, code, end));
            let way = call_path(&steps.collect::<Vec<_>>(), &Decoder::standard());
            assert_eq!(way.iter().filter(|failed| failed.is_own).map(|failed| failed.to[0]).collect::<Vec<_>>(), own);
            assert_eq!(cause(&way), outermost);
        }
    }
}
