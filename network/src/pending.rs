//! Finds governance changes that are not in force yet, and applies or withdraws them.

use std::collections::BTreeMap;
use std::fmt::Debug;

use alloy::primitives::{Address, U256, keccak256};
use alloy::sol_types::SolCall;
use ditto_announcement::{Announcement, Deployer, noticed};
use ditto_protocol::clock::SlotSchedule;
use ditto_stake::rewards::{FORFEITS_DEFINITION, FORFEITS_RATE};
use serde::Serialize;
use tokio::runtime::Handle;

use crate::bindings::{
    AttestationCenter, AvsGovernance, ChallengeManager, DISTANT_SLOT, DittoHook, DittoValidatorModule,
    InternalTaskHandler, OBLS, OPTIONAL_FAULTS, Ownable, ProtocolFees, Rewards, Slasher,
};
use crate::contracts::{Contract, Kind};
use crate::deployment::Deployment;
use crate::error::{Error, Result};
use crate::planner::{Planner, bisect};
use crate::units::{DAY, ether};
use crate::{decode, govern, logs};

/// A proposal lapses this long after it became due.
pub(crate) const LAPSE: u64 = 7 * DAY;
/// The longest settling time, and the week after it.
const OLDEST_PROPOSAL: u64 = 30 * DAY + LAPSE;

#[derive(Debug, Serialize)]
pub struct Pending {
    /// Identifies the change, such as `OBLS.set`.
    pub name: String,
    pub detail: String,
    /// The Unix time from which it can be in force.
    pub from: u64,
    /// Set for a change that needs a second call before this time.
    pub lapses: Option<u64>,
    /// Whether that call can be made now.
    pub due: bool,
    #[serde(skip)]
    contract: Contract,
    #[serde(skip)]
    apply: Option<Vec<u8>>,
    #[serde(skip)]
    withdraw: Option<Vec<u8>>,
}

impl Pending {
    fn applied_by(self, call: impl SolCall) -> Self {
        Self { apply: Some(call.abi_encode()), lapses: Some(self.from.saturating_add(LAPSE)), ..self }
    }

    fn withdrawn_by(self, call: impl SolCall) -> Self {
        Self { withdraw: Some(call.abi_encode()), ..self }
    }

    /// The proposed task definition, and its id.
    pub(crate) fn task_definition(&self) -> Option<AttestationCenter::applyTaskDefinitionCall> {
        SolCall::abi_decode(self.apply.as_ref()?).ok()
    }

    /// Plans the second call, if it is due.
    pub fn apply(&self, planner: &mut Planner) -> Result<()> {
        if !self.due {
            return Ok(());
        }
        let Some(call) = self.apply.clone() else { return Ok(()) };
        // The owner repeats an announced call.
        let sender = if self.contract.kind == Kind::Avs { Some(planner.owner(self.contract)?) } else { None };
        planner.call_encoded(sender, &format!("apply {}", self.name), self.contract, call)
    }

    pub fn withdraw(&self, planner: &mut Planner, deployment: &Deployment) -> Result<()> {
        let Some(call) = self.withdraw.clone() else {
            planner.note(format!(
                "{} cannot be withdrawn with this command: restore the earlier value, by `apply` or `call`",
                self.name
            ));
            return Ok(());
        };
        planner.note(
            "also revert withdrawn keys in the file, and withdrawn powers with `power`, or they will be proposed again",
        );
        let sender = govern::governor(planner, deployment, self.contract)?;
        planner.call_encoded(Some(sender), &format!("withdraw {}", self.name), self.contract, call)
    }
}

