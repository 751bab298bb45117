// Spreads the module's regions over pages. A gap stands for a region of another page, and asks the host for that page.
// So the profile decides what is downloaded, and never a result.
import { concat, leb, sized } from "../../workflows/sdk/engine/binary.js";
import { reachable } from "./linked.js";
import { OPCODE } from "./regions.js";

/** @import { Item, readLinked } from "./linked.js" */
/** @import { Region } from "./regions.js" */
/** @typedef {ReturnType<typeof readLinked>} Linked */
/** @typedef {{ region: Region, group: string, inner: Piece[], uses: Item[], bytes: number, page: number, gap: number[] }} Piece a region without its inner pieces */
/** @typedef {{ group: string, pieces: Piece[], data: { place: number, bytes: Uint8Array }[], bytes: number }} Page */

/** Smaller pages waste fewer bytes, and need more round trips. */
const PAGE_BYTES = 8 << 10;
/** A smaller region stays with the code around it: a gap would save little, and might cost a round trip. */
const LEAST_REGION_BYTES = 48;
/** These have one page each. `compiler` parses scripts, and no action reaches `command`. */
const WHOLE = ["publish", "compiler", "command"];

/** Cuts a function wherever the group changes. @param {Region[]} regions @param {(region: Region) => string} groupOf */
function cut(regions, groupOf) {
  let next = 0;
  /** @returns {Piece} */
  function piece() {
    const region = regions[next++];
    const group = groupOf(region);
    /** @type {Piece[]} */
    const inner = [];
    while (regions[next]?.start < region.end) {
      if (groupOf(regions[next]) !== group && isWorthCutting(regions[next])) inner.push(piece());
      else next++;
    }
    const uses = usesOf(region).filter(({ at }) => !inner.some((other) => contains(other.region, at)));
    const bytes = inner.reduce((rest, other) => rest - (other.region.end - other.region.start), region.end - region.start);
    return { region, group, inner, uses: uses.map(({ item }) => item), bytes, page: -1, gap: [] };
  }
  return piece();
}

/** @param {Region} region @param {number} offset */
const contains = ({ start, end }, offset) => start <= offset && offset < end;
/** @param {Region} region */
const usesOf = (region) => region.item.uses.filter(({ at }) => contains(region, at));
/** Data counts too. A panic's is never needed. @param {Region} region */
const isWorthCutting = (region) => region.end - region.start >= LEAST_REGION_BYTES || usesOf(region).some(({ item }) => !item.isCode && (item.uses.length > 0 || item.bytes.length >= LEAST_REGION_BYTES));
/** @param {Piece} piece @returns {Piece[]} */
const withInner = (piece) => [piece, ...piece.inner.flatMap(withInner)];

/** @param {Linked} linked @returns {(region: Region) => string} */
function grouping({ functions }) {
  const entry = functions.filter(({ names }) => names.includes("step"));
  const ofActions = reachable(entry, () => true);
  // The compiler merges equal functions, which then have several names.
  const ofSteps = reachable(entry, ({ isCode, names }) => !isCode || !names.every((name) => /oxc_|6bundle/.test(name)));
  return ({ item, groups: [first] }) => {
    if (!ofActions.has(item)) return "command";
    if (ofSteps.has(item)) return first ?? "rare";
    return first === undefined || first === "script" ? "compiler" : first;
  };
}

/** Fills pages, so that a function follows its first caller. @param {Piece[]} functions */
function paginate(functions) {
  /** @type {Page[]} */
  const pages = WHOLE.map((group) => ({ group, pieces: [], data: [], bytes: 0 }));
  /** @param {Piece} piece */
  function place(piece) {
    if (piece.page >= 0) return;
    const { group } = piece;
    piece.page = pages.findLastIndex((page) => page.group === group && (WHOLE.includes(group) || page.bytes < PAGE_BYTES));
    if (piece.page < 0) piece.page = pages.push({ group, pieces: [], data: [], bytes: 0 }) - 1;
    pages[piece.page].pieces.push(piece);
    pages[piece.page].bytes += piece.bytes;
    if (WHOLE.includes(group)) return;
    for (const item of piece.uses) if (item.isCode && functions[item.place].group === group) place(functions[item.place]);
  }
  for (const piece of [...functions.flatMap(({ inner }) => inner.flatMap(withInner)), ...functions]) place(piece);
  return pages;
}

