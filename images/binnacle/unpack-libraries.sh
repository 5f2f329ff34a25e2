#!/bin/sh
# Builds the Debian part of the image: the libraries that Node.js links to, a user and the SBOM.
# It runs in the Dockerfile's first stage and works for any architecture, because it never executes
# the downloaded code.
#
#   unpack-libraries.sh ARCH SBOM-TEMPLATE IMAGE-ROOT
set -eu
# Podman's containers.conf can set another umask for build steps.
umask 022
architecture=$1 template=$2 root=$3
packages='libc6 libgcc-s1 libstdc++6 libatomic1'
downloads=$(mktemp -d)

[ "$architecture" = "$(dpkg --print-architecture)" ] || dpkg --add-architecture "$architecture"
apt-get update -qq
# This package holds the license text of GCC's libraries. Its name includes the GCC version.
gcc_base=$(apt-cache depends "libgcc-s1:$architecture" | grep -o 'gcc-[0-9]*-base' | head -n 1)
packages="$packages $gcc_base"
cd "$downloads"
# shellcheck disable=SC2046
apt-get download -qq $(for package in $packages; do echo "$package:$architecture"; done) 2>/dev/null

# Debian 12 ships libraries in /lib and later releases in /usr/lib. As in both, /lib is a symlink
# to /usr/lib.
mkdir -p "$root/usr/lib" "$root/usr/lib64" "$root/usr/share/doc" "$root/usr/share/sbom" \
  "$root/var/lib/dpkg/status.d" "$root/etc"
ln -s usr/lib "$root/lib"
ln -s usr/lib64 "$root/lib64"
: > components
for deb in *.deb; do
  mkdir unpacked
  dpkg-deb -x "$deb" unpacked
  for directory in lib lib64; do
    for from in "unpacked/$directory" "unpacked/usr/$directory"; do
      [ ! -d "$from" ] || cp -a "$from/." "$root/usr/$directory/"
    done
  done
  cp -a unpacked/usr/share/doc/. "$root/usr/share/doc/"
  name=$(dpkg-deb -f "$deb" Package)
  version=$(dpkg-deb -f "$deb" Version)
  # Vulnerability scanners read this directory in images without dpkg.
  dpkg-deb -f "$deb" > "$root/var/lib/dpkg/status.d/$name"
  escaped_name=$(echo "$name" | sed 's/+/%2B/g')
  checksum=$(sha256sum "$deb" | cut -d' ' -f1)
  {
    printf '    ,{"type": "library", "bom-ref": "pkg:deb/debian/%s@%s", ' "$name" "$version"
    printf '"name": "%s", "version": "%s", ' "$name" "$version"
    printf '"purl": "pkg:deb/debian/%s@%s?arch=%s", ' "$escaped_name" "$version" "$architecture"
    printf '"hashes": [{"alg": "SHA-256", "content": "%s"}]}\n' "$checksum"
  } >> components
  rm -rf unpacked
done
# Remove character set converters, documentation and dpkg-only files.
rm -rf "$root"/usr/lib/*/gconv "$root"/usr/lib/*/audit
find "$root/usr/share/doc" -mindepth 2 ! -type d ! -name copyright -delete
find "$root/usr/share/doc" -type d -empty -delete
# Debian's copyright files refer to these texts instead of repeating them.
cp -a /usr/share/common-licenses "$root/usr/share/"
# Fail now if a library is missing, instead of when the container starts.
ls "$root"/usr/lib/*-linux-gnu/libatomic.so.1 \
  "$root"/usr/lib/*-linux-gnu/libstdc++.so.6 \
  "$root"/usr/lib/*-linux-gnu/libc.so.6 >/dev/null

cp /etc/os-release "$root/etc/os-release"
printf 'root:x:0:0:root:/:/none\nbinnacle:x:65532:65532:Binnacle:/var/lib/binnacle:/none\n' \
  > "$root/etc/passwd"
printf 'root:x:0:\nbinnacle:x:65532:\n' > "$root/etc/group"
printf 'hosts: files dns\n' > "$root/etc/nsswitch.conf"
sed -e "/@libraries@/{r components
d
}" "$template" > "$root/usr/share/sbom/binnacle.cdx.json"
install -d -m 1777 "$root/tmp"
install -d -o 65532 -g 65532 -m 0700 "$root/var/lib/binnacle"
find "$root" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
