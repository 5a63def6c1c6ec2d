#!/usr/bin/env bash
# Installs the Debian package and runs its unit under systemd, which is the first process of a
# container made of a copy-on-write view of this machine.
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

package=$(build_package deb)
cgroup=$(findmnt -n -t cgroup2 -o TARGET | head -n1)$(sed -n 's/^0:://p' /proc/self/cgroup)/mainstay-deb-$$
mkdir "$cgroup"

stop_container() {
    local status=$?
    [ "$status" = 0 ] || { inside systemctl --no-pager status mainstay; tail -n 20 console log/*; } || true
    # Its first process is killed with it, and all others with that.
    kill -KILL "$container" 2>/dev/null || true
    wait "$container" 2>/dev/null || true
    retry 30 find "$cgroup" -depth -type d -delete
    clean_up
    return "$status"
}
trap stop_container EXIT
unshare --mount --net --pid --uts --ipc --fork --kill-child --mount-proc "$here/systemd.sh" "$cgroup" >console 2>&1 &
container=$!
inside() { nsenter --all --target "$(tr -d ' ' <"/proc/$container/task/$container/children")" env -C "$work" "$@"; }
retry 60 test -e prepared
retry 60 inside systemctl is-system-running

export PATH=/usr/sbin:/usr/bin:$PATH KUBECONFIG=/var/lib/mainstay/admin.kubeconfig KUBECACHEDIR=$work/cache
# Container images tell dpkg to leave out documentation.
show inside dpkg --path-include='*' --no-triggers --install "$package"
show inside systemd-analyze verify --man=no mainstay.service mainstay-agent.service
inside systemd-analyze security --threshold=25 mainstay.service | tail -n1
inside zgrep -q 'advertise\\-address' /usr/share/man/man1/mainstay.1.gz || fail "the manual lacks the flags"
inside ls /usr/share/doc/mainstay/{CHANGELOG.md,how-to/status-page.png,reports/controllers.html}
inside bash -ec '. /usr/share/bash-completion/completions/mainstayctl; complete -p mainstayctl'
show inside /usr/lib/mainstay/kube-apiserver --version

property() { inside systemctl show --value --property="$1" mainstay; }
# With Type=notify this returns when the server is ready, so the next command needs no retry.
show inside timeout 120 systemctl enable --now mainstay
show inside kubectl create configmap hello
inside test -s /var/lib/mainstay/etcd-pki/client.crt || fail "etcd's API needs no certificate"
show inside grep -E '^(CapBnd|NoNewPrivs|Seccomp):' "/proc/$(property MainPID)/status" | tee confinement
grep -q '^Seccomp:.2' confinement || fail "the unit's system call filter is not in effect"
inside find "/proc/$(property MainPID)/fd" -lname '*io_uring*' | grep . >/dev/null || fail "the unit denies io_uring"

# Files that root writes there must stay readable to the service.
show inside mainstayctl ca rotate start --data-dir /var/lib/mainstay
[ -z "$(inside find /var/lib/mainstay ! -user mainstay)" ] || fail "some files do not belong to the service"
show inside systemctl kill --signal=KILL mainstay
is_restarted() { [ "$(property NRestarts) $(property SubState)" = "1 running" ]; }
retry 60 is_restarted
show inside kubectl get configmap hello
show inside systemctl stop mainstay
[ "$(property Result)" = success ] || fail "the server did not stop cleanly"

# An upgrade keeps an edited configuration, here that of 0.4.0, and asks nothing.
inside sh -c 'echo "require-etcd-certificate: if-new" >>/etc/mainstay/mainstay.yaml'
show inside dpkg --no-triggers --install "$package" </dev/null
inside grep -q if-new /etc/mainstay/mainstay.yaml || fail "the upgrade replaced the configuration"
show inside systemctl start mainstay
show inside sh -ec '. /var/lib/mainstay/admin.env; kubectl get configmap hello; etcdctl endpoint health'
show inside dpkg --no-triggers --purge mainstay
[ "$(property SubState)" = dead ] || fail "the service was not stopped"
inside test ! -e /usr/bin/mainstay || fail "the program was not removed"
inside test ! -e /etc/mainstay/mainstay.yaml || fail "the configuration was not removed"
inside test -d /var/lib/mainstay/member || fail "the purge removed the data"
