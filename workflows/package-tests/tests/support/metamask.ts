// MetaMask's contracts from their npm package, and a wallet that grants permissions with MetaMask's own encoders.
import { createErc20TokenPeriodicCaveats, createNativeTokenPeriodicCaveats } from "@metamask/7715-permission-types";
import * as abis from "@metamask/delegation-abis";
import * as bytecode from "@metamask/delegation-abis/bytecode";
import * as core from "@metamask/delegation-core";
import { DELEGATOR_CONTRACTS } from "@metamask/delegation-deployments";
import {
  type Address,
  type Hex,
  concat,
  encodeAbiParameters,
  encodeDeployData,
  encodeFunctionData,
  pad,
  parseAbi,
  parseAbiParameters,
  toHex,
} from "viem";
import type { Client } from "./devnet";

export const at = DELEGATOR_CONTRACTS["1.3.0"][1] as Record<string, Address>;
export const manager = { address: at.DelegationManager, abi: abis.DelegationManager };
const enforcers = Object.keys(at).filter((name) =>
  /^(AllowedCalldata|AllowedTargets|ExactCalldata|Nonce|Timestamp|ValueLte|(ERC20|NativeToken)PeriodTransfer)Enforcer$/.test(
    name,
  ),
);
const contracts = Object.fromEntries(
  enforcers.map((name) => [name.replace(/^(ERC|.)/, (start) => start.toLowerCase()), at[name]]),
);
const types = {
  Delegation: parseAbiParameters("address delegate, address delegator, bytes32 authority").concat([
    { name: "caveats", type: "Caveat[]" },
    { name: "salt", type: "uint256" },
  ] as never),
  Caveat: parseAbiParameters("address enforcer, bytes terms"),
};

/** Puts the contracts at the addresses that they have on public chains. */
export async function deployMetaMask(client: Client) {
  const all: [string, Address, unknown[]][] = [
    ["DelegationManager", manager.address, [client.account.address]],
    ["EIP7702StatelessDeleGator", at.EIP7702StatelessDeleGatorImpl, [manager.address, at.EntryPoint]],
    ...enforcers.map((name): [string, Address, unknown[]] => [name, at[name], []]),
  ];
  const [abiOf, codeOf] = [{ ...abis }, { ...bytecode }];
  for (const [name, address, args] of all) {
    const { data } = await client.call({ data: encodeDeployData({ abi: abiOf[name], bytecode: codeOf[name], args }) });
    await client.setCode({ address, bytecode: data as Hex });
  }
}

/** An EIP-1193 provider for a wallet that delegates to MetaMask's code. `ignored` are rules that it does not know. */
export async function metaMask(client: Client, ignored: string[] = []) {
  const [owner, confirmations] = [client.account.address, [] as string[]];
  await client.setCode({ address: owner, bytecode: concat(["0xef0100", at.EIP7702StatelessDeleGatorImpl]) });

  async function grant({ to, permission, rules }) {
    const data = { startTime: Number((await client.getBlock()).timestamp), ...permission.data };
    const caveats = (data.tokenAddress ? createErc20TokenPeriodicCaveats : createNativeTokenPeriodicCaveats)({
      permission: { ...permission, data },
      contracts,
    } as never);
    const add = (enforcer: Address, terms: Hex) => caveats.push({ enforcer, terms, args: "0x" });
    add(at.NonceEnforcer, pad("0x00"));
    for (const rule of rules.filter(({ type }) => !ignored.includes(type))) {
      if (rule.type === "expiry")
        add(
          at.TimestampEnforcer,
          core.createTimestampTerms({ afterThreshold: 0, beforeThreshold: rule.data.timestamp }),
        );
      else if (data.tokenAddress)
        add(
          at.AllowedCalldataEnforcer,
          core.createAllowedCalldataTerms({ startIndex: 4, value: pad(rule.data.addresses[0]) }),
        );
      else add(at.AllowedTargetsEnforcer, core.createAllowedTargetsTerms({ targets: rule.data.addresses }));
    }
    const message = {
      delegate: to,
      delegator: owner,
      authority: core.ROOT_AUTHORITY,
      caveats,
      salt: BigInt(confirmations.length),
    };
    const domain = {
      name: "DelegationManager",
      version: "1",
      chainId: client.chain.id,
      verifyingContract: manager.address,
    };
    const signature = await client.signTypedData({ domain, types, primaryType: "Delegation", message } as never);
    return {
      context: core.encodeDelegations([{ ...message, signature }]),
      delegationManager: manager.address,
      dependencies: [],
    };
  }

  const send = ({ to, data, value = "0x0" }) => client.sendTransaction({ to, data, value: BigInt(value) });

  async function batch({ calls }) {
    const executions = encodeAbiParameters(parseAbiParameters("(address, uint256, bytes)[]"), [
      calls.map(({ to, value = "0x0", data }) => [to, BigInt(value), data]),
    ]);
    return {
      id: await send({
        to: owner,
        data: encodeFunctionData({
          abi: parseAbi(["function execute(bytes32, bytes)"]),
          args: [pad("0x01", { dir: "right" }), executions],
        }),
      }),
    };
  }

  async function status(hash: Hex) {
    const receipt = await client.request({ method: "eth_getTransactionReceipt", params: [hash] });
    return receipt
      ? { status: receipt.status === "0x1" ? 200 : 500, atomic: true, receipts: [receipt] }
      : { status: 100 };
  }

  const confirmed = {
    wallet_requestExecutionPermissions: async (request) => [await grant(request)],
    wallet_sendCalls: batch,
    eth_sendTransaction: send,
  };
  const silent = {
    eth_requestAccounts: () => [owner],
    wallet_getCapabilities: () => ({ [toHex(client.chain.id)]: { atomic: { status: "supported" } } }),
    wallet_getCallsStatus: status,
  };
  async function request({ method, params }: { method: string; params?: unknown[] }) {
    if (method in confirmed) confirmations.push(method);
    const answer = confirmed[method] ?? silent[method];
    return answer ? answer(params?.[0]) : client.request({ method, params } as never);
  }
  return { request, confirmations };
}
