# The tiers of docs/design/building.md. The make targets install what they need besides the toolchains.
name: Tests

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  # The workspace's `rust-version`. A newer clippy would bring new lints.
  RUSTUP_TOOLCHAIN: "1.100"
  CC: gcc-16
  CXX: g++-16
  CARGO_INCREMENTAL: "0"

jobs:
  ci:
    runs-on: ubuntu-26.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: sudo apt-get update -qq && sudo apt-get install -qq -y "$CC" "$CXX"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - uses: Swatinem/rust-cache@v2
      - run: .ci/run

  full:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-26.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: sudo apt-get update -qq && sudo apt-get install -qq -y "$CC" "$CXX"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - uses: Swatinem/rust-cache@v2
      - run: make --keep-going test-full
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: /tmp/ditto-*/**/*.log
          if-no-files-found: ignore
