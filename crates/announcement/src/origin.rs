//! Decides whether a contract is a release's. Its code alone does not show that: a constructor can write any storage,
//! and its arguments can name contracts that governance controls.
//!
//! A NetworkDeployer records the creation code and the arguments of what it deploys. Its own address proves its code.

use alloy::primitives::utils::format_units;
use alloy::primitives::{Address, B256, Bytes, keccak256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::attestation_center::AttestationCenter::announcementCall;
use ditto_chain::bindings::curators::DEPLOYER as CREATE2_PROXY;
use ditto_chain::{Rpc, RpcError, released};

use super::reads::call_if_supported;

/// Lines of a release, a contract and the hash of its creation code.
const CREATION: &str = include_str!("../../../abi/creation.txt");
const DEPLOYER: &str = include_str!("../../../abi/NetworkDeployer.json");
/// Begins the announcement's comment that names the founder.
pub const FOUNDER_PREFIX: &str = "# founder: ";
/// A report names at most so many of a slasher's target chains.
const SHOWN_TARGETS: usize = 16;

alloy::sol! {
    struct Target { uint64 chain; address center; uint64 genesis; uint32 slotSeconds; }

    function recordOf(address deployed) external view returns (bytes32 codeHash, bytes arguments);
    function obls() external view returns (address);
    function hook() external view returns (address);
    function module() external view returns (address);
    function predecessor() external view returns (address);
    function attestationCenter() external view returns (address);

    // The constructors' arguments.
    function newSlasher(address governance, address keys, Target[] targets, uint64 wad, uint64 penaltyCap);
    function newHandler(address keys, address rescuer);
    function newManager(address owner, address center, address handler, uint64 challengeable, uint64 refusable, uint64 wad, uint96 bounty);
}

/// The founder that an announcement names.
#[must_use]
pub fn founder(text: &str) -> Option<Address> {
    text.lines().find_map(|line| line.strip_prefix(FOUNDER_PREFIX)?.parse().ok())
}

/// A network's NetworkDeployer, which has one address on all chains. The default is that of a network without one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Deployer(Option<Address>);

/// The result of checking a contract that governance has appointed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Review {
    /// Whether it was created from a release's code, and refers only to this network's contracts.
    pub is_verified: bool,
    /// Its role, with its terms or the reason for doubt.
    pub detail: String,
}

impl Review {
    fn verified(detail: String) -> Self {
        Self { is_verified: true, detail }
    }

    fn unverified(detail: String) -> Self {
        Self { is_verified: false, detail }
    }
}

impl Deployer {
    /// Derives the address from the founder and the name in an announcement. False ones only lead to a deployer that
    /// has no record.
    pub(super) fn derive(chain: u64, text: &str) -> Self {
        let address = || {
            let mut artifact: serde_json::Value = serde_json::from_str(DEPLOYER).ok()?;
            let code: Bytes = serde_json::from_value(artifact["bytecode"].take()).ok()?;
            let salt = keccak256(ditto_config::rules(chain, text)?.name);
            Some(CREATE2_PROXY.create2_from_code(salt, [&code[..], &founder(text)?.abi_encode()].concat()))
        };
        Self(address())
    }

