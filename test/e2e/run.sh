#!/usr/bin/env bash
# npm run test:e2e -- [--all] [--keep] [FILE...] [-t TITLE]
#
# --all adds the slow scenarios and the other installers.
# --keep leaves the cluster for the next run with --keep.
set -euo pipefail
cd "$(dirname "$0")/../.."
selection=()
for word; do
  case $word in
    --all) export REPETITIONS=all ;;
    --keep) export E2E_KEEP=1 ;;
    *) selection+=("$word") ;;
  esac
done

test/conformance/build-oracles.sh any-helm writer etcdctl etcd-last-release versitygw \
  ${REPETITIONS:+helm4 argo}
releases=$(grep -oE '[0-9a-f]{8}' test/e2e/cluster/releases.ts)
[ -n "${REPETITIONS:-}" ] || releases=$(head -n 1 <<<"$releases")
xargs -n 1 test/compat/install.sh <<<"$releases" >/dev/null
if [ -n "${REPETITIONS:-}" ]; then
  test/conformance/cert-manager/build.sh
  .ci/with-tools --install network-policies || [ $? = 3 ]
  node/bin/node -e 'await (await import("./test/clients/drivers.ts")).installDrivers()'
fi

cache=${BINNACLE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/binnacle}
mkdir -p "$cache/e2e"
# The tests never see the user's clusters.
export KUBECONFIG=$cache/e2e/kubeconfig
export PATH=$PWD/node_modules/.bin:$PATH:$cache/docker-registry/usr/bin E2E=1
if [ "${1:-}" = --times ]; then
  exec .ci/with-tools node test/e2e/deployment-times.ts
fi
# Most files have scenarios only with --all, so Vitest itself must accept a run without tests.
.ci/with-tools vitest run --project e2e --passWithNoTests "${selection[@]}" |
  tee "$cache/e2e/last-run.txt"
grep -aq 'Tests.* passed' "$cache/e2e/last-run.txt" && exit
echo "no scenario matches '$*'; check the names, or add --all" >&2
exit 2
