#!/usr/bin/env bash
# Installs the Debian package over a copy-on-write view of this machine, and runs the unit's command
# as the unit's user.
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

if [ -z "${PACKAGE:-}" ]; then
    PACKAGE=$(build_package deb) unshare --mount --net --pid --fork --mount-proc "$here/deb.sh" "$programs"
    exit
fi
[ $$ = 1 ] || fail "not in a namespace"
# The outer script removes this directory, once the mounts have gone with the namespace.
trap - EXIT
rmdir "$work"
work=$(dirname "$PACKAGE")
cd "$work"
mount -t tmpfs tmpfs /run
for directory in etc usr var lib; do
    [ ! -L "/$directory" ] || continue
    mkdir -p "upper/$directory" "scratch/$directory"
    mount -t overlay overlay -o "lowerdir=/$directory,upperdir=$work/upper/$directory,workdir=$work/scratch/$directory" "/$directory"
done
ip link set lo up
export PATH=/usr/sbin:/usr/bin:$PATH

# Container images tell dpkg to leave out documentation.
show dpkg --path-include='*' --no-triggers --install "$PACKAGE"
unit=/lib/systemd/system/mainstay.service
show systemd-analyze verify $unit
systemd-analyze security --offline=true --threshold=25 $unit | tail -n1
zgrep -q 'advertise\\-address' /usr/share/man/man1/mainstay.1.gz || fail "the manual lacks the flags"
bash -ec '. /usr/share/bash-completion/completions/mainstayctl; complete -p mainstayctl'
show /usr/lib/mainstay/kube-apiserver --version

read -ra start < <(sed -n 's/^ExecStart=//p' $unit)
python3 -uc '
import socket
listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
listener.bind("\0notify")
print("listening")
print(listener.recv(100).decode())' >notified &
retry 30 grep -q listening notified
echo "\$ ${start[*]}"
NOTIFY_SOCKET=@notify env -C /var/lib/mainstay setpriv --reuid mainstay --regid mainstay --clear-groups \
    --no-new-privs --bounding-set=-all "${start[@]}" &
server=$!
retry 60 grep -qx READY=1 notified
export KUBECONFIG=/var/lib/mainstay/admin.kubeconfig KUBECACHEDIR=$work/cache
show kubectl create configmap hello
# Files that root writes there must stay readable to the service.
show mainstayctl ca rotate start --data-dir /var/lib/mainstay
[ -z "$(find /var/lib/mainstay ! -user mainstay)" ] || fail "some files do not belong to the service"
kill $server
wait $server

show dpkg --no-triggers --purge mainstay
[ ! -e /usr/bin/mainstay ] || fail "the program was not removed"
[ -d /var/lib/mainstay/member ] || fail "the purge removed the data"
