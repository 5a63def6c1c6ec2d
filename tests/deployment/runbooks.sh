#!/usr/bin/env bash
# Runs the runbooks of docs/how-to/backup.md for the way of installing that is its second argument, as the
# table names it. Each machine has namespaces of its own, with stand-ins for systemd and Kubernetes'
# programs. Flags are given in the configuration file.
[ -n "${RUNBOOKS_ARE_ISOLATED:-}" ] || RUNBOOKS_ARE_ISOLATED=1 exec unshare --net --mount --pid --fork --kill-child --mount-proc "$0" "$@"
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"
# shellcheck source-path=SCRIPTDIR source=runbook-table.sh
. "$here/runbook-table.sh"

column=${2:?usage: $0 DIRECTORY-WITH-PROGRAMS COLUMN}
members=(1 2 3)
[ "$column" != Standalone ] || members=(1)
backups=$work/backups identity=() config=/etc/mainstay/mainstay.yaml
export PATH=$work/bin:$programs:$PATH HOME=$work NO_PROXY='*' ETCDCTL_API=3 DATA_DIR=/var/lib/mainstay TARGET=
export CLUSTER=m1=http://192.168.1.1:2380,m2=http://192.168.1.2:2380,m3=http://192.168.1.3:2380
unset "${!AWS_@}"
scheme=http
[[ $column != @(Tokens|Package) ]] || scheme=https

end() {
    local status=$?
    [ "$status" = 0 ] || tail -n 12 m?/run/mainstay.log || true
    # This is the first process of its PID namespace, so these are all its own.
    [ $$ != 1 ] || kill -KILL -1 || true
    wait 2>/dev/null
    rm -rf --one-file-system "$work"
}
trap end EXIT

mkdir bin
for program in kubelet kube-proxy kube-controller-manager kube-scheduler; do
    printf '#!/bin/sh\necho Kubernetes v1.36.0\n' >"bin/$program"
done
cp "$here/systemctl.sh" bin/systemctl
chmod +x bin/*
ip link set lo up
ip link add switch type bridge
ip link set switch up
ip address add 192.168.1.254/24 dev switch

# at N COMMAND...
at() {
    local pki=$DATA_DIR/etcd-pki variables=("NAME=m$1" "PEER_URL=http://192.168.1.$1:2380" "ETCDCTL_ENDPOINTS=$scheme://192.168.1.$1:2379")
    [ $scheme = http ] || variables+=("ETCDCTL_CACERT=$pki/ca.crt" "ETCDCTL_CERT=$pki/client.crt" "ETCDCTL_KEY=$pki/client.key")
    nsenter --net --mount --uts --target "$(<"m$1/pid")" env -C "$work" "${variables[@]}" "${@:2}"
}
client() { "$@"; }
server() { echo "https://192.168.1.$1:6443"; }
etcd() { at "$1" etcdctl "${@:2}"; }
new_kubeconfig() { at 1 mainstayctl kubeconfig --data-dir $DATA_DIR --user admin --group system:masters; }
# follow N [BLOCK [VARIABLE=VALUE...]]
follow() { block "${2:-1}" | at "$1" env "${@:3}" bash -eux; }
service() { at "$2" systemctl "$1" mainstay; }
each() { local member; for member in "${members[@]}"; do "$@" "$member"; done; }
others=("${members[@]:1}")

# configure N SETTING...: replaces or, without a value, removes settings.
configure() {
    local setting file=m$1$config
    for setting in "${@:2}"; do
        sed -i "/^${setting%%:*}:/d" "$file"
        [[ $setting != *": "* ]] || echo "$setting" >>"$file"
    done
}

boot() {
    mkdir -p "m$1"/{etc/mainstay,lib,run/systemd/system}
    printf '%s\n' root:x:0:0::/root:/bin/sh mainstay:x:0:0::/:/bin/sh >"m$1/etc/passwd"
    printf '%s\n' root:x:0: mainstay:x:0: >"m$1/etc/group"
    cp -a /etc/alternatives "m$1/etc"
    unshare --net --mount --uts sh -ec "hostname m$1; mount --bind m$1/etc /etc; mount --bind m$1/lib /var/lib
        mount --bind m$1/run /run; echo \$\$ >m$1/pid; exec sleep infinity" &
    retry 30 test -s "m$1/pid"
    ip link add "to-$1" master switch up type veth peer name uplink netns "$(<"m$1/pid")"
    at "$1" sh -ec "ip link set lo up; ip link set uplink up; ip address add 192.168.1.$1/24 dev uplink
        ip route add default via 192.168.1.254"
}

backup_settings=("backup-dir: $backups" "backup-archive: true" "backup-include-keys: true" "backup-interval: 3s" "backup-retention: 1000")

# What a new machine has before its first start.
install() {
    rm -rf "m$1"/lib/*
    cp "$project/tools/packaging/mainstay.yaml" "m$1$config"
    configure "$1" "cores: 1"
    [ "$column" = Package ] || configure "$1" require-etcd-certificate "bind-address: 192.168.1.$1"
    [ $scheme = https ] || configure "$1" "listen-client-urls: http://192.168.1.$1:2379"
    [ "$column" != "etcd's flags" ] || configure "$1" "name: m$1" "initial-cluster: $CLUSTER" \
        "listen-peer-urls: http://192.168.1.$1:2380" "initial-advertise-peer-urls: http://192.168.1.$1:2380"
}
with_backups() { configure "$1" "${backup_settings[@]}"; }

# A member with etcd's flags is not ready before another has started.
start_all() {
    local member pids=()
    for member in "${members[@]}"; do
        service start "$member" &
        pids+=($!)
    done
    for member in "${pids[@]}"; do wait "$member"; done
}

# join N TOKEN [THROUGH]
join() {
    local address=192.168.1.${3:-1}
    if [ "$column" = Package ]; then
        ETCD_JOIN_TOKEN=$2 at "$1" mainstayctl join "$address"
    else
        configure "$1" cluster-init "join: $address" "join-token: $2"
        service start "$1" && configure "$1" join-token
    fi
}
start_first() {
    if [ "$column" = Package ]; then
        at 1 mainstayctl init
    else
        configure 1 join "cluster-init: true"
        service start 1
    fi
}
member_token() { at 1 mainstayctl member-token --data-dir $DATA_DIR; }
printed_token() { sed -n 's/^  ETCD_JOIN_TOKEN=\(.*\) mainstayctl join .*/\1/p'; }
join_others() { for member in "${others[@]}"; do join "$member" "$1"; done; }
move_aside() { rm -rf "m$1/lib/aside"; mv "m$1/lib/mainstay" "m$1/lib/aside"; }
forget_old_data() { rm -rf "m$1"/lib/mainstay.*; }

