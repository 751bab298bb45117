// expect: forbidden_import; says: viem/actions
import { getBlock } from "viem/actions";
export default { run: () => getBlock };
