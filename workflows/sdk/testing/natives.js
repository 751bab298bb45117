// The functions that the sandbox implements in Rust (crates/sandbox/src/engine/abi), here on viem. They exchange text.
import * as viem from "viem";
import { normalize } from "viem/ens";
import { FieldError, hex, isTable, list, reasonOf, show } from "../fields.js";

/** @typedef {{ type: string, name?: string, components?: readonly Parameter[] }} Parameter */

/** A string that begins with NUL is tagged: `n` for a bigint, `s` for text. @param {string} json */
function decode(json) {
  return JSON.parse(json, (_, value) => {
    if (typeof value !== "string" || value[0] !== "\0") return value;
    return value[1] === "n" ? BigInt(value.slice(2)) : value.slice(2);
  });
}

/** @param {unknown} values */
const encode = (values) => JSON.stringify(values, (_, value) => (typeof value === "bigint" ? `n${value}` : typeof value === "string" ? `s${value}` : value));

/**
 * Refuses what the sandbox refuses, although viem would encode it.
 * @param {Parameter} parameter @param {unknown} value @param {string} field @param {Record<string, Parameter[]>} structs
 */
function check(parameter, value, field, structs = {}) {
  const { type, components = structs[type] } = parameter;
  const element = /^(.*)\[\d*\]$/.exec(type)?.[1];
  if (element) {
    if (!Array.isArray(value)) throw new FieldError(field, `expected an array, got ${show(value)}`);
    for (const [index, item] of value.entries()) check({ ...parameter, type: element }, item, `${field}[${index}]`, structs);
  } else if (components) {
    for (const [index, component] of components.entries()) {
      const item = Array.isArray(value) ? value[index] : isTable(value) ? value[component.name ?? ""] : undefined;
      check(component, item, `${field}.${component.name || index}`, structs);
    }
  } else if (type.startsWith("bytes")) {
    hex(field, value);
  } else if (!(type === "bool" ? ["boolean"] : /^u?int/.test(type) ? ["bigint", "number", "string"] : ["string"]).includes(typeof value)) {
    throw new FieldError(field, `expected ${type}, got ${show(value)}`);
  }
}

/** @param {readonly Parameter[]} components @param {string} json @param {string} caller @returns {readonly unknown[]} */
function checked(components, json, caller) {
  const values = list(caller, decode(json));
  check({ type: "tuple", components }, values, caller);
  return values;
}

/** @type {Record<string, (...operands: viem.Hex[]) => string>} */
const functions = {
  op_parse_abi: (json) => JSON.stringify(viem.parseAbi(/** @type {string[]} */ (JSON.parse(json)))),
  op_parse_parameters: (json) => JSON.stringify(viem.parseAbiParameters(/** @type {string[]} */ (JSON.parse(json)))),
  op_encode_function(item, args) {
    /** @type {viem.AbiFunction} */
    const abi = { type: "function", inputs: [], outputs: [], ...JSON.parse(item) };
    return viem.encodeFunctionData({ abi: [abi], args: checked(abi.inputs, args, abi.name) }).toLowerCase();
  },
  op_encode_params(json, args) {
    /** @type {Parameter[]} */
    const parameters = JSON.parse(json);
    return viem.encodeAbiParameters(parameters, [...checked(parameters, args, "encodeAbiParameters")]).toLowerCase();
  },
  op_decode_params: (json, data) => encode(viem.decodeAbiParameters(JSON.parse(json), data)),
  op_encode_packed(json, args) {
    /** @type {string[]} */
    const types = JSON.parse(json);
    return viem.encodePacked(types, [...checked(types.map((type) => ({ type })), args, "encodePacked")]).toLowerCase();
  },
  op_hash_typed_data(json) {
    const data = decode(json);
    if (data.primaryType !== "EIP712Domain") check({ type: data.primaryType }, data.message, "message", data.types);
    return viem.hashTypedData(data);
  },
  op_hash_text: (text) => viem.keccak256(viem.stringToBytes(text)),
  op_keccak256: (data) => viem.keccak256(data),
  op_checksum: (address, chain) => viem.getAddress(address, Number(chain) || undefined),
  op_create_address: (from, nonce) => viem.getCreateAddress({ from, nonce: BigInt(nonce) }),
  op_create2_address: (from, salt, hash) => viem.getCreate2Address({ from, salt: hex("salt", salt, 32), bytecodeHash: hex("bytecodeHash", hash, 32) }),
  op_utf8_to_hex: (text) => viem.stringToHex(text),
  op_hex_to_utf8: (data) => viem.hexToString(data),
  op_normalize_name: (name) => normalize(name),
};

export const nativeNames = Object.keys(functions);

/** Answers "=" and the result, or "!" and the error. @param {string} name @param {string[]} operands */
export function callNative(name, operands) {
  try {
    return `=${functions[name](.../** @type {viem.Hex[]} */ (operands))}`;
  } catch (error) {
    return `!${reasonOf(error)}`;
  }
}
