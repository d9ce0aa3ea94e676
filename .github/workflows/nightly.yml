# This workflow passes actionlint, but has not run on GitHub yet.
name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  shard:
    strategy:
      fail-fast: false
      matrix:
        # The shard kubernetes needs a cluster, which a hosted runner does not have.
        shard: [system, replication, messaging, connect, processing, copies, clients, operations, packaging, memory, containers, full, busy, mutants]
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ (matrix.shard == 'full' || matrix.shard == 'mutants') && 330 || 90 }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the upgrade tests build the last release
      - uses: ./.github/actions/run-ci
        with:
          shard: ${{ matrix.shard }}
