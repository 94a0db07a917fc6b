#!/bin/bash
# Runs the scripts that Guest.ts sends to the second serial port, each as one line of base64.
export PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root SYSTEMD_PAGER=
# Without systemd, this is the first process.
if (($$ == 1)); then
  mount -t sysfs sys /sys
  mount -t tmpfs run /run
  ip link set lo up
fi
cd || exit
exec <>/dev/ttyS1 >&0 2>&0
stty raw -echo
echo GUEST-IS-UP >/dev/ttyS0
while read -r script; do
  bash -e -c "$(base64 -d <<<"$script")" </dev/null &>/run/output
  code=$?
  cat /run/output
  echo "GUEST-EXIT $code"
done
