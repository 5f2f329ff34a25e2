#!/bin/bash
# Checks the member with its own certificate and root password.
set -eu
for name in ETCD_{ROOT_PASSWORD,{LISTEN,ADVERTISE}_CLIENT_URLS,{CERT,KEY,TRUSTED_CA}_FILE}; do
  file=${name}_FILE
  [ -z "${!file:-}" ] || printf -v "$name" %s "$(<"${!file}")"
done
advertised=${ETCD_ADVERTISE_CLIENT_URLS:-http://127.0.0.1:2379}
listen=${ETCD_LISTEN_CLIENT_URLS:-http://0.0.0.0:2379}
url=${advertised%%,*}
listen=${listen%%,*}
[ -z "${ETCD_ROOT_PASSWORD:-}" ] || export ETCDCTL_USER=root:$ETCD_ROOT_PASSWORD
[ -z "${ETCD_CERT_FILE:-}" ] || export ETCDCTL_CERT=$ETCD_CERT_FILE ETCDCTL_KEY=$ETCD_KEY_FILE
if [[ -n ${ETCD_CERT_FILE:-} && -n ${ETCD_TRUSTED_CA_FILE:-} ]]; then
  export ETCDCTL_CACERT=$ETCD_TRUSTED_CA_FILE
elif [[ $url == https:* || $listen == https:* ]]; then
  # No CA can verify the server, so the password goes only to the member's own socket.
  url=${listen/\/\/0.0.0.0://\/127.0.0.1:}
  url=${url/\/\/\[::\]://\/127.0.0.1:}
  [[ $url != https:* ]] || export ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true
fi
export ETCDCTL_ENDPOINTS=$url
exec etcdctl endpoint health
