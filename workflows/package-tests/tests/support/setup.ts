// Starts the network of real processes that the tests share.
import type { TestProject } from "vitest/node";
import { anvil, directory, serve } from "./commands";

export default async function setup(project: TestProject) {
  const dir = directory();
  const flags = [
    "--keep",
    "--operators=2",
    "--workflows=1",
    "--slots=1",
    "--seed=npm",
    `--dir=${dir}`,
    `--anvil=${anvil}`,
  ];
  const { found, stop } = await serve("ditto-devnet", flags, /--operator (http\S+)\n/);
  project.provide("devnet", { file: `${dir}/network.toml`, operator: found });
  return stop;
}
