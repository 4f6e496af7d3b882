# The checks that are too slow for each commit, or that need other tools. CONTRIBUTING.md describes them.
name: weekly
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        script:
          - .ci/templates target/release/partitura
          - .ci/exports target/release/partitura
          - .ci/install
          - .ci/rediscover
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      RUSTUP_TOOLCHAIN: "1.95.0"
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      - if: endsWith(matrix.script, 'partitura')
        run: cargo build --release --locked
      - run: ${{ matrix.script }}
