// Reads a module that was linked with `--emit-relocs`, as a graph of functions and data.
// The format: https://github.com/WebAssembly/tool-conventions/blob/main/Linking.md
import { Reader, concat, leb } from "../../workflows/sdk/engine/binary.js";

/**
 * A function with its index among the bodies, or data with its address. `offset` is its position in its section.
 * @typedef {{ names: string[], isCode: boolean, place: number, offset: number, bytes: Uint8Array, uses: { at: number, item: Item }[] }} Item
 */

const SECTION = { custom: 0, import: 2, code: 10, data: 11 };
const SYMBOL = { function: 0, data: 1, section: 3 };
const FLAG = { undefined: 0x10, explicitName: 0x40 };
const SYMBOL_TABLE = 8;
const RELOCATION = { withAddend: [3, 4, 5], signed: [1, 4], ofType: 6 };
/** The linker pads each relocated number in the code to this length. */
const PADDED = 5;

/** @param {Reader} reader */
const text = (reader) => Buffer.from(reader.take()).toString();

/** The sections by id or name, and the bytes of those before the code. @param {Uint8Array} module */
function sectionsOf(module) {
  const reader = new Reader(module);
  const head = [reader.take(8)];
  /** @type {Record<string, Reader>} */
  const sections = {};
  while (!reader.isAtEnd) {
    const start = reader.position;
    const id = reader.number();
    const content = new Reader(reader.take());
    sections[id === SECTION.custom ? text(content) : id] = content;
    if (id !== SECTION.custom && id < SECTION.code) head.push(module.subarray(start, reader.position));
  }
  return { sections, head: concat(head) };
}

/** @param {Reader} reader @param {number} place @param {boolean} isCode @returns {Item} */
function itemAt(reader, place, isCode) {
  const bytes = reader.take();
  return { names: [], isCode, place, offset: reader.position - bytes.length, bytes, uses: [] };
}

/** @param {Reader} reader */
function segmentsOf(reader) {
  return reader.list(() => {
    // The address is an expression: flags, `i32.const`, the number, and `end`.
    const [, , address] = [reader.number(), reader.number(), reader.number(), reader.number()];
    return itemAt(reader, address, false);
  });
}

/** @param {Reader} linking @param {(Item | undefined)[]} functions by index @param {Item[]} segments */
function symbolsOf(linking, functions, segments) {
  linking.number();
  while (linking.number() !== SYMBOL_TABLE) linking.take();
  const table = new Reader(linking.take());
  /** Aliases share an item. @type {Map<string, Item>} */
  const data = new Map();
  return table.list(() => {
    const kind = table.number();
    const flags = table.number();
    const isDefined = !(flags & FLAG.undefined);
    if (kind !== SYMBOL.data) {
      const index = table.number();
      const name = kind !== SYMBOL.section && (isDefined || flags & FLAG.explicitName) ? text(table) : "";
      const item = kind === SYMBOL.function ? functions[index] : undefined;
      item?.names.push(name);
      return item;
    }
    const name = text(table);
    if (!isDefined) return undefined;
    const segment = segments[table.number()];
    const start = table.number();
    const length = table.number();
    // Data that begins as zeros has no segment in the file.
    if (!segment || length === 0) return undefined;
    const place = segment.place + start;
    const bytes = segment.bytes.subarray(start, start + length);
    const key = `${place} ${length}`;
    if (!data.has(key)) data.set(key, { names: [name], isCode: false, place, offset: segment.offset + start, bytes, uses: [] });
    return data.get(key);
  });
}

/** Each item's relocations. @param {Reader} reader @param {Item[]} items */
function relocationsOf(reader, items) {
  reader.number();
  const all = reader.list(() => {
    const relocation = { type: reader.number(), offset: reader.number(), symbol: reader.number() };
    if (RELOCATION.withAddend.includes(relocation.type)) reader.number();
    return relocation;
  });
  all.sort((a, b) => a.offset - b.offset);
  let first = 0;
  return items.toSorted((a, b) => a.offset - b.offset).map((item) => {
    while (all[first]?.offset < item.offset) first++;
    let end = first;
    while (all[end]?.offset < item.offset + item.bytes.length) end++;
    return { item, relocations: all.slice(first, end) };
  });
}

/** Notes what an item uses, and removes the linker's padding from code. @param {ReturnType<typeof relocationsOf>[0]} relocated @param {(Item | undefined)[]} symbols */
function resolve({ item, relocations }, symbols) {
  const reader = new Reader(item.bytes);
  const pieces = [];
  let saved = 0;
  for (const { type, offset, symbol } of relocations) {
    const used = type === RELOCATION.ofType ? undefined : symbols[symbol];
    if (used) item.uses.push({ at: offset - item.offset - saved, item: used });
    if (!item.isCode) continue;
    pieces.push(reader.take(offset - item.offset - reader.position));
    const padded = reader.take(PADDED);
    const value = new Reader(padded).number();
    const shortest = value < 2 ** 31 ? leb(value, RELOCATION.signed.includes(type)) : padded;
    pieces.push(shortest);
    saved += PADDED - shortest.length;
  }
  item.bytes = concat([...pieces, item.bytes.subarray(reader.position)]);
}

/** @param {Item[]} roots @param {(item: Item) => boolean} isFollowed */
export function reachable(roots, isFollowed) {
  const found = new Set(roots.filter(isFollowed));
  for (const { uses } of found) {
    for (const { item } of uses) if (isFollowed(item)) found.add(item);
  }
  return found;
}

/** @param {Uint8Array} module */
export function readLinked(module) {
  const { sections, head } = sectionsOf(module);
  const imported = sections[SECTION.import];
  // All are functions: a module, a name, a kind and a type.
  const imports = imported.list(() => [text(imported), text(imported), imported.number(), imported.number()][1]);
  const code = sections[SECTION.code];
  let count = 0;
  const functions = code.list(() => itemAt(code, count++, true));
  const segments = segmentsOf(sections[SECTION.data]);
  const symbols = symbolsOf(sections.linking, [...imports.map(() => undefined), ...functions], segments);
  const data = [...new Set(symbols)].flatMap((item) => (item && !item.isCode ? [item] : []));
  for (const relocated of [...relocationsOf(sections["reloc.CODE"], functions), ...relocationsOf(sections["reloc.DATA"], data)]) resolve(relocated, symbols);
  return { head, imports, functions, data, segments };
}
