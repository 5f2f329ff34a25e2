#!/bin/sh
# Adds the paths that Compose files for Bitnami's image use.
#
#   add-bitnami-files.sh LAYER-ROOT
set -eu
umask 022
root=$1
base=$root/opt/bitnami
mkdir -p "$base/etcd/bin" "$base/etcd/conf" "$base/scripts/etcd"
for name in etcd etcdctl etcdutl; do
  ln -s /usr/lib/binnacle/binnacle.mjs "$base/etcd/bin/$name"
done
for name in entrypoint.sh run.sh; do
  ln -s ../../lib/binnacle/binnacle.mjs "$base/scripts/etcd/$name"
done
install -m 755 "$(dirname "$0")/healthcheck.sh" "$base/scripts/etcd/"
# A new volume inherits these modes. A user without a name, such as 1001, is in the group 0.
install -d -m 775 "$root/bitnami/etcd" "$root/bitnami/etcd/data"
find "$root" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
