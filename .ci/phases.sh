# shellcheck shell=bash disable=SC2034,SC2046,SC2154
# The phases of .ci/run. Each is a function phase_NAME that runs under `set -e`.
#
# An optional function prepare_NAME downloads and builds what the phase needs, or skips the phase.
# It runs at low priority during earlier phases, so it must not write to the checkout.

DEFAULT_PHASES=(unit e2e processes histories memory conformance clients robustness kubeadm compat simulation)
SLOW_PHASES=(bench kubernetes package manual)
# Deterministic phases can run at idle priority while other phases wait for their members.
IDLE_PHASES=(simulation)

# Prints the phase that runs at the same time as the given one. kubeadm mostly waits for the
# kubelet, and only its repetitions measure time.
companion_of() { repeats || [ "$1" != kubeadm ] || echo compat; }

node=node_modules/.bin/node
cache=${BINNACLE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/binnacle}

# Ends the current phase, which this machine cannot run.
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
require_go() { has go || skip "Go 1.27 or later is required to build etcd's tools"; }

require_history() {
  [ "$(git rev-parse --is-shallow-repository 2>&1)" = false ] ||
    skip "the released versions require the full Git history"
}

require() { for program; do has "$program" || skip "$program is not installed"; done; }
require_root() {
  is_root || sudo -n true 2>/dev/null || skip "$1 requires root, or sudo without a password"
}
as_root() { if is_root; then "$@"; else sudo -E env "PATH=$PATH" "$@"; fi; }

# Returns false if the machine must have the tools on PATH instead.
built_here() {
  step .ci/with-tools --install "$@"
  case $? in 0) true ;; 3) false ;; *) exit 1 ;; esac
}

require_kubernetes() { built_here kubernetes "$@" || require "$@"; }

install_packages() {
  local packages=(
    openssl curl iproute2 util-linux procps buildah debootstrap gcc libc6-dev libatomic1 strace
    iptables jq
  )
  local missing=() package
  if ! is_root || ! has apt-get; then
    echo "not installing system packages, which requires root and apt-get"
    return
  fi
  has chromium || packages+=(chromium)
  compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || has initdb || packages+=(postgresql)
  for package in "${packages[@]}"; do
    dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'ok installed' ||
      missing+=("$package")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends "${missing[@]}"
}

