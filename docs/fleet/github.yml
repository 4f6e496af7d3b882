# Tests the scenarios of your repository on four machines; see docs/your-repository.md.
# Checked with the schema of workflows and actionlint; not run on GitHub.
name: partitura
on:
  # The same files and seeds give the same result, so other changes start no run.
  push:
    paths: ["simulations/**", "regressions/**", partitura, .github/workflows/partitura.yml]
  pull_request:
    paths: ["simulations/**", "regressions/**", partitura, .github/workflows/partitura.yml]
  schedule:
    - cron: "17 2 * * *"
permissions:
  contents: read
env:
  # A nightly run searches harder, with new seeds: run 42 takes 4200000..4210000.
  SEEDS: ${{ github.event_name == 'schedule' && format('{0}00000..{0}10000', github.run_number) || '0..10000' }}
  SEARCH: ${{ github.event_name == 'schedule' && 'wide' || '' }}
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
        with: { name: bin, path: bin/partitura, overwrite: true }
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
            ${SEARCH:+--search "$SEARCH"} --budget 20m --allow-unfinished --timeout 60s --out shards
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
