# The official Maelstrom judges each push; docs/node.md describes the series.
# The README's two commands also run on macOS.
name: Maelstrom

on: [push, workflow_dispatch]

permissions:
  contents: read

jobs:
  series:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: stable
      - name: Install Java, gnuplot and Graphviz
        run: |
          sudo apt-get update
          sudo apt-get install -y default-jre-headless gnuplot-nox graphviz
      - name: Run the series
        run: QUICK=1 make maelstrom-series
        timeout-minutes: 30 # on the step, so that a test that hangs also leaves its store
      - name: Show the table
        if: always() && hashFiles('build/series.md') != ''
        run: cat build/series.md >> "$GITHUB_STEP_SUMMARY"
      - name: Keep the store of a failure
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: maelstrom-store
          path: .tools/runs
          include-hidden-files: true # the path starts with a dot

  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: stable
      - run: make demo
      # With CI=true, which GitHub sets, a test fails if it lacks Prometheus. Here it is skipped.
      - run: CI=false make test
