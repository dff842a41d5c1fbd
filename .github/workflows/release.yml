# Builds the files of a release when a tag such as 1.0.0 is pushed, and drafts the release with them.
name: Release
on:
  push:
    tags: ['[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        runner: [ubuntu-latest, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container: swift:6.3-bookworm
    timeout-minutes: 120
    steps:
      - run: apt-get update -qq && apt-get install -y --no-install-recommends make python3 xz-utils
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make dist deb
        env:
          MAINTAINER: ${{ vars.MAINTAINER }}
          HOMEPAGE: ${{ github.server_url }}/${{ github.repository }}
      - name: The tag is the version
        run: test "$(dist/*/opensips-bin --version)" = "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ runner.arch }}
          path: |
            dist/*.tar.xz
            dist/*.deb
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - run: sha256sum -- * > SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --generate-notes -- *
        env:
          GH_TOKEN: ${{ github.token }}
