import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";

export const root = process.env.REPOSITORY as string;
export const anvil = `${root}/node_modules/@foundry-rs/anvil-linux-amd64/bin/anvil`;

/** Resolves to the standard output; an error has both outputs. */
export function exec(cwd: string, program: string, ...args: string[]): Promise<string> {
  return new Promise((done, fail) => {
    execFile(program, args, { cwd, maxBuffer: 64 << 20 }, (error, stdout) =>
      error ? fail(new Error(`${error.message}\n${stdout}`)) : done(stdout),
    );
  });
}

export const workflow = (cwd: string, ...args: string[]) => exec(cwd, "ditto-operator", "workflow", ...args);
export const workflowJson = async (cwd: string, ...args: string[]) =>
  JSON.parse(await workflow(cwd, ...args, "--json"));

/** The exit code and standard output of a `workflow` command that may fail. */
export function outcome(...args: string[]): Promise<{ code: number | null; stdout: string }> {
  return new Promise((done) => {
    const child = execFile("ditto-operator", ["workflow", ...args], (_, stdout) =>
      done({ code: child.exitCode, stdout }),
    );
  });
}

/** A new directory in the project, with these files. */
export function directory(files: Record<string, string> = {}) {
  mkdirSync("scratch", { recursive: true });
  const dir = mkdtempSync(resolve("scratch/dir-"));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    writeFileSync(join(dir, name), text, { mode: 0o600 });
  }
  return dir;
}

/** The arguments of `env` that run `ditto-workflow` with only Node in PATH. */
export function withOnlyNode() {
  const dir = directory();
  symlinkSync(process.execPath, `${dir}/node`);
  return ["-i", `PATH=${dir}`, `HOME=${dir}`, resolve("node_modules/.bin/ditto-workflow")];
}

export async function stop(child: ChildProcess) {
  if (child.kill("SIGINT")) await once(child, "exit");
}

/** Starts a server, and waits until its output matches. `found` is the pattern's group. */
export function serve(program: string, args: string[], ready: RegExp) {
  const child = spawn(program, args);
  let [output, found] = ["", ""];
  return new Promise<{ found: string; stop: () => Promise<void> }>((done, fail) => {
    child.on("error", fail).on("exit", () => fail(new Error(output)));
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (chunk) => {
        if (found) return;
        output += chunk;
        found = ready.exec(output)?.[1] ?? "";
        if (found) done({ found, stop: () => stop(child) });
      });
    }
  });
}

/** Makes a project's `sdk/` what a program without the built engine beside it writes. */
export function removeBuiltEngine(project: string) {
  rmSync(`${project}/sdk/engine/built`, { recursive: true, force: true });
  cpSync(`${root}/workflows/sdk/engine/built`, `${project}/sdk/engine/built`, { recursive: true });
  writeFileSync(`${project}/sdk/engine/.program`, `${root}/target/debug/ditto-operator`);
}
