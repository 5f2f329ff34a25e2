# shellcheck shell=bash disable=SC2034,SC2154
# The phases of .ci/run. Each is a function phase_NAME that runs under `set -e`.
#
# An optional function prepare_NAME downloads and builds what the phase needs, or skips the phase. It runs at idle priority
# during earlier phases, so it must not write to the checkout.

DEFAULT_PHASES=(unit processes conformance robustness kind kubeadm compat simulation fuzz)
SLOW_PHASES=(bench kubernetes image package helm kit pulumi)
# These are deterministic, so they can run at idle priority while other phases wait for their members.
IDLE_PHASES=(simulation fuzz)

# Prints the phase that runs at the same time as this one. kubeadm mostly waits for the kubelet, and compat ends before
# kubeadm's last scenario, the only one that measures time. With the repetitions it would not.
companion_of() { if [ "$1" = kubeadm ] && ! repeats; then echo compat; fi; }

# Optional scripts that build Docker, kind, Kubernetes and Pulumi for a machine without an image registry.
shared=${BINNACLE_SHARED:-../shared}
node=node_modules/.bin/node

# Ends the current phase without failing it.
skip() {
  echo "SKIPPED: $*"
  exit 0
}

# Runs a command and prints its duration.
step() {
  local began=$SECONDS status
  "$@"
  status=$?
  echo "== $*: $((SECONDS - began)) s"
  return "$status"
}

has() { command -v "$1" >/dev/null; }
repeats() { [ -n "$REPETITIONS" ]; }
is_root() { [ "$(id -u)" = 0 ]; }
oracles() { step test/conformance/build-oracles.sh "$@"; }
require_go() { has go || skip "Go 1.26 or later is required to build etcd's tools"; }

require_history() {
  [ "$(git rev-parse --is-shallow-repository 2>&1)" = false ] || skip "the released versions require the full Git history"
}

require_shared() { # DIRECTORY
  [ -d "$shared/$1" ] || skip "$shared/$1 does not exist; set BINNACLE_SHARED"
  is_root || skip "the scripts in $shared/$1 require root"
}

install_packages() {
  local packages=(openssl curl iproute2 util-linux procps buildah debootstrap gcc libc6-dev libatomic1 chromium)
  local missing=() package
  if ! is_root || ! has apt-get; then
    echo "not installing system packages, which requires root and apt-get; tests that need one are skipped"
    return
  fi
  python3 -c 'import ensurepip' 2>/dev/null || packages+=(python3 python3-venv)
  has javac || packages+=(default-jdk-headless)
  has mvn || packages+=(maven)
  for package in "${packages[@]}"; do
    dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || missing+=("$package")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends "${missing[@]}"
}

install_kubernetes() {
  require_go
  require_shared kubernetes
  "$shared/kubernetes/install.sh" --etcd
  "$shared/kubernetes/base-image.sh"
}

install_node_modules() {
  step install_packages
  [ node_modules/.package-lock.json -nt package-lock.json ] || step npm ci
}

phase_setup() {
  local status=0
  install_node_modules &
  if has go; then
    oracles etcd etcdctl etcdutl bbolt helm || status=1
  else
    echo "not building etcd's tools, which requires Go; tests that need them are skipped"
  fi
  wait $!
  return "$status"
}

phase_unit() { npm test; }

prepare_processes() { ! has go || oracles etcd-last-release etcd-3.5 versitygw; }

phase_processes() {
  if repeats; then npm run test:integration -- --project repetitions; else npm run test:integration; fi
}

prepare_conformance() {
  require_go
  oracles etcd-last-release behaviour.test e2e.test
}

phase_conformance() {
  # etcd's suites repeat each test for up to a dozen cluster configurations.
  repeats || export BEHAVIOUR_SAMPLE='^Test(KV|Txn|Watch$|Lease|Compact$|Alarm$|Status|MemberList|AuthTxn|CurlV3Watch|ReleaseUpgrade|V3Metrics)'
  npm run conformance
}

prepare_robustness() {
  require_go
  step test/conformance/robustness/build.sh
}

phase_robustness() {
  local each_fault='^(Kill/EtcdHighTraffic/.*1|(KillUntilSnapshot|MemberReplace)/KubernetesHigh|Pause/EtcdTrafficDelete|d.*Network/KubernetesLow)'
  npm run --silent test:robustness -- --only "$(repeats || echo "$each_fault")"
}

releases() { cut -d' ' -f1 test/compat/releases.txt | if repeats; then cat; else sed -n 1p; fi; }

prepare_compat() {
  require_go
  require_history
  local release
  for release in $(releases); do step test/compat/install.sh "$release"; done
}

phase_compat() {
  local status=0 release
  for release in $(releases); do
    OLD=$release test/compat/data.sh || status=1
    OLD=$release test/compat/surface.sh || status=1
  done
  return "$status"
}

# The script takes Kubernetes from conda-forge instead of compiling it.
install_kind() {
  require_go
  require_shared kind
  step "$shared/kind/install.sh"
}

prepare_kind() {
  if [ -d "$shared/kind" ]; then
    install_kind
  else
    [ "$(uname)" = Linux ] || skip "the test connects to the kind nodes' addresses, which requires Linux"
    for program in docker kind kubectl; do has "$program" || skip "$program is not installed"; done
    docker info >/dev/null 2>&1 || skip "the Docker engine is not reachable (docker info failed)"
  fi
}

phase_kind() {
  local flags=()
  ! repeats || flags=(--all)
  "$node" test/kubernetes/kind/run.ts "${flags[@]}"
}

prepare_helm() {
  require_go
  require_history
  prepare_kind
}

phase_helm() { "$node" test/kubernetes/kind/run.ts --chart; }

prepare_kubeadm() {
  install_kind
  oracles etcd-last-release
}

phase_kubeadm() { "$node" test/kubernetes/kubeadm/run.ts; }

phase_simulation() {
  local times=1 profile mutants=(--sample)
  ! repeats || times=5 mutants=()
  step npx vitest run --project simulated
  step npm run --silent sim -- --seed 1 --seeds $((40 * times)) --quiet
  for profile in archive rot history; do
    step npm run --silent sim -- --profile "$profile" --seed 1 --seeds $((10 * times)) --quiet
  done
  step npm run --silent sim:mutants -- --recorded --quiet "${mutants[@]}"
}

# A bound on executions makes the default run repeatable: a faster machine tries no inputs that a slower one did not reach.
phase_fuzz() {
  if repeats; then npm run --silent fuzz -- --seconds 60; else npm run --silent fuzz -- --executions 3000; fi
}

phase_bench() {
  npm run --silent bench:micro
  require_go
  require_history
  npm run --silent bench -- --short
}

phase_kubernetes() {
  install_kubernetes
  "$node" test/kubernetes/encryption-at-rest.ts
  "$node" test/kubernetes/shared-store.ts
  "$node" test/kubernetes/run.ts
}

phase_image() {
  install_kubernetes
  oracles cosign registry
  "$node" test/image/run.ts
}

phase_package() { npm run --silent test:package; }

phase_kit() {
  install_kubernetes
  env -u KUBECONFIG "$node" test/kubernetes/kit/run.ts --install chart
}

# Only the steps in which Pulumi differs from Helm: the kit phase tests the members.
phase_pulumi() {
  require_shared pulumi
  install_kubernetes
  "$shared/pulumi/install.sh"
  env -u KUBECONFIG "$node" test/kubernetes/kit/run.ts --install program --only scale --only rotate --only again
}