# refuses N REASON COMMAND...: with the reason in the command's output or the server's log.
refuses() {
    ! "${@:3}" &>refusal || fail "member $1 accepts: ${*:3}"
    cat refusal "m$1/run/mainstay.log" | grep -F -- "$2" || fail "$(cat refusal "m$1/run/mainstay.log")"
}

back_up_by_hand() {
    follow 1 1 BACKUP="$work/manual.db"
    first_backup=$(printf '%s\n' "$backups"/*.db | tail -n 1) first_value=$value
}

one_member_is_lost() {
    service stop 1
    retry 60 etcd 2 endpoint health
    { at 2 mainstayctl status || true; } | grep -E '^m1 .* unreachable'
    case $column in
    "etcd's flags")
        follow 1 1 ETCDCTL_ENDPOINTS=http://192.168.1.2:2379
        configure 1 "initial-cluster-state: existing"
        service start 1
        ;;
    Tokens)
        follow 2 1 NAME=m1 | tail -n 1 >token
        refuses 1 "start with --join" rejoin_removed
        follow 1 2
        join 1 "$(<token)" 2
        ;;
    Package)
        follow 2 1 NAME=m1
        refuses 1 "mainstayctl join" rejoin_removed
        follow 1 2
        join 1 "$(follow 2 3)" 2
        ;;
    esac
}
rejoin_removed() {
    service start 1 || return
    retry 60 grep "permanently removed" m1/run/mainstay.log
    service stop 1
    service start 1
}

# The steps are taken at different members. A section's first block has the command for all three.
take_step() { follow "${members[$1 % ${#members[@]}]}" $(($1 + 1)); }
replace_the_token_key() { rotate_token_key take_step; }
replace_the_ca() { rotate_ca take_step; }

# restore VARIABLE=VALUE...: follows the selected section, from running or stopped members.
restore() {
    each service stop
    each forget_old_data
    case $column in
    Standalone)
        follow 1 1 "$@"
        service start 1
        ;;
    "etcd's flags")
        for member in "${members[@]}"; do follow "$member" 1 "$@"; done
        start_all
        ;;
    Tokens)
        each follow
        follow 1 2 "$@"
        start_first
        join_others "$(follow 1 3)"
        ;;
    Package)
        each move_aside
        follow 1 1 "$@" | tee init.log
        join_others "$(printed_token <init.log)"
        ;;
    esac
}

# One member is restored while the others run. No way of starting it gives a second cluster.
restore_one_by_mistake() {
    service stop 1
    move_aside 1
    at 1 mainstayctl restore "$backups" --to-revision latest --data-dir $DATA_DIR "$@"
    cp "m1$config" config.before
    if [ $scheme = http ]; then
        refuses 1 "--initial-cluster-state=existing" service start 1
    else
        refuses 1 "has restored data, which would start" service start 1
        refuses 1 "has restored data, which would start" join 1 "$(at 2 mainstayctl member-token --data-dir $DATA_DIR)" 2
        configure 1 join-token
        refuses 1 "would be a second cluster" start_first
    fi
    cp config.before "m1$config"
    rm -rf m1/lib/mainstay
    mv m1/lib/aside m1/lib/mainstay
    service start 1
}

go_back_to_a_backup() {
    if [ "$column" != Standalone ]; then
        restore_one_by_mistake
        # The member may have a write that the archive lacks so far, which the others keep.
        restore_one_by_mistake --keys /var/lib/aside --accept-loss
    fi
    set_value lost
    value=$first_value
    restore BACKUP="$first_backup"
    # It is from before the namespace, too.
    retry 120 first create namespace shop
}

go_back_to_a_time() {
    set_value "before a time"
    time_before_a_mistake
    restore BACKUP="$backups" TARGET="--to-time $mistake_time"
}

a_majority_is_lost() {
    local member id
    set_value "with a majority"
    each service stop
    for member in "${others[@]}"; do move_aside "$member"; done
    if [ "$column" = Package ]; then
        join_others "$(follow 1 | tail -n 1)"
        return
    fi
    follow 1
    configure 1 "force-new-cluster: true"
    service start 1
    configure 1 force-new-cluster
    [ $scheme = http ] || { join_others "$(member_token)"; return; }
    for member in "${others[@]}"; do
        id=$(at 1 mainstayctl member add --learner "http://192.168.1.$member:2380" | sed -n 's/^Added the member \([0-9a-f]*\).*/\1/p')
        configure "$member" "initial-cluster-state: existing" "initial-cluster: $(cut -d, -f"1-$member" <<<"$CLUSTER")"
        service start "$member" &
        at 1 mainstayctl member promote "$id"
        wait $!
        configure "$member" "initial-cluster: $CLUSTER"
    done
}

the_only_copy_is_damaged() {
    local file offset
    first create configmap doomed --from-literal=value=to-be-damaged
    set_value "after the damage"
    each service stop
    IFS=: read -r file offset _ < <(grep -Habo to-be-damaged m1/lib/mainstay/member/wal/*.log)
    printf X | dd of="$file" bs=1 seek="$offset" conv=notrunc status=none
    follow 1 | grep "missing revisions"
    [ "$column" != Standalone ] || { service start 1; return; }
    follow 1 2 BACKUP="$work/salvaged.db"
    select_row "Go back to a backup"
    restore BACKUP="$work/salvaged.db"
}

all_machines_are_lost() {
    local member
    mkdir -p objects/backups
    MINIO_ROOT_USER=user MINIO_ROOT_PASSWORD=password MINIO_UPDATE=off MINIO_BROWSER=off \
        minio server objects --address 192.168.1.254:9000 >minio.log 2>&1 &
    age-keygen -o backup.key
    export AWS_ACCESS_KEY_ID=user AWS_SECRET_ACCESS_KEY=password AWS_ENDPOINT_URL=http://192.168.1.254:9000
    backups=s3://backups/production identity=(--identity "$work/backup.key")
    backup_settings+=("backup-dir: $backups" "backup-encrypt-to: $(age-keygen -y backup.key)")
    each with_backups
    each service restart
    set_value "in the bucket"
    verify

    each service stop
    each install
    # `init` and `join` take the settings from the backup.
    [ "$column" = Package ] || each with_backups
    case $column in
    "etcd's flags") each follow; start_all ;;
    Standalone) follow 1; service start 1 ;;
    Tokens) follow 1; start_first; join_others "$(member_token)" ;;
    Package) join_others "$(follow 1 | printed_token)" ;;
    esac
}

each boot
each install
each with_backups
if [ $scheme = http ]; then start_all; else start_first; join_others "$(member_token)"; fi
run_column
