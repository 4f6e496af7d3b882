# Tests the scenarios of your repository on four machines; see docs/your-repository.md.
# Checked against the schema of workflows; not run on GitHub.
name: partitura
on: [push, pull_request]
permissions:
  contents: read
env:
  SEEDS: 0..10000
jobs:
  build:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
        with: { submodules: true }
      - run: cargo install --locked --path partitura/scenarios --root .
      - uses: actions/upload-artifact@v4
        with: { name: bin, path: bin/partitura }
  shard:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy: { fail-fast: false, matrix: { shard: [1, 2, 3, 4] } }
    env:
      SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with: { name: bin, path: bin }
      # `merge` reports an exhausted budget (3) and a process that ran out of memory (137).
      - run: |
          chmod +x bin/partitura
          bin/partitura test simulations/*.json --seeds "$SEEDS" --shard "$SHARD" \
            --budget 20m --timeout 60s --out shards || [[ $? =~ ^(3|137)$ ]]
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: shard-${{ matrix.shard }}
          path: |
            shards
            !shards/blocks
  merge:
    needs: [build, shard]
    if: ${{ !cancelled() && needs.build.result == 'success' }}
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/download-artifact@v4
        with: { name: bin, path: bin }
      - uses: actions/download-artifact@v4
        with: { pattern: shard-*, merge-multiple: true, path: shards }
      # An undecided result (3) is a warning. Without the last condition it fails the job.
      - run: |
          chmod +x bin/partitura
          mkdir -p report
          bin/partitura merge shards/summary-*.json --allow-missing \
            --out report --junit report/junit.xml || [[ $? == 3 ]]
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with: { name: report, path: report }
