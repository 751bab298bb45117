// `scripts/pack.sh` replaces this file, and adds the module. A copy without it runs `ditto-operator`.
export { startProgram as start } from "../program.js";
