name: CI

on:
  push:
  pull_request:
  schedule:
    - cron: "17 1 * * *"

permissions:
  contents: read

jobs:
  checks:
    name: ${{ github.event_name == 'schedule' && '.ci/long' || '.ci/run' }}
    runs-on: ubuntu-latest
    timeout-minutes: ${{ github.event_name == 'schedule' && 150 || 90 }}
    # The steps run as root on Debian 12, whose Redis is the one that replies are compared with.
    container:
      image: node:26-bookworm
      # Tests make network namespaces and mount small disks, and need orphans to be reaped.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          # The tests of upgrades build the releases from their commits.
          fetch-depth: 0
      - name: Let Git read the checkout, which belongs to another user
        run: git config --system --add safe.directory '*'
      - if: github.event_name != 'schedule'
        run: .ci/run
      - if: github.event_name == 'schedule'
        run: .ci/long

  # The lines of the README, on the systems that users have.
  quick:
    name: npm test on ${{ matrix.os }} with Node.js ${{ matrix.node }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: macos-latest, node: 26 }
          - { os: windows-latest, node: 26 }
          - { os: ubuntu-latest, node: latest }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: ${{ matrix.node }}
          check-latest: true
      - run: npm ci
      - run: npm test
