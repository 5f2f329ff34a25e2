#!/bin/sh
# Builds the layer that turns the Binnacle image into a replacement for etcd's: its program names,
# its directories and a shell. Several etcd images have Bash, and probes and jobs that were written
# for them call it.
#
#   add-etcd-files.sh ARCH BINNACLE-ROOT LAYER-ROOT
set -eu
umask 022
architecture=$1 below=$2 root=$3
sbom=usr/share/sbom/binnacle.cdx.json
cd "$(mktemp -d)"
mkdir -p unpacked "$root/usr/bin" "$root/usr/local/bin" "$root/usr/share/sbom" \
  "$root/var/lib/dpkg/status.d"

for name in bash libtinfo6; do
  status=$root/var/lib/dpkg/status.d/$name
  hashes=
  if apt-get download --print-uris "$name:$architecture" >/dev/null 2>&1; then
    apt-get download -qq -o APT::Sandbox::User=root "$name:$architecture"
    dpkg-deb -x "$name"_*.deb unpacked
    dpkg-deb -f "$name"_*.deb > "$status"
    checksum=$(sha256sum "$name"_*.deb | cut -d' ' -f1)
    hashes=", \"hashes\": [{\"alg\": \"SHA-256\", \"content\": \"$checksum\"}]"
  else
    # A partial mirror may lack these packages, but every Debian image has them installed.
    dpkg-query -s "$name:$architecture" > "$status"
    dpkg-query -L "$name:$architecture" | while read -r path; do
      [ ! -f "$path" ] || cp -P --parents "$path" unpacked
    done
  fi
  version=$(sed -n 's/^Version: //p' "$status")
  purl=pkg:deb/debian/$name@$version
  {
    printf '    ,{"type": "library", "bom-ref": "%s", ' "$purl"
    printf '"name": "%s", "version": "%s", ' "$name" "$version"
    printf '"purl": "%s?arch=%s"%s}\n' "$purl" "$architecture" "$hashes"
  } >> components
  [ ! -f "unpacked/usr/share/doc/$name/copyright" ] ||
    install -D -m 644 "unpacked/usr/share/doc/$name/copyright" "$root/usr/share/doc/$name/copyright"
done

# Debian 12 ships these files below / and later releases below /usr.
cp "$(find unpacked -path '*/bin/bash')" "$root/usr/bin/bash"
library=$(find unpacked -name libtinfo.so.6)
install -D -m 644 "$library" "$root/usr/lib/$(basename "$(dirname "$library")")/libtinfo.so.6"
ln -s bash "$root/usr/bin/sh"
ln -s usr/bin "$root/bin"
for name in etcd etcdctl etcdutl; do
  ln -s ../../lib/binnacle/binnacle.mjs "$root/usr/local/bin/$name"
done
# Writable by all, so that the default data directory works under any UID.
install -d -m 1777 "$root/var/etcd" "$root/var/lib/etcd"
# The last two lines close the list of components.
{ head -n -2 "$below/$sbom"; cat components; tail -n 2 "$below/$sbom"; } > "$root/$sbom"
find "$root" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
