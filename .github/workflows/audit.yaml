# A user's `npm audit` cannot see the libraries that Binnacle bundles, or its Node.js, so this workflow
# audits them. It is not part of .ci/run, because a new advisory must not fail an unrelated change.
name: Audit

on:
  schedule:
    - cron: '43 4 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
      # Everything that is bundled is a dependency of this workspace.
      - run: npm audit --package-lock-only --workspace node
      - if: ${{ !cancelled() }}
        run: node images/audit-node.ts
