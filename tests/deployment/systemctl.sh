#!/usr/bin/env bash
# Stands in for systemctl: it runs mainstay.service, with its log in /run, and accepts everything else.
[ "$1" != --quiet ] || shift
[[ $2 = mainstay?(.service) ]] || exit 0

is_active() { ! flock --nonblock /run/mainstay.log true; }
stop() { ! is_active || { kill "$(</run/mainstay.pid)"; flock /run/mainstay.log true; }; }
start() {
    ! is_active || return 0
    exec >/run/mainstay.log 2>&1 </dev/null
    flock 1
    set -a
    # shellcheck source=/dev/null
    [ ! -e /etc/mainstay/environment ] || . /etc/mainstay/environment
    mainstay serve --config-file=/etc/mainstay/mainstay.yaml &
    echo $! >/run/mainstay.pid
    until grep -q 'ready to serve' /run/mainstay.log; do kill -0 $! 2>/dev/null && sleep 0.1 || exit 1; done
}

case $1 in
is-active) is_active ;;
start) start ;;
stop) stop ;;
restart) stop && start ;;
esac
