name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        job: [process-tests, debug-tests, lints]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      # With a machine for each job, there is time for these tests.
      MAINSTAY_TEST_EXTENDED: 1
    # .ci/run expects root on Debian 12. The tests use io_uring, mounts and network namespaces.
    container:
      image: rust:1.100-bookworm
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/cache/restore@v4
        id: cache
        with:
          path: ~/.cache/mainstay-ci
          key: ${{ matrix.job }}-${{ hashFiles('Cargo.toml', 'Cargo.lock', 'tests/*/Cargo.lock', 'rust-toolchain.toml') }}
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run job ${{ matrix.job }}
      # Also after a failed test, which must not keep the next run cold.
      - uses: actions/cache/save@v4
        if: ${{ !cancelled() && steps.cache.outputs.cache-hit != 'true' }}
        with:
          path: ~/.cache/mainstay-ci
          key: ${{ steps.cache.outputs.cache-primary-key }}