type Search = fn(&mut Scan<'_>) -> Result<()>;

/// Every contract may have an owner.
const OWNERSHIP: Search = |scan| scan.ownership();
const SEARCHES: &[(Kind, Search)] = &[
    (Kind::Obls, |scan| scan.sets()),
    (Kind::Center, |scan| scan.task_definitions()),
    (Kind::Center, |scan| scan.announcement()),
    (Kind::Module, |scan| scan.hook()),
    (Kind::Hook, |scan| scan.service_fee()),
    (Kind::Fees, |scan| scan.terms()),
    (Kind::Fees, |scan| scan.vault_fees()),
    (Kind::Handler, |scan| scan.handler()),
    (Kind::Rewards, |scan| scan.rewards()),
    (Kind::Challenges, |scan| scan.challenges()),
    (Kind::L1Obls, |scan| scan.sets()),
    (Kind::Avs, |scan| scan.slasher()),
    (Kind::Avs, |scan| scan.announced_calls()),
    (Kind::Slasher, |scan| scan.targets()),
];

pub fn list(planner: &mut Planner, deployment: &Deployment) -> Result<Vec<Pending>> {
    let mut contracts: Vec<Contract> = deployment.all().collect();
    // Vaults keep their DittoEntryPoint and its fees, whichever one governance announces.
    if let Some(fees) = deployment.layout.map(|layout| layout.contract(Kind::Fees))
        && contracts.iter().all(|contract| contract.address != fees.address)
        && planner.exists(fees)?
    {
        contracts.push(fees);
    }
    let mut searches = Vec::new();
    for contract in contracts {
        searches.push((contract, OWNERSHIP));
        let of_kind = SEARCHES.iter().filter(|(kind, _)| *kind == contract.kind);
        searches.extend(of_kind.map(|&(_, search)| (contract, search)));
    }
    let found = planner.concurrently(&searches, |planner, &(contract, search)| {
        let now = planner.head(contract.chain)?.timestamp;
        let mut scan = Scan { planner, deployment, contract, now, found: Vec::new() };
        search(&mut scan)?;
        let with_due = |change: Pending| Pending { due: change.apply.is_some() && change.from <= now, ..change };
        Ok(Vec::from_iter(scan.found.into_iter().map(with_due)))
    })?;
    if let Some(chain) = deployment.unreachable_l1 {
        planner.note(format!("changes on L1 are not listed; give a node of chain {chain} with `--l1-url`"));
    }
    Ok(found.into_iter().flatten().collect())
}

/// Collects one contract's pending changes.
struct Scan<'a> {
    planner: &'a mut Planner,
    deployment: &'a Deployment,
    contract: Contract,
    now: u64,
    found: Vec<Pending>,
}

