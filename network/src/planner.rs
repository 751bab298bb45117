//! Builds a plan by running each transaction on a fork. Reads see the effects of earlier steps, so the same code plans
//! a new network, resumes an interrupted deployment and changes a running network.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::panic::resume_unwind;

use alloy::primitives::{Address, U256, keccak256};
use alloy::sol_types::SolCall;
use ditto_announcement::check_contracts;
use ditto_chain::Header;
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_tx::sender::Payer;
use revm::context::result::ExecutionResult;
use tokio::runtime::Handle;

use crate::bindings::AvsGovernance::announcedFromCall;
use crate::bindings::Ownable;
use crate::contracts::Contract;
use crate::decode;
use crate::endpoints::Endpoints;
use crate::error::{Error, Result, require};
use crate::fork::{Fork, Message, Outcome};
use crate::plan::{Loss, Plan, Step};
use crate::units::{DAY, date};

/// Longer than every delay in the contracts.
const HORIZON: u64 = 90 * DAY;
/// Most parts that [`Planner::concurrently`] runs at the same time.
const THREADS: usize = 64;

pub struct Planner {
    endpoints: Endpoints,
    forks: BTreeMap<u64, Fork>,
    plan: Plan,
}

impl Planner {
    /// Runs `build` on forks of the latest blocks, and returns its result and the planned steps. Sends nothing.
    pub async fn run<T: Send + 'static>(
        endpoints: &Endpoints,
        build: impl FnOnce(&mut Self) -> Result<T> + Send + 'static,
    ) -> Result<(T, Plan)> {
        let mut planner = Self { endpoints: endpoints.clone(), forks: BTreeMap::new(), plan: Plan::default() };
        let task = tokio::task::spawn_blocking(move || build(&mut planner).map(|value| (value, planner)));
        let (value, Self { forks, mut plan, .. }) =
            task.await.map_err(|error| Error::Simulation(error.to_string()))??;
        for (chain, fork) in forks {
            if plan.steps.iter().all(|step| step.chain != chain) {
                continue;
            }
            let base_fee = fork.remote().head.base_fee();
            let tip = Payer::new(fork.remote().rpc.clone(), Address::ZERO, base_fee).await.fees().priority;
            for step in plan.steps.iter_mut().filter(|step| step.chain == chain) {
                step.cost_wei = U256::from(step.gas) * U256::from(base_fee.saturating_add(tip.into()));
            }
        }
        Ok((value, plan))
    }

    /// A planner with an empty plan, on copies of these forks. The copies share their requests and answers.
    pub(crate) fn branch(&mut self) -> Result<Self> {
        // Otherwise each branch could fork at another block.
        for chain in self.endpoints.chains() {
            self.fork(chain)?;
        }
        Ok(Self { endpoints: self.endpoints.clone(), forks: self.forks.clone(), plan: Plan::default() })
    }

    /// Runs `part` for each item, with the same results, notes and steps as a loop. The parts run at the same time, so that
    /// their reads share round trips. Those from the first one with a step on run again, in order.
    pub(crate) fn concurrently<I: Sync, T: Send>(
        &mut self,
        items: &[I],
        part: impl Fn(&mut Self, &I) -> Result<T> + Sync,
    ) -> Result<Vec<T>> {
        let mut values = Vec::new();
        for items in items.chunks(THREADS) {
            let mut is_changed = false;
            for (item, (result, plan)) in items.iter().zip(self.on_branches(items, &part)?) {
                is_changed |= !plan.steps.is_empty();
                if is_changed {
                    values.push(part(self, item)?);
                    continue;
                }
                self.plan.losses.extend(plan.losses);
                for note in plan.notes {
                    self.note(note);
                }
                values.push(result?);
            }
        }
        Ok(values)
    }

    fn on_branches<I: Sync, T: Send>(
        &mut self,
        items: &[I],
        part: &(impl Fn(&mut Self, &I) -> Result<T> + Sync),
    ) -> Result<Vec<(Result<T>, Plan)>> {
        let runtime = &Handle::current();
        std::thread::scope(|scope| {
            let mut threads = Vec::new();
            for item in items {
                let mut branch = self.branch()?;
                threads.push(scope.spawn(move || {
                    let _context = runtime.enter();
                    let result = part(&mut branch, item);
                    (result, branch.plan)
                }));
            }
            Ok(threads.into_iter().map(|thread| thread.join().unwrap_or_else(|panic| resume_unwind(panic))).collect())
        })
    }

    pub(crate) fn steps(&self) -> &[Step] {
        &self.plan.steps
    }

    pub(crate) fn target_chain(&self) -> u64 {
        self.endpoints.target.chain()
    }

    pub(crate) fn reaches(&self, chain: u64) -> bool {
        self.endpoints.for_chain(chain).is_ok()
    }

    pub(crate) fn fork(&mut self, chain: u64) -> Result<&mut Fork> {
        Ok(match self.forks.entry(chain) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(Fork::new(self.endpoints.for_chain(chain)?)?),
        })
    }

    pub(crate) fn head(&mut self, chain: u64) -> Result<Header> {
        Ok(self.fork(chain)?.remote().head)
    }

    /// The slot of the target chain's latest block; 0 before genesis.
    pub(crate) fn current_slot(&mut self, slots: SlotSchedule) -> Result<Slot> {
        let now = self.head(self.target_chain())?.timestamp;
        Ok(slots.slot_at_ms(now.saturating_mul(1_000)).unwrap_or_default())
    }

    pub(crate) fn has_code(&mut self, chain: u64, address: Address) -> Result<bool> {
        Ok(!self.fork(chain)?.code(address)?.is_empty())
    }

    pub(crate) fn exists(&mut self, contract: Contract) -> Result<bool> {
        self.has_code(contract.chain, contract.address)
    }

    /// Refuses a network whose contracts are too old for this release. One that is not deployed yet gets this release's.
    pub(crate) fn refuse_old_contracts(&mut self, module: Address, center: Address) -> Result<()> {
        let remote = self.fork(self.target_chain())?.remote();
        if remote.code(center)?.is_empty() {
            return Ok(());
        }
        Ok(Handle::current().block_on(check_contracts(&remote.rpc, module, center, remote.head.hash))?)
    }

    pub(crate) fn drop_note(&mut self, note: &str) {
        self.plan.notes.retain(|other| other != note);
    }

    pub(crate) fn note_loss(&mut self, loss: Loss, note: String) {
        self.plan.losses.push(loss);
        self.note(note);
    }

    pub(crate) fn note(&mut self, note: impl Into<String>) {
        let note = note.into();
        if !self.plan.notes.contains(&note) {
            self.plan.notes.push(note);
        }
    }

    pub(crate) fn read<C: SolCall>(&mut self, contract: Contract, call: C) -> Result<C::Return> {
        self.read_after(contract, &call, 0)
    }

    /// Returns `None` if the address has no such function.
    pub(crate) fn try_read<C: SolCall>(&mut self, contract: Contract, call: C) -> Result<Option<C::Return>> {
        self.probe(contract.chain, contract.address, &call, 0)
    }

    /// Calls any address `after` seconds from now. Returns `None` if it has no such function.
    pub(crate) fn probe<C: SolCall>(
        &mut self,
        chain: u64,
        address: Address,
        call: &C,
        after: u64,
    ) -> Result<Option<C::Return>> {
        let output = self.fork(chain)?.view(address, call.abi_encode().into(), after)?;
        Ok(output.and_then(|output| C::abi_decode_returns(&output).ok()))
    }

    fn read_after<C: SolCall>(&mut self, contract: Contract, call: &C, seconds: u64) -> Result<C::Return> {
        let Contract { kind, chain, address } = contract;
        let value = self.probe(chain, address, call, seconds)?;
        value.ok_or(Error::Interface { name: kind.name(), chain, address, function: C::SIGNATURE })
    }

    /// The value that a getter will have when all delays have passed, and the seconds until it has it.
    pub(crate) fn eventual<C>(&mut self, contract: Contract, getter: &C) -> Result<(C::Return, u64)>
    where
        C: SolCall<Return: PartialEq>,
    {
        let value = self.read_after(contract, getter, HORIZON)?;
        if self.read_after(contract, getter, 0)? == value {
            return Ok((value, 0));
        }
        let delay = bisect(1, HORIZON, |seconds| Ok(self.read_after(contract, getter, seconds)? == value))?;
        Ok((value, delay))
    }

    pub(crate) fn owner(&mut self, contract: Contract) -> Result<Address> {
        self.read(contract, Ownable::ownerCall {})
    }

    /// Plans a call of the contract's owner.
    pub(crate) fn call(&mut self, what: &str, contract: Contract, call: impl SolCall) -> Result<()> {
        let owner = self.owner(contract)?;
        self.call_as(Some(owner), what, contract, call)
    }

    /// Plans a call of `sender`, or of anybody.
    pub(crate) fn call_as(
        &mut self,
        sender: Option<Address>,
        what: &str,
        contract: Contract,
        call: impl SolCall,
    ) -> Result<()> {
        self.call_encoded(sender, what, contract, call.abi_encode())
    }

    pub(crate) fn call_encoded(
        &mut self,
        sender: Option<Address>,
        what: &str,
        contract: Contract,
        data: Vec<u8>,
    ) -> Result<()> {
        // The fork would accept a call from the zero address.
        require!(sender != Some(Address::ZERO), contract.kind.name(), "cannot {what}: no account has the right to");
        let message = message(sender.unwrap_or_default(), contract, data);
        self.transact(what, contract.chain, decode::call(contract.kind, &message.data), message)
    }

    /// Plans the owner's call of an immediate setter for a key of the file, unless it would change nothing.
    pub(crate) fn set(&mut self, key: &str, contract: Contract, setter: impl SolCall) -> Result<()> {
        let owner = self.owner(contract)?;
        self.set_as(owner, key, contract, setter)
    }

    pub(crate) fn set_as(
        &mut self,
        sender: Address,
        key: &str,
        contract: Contract,
        setter: impl SolCall,
    ) -> Result<()> {
        let outcome = self.attempt(sender, contract, &setter, 0)?;
        if outcome.result.is_success() && !outcome.changes_storage() {
            return Ok(());
        }
        self.call_as(Some(sender), &format!("set `{key}`"), contract, setter)
    }

    /// Plans a timelocked call of AvsGovernance, which the first transaction only announces. Returns whether it has
    /// taken effect.
    pub(crate) fn set_announced(&mut self, what: &str, avs: Contract, call: impl SolCall) -> Result<bool> {
        let getter = announcedFromCall { hash: keccak256(call.abi_encode()) };
        let now = self.head(avs.chain)?.timestamp;
        let announced_from = |planner: &mut Self| Ok::<u64, Error>(planner.read(avs, getter.clone())?.saturating_to());
        if announced_from(self)? <= now {
            self.call(what, avs, call)?;
            let delay = announced_from(self)?.saturating_sub(now);
            self.delay_last(delay);
        }
        let from = announced_from(self)?;
        if from != 0 {
            self.note(format!(
                "to {what}, repeat this command or run `pending --apply` in the week after {}",
                date(from)
            ));
        }
        Ok(from == 0)
    }

    /// Plans a setter that may take effect later, unless the getter has the wanted value or is going to have it.
    pub(crate) fn set_delayed<C: SolCall<Return: PartialEq>>(
        &mut self,
        sender: Address,
        key: &str,
        contract: Contract,
        getter: C,
        wanted: C::Return,
        setter: impl SolCall,
    ) -> Result<()> {
        let (value, remaining) = self.eventual(contract, &getter)?;
        if value != wanted {
            self.call_as(Some(sender), &format!("set `{key}`"), contract, setter)?;
            let (_, delay) = self.eventual(contract, &getter)?;
            self.delay_last(delay);
        } else if remaining > 0 {
            let from = self.head(contract.chain)?.timestamp + remaining;
            self.note(format!("`{key}` takes effect at {}", date(from)));
        }
        Ok(())
    }

    /// Records the delay of the last step.
    pub(crate) fn delay_last(&mut self, seconds: u64) {
        if let Some(step) = self.plan.steps.last_mut() {
            step.delay_seconds = seconds;
        }
    }

    /// Runs a call `after` seconds from now, without planning it.
    pub(crate) fn attempt(
        &mut self,
        from: Address,
        contract: Contract,
        call: &impl SolCall,
        after: u64,
    ) -> Result<Outcome> {
        self.fork(contract.chain)?.run(&Message { after, ..message(from, contract, call.abi_encode()) })
    }

    /// Plans a transaction. One from the zero address may be sent by anybody.
    pub(crate) fn transact(&mut self, what: &str, chain: u64, call: String, message: Message) -> Result<()> {
        let fork = self.fork(chain)?;
        let outcome = fork.run(&message)?;
        let what = what.to_owned();
        let gas = match &outcome.result {
            ExecutionResult::Success { .. } => outcome.result.tx_gas_used(),
            ExecutionResult::Revert { output, .. } => {
                return Err(Error::Refused { what, reason: decode::revert(output) });
            }
            ExecutionResult::Halt { reason, .. } => return Err(Error::Refused { what, reason: format!("{reason:?}") }),
        };
        fork.commit(outcome);
        let Message { from, to, value, data, .. } = message;
        let sender = if from.is_zero() { None } else { Some(from) };
        self.plan.steps.push(Step {
            what,
            chain,
            sender,
            to,
            value,
            data,
            call,
            gas,
            cost_wei: U256::ZERO,
            delay_seconds: 0,
        });
        Ok(())
    }
}

fn message(from: Address, contract: Contract, data: Vec<u8>) -> Message {
    Message { from, to: contract.address, data: data.into(), ..Message::default() }
}

/// The first number in `low..high` from which `reached` holds, or else `high`.
pub(crate) fn bisect(mut low: u64, mut high: u64, mut reached: impl FnMut(u64) -> Result<bool>) -> Result<u64> {
    while low < high {
        let middle = low.midpoint(high);
        if reached(middle)? {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    Ok(high)
}
