//! The functions of ERC-20 tokens.

/// The signature of `transfer` in a policy's entry. Its limits refer to the arguments by these names.
pub(crate) const TRANSFER: &str = "transfer(address to, uint256 amount)";

alloy::sol! {
    function transfer(address to, uint256 amount) external returns (bool);
    function transferFrom(address from, address to, uint256 amount) external returns (bool);
    function approve(address spender, uint256 amount) external returns (bool);
    function allowance(address owner, address spender) external view returns (uint256);
    function balanceOf(address account) external view returns (uint256);
    function decimals() external view returns (uint8);
    function symbol() external view returns (string);
}
