//! Finds the owners of accounts and vaults. Each maker has its own getter, and modular accounts keep the owner in a
//! validator.

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::SolCall;
use ditto_chain::{Request, Rpc, RpcError};

/// Most validators of an account that are asked.
const VALIDATORS: usize = 8;
/// Most owners of a Safe that are kept: any contract can return a list.
const SAFE_OWNERS: usize = 64;
/// The start of the linked lists of Safe and Nexus.
const SENTINEL: Address = Address::with_last_byte(1);

alloy::sol! {
    /// Vaults, and most other contracts with one owner (ERC-173).
    function owner() external view returns (address);
    /// DittoAccount, and OpenZeppelin's accounts with an ECDSA signer.
    function signer() external view returns (address);
    /// Safe.
    function getOwners() external view returns (address[]);
    /// Kernel: the type of validation in one byte, then the validator.
    function rootValidator() external view returns (bytes21);
    function ecdsaValidatorStorage(address account) external view returns (address);
    /// Nexus, and its K1Validator before and since 1.2.
    function getValidatorsPaginated(address cursor, uint256 size) external view returns (address[] page, address next);
    function smartAccountOwners(address account) external view returns (address);
    function getOwner(address account) external view returns (address);
}

/// Words of the errors that a contract can cause without reverting, such as by using all gas.
const EXECUTION: [&str; 7] = ["execution", "revert", "gas", "oog", "vm ", "memory", "too large"];

/// The answer of a function that a contract may not have. An endpoint's own failure stays an error, because it says
/// nothing about the contract.
pub(crate) fn optional<T>(answer: Result<T, RpcError>) -> Result<Option<T>, RpcError> {
    match answer {
        Ok(value) => Ok(Some(value)),
        Err(RpcError::Reverted(_) | RpcError::Shape { .. } | RpcError::TooLarge { .. }) => Ok(None),
        Err(RpcError::Node { message, .. }) if EXECUTION.iter().any(|word| message.to_lowercase().contains(word)) => {
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

/// The first validators of a Nexus.
pub(crate) async fn validators(rpc: &Rpc, block: B256, account: Address) -> Result<Vec<Address>, RpcError> {
    let listed = optional(rpc.call(account, &first_page(), block).await)?;
    Ok(listed.into_iter().flat_map(|listed| listed.page).take(VALIDATORS).collect())
}

fn first_page() -> getValidatorsPaginatedCall {
    getValidatorsPaginatedCall { cursor: SENTINEL, size: U256::from(VALIDATORS) }
}

/// An owner, and the validator that names it, or zero.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Owner {
    pub address: Address,
    pub validator: Address,
}

/// For each contract, the owners that can act alone. A Safe's signers are not among them.
pub(crate) async fn direct(rpc: &Rpc, block: B256, contracts: &[Address]) -> Result<Vec<Vec<Owner>>, RpcError> {
    let mut owners = vec![Vec::new(); contracts.len()];
    let root_validator = rootValidatorCall {}.abi_encode();
    let list_validators = first_page().abi_encode();
    let getters = [&signerCall {}.abi_encode(), &ownerCall {}.abi_encode(), &root_validator, &list_validators];
    let mut questions: Vec<Question> = Vec::new();
    for (index, contract) in contracts.iter().enumerate() {
        questions.extend(getters.iter().map(|data| Question { index, to: *contract, data: data.to_vec() }));
    }
    // The second round asks the validators that the first one found.
    while !questions.is_empty() {
        for (Question { index, to, data }, answer) in ask(rpc, block, std::mem::take(&mut questions)).await? {
            let account = contracts[index];
            if data == root_validator {
                if let Some(root) = answer.get(1..21).map(Address::from_slice) {
                    questions.push(Question::new(index, root, &ecdsaValidatorStorageCall { account }));
                }
            } else if data == list_validators {
                let listed = getValidatorsPaginatedCall::abi_decode_returns(&answer);
                for validator in listed.into_iter().flat_map(|listed| listed.page).take(VALIDATORS) {
                    questions.push(Question::new(index, validator, &smartAccountOwnersCall { account }));
                    questions.push(Question::new(index, validator, &getOwnerCall { account }));
                }
            } else if let Ok(address) = ownerCall::abi_decode_returns_validate(&answer)
                && !address.is_zero()
            {
                owners[index].push(Owner { address, validator: if to == account { Address::ZERO } else { to } });
            }
        }
    }
    Ok(owners)
}

/// For each contract, everybody with a say in it: its owners, and the signers of a Safe that it is or that owns it.
pub(crate) async fn all(rpc: &Rpc, block: B256, contracts: &[Address]) -> Result<Vec<Vec<Address>>, RpcError> {
    let direct = direct(rpc, block, contracts).await?;
    let mut owners: Vec<Vec<Address>> =
        direct.iter().map(|owners| owners.iter().map(|owner| owner.address).collect()).collect();
    let mut questions = Vec::new();
    for (index, contract) in contracts.iter().enumerate() {
        let safes = owners[index].first().into_iter().chain([contract]);
        questions.extend(safes.map(|safe| Question::new(index, *safe, &getOwnersCall {})));
    }
    for (Question { index, .. }, answer) in ask(rpc, block, questions).await? {
        owners[index].extend(getOwnersCall::abi_decode_returns(&answer).into_iter().flatten().take(SAFE_OWNERS));
    }
    Ok(owners)
}

/// A call that may reveal an owner.
struct Question {
    /// The index of the contract whose owner is wanted.
    index: usize,
    /// That contract, its validator, or the Safe that owns it.
    to: Address,
    data: Vec<u8>,
}

impl Question {
    fn new(index: usize, to: Address, call: &impl SolCall) -> Self {
        Self { index, to, data: call.abi_encode() }
    }
}

/// The questions that have an answer.
async fn ask(rpc: &Rpc, block: B256, questions: Vec<Question>) -> Result<Vec<(Question, Bytes)>, RpcError> {
    let requests = questions.iter().map(|question| Request::call(question.to, &question.data, block)).collect();
    let answers = rpc.ask_all(requests).await;
    let mut answered = Vec::new();
    for (question, answer) in questions.into_iter().zip(answers) {
        let returned = optional(answer)?.and_then(|answer| serde_json::from_str(answer.get()).ok());
        answered.extend(returned.map(|returned| (question, returned)));
    }
    Ok(answered)
}
