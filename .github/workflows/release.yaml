# Builds the release for a version tag and attaches it to a draft. Publishing is a manual step: see
# docs/tasks/release.md.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yaml
    with:
      all: true

  release:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
      - name: Check that the tag matches package.json
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - run: npm ci
      - name: Build the release, signed if the RELEASE_KEY secret is set
        env:
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
          COSIGN_PASSWORD: ${{ secrets.RELEASE_KEY_PASSWORD }}
        run: |
          flags=()
          if [ -n "$RELEASE_KEY" ]; then
            (umask 077 && printenv RELEASE_KEY >"$RUNNER_TEMP/release.key")
            flags=(--key "$RUNNER_TEMP/release.key")
          fi
          npm run release -- "${flags[@]}"
      - name: Create a draft release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          archive=binnacle-$GITHUB_REF_NAME-release.tar
          tar -C dist -cf "$archive" release
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes \
            "$archive" dist/release/npm/*.tgz dist/release/chart/*.tgz dist/release/SHA256SUMS
