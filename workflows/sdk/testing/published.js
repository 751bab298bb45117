// Gets a script's published form from the command line, which has the only bundler for publishing.
import { execFile } from "node:child_process";
import { promisify } from "node:util";

/** @typedef {{ code: string, files: { path: string, first_line: number }[] }} Published */

/** More than the files that the command line reads. */
const MAX_OUTPUT = 64 << 20;
/** The exit code of a release without the command. */
const USAGE_ERROR = 2;
let hasWarned = false;

/** `undefined` if the command line is not installed. @param {string} file an absolute path @returns {Promise<Published | undefined>} */
export async function published(file) {
  try {
    const { stdout } = await promisify(execFile)("ditto-operator", ["workflow", "bundle", file], { maxBuffer: MAX_OUTPUT });
    return JSON.parse(stdout);
  } catch (error) {
    const { code, stderr } = Object(error);
    if (code !== "ENOENT" && code !== USAGE_ERROR) throw stderr ? new Error(stderr.trim()) : error;
    if (!hasWarned) process.emitWarning("no current ditto-operator is in PATH, so esbuild bundles the scripts, and they may differ from what is published");
    hasWarned = true;
    return undefined;
  }
}