impl Scan<'_> {
    fn read<C: SolCall>(&mut self, call: C) -> Result<C::Return> {
        self.planner.read(self.contract, call)
    }

    fn recent_events<E: alloy::sol_types::SolEvent>(&mut self, age: u64) -> Result<Vec<E>> {
        let from = logs::block_of_age(self.planner, self.contract.chain, age)?;
        match logs::events(self.planner, self.contract, from) {
            // The other changes must still be listed.
            Err(Error::Rpc(error)) if error.is_pruned() => Ok(Vec::new()),
            events => events,
        }
    }

    /// Adds a proposal that the contract's state shows, unless its log was found.
    fn add_unlogged(&mut self, name: &str, notice_ends: impl SolCall<Return = U256>, logged: &[u64]) -> Result<()> {
        let from: u64 = self.read(notice_ends)?.saturating_to();
        if from != 0 && from.saturating_add(LAPSE) > self.now && logged.iter().all(|logged_from| *logged_from < from) {
            let detail = "governance has proposed a change whose log the endpoint does not return".to_owned();
            self.found.push(self.change(name, detail, from));
        }
        Ok(())
    }

    fn deployer(&mut self) -> Result<Deployer> {
        let center = self.deployment.require(Kind::Center)?;
        let remote = self.planner.fork(center.chain)?.remote();
        Ok(Handle::current().block_on(Deployer::read(&remote.rpc, center.address, remote.head.hash))?)
    }

    fn change(&self, name: &str, detail: String, from: u64) -> Pending {
        let name = format!("{}.{name}", self.contract.kind.name());
        Pending { name, detail, from, lapses: None, due: false, contract: self.contract, apply: None, withdraw: None }
    }

    /// Adds a timelocked value that takes effect without a second call. Setting the current value again withdraws the
    /// change.
    fn add_delayed<C, S: SolCall>(&mut self, name: &str, getter: C, setter: impl FnOnce(C::Return) -> S) -> Result<()>
    where
        C: SolCall<Return: PartialEq + Debug>,
    {
        let (value, delay) = self.planner.eventual(self.contract, &getter)?;
        if delay > 0 {
            let current = self.read(getter)?;
            let change = self.change(name, format!("{current:?} becomes {value:?}"), self.now + delay);
            self.found.push(change.withdrawn_by(setter(current)));
        }
        Ok(())
    }

    fn ownership(&mut self) -> Result<()> {
        let pending_owner = self.planner.try_read(self.contract, Ownable::pendingOwnerCall {})?.unwrap_or_default();
        if !pending_owner.is_zero() && pending_owner != self.planner.owner(self.contract)? {
            // The DittoEntryPoint refuses an offer to the zero address.
            let keep = Ownable::transferOwnershipCall { newOwner: self.planner.owner(self.contract)? };
            self.found.push(
                self.change("owner", format!("{pending_owner} may accept the ownership"), self.now).withdrawn_by(keep),
            );
        }
        Ok(())
    }

    fn sets(&mut self) -> Result<()> {
        let id = self.read(OBLS::currentSetIdCall {})?;
        let from = if id == 0 { 0 } else { self.read(OBLS::countsFromCall { setId: id })? };
        if from > self.now && from != u64::MAX {
            let members = self.read(OBLS::membersOfCall { setId: id })?;
            let members: Vec<_> =
                members.iter().map(|member| format!("{}={}", member.controller, member.power)).collect();
            let change = self.change("set", format!("set {id}: {}", members.join(" ")), from);
            self.found.push(change.withdrawn_by(OBLS::withdrawSetCall {}));
        }
        self.add_delayed("settle_seconds", OBLS::settleSecondsCall {}, |seconds| OBLS::setSettleSecondsCall {
            settleSeconds_: seconds,
        })?;
        self.add_delayed("grace_seconds", OBLS::graceSecondsCall {}, |seconds| OBLS::setGraceSecondsCall {
            graceSeconds_: seconds,
        })
    }

    fn task_definitions(&mut self) -> Result<()> {
        let events = self.recent_events::<AttestationCenter::TaskDefinitionProposed>(OLDEST_PROPOSAL)?;
        let logged: Vec<u64> = events.iter().map(|event| event.from.saturating_to()).collect();
        self.add_unlogged("task_definition", AttestationCenter::definitionNoticeEndsCall {}, &logged)?;
        let latest: BTreeMap<_, _> = events.into_iter().map(|event| (event.id, event)).collect();
        for (id, event) in latest {
            let from = event.from.saturating_to::<u64>();
            let proposed = event.definition;
            let apply = AttestationCenter::applyTaskDefinitionCall { id, definition: proposed.clone() };
            let outcome = self.planner.attempt(Address::ZERO, self.contract, &apply, from.saturating_sub(self.now))?;
            let current = self.read(AttestationCenter::taskDefinitionCall { id })?;
            if outcome.result.is_success() && current != proposed {
                let change = self
                    .change(&format!("task_definition.{id}"), crate::quorum::in_words(&proposed), from)
                    .applied_by(apply);
                // A proposal can only be replaced: by the current definition, or by an inactive one if the id is new.
                let is_new = current.approveDenominator == 0;
                let definition =
                    if is_new { AttestationCenter::TaskDefinition { active: false, ..proposed } } else { current };
                self.found.push(change.withdrawn_by(AttestationCenter::setTaskDefinitionCall { id, definition }));
            }
        }
        Ok(())
    }

    fn announcement(&mut self) -> Result<()> {
        let remote = self.planner.fork(self.contract.chain)?.remote();
        let rpc = &remote.rpc;
        let block = remote.head.hash;
        let center = self.contract.address;
        let changes = Handle::current().block_on(async {
            let announcement =
                Announcement::at(rpc, center, block).await.map_err(|error| Error::invalid("announcement", error))?;
            Ok::<_, Error>(noticed(rpc, &announcement, block).await?)
        })?;
        for change in changes.into_iter().filter(|change| !["grace", "rescue", "challenges"].contains(&change.kind)) {
            self.found.push(self.change(change.kind, change.detail, change.from));
        }
        for (slot, rules) in self.deployment.announced.iter().flat_map(|announced| &announced.changes) {
            let from = self.deployment.slots.start_seconds(*slot);
            if from > self.now {
                let rules = ditto_announcement::change_settings(rules).join("; ");
                let detail = format!("{rules}; to withdraw it, remove it from the file and run `apply`");
                self.found.push(self.change(&format!("changes.{slot}"), detail, from));
            }
        }
        Ok(())
    }

    fn slasher(&mut self) -> Result<()> {
        let (next, delay) = self.planner.eventual(self.contract, &AvsGovernance::slasherCall {})?;
        if delay > 0 {
            let keep = AvsGovernance::proposeSlasherCall { slasher_: self.read(AvsGovernance::slasherCall {})? };
            let deployer = self.deployer()?;
            let remote = self.planner.fork(self.contract.chain)?.remote();
            let review = deployer.slasher(&remote.rpc, self.contract.address, next, remote.head.hash);
            let detail = Handle::current().block_on(review)?.detail;
            self.found.push(self.change("slasher", detail, self.now + delay).withdrawn_by(keep));
        }
        Ok(())
    }

    fn announced_calls(&mut self) -> Result<()> {
        let events = self.recent_events::<AvsGovernance::CallAnnounced>(OLDEST_PROPOSAL)?;
        let logged: Vec<u64> = events.iter().map(|event| event.from.saturating_to()).collect();
        self.add_unlogged("call", AvsGovernance::noticeEndsCall {}, &logged)?;
        let calls: BTreeMap<_, _> = events.into_iter().map(|event| (keccak256(&event.data), event.data)).collect();
        for (hash, data) in calls {
            let from: u64 = self.read(AvsGovernance::announcedFromCall { hash })?.saturating_to();
            if from != 0 && from + LAPSE > self.now {
                let change =
                    self.change(&format!("call.{}", &hash.to_string()[2..10]), decode::call(Kind::Avs, &data), from);
                let change = Pending { apply: Some(data.into()), lapses: Some(from + LAPSE), ..change };
                self.found.push(change.withdrawn_by(AvsGovernance::withdrawCallCall { hash }));
            }
        }
        Ok(())
    }

    fn targets(&mut self) -> Result<()> {
        for (index, target) in
            self.planner.try_read(self.contract, Slasher::targetsCall {})?.into_iter().flatten().enumerate()
        {
            let from = self.planner.try_read(self.contract, Slasher::targetFromCall { index: U256::from(index) })?;
            if let Some(from) = from.map(|from| from.saturating_to()).filter(|from| *from > self.now) {
                self.found.push(self.change(&format!("target.{index}"), format!("{target:?}"), from));
            }
        }
        Ok(())
    }

    /// The fees of vaults that run without the DittoEntryPoint.
    fn vault_fees(&mut self) -> Result<()> {
        self.fee("automation_fee", &ProtocolFees::getAutomationFeesAndTreasuryCall {})?;
        self.fee("instant_fee", &ProtocolFees::getInstantFeesAndTreasuryCall {})
    }

    fn fee<C: SolCall<Return: PartialEq + Debug>>(&mut self, name: &str, getter: &C) -> Result<()> {
        let (value, delay) = self.planner.eventual(self.contract, getter)?;
        if delay > 0 {
            self.found.push(self.change(name, format!("{value:?}"), self.now + delay));
        }
        Ok(())
    }

    fn hook(&mut self) -> Result<()> {
        let DittoValidatorModule::nextHookReturn { _0: hook, _1: from } =
            self.read(DittoValidatorModule::nextHookCall {})?;
        if !hook.is_zero() {
            let change = self
                .change("hook", hook.to_string(), from.saturating_to())
                .applied_by(DittoValidatorModule::applyNextHookCall {});
            self.found.push(change.withdrawn_by(DittoValidatorModule::proposeNextHookCall { next: Address::ZERO }));
        }
        Ok(())
    }

    fn service_fee(&mut self) -> Result<()> {
        let fee = self.read(DittoHook::serviceFeeCall {})?;
        if fee.gas != 0 && fee.from.to::<u64>() > self.now {
            let detail = format!("submitters pay {} gas for each operation to {}", fee.gas, fee.recipient);
            self.found.push(self.change("service_fee", detail, fee.from.to()));
        }
        Ok(())
    }

    fn terms(&mut self) -> Result<()> {
        let announced = self.read(ProtocolFees::announcedTermsCall {})?;
        if !announced.from.is_zero() {
            let keep = ProtocolFees::setExecutionTermsCall { terms: self.read(ProtocolFees::executionTermsCall {})? };
            let change = self.change("terms", format!("{:?}", announced.terms), announced.from.saturating_to());
            self.found.push(change.applied_by(ProtocolFees::applyAnnouncedTermsCall {}).withdrawn_by(keep));
        }
        Ok(())
    }

    fn handler(&mut self) -> Result<()> {
        let rescue = self.read(InternalTaskHandler::pendingRescueCall {})?;
        if !rescue.rescue.is_zero() {
            self.found.push(self.change(
                "rescue",
                format!("{}; operators void it with a new set", rescue.rescue),
                rescue.from,
            ));
        }
        let (next, delay) = self.planner.eventual(self.contract, &InternalTaskHandler::challengesCall {})?;
        if delay > 0 {
            let current = self.read(InternalTaskHandler::challengesCall {})?;
            let deployer = self.deployer()?;
            let center = self.deployment.address(Kind::Center)?;
            let remote = self.planner.fork(self.contract.chain)?.remote();
            let review = Handle::current().block_on(deployer.manager(
                &remote.rpc,
                center,
                self.contract.address,
                next,
                remote.head.hash,
            ))?;
            let change = self.change("challenges", review.detail, self.now + delay);
            self.found.push(change.withdrawn_by(InternalTaskHandler::setChallengesCall { challenges_: current }));
        }
        Ok(())
    }

    fn rewards(&mut self) -> Result<()> {
        let id = self.deployment.announced.as_ref().map_or(1, |announced| announced.network.task_definition);
        let running = self.read(Rewards::currentEpochCall {})?;
        for epoch in [running, running + 1] {
            for id in [id, FORFEITS_DEFINITION] {
                let before = self.read(Rewards::ratesOfCall { taskDefinitionId: id, epoch })?;
                let after = self.read(Rewards::ratesOfCall { taskDefinitionId: id, epoch: epoch + 1 })?.rates;
                if before.rates == after {
                    continue;
                }
                let from = self.read(Rewards::epochEndCall { epoch })?;
                let change = if id == FORFEITS_DEFINITION {
                    let detail = format!("`idle_executors_forfeit` becomes {}", after.performer == FORFEITS_RATE);
                    self.change(&format!("forfeits.{}", epoch + 1), detail, from)
                } else {
                    self.change(&format!("rates.{}", epoch + 1), format!("{after:?}"), from)
                };
                let keep =
                    Rewards::setRatesCall { taskDefinitionId: id, rates: before.rates, attention: before.attention };
                // The next epoch's rates are final.
                self.found.push(if epoch == running { change } else { change.withdrawn_by(keep) });
            }
        }
        let oldest = 2 * (u64::from(self.read(Rewards::epochSecondsCall {})?) + LAPSE);
        if let Some(event) = self.recent_events::<Rewards::WithdrawalAnnounced>(oldest)?.pop() {
            let owner = self.planner.owner(self.contract)?;
            let call = Rewards::withdrawCall { to: Address::ZERO };
            let outcome = self.planner.attempt(owner, self.contract, &call, event.from.saturating_sub(self.now))?;
            if outcome.result.is_success() {
                let detail = format!("{}; complete it with `call Rewards.withdraw ADDRESS`", ether(event.amount));
                let change = Pending { lapses: Some(event.until), ..self.change("withdrawal", detail, event.from) };
                self.found.push(change.withdrawn_by(Rewards::announceWithdrawalCall { amount: U256::ZERO }));
            }
        }
        Ok(())
    }

    fn challenges(&mut self) -> Result<()> {
        for (fault, key) in OPTIONAL_FAULTS {
            if let Some(from) = penalty_start(self.planner, self.contract, self.deployment.slots, fault)? {
                let change = self.change(&format!("penalty.{fault}"), format!("the penalty `{key}` begins"), from);
                self.found.push(change.withdrawn_by(ChallengeManager::setPenaltyCall { fault, wad_: 0 }));
            }
        }
        for number in (1..=self.read(ChallengeManager::convictionCountCall {})?).rev() {
            let conviction = self.read(ChallengeManager::convictionOfCall { conviction: number })?;
            // Not withdrawn in bulk: refusing a conviction releases a proven offender.
            if conviction.finalFrom > self.now && !conviction.refused {
                let detail =
                    format!("of {}; refuse it with `call ChallengeManager.refuse {number}`", conviction.operator);
                self.found.push(self.change(&format!("conviction.{number}"), detail, conviction.finalFrom));
            }
        }
        Ok(())
    }
}

/// The time from which an optional penalty changes, if that is in the future.
pub(crate) fn penalty_start(
    planner: &mut Planner,
    manager: Contract,
    slots: SlotSchedule,
    fault: u8,
) -> Result<Option<u64>> {
    let current = planner.current_slot(slots)?;
    let mut penalty = |slot| planner.read(manager, ChallengeManager::penaltyOfCall { fault, slot });
    let eventual = penalty(DISTANT_SLOT)?;
    if penalty(current)? == eventual {
        return Ok(None);
    }
    Ok(Some(slots.start_seconds(bisect(current, DISTANT_SLOT, |slot| Ok(penalty(slot)? == eventual))?)))
}
