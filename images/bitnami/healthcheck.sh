#!/bin/bash
# Checks the member at its first advertised URL, with its own certificate and root password.
set -eu
urls=${ETCD_ADVERTISE_CLIENT_URLS:-http://127.0.0.1:2379}
export ETCDCTL_ENDPOINTS=${urls%%,*}
[ -z "${ETCD_ROOT_PASSWORD_FILE:-}" ] || ETCD_ROOT_PASSWORD=$(<"$ETCD_ROOT_PASSWORD_FILE")
[ -z "${ETCD_ROOT_PASSWORD:-}" ] || export ETCDCTL_USER=root:$ETCD_ROOT_PASSWORD
[ -z "${ETCD_CERT_FILE:-}" ] || export ETCDCTL_CERT=$ETCD_CERT_FILE ETCDCTL_KEY=$ETCD_KEY_FILE
[ -z "${ETCD_TRUSTED_CA_FILE:-}" ] || export ETCDCTL_CACERT=$ETCD_TRUSTED_CA_FILE
exec etcdctl endpoint health
