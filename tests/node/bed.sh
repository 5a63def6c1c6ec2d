#!/bin/bash
# A Kubernetes cluster with one or two real nodes on Mainstay: containerd, kubelet, kube-proxy,
# kube-controller-manager and kube-scheduler.
#
#   bed.sh up                  start everything, and wait until the node is ready
#   bed.sh run COMMAND...      run a command inside, with KUBECONFIG set to the administrator's
#   bed.sh stop PART [SIGNAL]  stop one part: server, manager, scheduler, kubelet, proxy, dns or containerd
#   bed.sh start PART          start it again
#   bed.sh import DIRECTORY CONFIG NAME...
#                              import a directory as an image; CONFIG is its OCI configuration, as JSON
#   bed.sh down                stop everything, and remove all but $BED/log
#
#   BED           directory for everything (default: $TMPDIR/node-bed); logs are in $BED/log
#   BED_SERVER    mainstay (default), upstream for etcd and kube-apiserver, to compare with,
#                 or none for containerd and the image only
#   BED_NODES     1 (default) or 2. The second node is a bed of its own inside the first, in $BED/second
#   SERVER_FLAGS  more flags for the API server
#
# Needs root, and on PATH: mainstay, kubectl, kubelet, kube-proxy, kube-controller-manager, kube-scheduler,
# containerd, ctr, runc, iptables, ip, openssl, curl, python3 and a static busybox. CNI_PATH names the
# directory of the CNI plugins (default: /usr/lib/cni). If coredns is on PATH, it serves the cluster's DNS.
#
# The bed has its own network, mount, process, host name, IPC and cgroup namespaces. Its network has no
# link to the outside, so its one image, bed.invalid/busybox:1, is assembled here. /etc, /run, /var/lib and
# /var/log are its own, kernel settings are read-only, and its cgroups are below the caller's.
# It is tested with cgroups v1 (hybrid).
set -euo pipefail
self=$(readlink -f "$0")
export BED=${BED:-${TMPDIR:-/tmp}/node-bed}
control=10.200.0.1 all_pods=10.244.0.0/23 services=10.96.0.0/16
first_pods=10.244.0.0/24 second_node=bed-node-2 second_address=10.200.0.2 second_pods=10.244.1.0/24
node=bed-node address=$control pods=$first_pods pki=$BED/data/pki
[ -z "${BED_IS_SECOND:-}" ] || node=$second_node address=$second_address pods=$second_pods pki=$BED/../data/pki
server=https://$control:6443 socket=/run/containerd/containerd.sock
image=bed.invalid/busybox:1

die() { echo "node-bed: $*" >&2; exit 1; }
second() { BED=$BED/second BED_SERVER=none BED_IS_SECOND=1 "$self" "$@"; }
has() { command -v "$1" >/dev/null; }

# retry SECONDS COMMAND...
retry() {
    local until=$((SECONDS + $1)); shift
    until "$@" >/dev/null 2>&1; do
        [ "$SECONDS" -lt "$until" ] || die "gave up waiting for: $* (see $BED/log)"
        sleep 0.5
    done
}

# The first process of the bed, if that number still belongs to it.
first_process() {
    local pid; pid=$(cat "$BED/first.pid" 2>/dev/null) || return 1
    grep -qszxF "BED_FIRST=$BED" "/proc/$pid/environ" && echo "$pid"
}

join_cgroups() { local dir; while read -r dir; do echo $$ >"$dir/$1/cgroup.procs"; done <"$BED/cgroups"; }

inside() {
    local pid; pid=$(first_process) || die "no bed is up in $BED"
    join_cgroups system
    exec nsenter -t "$pid" --net --mount --pid --uts --ipc --cgroup env -C "$PWD" \
        -u http_proxy -u https_proxy -u HTTP_PROXY -u HTTPS_PROXY \
        KUBECONFIG="$BED/admin.kubeconfig" KUBECACHEDIR="$BED/cache" "$@"
}

# ---- Namespaces

