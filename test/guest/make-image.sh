#!/usr/bin/env bash
# make-image.sh FOLDER [SUITE]: writes vmlinuz, initrd and root.img into an empty folder: a Debian
# with systemd, Docker, this machine's Node.js and the packed package. It needs root, on amd64.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
cd "$1"

packages=(
  systemd-sysv libnss-systemd udev dbus kmod tiny-initramfs-core procps iproute2 e2fsprogs xfsprogs
  docker.io docker-compose apparmor openssl redis-tools libstdc++6 libatomic1
)
mmdebstrap --quiet --variant=essential --dpkgopt=force-unsafe-io --include="${packages[*]}" \
  "${2:-bookworm}" root

# The kernel is only unpacked: its installation would make an initrd that is slow to boot.
kernel=$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: linux-image-//p')
apt-get download -qq -o APT::Sandbox::User=root "linux-image-$kernel"
dpkg --extract linux-image-*.deb kernel
cp "kernel/boot/vmlinuz-$kernel" vmlinuz
cp -a kernel/lib/modules root/lib/
chroot root depmod "$kernel"
chroot root mktirfs -o /initrd -m no -M no --include-modules=virtio_pci,virtio_blk "$kernel"
mv root/initrd .

cp "$(node -p process.execPath)" root/usr/local/bin/node
npm pack --silent "$here/../.."
npm install --silent --global --legacy-peer-deps --prefix root/usr/local ./raftcache-*.tgz
# Only a clone needs this file. The builds in the guest show that it excludes no file of the image.
cp "$here/../../.dockerignore" root/usr/local/lib/node_modules/raftcache

cp "$here"/files/* root/opt/
chroot root systemctl --quiet enable /opt/shell.service
# What no test needs at the boot would only take the time of the emulated processor.
chroot root systemctl --quiet mask getty.target timers.target e2scrub_reap.service
rm root/etc/systemd/system/multi-user.target.wants/{docker,containerd}.service
echo guest >root/etc/hostname
printf '127.0.0.1 localhost\n127.0.1.1 guest\n' >root/etc/hosts
: >root/etc/resolv.conf
mkfs.ext4 -q -d root root.img 6G
