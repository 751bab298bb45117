// A dapp for the package of 0.3. It changes only by the changelog's upgrade steps.
import {
  FieldError,
  cancelWorkflow,
  listWorkflows,
  pauseWorkflow,
  preparePublish,
  publishWorkflow,
  resumeWorkflow,
} from "@ditto/workflow/actions";

const PAYEE = "0x2222222222222222222222222222222222222222";

export async function run(client, network, account) {
  const policy = { max_value: 5n, max_fee_per_gas: "100 gwei", allow: [{ target: PAYEE, max_value: 5n }] };
  const manifest = { name: "rent", account, triggers: [{ cron: "0 9 1 * *", time_zone: "Asia/Tokyo" }], policy };
  const script = await preparePublish(client, {
    network,
    // Since 1.0.0-rc.4, a script needs daily limits.
    manifest: { ...manifest, args: { rate: 0.1 }, policy: { ...policy, enforce_on_chain: false } },
    code: "export default { run(ctx: unknown) {} };",
  });
  const mistake = await preparePublish(client, { network, manifest }).catch(
    (error) => error instanceof FieldError && error.field,
  );
  const { id } = await publishWorkflow(client, {
    network,
    manifest: { ...manifest, steps: [{ target: PAYEE, abi: "", value: 5n }] },
  });
  const changes = [];
  for (const change of [pauseWorkflow, pauseWorkflow, resumeWorkflow, cancelWorkflow]) {
    const { hashes } = await change(client, { network, id });
    const [{ state, codeHash, sessionKey }] = await listWorkflows(client, { network, account, all: true });
    changes.push({ sent: hashes.length, state, codeHash, sessionKey });
  }
  return { uploads: script.uploads.map(({ data }) => data), publication: script.calls.at(-1).data, mistake, changes };
}