# One cgroup in each hierarchy, below that of the caller.
make_cgroups() {
    local name=node-bed-$$ controllers path dir child file
    while IFS=: read -r _ controllers path; do
        dir=/sys/fs/cgroup/${controllers#name=}
        [ -n "$controllers" ] || [ ! -d /sys/fs/cgroup/unified ] || dir=/sys/fs/cgroup/unified
        dir=$(readlink -f "$dir$path")/$name
        for child in "$dir" "$dir/system"; do
            mkdir "$child"
            for file in cpuset.cpus cpuset.mems; do
                [ "$controllers" != cpuset ] || cat "$child/../$file" >"$child/$file"
            done
        done
        echo "$dir" >>"$BED/cgroups"
    done </proc/self/cgroup
}

# The first process: makes the mounts and the network, then reaps orphans.
first() {
    local dir at setting
    [ $$ = 1 ] || die "only for the first process of a bed"
    mount -n -t tmpfs tmpfs /run
    # Show only the bed's own cgroups.
    while read -r dir; do
        at=$(findmnt -n -o TARGET -T "$dir")
        echo $$ >"$dir/system/cgroup.procs"
        mkdir -p "$BED/moved"; mount --bind "$dir" "$BED/moved"; umount "$at"; mount --move "$BED/moved" "$at"
    done <"$BED/cgroups"

    mkdir -p "$BED"/{etc,etc-work,var-lib,log,settings}
    mount -t overlay overlay -o "lowerdir=/etc,upperdir=$BED/etc,workdir=$BED/etc-work" /etc
    mount --bind "$BED/var-lib" /var/lib
    mount --bind "$BED/log" /var/log
    mount --make-rshared /

    # The kubelet requires these machine-wide values, so files that hold them are mounted over the real ones.
    for dir in /proc/sys/kernel /proc/sys/vm /sys/module; do mount --bind -o ro "$dir" "$dir"; done
    for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
        kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
        at=${setting%=*}
        echo "${setting#*=}" >"$BED/settings/${at##*/}"
        mount --bind -o ro "$BED/settings/${at##*/}" "/proc/sys/$at"
    done

    hostname $node
    rm -f /etc/hosts /etc/resolv.conf
    printf '127.0.0.1 localhost\n%s %s\n' $address $node >/etc/hosts
    echo "nameserver $address" >/etc/resolv.conf
    ip link set lo up
    ip link add node0 type bridge
    ip link add port0 type veth peer name port1 # gives the bridge a carrier
    ip link set port0 master node0
    ip address add $address/24 dev node0
    for dir in port0 port1 node0; do ip link set $dir up; done
    ip route add default via 10.200.0.254 dev node0 # no host has this address
    echo 1 >/proc/sys/net/ipv4/ip_forward
    # Otherwise the bridge drops node port traffic that is redirected to the node that it came from.
    [ ! -d /proc/sys/net/bridge ] || echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables

    touch "$BED/entered"
    while :; do sleep 3600 & wait $! || true; done
}

# ---- Images

# import DIRECTORY CONFIG NAME...
import() {
    python3 - "$BED/image.tar" "$@" <<'P'
import hashlib, io, json, platform, sys, tarfile
out, root, settings, *tags = sys.argv[1:]
layer = io.BytesIO()
with tarfile.open(fileobj=layer, mode="w") as tar:
    tar.add(root, ".")
layer = layer.getvalue()
config = {
    "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()], "os": "linux",
    "config": {"Env": ["PATH=/usr/bin:/bin"], **json.loads(settings)},
    "rootfs": {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]},
}
manifest = [{"Config": "config.json", "RepoTags": tags, "Layers": ["layer.tar"]}]
with tarfile.open(out, "w") as tar:
    for name, data in [("layer.tar", layer), ("config.json", json.dumps(config).encode()),
                       ("manifest.json", json.dumps(manifest).encode())]:
        entry = tarfile.TarInfo(name)
        entry.size = len(data)
        tar.addfile(entry, io.BytesIO(data))
P
    ctr -n k8s.io images import "$BED/image.tar" >/dev/null
    rm "$BED/image.tar"
    [ ! -d "$BED/second" ] || second import "$@"
}

images() {
    local root=$BED/root name
    rm -rf "$root"; mkdir -p "$root"/{bin,etc,usr,root,var/www}; mkdir -m 1777 "$root/tmp"; ln -s ../bin "$root/usr/bin"
    cp "$(command -v busybox)" "$root/bin/"
    for name in $(busybox --list); do [ -e "$root/bin/$name" ] || ln -s busybox "$root/bin/$name"; done
    printf 'root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n' >"$root/etc/passwd"
    printf 'root:x:0:\nnobody:x:65534:\n' >"$root/etc/group"
    echo hello >"$root/var/www/index.html"
    import "$root" '{"Cmd": ["sh", "-c", "trap exit TERM INT; sleep 86400 & wait"]}' $image
    rm -rf "$root"
}

