name: Fuzz
on:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-latest
    container: swift:6.3-bookworm
    timeout-minutes: 350
    steps:
      - run: apt-get update -qq && apt-get install -y --no-install-recommends make python3
      - uses: actions/checkout@v4
      - run: Fuzz/parsers.py --check
      # Each run goes on from the inputs of the previous one.
      - uses: actions/cache@v4
        with:
          path: Fuzz/.build-corpus
          key: fuzz-${{ github.run_id }}
          restore-keys: fuzz-
      # With about fifty targets, this takes three and a half hours on any number of processors.
      - run: make fuzz SECONDS=$((240 * $(nproc)))
      - run: make fuzz-corpus
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: fuzz
          include-hidden-files: true
          path: |
            Fuzz/.build-findings
            Fuzz/Corpus

  sanitize:
    runs-on: ubuntu-latest
    container:
      image: swift:6.3-bookworm
      # The thread sanitizer turns off address randomisation, which the default profile of Docker forbids.
      options: --security-opt seccomp=unconfined
    timeout-minutes: 120
    steps:
      - run: apt-get update -qq && apt-get install -y --no-install-recommends make python3
      - uses: actions/checkout@v4
      - run: make sanitize
