// `scripts/pack.sh` replaces this file by the actions with only the fallback, because edge runtimes limit a bundle's size.
export * from "../../actions/index.js";