# unpack PACKAGE PROGRAM: provides a program of a Debian package whose installation would start a
# service. Returns false if it cannot.
unpack() {
  if has "$2" || [ -x "$cache/$1/usr/bin/$2" ]; then return; fi
  has apt-get && mkdir -p "$cache/$1" &&
    (cd "$cache/$1" && apt-get download -qq "$1" && dpkg -x ./*.deb .)
}

install_node_modules() {
  step install_packages
  [ node_modules/.package-lock.json -nt package-lock.json ] || step npm ci
}

phase_setup() {
  local status=0
  install_node_modules &
  if has go; then
    oracles etcd etcdctl etcdutl bbolt any-helm || status=1
  else
    echo "not building etcd's tools, which requires Go"
  fi
  wait $!
  return "$status"
}

# Some tests need root, Helm or etcd, which a newcomer lacks. Their files run again with those.
phase_unit() {
  local status=0 files
  .ci/as-newcomer npm test 2>&1 | sed 's/^skipped: /deferred: /' | tee "$logs/npm-test" || status=1
  step npm run --silent lint || status=1
  files=$(sed -n 's/^files with skipped tests: //p' "$logs/npm-test")
  # shellcheck disable=SC2086
  [ -z "$files" ] || step npm run --silent test:unit -- $files || status=1
  return "$status"
}

prepare_processes() {
  unpack prometheus promtool || echo "could not download promtool"
  ! has go || {
    oracles etcd-last-release etcd-3.5 versitygw &&
      step test/integration/backup/emulators/install.sh
  }
}

phase_processes() { npm run test:integration; }

memory_seeds() {
  require_root "creating a memory cgroup"
  as_root npm run --silent test:memory -- "$@"
}

phase_memory() { memory_seeds $(repeats || echo --sample); }

# The default seeds need neither the last release nor kind.
prepare_histories() {
  repeats || return 0
  prepare_compat
  prepare_deployments
}

phase_histories() {
  local status=0
  step npm run --silent test:histories || status=1
  repeats || return "$status"
  step npm run --silent test:histories -- test/histories/regressions/*.json || status=1
  step npm run --silent test:histories -- --seeds 50 || status=1
  step npm run --silent test:e2e -- --all histories || status=1
  return "$status"
}

prepare_conformance() {
  require_go
  oracles etcd-last-release behaviour.test e2e.test
}

phase_conformance() { npm run conformance -- $(repeats && echo --all || echo sample); }

phase_clients() {
  local sample='^(leader-killed|quorum-lost)'
  require_go
  require python3 javac mvn
  require_root "injecting network faults"
  as_root npm run --silent test:clients -- --only "$(repeats || echo "$sample")"
}

prepare_robustness() {
  require_go
  step test/conformance/robustness/build.sh
}

phase_robustness() {
  # One scenario for each kind of traffic. The chaos tests also replace members and break the
  # network.
  local each_traffic='^(Kill/EtcdHighTraffic/.*1|Pause/EtcdTrafficDelete'
  each_traffic+='|KillUntilSnapshot/KubernetesHigh)'
  npm run --silent test:robustness -- --only "$(repeats || echo "$each_traffic")"
}

prepare_compat() {
  require_go
  require_history
  step test/compat/install.sh "$(sed -n '1s/ .*//p' test/compat/releases.txt)"
}

phase_compat() {
  local status=0
  test/compat/data.sh || status=1
  test/compat/surface.sh || status=1
  return "$status"
}

require_kind() {
  if ! built_here kind; then
    [ "$(uname)" = Linux ] ||
      skip "the test connects to the kind nodes' addresses, which requires Linux"
    require docker kind kubectl
    docker info >/dev/null 2>&1 || skip "the Docker engine is not reachable (docker info failed)"
  fi
}

prepare_kubeadm() {
  require_go
  require_kind
  oracles etcd-last-release writer
}

phase_kubeadm() { npm run --silent test:e2e -- e2e/kubeadm; }

phase_simulation() {
  local times=1 profile
  ! repeats || times=25
  step npx vitest run --project slow
  ! repeats || step npm run --silent sim:search
  step npm run --silent sim -- --seed 1 --seeds $((8 * times)) --quiet
  for profile in archive rot history amnesia-default; do
    step npm run --silent sim -- --profile "$profile" --seed 1 --seeds $((2 * times)) --quiet
  done
  ! repeats || step npm run --silent sim:mutants -- --recorded --quiet
  # A bound on executions makes the default run repeatable: a faster machine tries no inputs that a
  # slower one did not reach.
  step npm run --silent fuzz -- $(repeats && echo --seconds 60 || echo --executions 3000)
}

phase_bench() {
  local status=0
  require_go
  require_history
  require_root "creating a memory cgroup"
  step npm run --silent bench:micro || status=1
  step npm run --silent bench -- --short || status=1
  step npm run --silent bench:contention || status=1
  step npm run --silent bench:steps || status=1
  step npm run --silent bench:search -- --seeds 34 || status=1
  step npm run --silent test:elections || status=1
  step npm run --silent bench:pressure || status=1
  step npm run --silent bench:open -- --scale 0.1 || status=1
  step npm run --silent bench:cold -- --rounds 1 || status=1
  step npm run --silent bench:standby -- --small || status=1
  step test/large/run.sh 1 1 || status=1
  # Each kind of data, at both limits.
  step memory_seeds --scenario clients --seed 3 --seeds 28 || status=1
  step memory_seeds --scenario background --seeds 12 || status=1
  step memory_seeds --scenario full --seeds 12 || status=1
  step memory_seeds --scenario sequence --seeds 12 || status=1
  return "$status"
}

prepare_kubernetes() {
  require_history
  require_go
  require_root "adding routes to the cluster's pods"
  require_kind
  require_kubernetes kube-apiserver kube-scheduler kubectl
}

phase_kubernetes() {
  local status=0
  step "$node" test/kubernetes/placement.ts || status=1
  step "$node" test/kubernetes/encryption-at-rest.ts || status=1
  step "$node" test/kubernetes/shared-store.ts || status=1
  step "$node" test/kubernetes/planned-move.ts || status=1
  step .ci/with-tools "$node" test/kubernetes/run.ts || status=1
  step npm run --silent test:e2e -- --all e2e/issuers || status=1
  return "$status"
}

container_image() {
  local base=localhost/debian:bookworm-slim
  require_go
  require buildah
  require_root "running the image with runc"
  built_here base-image "$base" ||
    base=docker.io/library/$(sed -n 's/^ARG BASE=debian:[^@]*/debian/p' images/binnacle/Dockerfile)
  oracles cosign registry
  as_root "$node" test/image/run.ts --base "$base"
}

phase_package() {
  npm run --silent test:package
  if repeats; then
    require_root "installing as another user"
    as_root npm run --silent test:package -- --nodes
  fi
  container_image
}

prepare_manual() { prepare_deployments; }

phase_manual() {
  oracles etcd-last-release etcd-3.5 versitygw
  npm run --silent test:manual -- --on local
  require jq
  npm run --silent test:manual -- --on kubernetes
  npm run --silent test:manual -- --on kind
}

# Prints the oldest and the newest Pulumi SDK of the peer range. The README's commands run with a
# recent SDK, so the default run adds only the oldest.
pulumi_sdks() { if repeats; then echo 3.182.0 latest; else echo 3.182.0; fi; }

require_pulumi() { built_here pulumi || require pulumi; }

prepare_deployments() {
  require_go
  require_root "adding routes to the cluster's pods"
  require_kind
  require_pulumi
  oracles etcd-last-release writer
  require_history
  repeats || return 0
  unpack docker-registry docker-registry || skip "docker-registry is not installed"
}

prepare_e2e() {
  local version kubernetes
  prepare_deployments
  kubernetes=$("$node" -p 'require("./package.json").devDependencies["@pulumi/kubernetes"]')
  for version in $(pulumi_sdks); do
    step npm install --prefix "$cache/pulumi-sdk-$version" --silent --no-audit --ignore-scripts \
      --save-exact "@pulumi/pulumi@$version" "@pulumi/kubernetes@$kubernetes"
  done
}

phase_e2e() {
  local status=0 version
  step npm run --silent test:e2e -- e2e/scenarios || status=1
  for version in $(pulumi_sdks); do
    PULUMI_SDK=$cache/pulumi-sdk-$version step npx vitest run --project e2e engine || status=1
  done
  step npx vitest run --project e2e $(repeats || echo options) || status=1
  return "$status"
}
