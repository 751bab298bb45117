// Predicts a page's bits for an arithmetic coder, by mixing the statistics of several contexts.
// It uses only arithmetic that gives the same result in every JavaScript engine.
import * as contexts from "./contexts.js";

/** @typedef {{ code(chance: number, bit: number): number }} Coder writes the bit, or reads one. `chance` is that of a 1, in 4,096ths */

// Test runners turn each use of an import or a global into a lookup.
const { CONTEXTS, KINDS, hash } = contexts;
const { max, min } = Math;
/** A slot has a checksum of its context, and 15 counters for half a byte. All slots take 8 MB. */
const SLOT = 16;
const SLOTS = 1 << 18;
/** A counter has a probability of 12 bits, and a count of 4 bits. */
const COUNTS = 16;
const NEW_COUNTER = 1 << 15;
/** These gave the smallest pages. */
const LEARNING_RATE = 0.008;
const FIRST_WEIGHT = 0.35;
const SLOWEST_COUNT = 9;
/** Learning from a smaller error is not worth its time. */
const LEAST_ERROR = 0.01;

/** The logistic function from -12 to 12, and its inverse for a counter's probability. */
const STEPS_PER_UNIT = 128;
const MIDDLE = 12 * STEPS_PER_UNIT;
const SQUASH = new Float32Array(2 * MIDDLE + 1);
const STRETCH = new Float32Array(4096);
for (let step = 0, odds = 1; step <= MIDDLE; step++, odds *= 1 + 1 / STEPS_PER_UNIT) {
  SQUASH[MIDDLE + step] = odds / (1 + odds);
  SQUASH[MIDDLE - step] = 1 / (1 + odds);
}
for (let index = 0, step = 0; index < STRETCH.length; index++) {
  while (SQUASH[step] < (index + 0.5) / STRETCH.length) step++;
  STRETCH[index] = (step - MIDDLE) / STEPS_PER_UNIT;
}
/** How far a counter moves towards a bit, by its count, in 65,536ths. */
const RATES = Int32Array.from({ length: COUNTS }, (_, count) => 65536 / (Math.min(count, SLOWEST_COUNT) + 1.4));

export class Model {
  /** @param {Model} [trained] a model to continue from */
  constructor(trained) {
    /** @type {Uint16Array} */
    this.counters = trained?.counters.slice() ?? new Uint16Array(SLOTS * SLOT);
    /** @type {Float32Array} */
    this.weights = trained?.weights.slice() ?? new Float32Array(KINDS * CONTEXTS * COUNTS).fill(FIRST_WEIGHT);
    this.slots = new Int32Array(CONTEXTS);
  }

  /** Passes a page through a coder, and replaces its bytes by the results. @param {Uint8Array} bytes @param {number} codeLength @param {Coder} coder */
  run(bytes, codeLength, coder) {
    const ofCode = new contexts.CodeContexts();
    const ofData = new contexts.DataContexts();
    for (let index = 0; index < bytes.length; index++) {
      const known = index < codeLength ? ofCode : ofData;
      this.select(known.hashes, 0);
      const high = this.half(bytes[index] >> 4, known.kind, coder);
      this.select(known.hashes, high + 1);
      bytes[index] = (high << 4) | this.half(bytes[index], known.kind, coder);
      known.push(bytes[index]);
    }
  }

  /** Finds each context's slot, and clears it if another context had it. @param {Int32Array} hashes @param {number} prefix */
  select(hashes, prefix) {
    const { counters, slots } = this;
    for (let input = 0; input < CONTEXTS; input++) {
      const key = hash(hashes[input], prefix * CONTEXTS + input);
      const checksum = (key >>> 16) | 1;
      let slot = (key & (SLOTS - 1)) * SLOT;
      if (counters[slot] !== checksum) {
        const other = slot ^ SLOT;
        if (counters[other] === checksum || counters[other + 1] % COUNTS < counters[slot + 1] % COUNTS) slot = other;
      }
      if (counters[slot] !== checksum) {
        counters[slot] = checksum;
        for (let node = 1; node < SLOT; node++) counters[slot + node] = NEW_COUNTER;
      }
      slots[input] = slot;
    }
  }

  /** Codes four bits. @param {number} bits @param {number} kind @param {Coder} coder */
  half(bits, kind, coder) {
    const { counters, weights, slots } = this;
    const first = kind * CONTEXTS * COUNTS;
    let node = 1;
    for (let shift = 3; shift >= 0; shift--) {
      let sum = 0;
      for (let input = 0; input < CONTEXTS; input++) {
        const counter = counters[slots[input] + node];
        sum += weights[first + input * COUNTS + (counter & 15)] * STRETCH[counter >> 4];
      }
      const step = (sum * STEPS_PER_UNIT + MIDDLE) | 0;
      const chance = SQUASH[max(0, min(step, 2 * MIDDLE))];
      const bit = coder.code((chance * 4094 + 1) | 0, (bits >> shift) & 1);
      const error = bit - chance;
      if (error * error > LEAST_ERROR * LEAST_ERROR) this.learn(first, node, bit, error);
      node = 2 * node + bit;
    }
    return node - SLOT;
  }

  /** @param {number} first the index of the first weight @param {number} node @param {number} bit @param {number} error */
  learn(first, node, bit, error) {
    const { counters, weights, slots } = this;
    for (let input = 0; input < CONTEXTS; input++) {
      const counter = counters[slots[input] + node];
      const count = counter & 15;
      const probability = counter >> 4;
      weights[first + input * COUNTS + count] += LEARNING_RATE * error * STRETCH[probability];
      const moved = probability + (((bit * 4095 - probability) * RATES[count] + bit * 65535) >> 16);
      counters[slots[input] + node] = (moved << 4) | (count < 15 ? count + 1 : count);
    }
  }
}
