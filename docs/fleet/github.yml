# Tests the scenarios of your repository on four machines; see docs/your-repository.md.
# Checked with the schema of workflows and actionlint; not run on GitHub.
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
      - uses: actions/checkout@v7
        with: { submodules: true }
      - id: source
        run: echo "commit=$(git rev-parse HEAD:partitura)" >> "$GITHUB_OUTPUT"
      - id: cache
        uses: actions/cache@v6
        with:
          path: bin/partitura
          key: partitura-ubuntu-24.04-${{ steps.source.outputs.commit }}
      - if: ${{ steps.cache.outputs.cache-hit != 'true' }}
        run: cargo install --locked --path partitura/scenarios --root .
      - uses: actions/upload-artifact@v7
        with: { name: bin, path: bin/partitura }
  shard:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy: { fail-fast: false, matrix: { shard: [1, 2, 3, 4] } }
    env:
      SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: { name: bin, path: bin }
      - run: |
          chmod +x bin/partitura
          bin/partitura test simulations --slow --seeds "$SEEDS" --shard "$SHARD" \
            --budget 20m --allow-unfinished --timeout 60s --out shards
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: shard-${{ matrix.shard }}
          overwrite: true
          path: |
            shards
            !shards/blocks
  merge:
    needs: [build, shard]
    if: ${{ !cancelled() && needs.build.result == 'success' }}
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/download-artifact@v8
        with: { name: bin, path: bin }
      - uses: actions/download-artifact@v8
        with: { pattern: shard-*, merge-multiple: true, path: shards }
      # An exhausted budget is a warning. Any other undecided result fails the job.
      - run: |
          chmod +x bin/partitura
          mkdir -p shards
          bin/partitura merge shards --allow-missing --allow-unfinished \
            --out report --junit report/junit.xml
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with: { name: report, path: report, overwrite: true }
