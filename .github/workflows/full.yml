name: Full checks
on:
  schedule:
    - cron: "43 2 * * 3"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-latest
    container:
      image: swift:6.3-bookworm
      # The test of the package mounts a copy of the system, and boots it under systemd.
      options: --privileged
    timeout-minutes: 180
    steps:
      - run: apt-get update -qq && apt-get install -y --no-install-recommends make python3
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run full