/** The code of pieces in a page. It notes the place of each gap. @param {Piece[]} pieces @param {number} page @param {number} require */
function render(pieces, page, require) {
  let offset = 0;
  /** @param {ArrayLike<number>} bytes */
  function emit(bytes) {
    offset += bytes.length;
    return bytes;
  }
  /** @param {Piece} piece */
  function gap(piece) {
    const ask = [OPCODE.constant, ...leb(piece.page, true), OPCODE.constant, 0, OPCODE.call, require, OPCODE.unreachable];
    const bytes = piece.region.start === 0 ? [0, ...ask, OPCODE.end] : ask;
    piece.gap = [page, offset, bytes.length];
    return emit(bytes);
  }
  return pieces.map((piece) => {
    if (piece.page !== page) return gap(piece);
    const { item, start, end } = piece.region;
    /** @param {number} index */
    const before = (index) => emit(item.bytes.subarray(piece.inner[index - 1]?.region.end ?? start, piece.inner[index]?.region.start ?? end));
    return concat([...piece.inner.flatMap((inner, index) => [before(index), gap(inner)]), before(piece.inner.length)]);
  });
}

/** @param {number[][]} rows */
const table = (rows) => [leb(rows.length), ...rows.flat().map((number) => leb(number))];

/** Joins data that touches or overlaps. @param {Page["data"]} data */
function encodeData(data) {
  /** @type {number[][]} */
  const runs = [];
  const contents = [];
  let end = 0;
  for (const { place, bytes } of data.toSorted((a, b) => a.place - b.place)) {
    if (place > end) runs.push([place - end, 0]);
    const added = bytes.subarray(Math.max(0, end - place));
    runs[runs.length - 1][1] += added.length;
    contents.push(added);
    end = Math.max(end, place + bytes.length);
  }
  return [...table(runs), ...contents];
}

/** The pages as `assemble` reads them. @param {Linked} linked @param {Region[][]} regions */
export function split(linked, regions) {
  const groupOf = grouping(linked);
  const functions = regions.map((ofFunction) => cut(ofFunction, groupOf));
  const pages = paginate(functions);
  const database = linked.data.find(({ bytes }) => bytes.length > PAGE_BYTES && Buffer.from(bytes).indexOf("TZif") === 0);
  if (!database) throw new Error("the module has no database of time zones");
  // A page has all data that its code can point to, unless the first page has it.
  const present = new Set([database]);
  for (const page of pages) {
    const data = reachable(page.pieces.flatMap(({ uses }) => uses), (item) => !item.isCode && !present.has(item));
    page.data = [...data];
    if (page === pages[0]) for (const item of data) present.add(item);
  }
  const zones = [];
  for (let offset = 0; offset < database.bytes.length; offset += PAGE_BYTES) {
    const part = { place: database.place + offset, bytes: database.bytes.subarray(offset, offset + PAGE_BYTES) };
    zones.push([pages.length, part.place, part.place + part.bytes.length]);
    pages.push({ group: "zones", pieces: [], data: [part], bytes: 0 });
  }
  const codes = pages.map(({ pieces }, number) => render(number === 0 ? functions : pieces, number, linked.imports.indexOf("require")));
  const encoded = pages.map(({ group, pieces, data }, number) => {
    const code = codes[number];
    const lengths = number === 0 ? code.map(({ length }) => [length]) : [];
    const gaps = number === 0 ? [] : pieces.map(({ gap }, index) => [...gap, code[index].length]);
    const bytes = concat([...sized(concat(code)), ...sized(number === 0 ? linked.head : []), ...table(lengths), ...table(gaps), ...encodeData(data)]);
    return { group, bytes, users: new Set(pieces.flatMap(({ region }) => [...region.groups])) };
  });
  return { pages: encoded, zones };
}
