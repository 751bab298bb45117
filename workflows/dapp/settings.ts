// What a deployment of this dapp chooses.
import type { Network } from "@ditto/workflow/actions";
import type { Address } from "viem";

const load = async (file: string) => (await fetch(file)).json();
const [described, tokensByChain] = await Promise.all([load("network.json"), load("tokens.json")]);

export const network: Network = described;
/** The tokens that users can pick, by name. */
export const tokens: Record<string, Address> = tokensByChain[network.chainId] ?? {};

/** The currency of the chain's fees. */
export const CURRENCY = "ETH";
/** A new payment raises the account's deposit to this. */
export const DEPOSIT = "0.01";
/** About the gas of a new user's transaction, which a wallet can estimate only after the grant. */
export const SETUP_GAS = 1_800_000n;
/** Payments wait while the chain's fee is higher. */
export const MAX_FEE_PER_GAS = "20 gwei";
