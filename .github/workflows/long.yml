# The long checks, one job for each area. A job that fails prints the command that repeats it.
name: Long checks

on:
  schedule:
    - cron: "0 3 * * 1" # on Mondays
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        area: [raft, node, server, bench, course, raft-mutants, other-mutants]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # some tests read the releases
      - uses: actions/setup-go@v7
        with:
          go-version: stable
      - name: Install Prometheus, and allow user namespaces
        run: |
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends prometheus
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: make long AREA=${{ matrix.area }}
