#!/bin/sh
# container.sh ROOT SOURCE:TARGET:MODE... -- COMMAND...: runs a command as user 1000, in a read-only
# root folder with this machine's system programs and the given mounts. The caller provides a new
# mount namespace.
set -eu
root=$1 && shift

bind() {
  mkdir -p "$(dirname "$root$2")"
  if [ -d "$1" ]; then mkdir -p "$root$2"; else touch "$root$2"; fi
  mount --bind -o "$3" "$1" "$root$2"
}

mount -t tmpfs -o mode=755 tmpfs "$root"
for path in /usr /bin /lib /lib64 /proc /dev/null; do
  if [ -e "$path" ]; then bind "$path" "$path" ro; fi
done
while [ "$1" != -- ]; do
  rest=${1#*:}
  bind "${1%%:*}" "${rest%:*}" "${rest#*:}"
  shift
done
shift
echo 'hosts: files' >"$root/etc/nsswitch.conf"
printf '#!/bin/sh\nexec node /opt/raftcache/dist/main.js "$@"\n' >"$root/opt/bin/raftcache"
chmod +x "$root/opt/bin/raftcache"
mount -o remount,ro "$root"
exec chroot --userspec 1000:1000 "$root" "$@"