    /// The deployer that follows from an AttestationCenter's announcement.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn read(rpc: &Rpc, center: Address, block: B256) -> Result<Self, RpcError> {
        Ok(Self::derive(rpc.chain(), &rpc.call(center, &announcementCall {}, block).await?))
    }

    /// The constructor's arguments, if it has created this contract from a release's code for that name.
    pub(super) async fn arguments(
        self,
        rpc: &Rpc,
        name: &str,
        deployed: Address,
        block: B256,
    ) -> Result<Option<Bytes>, RpcError> {
        let Some(deployer) = self.0 else { return Ok(None) };
        match rpc.call(deployer, &recordOfCall { deployed }, block).await {
            Ok(record) => Ok(is_creation_code(name, record.codeHash).then_some(record.arguments)),
            // The deployer does not exist on this chain.
            Err(RpcError::Shape { .. }) => Ok(None),
            Err(error) => Err(error),
        }
    }

    async fn decoded_arguments<C: SolCall>(
        self,
        rpc: &Rpc,
        name: &str,
        at: Address,
        block: B256,
    ) -> Result<Option<C>, RpcError> {
        let arguments = self.arguments(rpc, name, at, block).await?;
        Ok(arguments.and_then(|arguments| C::abi_decode_raw(&arguments).ok()))
    }

    /// Reviews a slasher of an AvsGovernance.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn slasher(self, l1: &Rpc, governance: Address, at: Address, block: B256) -> Result<Review, RpcError> {
        const RISK: &str = "may take stake without a proof";
        if at.is_zero() {
            return Ok(Review::verified("nobody slashes".to_owned()));
        }
        let Some(terms) = self.decoded_arguments::<newSlasherCall>(l1, "Slasher", at, block).await? else {
            let why = explain_unrecorded(l1, "Slasher", at, block).await?;
            return Ok(Review::unverified(format!(
                "{at} slashes, which is NOT an unmodified Slasher ({why}), and {RISK}"
            )));
        };
        if terms.governance != governance
            || call_if_supported(l1, governance, oblsCall {}, block).await? != Some(terms.keys)
        {
            let wiring = format!("it serves {}, and takes operators' keys from {}", terms.governance, terms.keys);
            let detail = format!("{at} slashes, which is NOT this network's Slasher ({wiring}), and {RISK}");
            return Ok(Review::unverified(detail));
        }
        let shown = terms.targets.iter().take(SHOWN_TARGETS);
        let mut targets: Vec<_> = shown.map(|target| format!("{} on chain {}", target.center, target.chain)).collect();
        if terms.targets.len() > SHOWN_TARGETS {
            targets.push(format!("{} more", terms.targets.len() - SHOWN_TARGETS));
        }
        Ok(Review::verified(format!(
            "{at} slashes, an unmodified Slasher: it takes {} of the stake for double signing and up to {} for other faults, \
             and was created for {}",
            percent(terms.wad),
            percent(terms.penaltyCap),
            targets.join(", ")
        )))
    }

    /// Reviews a power source of this OBLS that claims to follow stake.
    pub(super) async fn handler(self, rpc: &Rpc, obls: Address, at: Address, block: B256) -> Result<Review, RpcError> {
        const NAME: &str = "InternalTaskHandler";
        let why = match self.decoded_arguments::<newHandlerCall>(rpc, NAME, at, block).await? {
            Some(terms) if terms.keys == obls => return Ok(Review::verified("it is an unmodified handler".to_owned())),
            Some(_) => "it serves another OBLS",
            None => explain_unrecorded(rpc, NAME, at, block).await?,
        };
        let detail =
            format!("the power source is NOT an unmodified handler ({why}), and its sets do not wait seven days");
        Ok(Review::unverified(detail))
    }

    /// Reviews the ChallengeManager of this AttestationCenter and handler.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn manager(
        self,
        rpc: &Rpc,
        center: Address,
        handler: Address,
        at: Address,
        block: B256,
    ) -> Result<Review, RpcError> {
        const NAME: &str = "ChallengeManager";
        if at.is_zero() {
            return Ok(Review::verified("no contract jails operators".to_owned()));
        }
        let why = match self.decoded_arguments::<newManagerCall>(rpc, NAME, at, block).await? {
            Some(terms) if terms.center == center && terms.handler == handler => {
                return Ok(Review::verified(format!(
                    "{at} jails operators, an unmodified ChallengeManager: it accepts proofs for {} seconds, governance can \
                     refuse them for {} seconds, and double signing costs {}",
                    terms.challengeable,
                    terms.refusable,
                    percent(terms.wad)
                )));
            }
            Some(_) => "it serves other contracts",
            None => explain_unrecorded(rpc, NAME, at, block).await?,
        };
        Ok(Review::unverified(format!(
            "{at} jails operators, which is NOT this network's ChallengeManager ({why}), and may choose the set"
        )))
    }
}

/// Whether the deployer of this network, or of one that it succeeds, has created a registry from a release's code.
pub(super) async fn is_recorded_registry(
    rpc: &Rpc,
    mut center: Address,
    registry: Address,
    block: B256,
) -> Result<bool, RpcError> {
    /// Far more than a registry will serve.
    const MAX_NETWORKS: usize = 16;
    for _ in 0..MAX_NETWORKS {
        let deployer = Deployer::read(rpc, center, block).await?;
        if deployer.arguments(rpc, "WorkflowRegistry", registry, block).await?.is_some() {
            return Ok(true);
        }
        let hook = rpc.call(center, &hookCall {}, block).await?;
        let module = rpc.call(hook, &moduleCall {}, block).await?;
        let earlier = call_if_supported(rpc, module, predecessorCall {}, block).await?.unwrap_or_default();
        if earlier.is_zero() {
            break;
        }
        let hook = rpc.call(earlier, &hookCall {}, block).await?;
        center = rpc.call(hook, &attestationCenterCall {}, block).await?;
    }
    Ok(false)
}

/// Describes the defect of a contract that the deployer has not created from a release's code.
async fn explain_unrecorded(rpc: &Rpc, name: &str, address: Address, block: B256) -> Result<&'static str, RpcError> {
    let has_code = released(rpc, name, address, block).await?.is_some();
    Ok(if has_code { "it has that code, but an unknown constructor wrote its state" } else { "it has other code" })
}

fn is_creation_code(name: &str, hash: B256) -> bool {
    let ending = format!(" {name} {hash}");
    CREATION.lines().any(|line| line.ends_with(&ending))
}

/// Formats a fraction of 10^18 as a percentage.
fn percent(wad: u64) -> String {
    let digits = format_units(wad, 16).unwrap_or_default();
    format!("{}%", digits.trim_end_matches('0').trim_end_matches('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_frozen_contracts_are_a_release_s() {
        for name in ["WorkflowRegistry", "Slasher", "InternalTaskHandler", "ChallengeManager"] {
            let file = std::fs::read(format!("{}/../../abi/{name}.json", env!("CARGO_MANIFEST_DIR"))).unwrap();
            let artifact: serde_json::Value = serde_json::from_slice(&file).unwrap();
            let hash = keccak256(artifact["bytecode"].as_str().unwrap().parse::<Bytes>().unwrap());
            assert!(is_creation_code(name, hash) && !is_creation_code("OBLS", hash), "{name}");
        }
    }

    #[test]
    fn fractions_are_shown_in_percent() {
        assert_eq!([0, 5 * 10_u64.pow(15), 10_u64.pow(18)].map(percent), ["0%", "0.5%", "100%"]);
    }
}
