// A dapp with the functions that the package of 1.0.0-rc.1 added. It does not change.
import {
  closeAccount,
  listWorkflows,
  monthly,
  prepareAccount,
  prepareClose,
  prepareEndGrants,
  prepareSend,
  publishWorkflow,
  topUp,
} from "@ditto/workflow/actions";
import { sendTransaction, waitForTransactionReceipt } from "viem/actions";

const PAYEE = "0x5555555555555555555555555555555555555555";

export async function run(client, network) {
  const after = await prepareAccount(client, { network, owner: client.account.address, salt: 5 });
  const { account } = after;
  const policy = { max_value: 8n, max_fee_per_gas: "100 gwei", allow: [{ target: PAYEE, max_value: 8n }] };
  const schedule = monthly("2090-01-31T08:00:00Z", "Europe/Berlin");
  const manifest = { name: "gym", account, ...schedule, steps: [{ target: PAYEE, abi: "", value: 8n }], policy };
  await publishWorkflow(client, { network, manifest, after });
  await topUp(client, { network, account, amount: 11n });
  const [{ next, payments, history }] = await listWorkflows(client, { network, account });
  await waitForTransactionReceipt(client, {
    hash: await sendTransaction(client, { chain: null, to: account, value: 20n }),
  });
  const sending = await prepareSend(client, { network, account, to: PAYEE, amount: "all" });
  const ending = await prepareEndGrants(client, { network, account });
  const plan = await prepareClose(client, { network, account });
  const { stuck, grants, allowances } = await closeAccount(client, { network, account, plan });
  const [{ state }] = await listWorkflows(client, { network, account, all: true });
  return {
    next,
    payments: payments.map(({ to, amount }) => `${amount} to ${to}`),
    history,
    sending: sending.calls.filter(({ value }) => value > 0n).map(({ to, value }) => `${value} to ${to}`),
    ending: ending.calls.length,
    deposit: `${plan.deposit}`,
    remaining: [...stuck, ...grants, ...allowances],
    state,
  };
}
