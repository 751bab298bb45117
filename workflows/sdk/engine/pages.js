// Loads the module's pages as they are needed: docs/package-engine.md.
import { assemble } from "./assemble.js";
import { unpack } from "./compression.js";
import { Model } from "./model.js";
import { MissingPages } from "./wasm.js";

/** @import { Exports, Host } from "./wasm.js" */
/** @typedef {() => Promise<{ default: import("./compression.js").Packed }>} Page */
/**
 * @typedef {object} Build
 * @property {Page[]} pages
 * @property {Record<string, number[]>} usual the pages that an action usually needs, besides the first
 * @property {number[][]} zones the pages of the time zones' database, each with its first address and the one after its last
 * @property {() => Promise<{ default: (imports: object) => Exports }>} fallback the module as JavaScript
 */

const EMPTY_MODULE = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0];

/** @template T @param {() => Promise<{ default: T }>} load */
async function download(load) {
  try {
    return (await load()).default;
  } catch (cause) {
    // A browser does not repeat a failed import.
    throw new Error("a part of the page could not be downloaded: reload it", { cause });
  }
}

/** `undefined` where WebAssembly is absent, forbidden or too old. @param {Uint8Array<ArrayBuffer>} bytes */
async function compile(bytes) {
  try {
    // Next.js refuses to build an edge route that names this function directly.
    return await Reflect.get(globalThis, "WebAssembly").compile(bytes);
  } catch {
    return undefined;
  }
}

export class Pages {
  /** @param {Build} build */
  constructor(build) {
    this.build = build;
    /** The first page trains it for all others. @type {Model | undefined} */
    this.model = undefined;
    /** @type {Uint8Array[]} */
    this.loaded = [];
    /** The module of the loaded pages. @type {Promise<WebAssembly.Module | undefined> | undefined} */
    this.compiled = undefined;
    /** @type {Promise<unknown> | undefined} */
    this.canCompile = undefined;
  }

  /** @param {number[]} numbers */
  async load(numbers) {
    const wanted = [0, ...numbers].filter((number) => !this.loaded[number]);
    const packed = await Promise.all(wanted.map((number) => download(this.build.pages[number])));
    for (const [index, number] of wanted.entries()) {
      if (this.loaded[number]) continue;
      const model = new Model(this.model);
      this.loaded[number] = unpack(packed[index], model);
      this.model ??= model;
      this.compiled = undefined;
    }
  }

  /** An instance that throws `MissingPages` at a gap. @param {Host} host @param {import("./index.js").Needs} needs @returns {Promise<Exports>} */
  async instantiate(host, { purpose, missing }) {
    this.canCompile ??= compile(Uint8Array.from(EMPTY_MODULE));
    if (await this.canCompile) {
      await this.load([...(this.build.usual[purpose] ?? []), ...missing]);
      this.compiled ??= compile(assemble(this.loaded));
    }
    const absent = this.build.zones.filter(([number]) => !this.loaded[number]);
    const module = await this.compiled;
    if (!module) return (await download(this.build.fallback))({ host });
    /** A gap in the code passes its page's number, and no length. @param {number} start @param {number} length */
    const onRequire = (start, length) => {
      const numbers = length === 0 ? [start] : absent.filter(([, first, end]) => first < start + length && start < end).map(([number]) => number);
      if (numbers.length > 0) throw new MissingPages(numbers);
    };
    const instance = await Reflect.get(globalThis, "WebAssembly").instantiate(module, { host: { ...host, require: onRequire } });
    return /** @type {Exports} */ (instance.exports);
  }
}
