# shellcheck shell=bash
# Sourced by the scripts here. Each takes a directory with the three programs, works in a temporary
# directory, prints the commands that it checks, and fails at the first wrong result.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
project=$(cd "$here/../.." && pwd)
programs=$(cd "${1:?usage: $0 DIRECTORY-WITH-PROGRAMS}" && pwd)
work=$(mktemp -d)
beds=()
export bed_image=bed.invalid/busybox:1
cd "$work"

clean_up() {
    local status=$? name
    for name in "${beds[@]}"; do
        [ "$status" = 0 ] || find "$work/$name/log" -type f -name '*.log' -exec tail -n 8 {} + || true
        bed "$name" down || true
    done
    rm -rf --one-file-system "$work"
}
trap clean_up EXIT

fail() { echo "FAILED: $*" >&2; exit 1; }
show() { echo "\$ $*"; "$@"; }

# retry SECONDS COMMAND...
retry() {
    local deadline=$((SECONDS + $1))
    shift
    until "$@" >/dev/null 2>&1; do
        [ "$SECONDS" -lt "$deadline" ] || { "$@" || fail "timed out: $*"; }
        sleep 0.5
    done
}

# bed NAME ARGUMENTS...: a node with containerd and nothing else, in namespaces of its own.
bed() { BED=$work/$1 BED_SERVER=${BED_SERVER:-none} "${NODE_BED:-$project/tests/node/bed.sh}" "${@:2}"; }
new_bed() { beds+=("$1"); bed "$1" up; }

# on NAME COMMAND...
on() { bed "$1" run "${@:2}"; }

# restart_controllers BED: they exit when they cannot renew their leases for ten seconds, as on a busy machine.
restart_controllers() {
    local part
    for part in manager scheduler; do
        on "$1" test -e "/proc/$(cat "$1/$part.pid")" || bed "$1" start $part
    done
}

# connect FIRST OTHER HOST_NAME ADDRESS: puts another bed on the network of the first.
connect() {
    ip link add "to-$2" netns "$(cat "$work/$1/first.pid")" type veth \
        peer name uplink netns "$(cat "$work/$2/first.pid")"
    on "$1" sh -ec "ip link set to-$2 master node0 up; echo $4 $3 >>/etc/hosts"
    on "$2" sh -ec "hostname $3; ip address flush dev node0; ip address add $4/24 dev node0
        ip route replace default via 10.200.0.254; ip link set uplink master node0 up; echo $4 $3 >>/etc/hosts"
}

# What a kubelet needs in a bed, which may change no setting of the machine.
kubelet_settings() {
    cat <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: cgroupfs
volumePluginDir: /var/lib/kubelet/volume-plugins
resolvConf: ""
protectKernelDefaults: true
failSwapOn: false
failCgroupV1: false
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
enforceNodeAllocatable: [none]
evictionHard: {memory.available: "0%", nodefs.available: "0%", imagefs.available: "0%"}
imageGCHighThresholdPercent: 100
END
}

# start_kubeadm_kubelet BED: what kubeadm's systemd unit does. The manifests mount a host directory below /usr/libexec.
start_kubeadm_kubelet() {
    cat >"kubelet-$1" <<'END'
mount -t tmpfs tmpfs /usr/libexec
while :; do
    [ ! -e /var/lib/kubelet/config.yaml ] || kubelet --config=/var/lib/kubelet/config.yaml \
        --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf
    sleep 1
done >>/var/log/kubelet.log 2>&1
END
    on "$1" setsid -f sh "kubelet-$1"
}

# guide HEADING [N] [PAGE]: the Nth code block of that section of the guide, with the beds' addresses.
guide() {
    awk -v heading="## $1" -v wanted="${2:-1}" '
        /^## / {found = ($0 == heading)}
        found && /^```/ {fences++; next}
        found && fences == 2 * wanted - 1' "$project"/docs/*/"${3:-run-pods}.md" | sed 's/192\.168\.1\./10.200.0./g'
}

# Prepares a node's directory. A bed's kernel settings are read-only, which takes a kubelet drop-in and two
# kube-proxy flags.
prepare_node() {
    mkdir -p "$1/kubelet.conf.d"
    kubelet_settings >"$1/kubelet.conf.d/bed.conf"
    echo 'kube-proxy-flags: [--conntrack-max-per-core=0, --oom-score-adj=0]' >"$1/node.yaml"
}

# Prepares the directories in which the guide's components run.
prepare_components() {
    local directory
    for directory in "$@"; do prepare_node "$directory"; done
    PATH=$programs:$PATH
}

build_package() { "$project/tools/packaging/build.py" --only "$1" --programs "$programs" --output "$work"; }
