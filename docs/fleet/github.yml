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
      # `merge` reports an exhausted budget (3).
      - run: |
          chmod +x bin/partitura
          bin/partitura test simulations/*.json --slow --seeds "$SEEDS" --shard "$SHARD" \
            --budget 20m --timeout 60s --out shards || exit $(($? == 3 ? 0 : $?))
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
      # Undecided (3) is only a warning if no shard is missing and each scenario has run a seed.
      - run: |
          chmod +x bin/partitura
          shopt -s nullglob
          code=0
          bin/partitura merge shards/summary-*.json --allow-missing \
            --out report --junit report/junit.xml || code=$?
          ran='[.] | flatten | all(.seeds.run > 0 and .missing == null)'
          [[ $code == 3 ]] && jq -e "$ran" report/summary.json &> /dev/null || exit "$code"
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with: { name: report, path: report, overwrite: true }
