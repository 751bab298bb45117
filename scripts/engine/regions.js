// Finds the regions of a function: code that can only be entered at its start, so that a gap can replace it.
// One region is the whole body. Another begins after each branch or block, and ends with the enclosing block.
import { Reader } from "../../workflows/sdk/engine/binary.js";

/** @import { Item } from "./linked.js" */
/** @typedef {{ item: Item, start: number, entry: number, end: number, groups: Set<string> }} Region `groups`: the recordings that have entered it */

export const OPCODE = { unreachable: 0x00, block: 0x02, loop: 0x03, if: 0x04, else: 0x05, end: 0x0b, brIf: 0x0d, brTable: 0x0e, call: 0x10, store8: 0x3a, constant: 0x41, f32: 0x43, f64: 0x44, prefix: 0xfc };

/** Ranges of opcodes, and how many numbers follow them. */
const OPERANDS = [[0x00, 0x01, 0], [0x02, 0x04, 1], [0x05, 0x05, 0], [0x0b, 0x0b, 0], [0x0c, 0x0d, 1], [0x0f, 0x0f, 0], [0x10, 0x10, 1], [0x11, 0x11, 2], [0x1a, 0x1b, 0], [0x20, 0x24, 1], [0x28, 0x3e, 2], [0x3f, 0x42, 1], [0x45, 0xc4, 0]];
const COUNTS = Array.from({ length: 256 }, (_, opcode) => OPERANDS.find(([first, last]) => first <= opcode && opcode <= last)?.[2]);
/** The same after the prefix: eight conversions, two that would name data segments, `memory.copy` and `memory.fill`. */
const PREFIXED_COUNTS = [0, 0, 0, 0, 0, 0, 0, 0, undefined, undefined, 2, 1];

/** Skips an instruction, and returns its opcode. @param {Reader} reader */
function instruction(reader) {
  const opcode = reader.bytes[reader.position++];
  if (opcode === OPCODE.f32 || opcode === OPCODE.f64) {
    reader.take(opcode === OPCODE.f32 ? 4 : 8);
    return opcode;
  }
  let count = COUNTS[opcode];
  if (opcode === OPCODE.brTable) count = reader.number() + 1;
  if (opcode === OPCODE.prefix) count = PREFIXED_COUNTS[reader.number()];
  if (count === undefined) throw new Error(`the module has the unknown instruction 0x${opcode.toString(16)}`);
  for (; count > 0; count--) reader.number();
  return opcode;
}

/** In the order of their starts. @param {Item} item @returns {Region[]} */
export function regionsOf(item) {
  const reader = new Reader(item.bytes);
  reader.list(() => [reader.number(), reader.number()]);
  /** @param {number} start @returns {Region} */
  const region = (start) => ({ item, start, entry: reader.position, end: item.bytes.length, groups: new Set() });
  const all = [region(0)];
  /** For each open block, the regions that end with it. @type {Region[][]} */
  const blocks = [[]];
  while (blocks.length > 0) {
    const opcode = instruction(reader);
    if (opcode === OPCODE.end || opcode === OPCODE.else) {
      for (const ended of blocks.pop() ?? []) ended.end = reader.position - 1;
    }
    if (opcode >= OPCODE.block && opcode <= OPCODE.else) blocks.push([]);
    if (opcode === OPCODE.end || opcode === OPCODE.brIf) {
      const next = region(reader.position);
      blocks.at(-1)?.push(next);
      all.push(next);
    }
  }
  return all.filter(({ start, end }) => start < end);
}
