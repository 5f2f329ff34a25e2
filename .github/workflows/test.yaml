name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      all:
        description: Pass --all to .ci/run, as a release requires.
        type: boolean
        default: false
  # Adds what only --all runs.
  schedule:
    - cron: '17 3 * * 1'

permissions:
  contents: read

jobs:
  # The README's two commands, as an ordinary user in a new clone.
  readme:
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-15, ubuntu-24.04-arm]
        command: [start, test]
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
      - if: matrix.command == 'start'
        run: .ci/quick-start
      - if: matrix.command == 'test'
        run: npm test

  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        phases:
          - unit simulation
          - processes
          - memory
          - histories
          - conformance robustness
          - clients
          - compat package
          - e2e
          - kubeadm
          - manual
          - kubernetes
          - bench
        # It measures time on a shared runner, so it must not hold up a change or a release.
        exclude:
          - phases: ${{ github.event_name != 'schedule' && 'bench' || '' }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          # The compat phase installs the last release from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 26
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version-file: test/conformance/go.mod
          cache-dependency-path: test/conformance/**/go.sum
      # The e2e phase runs the README's commands, here with Pulumi's own plugins.
      - if: matrix.phases == 'e2e' || matrix.phases == 'manual' || matrix.phases == 'histories'
        uses: pulumi/actions@8582a9e8cc630786854029b4e09281acd6794b58 # v6.6.1
      - if: matrix.phases == 'e2e' || matrix.phases == 'manual' || matrix.phases == 'histories'
        run: sudo apt-get update -qq
      # The runner image's are too old. etcd-client-py has no build for Python 3.15.
      - name: Install GCC, Java and Python
        run: |
          "$CONDA/bin/conda" create -qy -p "$RUNNER_TEMP/tools" --override-channels -c conda-forge \
            gcc=16 openjdk=25 python=3.14
          echo "$RUNNER_TEMP/tools/bin" >>"$GITHUB_PATH"
      - name: Install the control plane
        run: |
          for name in kube-apiserver kube-scheduler; do
            curl -fsSLo "$RUNNER_TEMP/$name" "https://dl.k8s.io/v1.36.3/bin/linux/amd64/$name"
            sudo install "$RUNNER_TEMP/$name" /usr/local/bin
          done
      - name: >-
          Allow the user namespaces that Ubuntu 24.04 restricts, for unshare and Chromium's sandbox
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      # The runner image includes Docker, Buildah, kind, kubectl, Chromium, Maven and PostgreSQL.
      # Some tests need root, and a skipped test fails its phase.
      - run: >-
          sudo -E env "PATH=$PATH" .ci/run
          ${{ (inputs.all || github.event_name == 'schedule') && '--all' || '' }}
          ${{ matrix.phases }}
