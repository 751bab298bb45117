// `scripts/pack.sh` replaces this file, and adds the module's pages. A copy without them runs `ditto-operator`.
export { startProgram as start } from "../program.js";