# ---- Certificates and configuration

# certificate NAME SUBJECT [EXTENSIONS]
certificate() {
    openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "$2" -keyout "$pki/$1.key" 2>/dev/null |
        openssl x509 -req -CA "$pki/ca.crt" -CAkey "$pki/ca.key" -set_serial "$RANDOM$RANDOM" -days 365 \
            -extfile <(printf '%b\n' "${3:-extendedKeyUsage=clientAuth}") -out "$pki/$1.crt" 2>/dev/null
}

# kubeconfig NAME CREDENTIALS
kubeconfig() {
    cat >"$BED/$1.kubeconfig" <<E
apiVersion: v1
kind: Config
clusters: [{name: bed, cluster: {server: "$server", certificate-authority-data: $(base64 -w0 "$pki/ca.crt")}}]
users: [{name: $1, user: {$2}}]
contexts: [{name: bed, context: {cluster: bed, user: $1}}]
current-context: bed
E
}

# identity NAME SUBJECT
identity() {
    certificate "bed-$1" "$2"
    kubeconfig "$1" "client-certificate-data: $(base64 -w0 "$pki/bed-$1.crt"), client-key-data: $(base64 -w0 "$pki/bed-$1.key")"
}

# The certificates that Mainstay generates itself.
upstream_certificates() {
    mkdir -p "$pki"
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=bed-ca -days 365 -keyout "$pki/ca.key" -out "$pki/ca.crt" 2>/dev/null
    openssl genrsa -out "$pki/sa.key" 2048 2>/dev/null
    certificate apiserver /CN=kube-apiserver \
        "extendedKeyUsage=serverAuth\nsubjectAltName=IP:$address,IP:10.96.0.1,DNS:kubernetes.default.svc,DNS:kubernetes.default.svc.cluster.local"
    certificate apiserver-kubelet-client /O=system:masters/CN=kube-apiserver-kubelet-client
    certificate front-proxy-client /CN=front-proxy-client
}

configure_runtime() {
    local plugins=${CNI_PATH:-/usr/lib/cni}
    [ -x "$plugins/ptp" ] || die "no CNI plugins in $plugins: set CNI_PATH"
    mkdir -p "$BED/cni"
    cat >"$BED/cni/10-bed.conflist" <<E
{"cniVersion": "0.4.0", "name": "bed", "plugins": [
  {"type": "ptp", "ipam": {"type": "host-local", "subnet": "$pods", "routes": [{"dst": "0.0.0.0/0"}]}},
  {"type": "portmap", "capabilities": {"portMappings": true}}]}
E
    cat >"$BED/containerd.toml" <<E
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "$image"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "$plugins", conf_dir = "$BED/cni"}
E
}

configure_node() {
    # A node on the server's machine gets no certificate for their address by itself.
    certificate "$node" "/O=system:nodes/CN=system:node:$node" "extendedKeyUsage=serverAuth\nsubjectAltName=DNS:$node,IP:$address"
    certificate $second_node "/O=system:nodes/CN=system:node:$second_node" "extendedKeyUsage=serverAuth\nsubjectAltName=DNS:$second_node,IP:$second_address"
    identity manager /CN=system:kube-controller-manager
    identity scheduler /CN=system:kube-scheduler
    identity proxy /CN=system:kube-proxy

    # The kubelet requests its certificate with a bootstrap token.
    local id secret; id=$(openssl rand -hex 3); secret=$(openssl rand -hex 8)
    kubeconfig bootstrap "token: \"$id.$secret\""
    kubectl -n kube-system create secret generic "bootstrap-token-$id" --type=bootstrap.kubernetes.io/token \
        --from-literal=token-id="$id" --from-literal=token-secret="$secret" --from-literal=usage-bootstrap-authentication=true
    local requests=system:certificates.k8s.io:certificatesigningrequests
    kubectl create clusterrolebinding bed-request --clusterrole=system:node-bootstrapper --group=system:bootstrappers
    kubectl create clusterrolebinding bed-approve --clusterrole=$requests:nodeclient --group=system:bootstrappers
    kubectl create clusterrolebinding bed-renew --clusterrole=$requests:selfnodeclient --group=system:nodes
}

