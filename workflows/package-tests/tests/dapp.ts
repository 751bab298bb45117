// A dapp's use of the package. project.test.ts checks its types, and bundles it for a browser.
import { type Network, cancelWorkflow, listWorkflows, pauseWorkflow, publishWorkflow } from "@ditto/workflow/actions";
import { type Address, type EIP1193Provider, createWalletClient, custom } from "viem";
import { base } from "viem/chains";

export async function subscribe(provider: EIP1193Provider, network: Network, account: Address, payee: Address) {
  const client = createWalletClient({ account, chain: base, transport: custom(provider) });
  const policy = { max_value: 5n, max_fee_per_gas: "1 gwei", allow: [{ target: payee, max_value: 5n }] };
  const manifest = {
    name: "rent",
    account,
    triggers: [{ cron: "@monthly" }],
    steps: [{ target: payee, abi: "", value: 5n }],
    policy,
  };
  const { id } = await publishWorkflow(client, { network, manifest });
  await pauseWorkflow(client, { network, id, until: new Date() });
  // @ts-expect-error: the id is missing
  await cancelWorkflow(client, { network });
  const listed = await listWorkflows(client, { network, account });
  return listed.map(({ payments, next, history }) => ({
    amount: payments[0]?.text,
    next,
    paid: history.map((run) => run.at),
  }));
}
