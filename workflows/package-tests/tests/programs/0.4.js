// A dapp with the functions that the package of 0.4 added. It does not change.
import {
  listWorkflows,
  prepareAccount,
  prepareDeposit,
  preparePublish,
  prepareRevoke,
  prepareWithdraw,
  sendPlan,
} from "@ditto/workflow/actions";

const PAYEE = "0x3333333333333333333333333333333333333333";

export async function run(client, network) {
  const after = await prepareAccount(client, { network, owner: client.account.address, salt: 4 });
  const { account } = after;
  const policy = { max_value: 7n, max_fee_per_gas: "100 gwei", allow: [{ target: PAYEE, max_value: 7n }] };
  const manifest = {
    name: "tip",
    account,
    triggers: [{ every: 100 }],
    steps: [{ target: PAYEE, abi: "", value: 7n }],
    policy,
  };
  const sent = [];
  for (const [prepare, parameters] of [
    [preparePublish, { manifest, after, deposit: "0.1 ether" }],
    [prepareDeposit, { account, amount: 9n }],
    [prepareWithdraw, { account }],
    [prepareRevoke, { account }],
  ]) {
    const { hashes } = await sendPlan(client, { network, plan: await prepare(client, { network, ...parameters }) });
    sent.push(hashes.length);
  }
  const [{ name, state, failing }] = await listWorkflows(client, { network, account });
  return { sent, name, state, failing };
}