configure_kubelet() {
    cat >"$BED/kubelet.yaml" <<E
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: $pki/ca.crt}}
rotateCertificates: true
tlsCertFile: $pki/$node.crt
tlsPrivateKeyFile: $pki/$node.key
containerRuntimeEndpoint: unix://$socket
staticPodPath: $BED/manifests
volumePluginDir: /var/lib/kubelet/volume-plugins
clusterDomain: cluster.local
clusterDNS: [$control]
resolvConf: ""
protectKernelDefaults: true
failSwapOn: false
failCgroupV1: false
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
enforceNodeAllocatable: []
evictionHard: {memory.available: "0%", nodefs.available: "0%", imagefs.available: "0%"}
imageGCHighThresholdPercent: 100
serializeImagePulls: false
syncFrequency: 10s
E
    mkdir -p "$BED/manifests"
}

configure_dns() {
    identity dns /CN=coredns
    kubectl create clusterrole bed-dns --verb=list,watch --resource=services,endpoints,pods,namespaces,endpointslices.discovery.k8s.io
    kubectl create clusterrolebinding bed-dns --clusterrole=bed-dns --user=coredns
    cat >"$BED/Corefile" <<E
.:53 {
    bind $address
    errors
    kubernetes cluster.local in-addr.arpa ip6.arpa {
        kubeconfig $BED/dns.kubeconfig bed
        pods insecure
    }
}
E
}

# ---- Parts

launch() { local part=$1; shift; env -C "$BED" setsid "$@" >>"$BED/log/$part.log" 2>&1 </dev/null & echo $! >"$BED/$part.pid"; }

start() {
    local more; read -ra more <<<"${SERVER_FLAGS:-}"
    local common=(--advertise-address="$address" --service-cluster-ip-range="$services" --enable-bootstrap-token-auth "${more[@]}")
    local own=$BED/$1.kubeconfig
    local delegated=(--kubeconfig="$own" --authentication-kubeconfig="$own" --authorization-kubeconfig="$own" --bind-address=127.0.0.1)
    case $1-$(cat "$BED/kind") in
    containerd-*) launch containerd containerd --config "$BED/containerd.toml" ;;
    server-mainstay) launch server mainstay serve --data-dir="$BED/data" --bind-address=$address "${common[@]}" ;;
    etcd-upstream) launch etcd etcd --data-dir="$BED/data/etcd" ;;
    server-upstream)
        launch server kube-apiserver --etcd-servers=http://127.0.0.1:2379 --authorization-mode=Node,RBAC \
            --enable-admission-plugins=NodeRestriction --allow-privileged --client-ca-file="$pki/ca.crt" \
            --tls-cert-file="$pki/apiserver.crt" --tls-private-key-file="$pki/apiserver.key" \
            --service-account-issuer=https://kubernetes.default.svc.cluster.local \
            --service-account-key-file="$pki/sa.key" --service-account-signing-key-file="$pki/sa.key" \
            --kubelet-client-certificate="$pki/apiserver-kubelet-client.crt" --kubelet-client-key="$pki/apiserver-kubelet-client.key" \
            --proxy-client-cert-file="$pki/front-proxy-client.crt" --proxy-client-key-file="$pki/front-proxy-client.key" \
            --requestheader-client-ca-file="$pki/ca.crt" --requestheader-allowed-names=front-proxy-client \
            --requestheader-username-headers=X-Remote-User --requestheader-group-headers=X-Remote-Group \
            --requestheader-extra-headers-prefix=X-Remote-Extra- "${common[@]}" ;;
    manager-*)
        launch manager kube-controller-manager "${delegated[@]}" --use-service-account-credentials \
            --controllers='*,bootstrapsigner,tokencleaner' --root-ca-file="$pki/ca.crt" \
            --service-account-private-key-file="$pki/sa.key" --cluster-signing-cert-file="$pki/ca.crt" \
            --cluster-signing-key-file="$pki/ca.key" --flex-volume-plugin-dir=/var/lib/kubelet/volume-plugins \
            --kube-api-qps=100 --kube-api-burst=200 ;;
    scheduler-*) launch scheduler kube-scheduler "${delegated[@]}" ;;
    kubelet-*)
        launch kubelet kubelet --config="$BED/kubelet.yaml" --node-ip=$address \
            --bootstrap-kubeconfig="$BED/bootstrap.kubeconfig" --kubeconfig="$own" ;;
    proxy-*) launch proxy kube-proxy --kubeconfig="$own" --cluster-cidr=$all_pods --conntrack-max-per-core=0 --oom-score-adj=0 ;;
    dns-*) launch dns coredns -conf "$BED/Corefile" ;;
    *) die "no such part: $1" ;;
    esac
}

