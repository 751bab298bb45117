//! The modules of the networks that a network succeeds. An account's executions, and their logs, stay in them.

use alloy::primitives::Address;

/// Each of them adds a call to every `isSpent`, so a network cannot have many.
const MAX_PREDECESSORS: usize = 8;

/// The modules before this one, the newest first. `read_predecessor` reads a module's `predecessor`, which early ones lack.
///
/// # Errors
/// When an endpoint does not answer.
pub async fn predecessors<E, F>(mut module: Address, read_predecessor: impl Fn(Address) -> F) -> Result<Vec<Address>, E>
where
    F: Future<Output = Result<Option<Address>, E>>,
{
    let mut modules = Vec::new();
    while modules.len() < MAX_PREDECESSORS
        && let Some(earlier) = read_predecessor(module).await?.filter(|earlier| !earlier.is_zero())
    {
        modules.push(earlier);
        module = earlier;
    }
    Ok(modules)
}
