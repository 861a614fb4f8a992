name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  debian:
    runs-on: ubuntu-latest
    # .ci/run installs Debian's packages. Ubuntu has no package of Chromium.
    container:
      image: node:26-bookworm
      # Docker's own /dev/shm forbids programs, so .ci/run would not use it.
      options: --init --tmpfs /dev/shm:rw,exec,size=8g
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          # The rolling upgrade builds the previous release from the history.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run

  other-systems:
    strategy:
      fail-fast: false
      matrix:
        system: [windows-latest, macos-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: npm ci
      - run: npm test