stop() {
    local pid; pid=$(cat "$BED/$1.pid")
    kill -s "${2:-TERM}" "$pid" 2>/dev/null || true
    retry 90 test ! -e "/proc/$pid"
    rm "$BED/$1.pid"
}

add_second_node() {
    second up
    ip link add second0 type veth peer name first0 netns "$(cat "$BED/second/first.pid")"
    ip link set second0 master node0 up
    ip route add $second_pods via $second_address
    echo "$second_address $second_node" >>/etc/hosts
    second run ip link set first0 master node0 up
    second run ip route add $first_pods via $control
    cp "$BED"/{bootstrap,proxy}.kubeconfig "$BED/second"
    second start kubelet
    retry 300 kubectl get node $second_node
    second start proxy
}

boot() {
    local kind part; kind=$(cat "$BED/kind")
    configure_runtime
    configure_kubelet
    start containerd
    retry 60 ctr version
    images
    [ "$kind" != none ] || return 0
    if [ "$kind" = upstream ]; then upstream_certificates; start etcd; fi
    start server
    retry 180 curl -ksf -m 5 $server/readyz
    identity admin /O=system:masters/CN=bed-admin
    configure_node >/dev/null
    for part in manager scheduler kubelet; do start $part; done
    retry 300 kubectl get node $node
    start proxy
    if has coredns; then configure_dns >/dev/null; start dns; fi
    [ "${BED_NODES:-1}" = 1 ] || add_second_node
    kubectl wait --for=condition=Ready --timeout=300s nodes --all
    retry 120 kubectl get serviceaccount default
}

up() {
    local kind=${BED_SERVER:-mainstay} program needed=(containerd ctr runc iptables ip openssl curl python3 busybox kubectl kubelet)
    case $kind in
    mainstay) needed+=(mainstay kube-proxy kube-controller-manager kube-scheduler) ;;
    upstream) needed+=(etcd kube-apiserver kube-proxy kube-controller-manager kube-scheduler) ;;
    none) ;;
    *) die "BED_SERVER is mainstay, upstream or none" ;;
    esac
    [[ ${BED_NODES:-1} = [12] ]] || die "BED_NODES is 1 or 2"
    for program in "${needed[@]}"; do has "$program" || die "$program is not on PATH"; done
    [ "$(id -u)" = 0 ] || die "needs root"
    [ -z "$(find "$BED" -mindepth 1 -maxdepth 1 ! -name log 2>/dev/null)" ] || die "$BED is in use: try '$0 down'"
    rm -rf "${BED:?}/log"; mkdir -p "$BED/log"; chmod 700 "$BED"
    echo "$kind" >"$BED/kind"
    make_cgroups
    BED_FIRST=$BED setsid "$self" _unshare >"$BED/log/first.log" 2>&1 </dev/null &
    retry 30 test -e "$BED/entered"
    tr -d ' ' <"/proc/$!/task/$!/children" >"$BED/first.pid"
    inside "$self" _boot
}

# Killing the first process ends all others in the bed, which releases its mounts and network.
down() {
    [ -e "$BED/kind" ] || die "there is no bed in $BED"
    local pid dir
    if pid=$(first_process); then kill -KILL "$pid"; retry 60 test ! -e "/proc/$pid"; fi
    [ ! -e "$BED/cgroups" ] || while read -r dir; do
        [ ! -d "$dir" ] || retry 30 find "$dir" -depth -type d -delete
    done <"$BED/cgroups"
    find "$BED" -mindepth 1 -maxdepth 1 ! -name log -exec rm -rf --one-file-system {} +
}

case ${1:-} in
up | down) "$1" ;;
run) shift; inside "$@" ;;
start | stop | import) inside "$self" "_$1" "${@:2}" ;;
_unshare) join_cgroups .; exec unshare --net --mount --pid --uts --ipc --cgroup --fork --mount-proc "$self" _first ;;
_first | _boot | _start | _stop | _import) "${1#_}" "${@:2}" ;;
*) sed -n '2,/^set /s/^# \?//p' "$self"; exit 2 ;;
esac
