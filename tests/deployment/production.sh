#!/usr/bin/env bash
# Runs every command of docs/how-to/production.md from the package, on three members and a worker. Each
# machine is a bed with containerd, and in it a container with systemd on the same network. At the end,
# three new machines replace the members.
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

members=(one two three)
machines=("${members[@]}" worker)
export KUBECACHEDIR=$work/cache
build_package deb

# at MACHINE COMMAND...
at() {
    on "$1" nsenter --all --target "$(cat "$1/systemd.pid")" env -C "$work" \
        PATH=/usr/local/bin:/usr/sbin:/usr/bin KUBECONFIG=/var/lib/mainstay/admin.kubeconfig "${@:2}"
}

boot() {
    local name=$1 root=$work/$1/machine program
    mkdir -p "$root" "$name"/{proc,var-lib/kubelet,dns-image}
    prepare_node "$name/var-lib/mainstay-node"
    # CoreDNS needs a resolver to forward to.
    sed -i 's|^resolvConf: .*|resolvConf: /etc/resolv.conf|' "$name/var-lib/mainstay-node/kubelet.conf.d/bed.conf"
    cp "$(command -v coredns)" "$name/dns-image"
    ldd "$name/dns-image/coredns" 2>/dev/null | grep -o '/[^ ]*' | xargs -r cp -L --parents -t "$name/dns-image" || true
    bed "$name" import "$name/dns-image" '{"Entrypoint": ["/coredns"]}' "docker.io/$(sed -n 's/^ *image: //p' "$project/tools/src/setup/coredns.yaml")"
    ln -s ../log "$root/log"
    on "$name" sh -ec "mount --bind /proc $name/proc; echo $name >/etc/hostname"
    # shellcheck disable=SC2016
    on "$name" env -C "$root" bash -ec 'cgroup=$(findmnt -n -t cgroup2 -o TARGET | head -n1)/machine; mkdir "$cgroup"
        unshare --mount --pid --ipc --fork --mount-proc "$0" "$cgroup" >console 2>&1 </dev/null &
        until [ -e prepared ]; do kill -0 $!; sleep 0.2; done
        tr -d " " </proc/$!/task/$!/children' "$here/systemd.sh" >"$name/systemd.pid"
    retry 60 at "$name" systemctl is-system-running
    at "$name" sh -ec "mkdir /var/lib/mainstay-node; mount --bind $name/var-lib/mainstay-node /var/lib/mainstay-node
        mkdir -p /var/lib/kubelet; mount --bind $name/var-lib/kubelet /var/lib/kubelet
        echo no-triggers >/etc/dpkg/dpkg.cfg.d/bed"
    # Kubernetes' programs share the mounts of containerd, which runs in the bed.
    for program in kubelet kube-proxy kube-controller-manager kube-scheduler; do
        printf '#!/bin/sh\nexec nsenter --mount=%s --cgroup=%s env -C /var/lib/mainstay-node %s "$@"\n' \
            "$work/$name"/proc/1/ns/{mnt,cgroup} "$(command -v "$program")" >wrapper
        at "$name" install wrapper "/usr/local/bin/$program"
    done
    for program in kubectl etcdctl; do
        at "$name" sh -c "command -v $program >/dev/null || ln -s $(command -v "$program") /usr/local/bin"
    done
}

# set_address MACHINE HOST_NUMBER
set_address() {
    on "$1" sh -ec "ip address flush dev node0; ip address add $network.$2/24 dev node0
        ip route replace default via $network.254; echo 127.0.0.1 localhost kubernetes.example.com >/etc/hosts"
}

# set_addresses NETWORK
set_addresses() {
    local index
    network=$1
    for index in "${!machines[@]}"; do set_address "${machines[index]}" $((index + 1)); done
}

# The guide's code block, for the present network. The members' addresses end in ${tens}1 to ${tens}3.
tens=
block() { guide "$1" "${2:-1}" production | sed "s/10\.200\.0\./$network.$tens/g" | grep .; }

# follow MACHINE HEADING [N]: runs a code block, with the guide's variables. scp copies to the worker.
follow() {
    block "${@:2}" | sed "s/^/$1\$ /" >&2
    at "$1" timeout 300 bash -eo pipefail -c "$variables
        scp() { cp \"\$1\" \"\$2\" worker/var-lib; }
        $(block "${@:2}")"
}
admin() { at "${through:-${members[0]}}" kubectl --request-timeout=20s "$@"; }
member_list() { at "${members[0]}" bash -c "$variables; etcdctl member list"; }
property() { at "$1" systemctl show --value --property="$3" "$2"; }
has_three_voters() { [ "$(member_list | grep -c "https://$network\.$tens.:2380.*false$")" = 3 ]; }
are_ready() { [ "$(admin get nodes -o wide | grep -w Ready | grep -cF " $network.")" = 4 ]; }

# grow HEADING: runs that section's `init`, and joins the others with the token that it prints.
grow() {
    follow "${members[0]}" "$1" | tee init.log
    TOKEN=$(sed -n "s/^  ETCD_JOIN_TOKEN=\(.*\) mainstayctl join $network.${tens}1$/\1/p" init.log)
    export TOKEN
    cp "${members[1]}"/machine/upper/etc/mainstay/mainstay.yaml before.yaml
    ! TOKEN=${TOKEN%.*}0.${TOKEN##*.} follow "${members[1]}" "Start the cluster" 2 2>refusal || fail "a wrong token was accepted"
    grep "the token is wrong" refusal
    at "${members[1]}" cmp before.yaml /etc/mainstay/mainstay.yaml
    follow "${members[1]}" "Start the cluster" 2
    follow "${members[2]}" "Start the cluster" 2
    retry 30 has_three_voters
}

balance() {
    block "Put a load balancer in front" >haproxy.cfg
    at "${members[0]}" cat /var/lib/mainstay/pki/ca.crt | at worker tee /etc/haproxy/ca.crt >/dev/null
    # shellcheck disable=SC2016
    at worker sh -c 'haproxy -D -n 500 -f haproxy.cfg -p /run/haproxy.pid -st $(cat /run/haproxy.pid 2>/dev/null)' >>worker/log/haproxy.log 2>&1
}

# Each new replica needs the API, the controller manager, the scheduler and the worker's kubelet.
replicas=0
has_replicas() { [ "$(admin get deployment web -o 'jsonpath={.status.readyReplicas}')" = "$replicas" ]; }
add_replica() {
    retry 120 admin scale deployment web --replicas=$((++replicas))
    retry 240 has_replicas
}
containers() { on worker ctr -n k8s.io tasks list | awk '$3 == "RUNNING" {print $1, $2}' | sort; }
first_pod_still_runs() { [ -z "$(containers | comm -13 - first-containers)" ] || fail "the first pod was restarted"; }
section() { echo "== [$SECONDS s] $*"; }

for name in "${machines[@]}"; do
    new_bed "$name"
    [ "$name" = one ] || connect one "$name" "$name" "10.200.0.${#beds[@]}"
done
set_addresses 10.200.0
# Each machine's pods have a range of their own, which the others route to it.
for index in "${!machines[@]}"; do
    sed -i "s|10.244.0.0/24|10.244.$index.0/24|" "${machines[index]}/cni/10-bed.conflist"
    for other in "${!machines[@]}"; do
        [ "$other" = "$index" ] || on "${machines[other]}" ip route add "10.244.$index.0/24" via "$network.$((index + 1))"
    done
done
# A machine has the file once its server has run.
variables="[ ! -e /var/lib/mainstay/admin.env ] || $(block "Start the cluster" 3 | grep admin.env)"
for name in "${machines[@]}"; do
    boot "$name"
    follow "$name" "Prepare the machines" >/dev/null
done

section "Three members and a worker"
at one sh -c 'echo "service-account-max-token-expiration: 9000h" >>/etc/mainstay/mainstay.yaml'
grow "Start the cluster"
follow three "Start the cluster" 3
balance
follow two "Add workers"
follow worker "Add workers" 2
count() { block "$@" | wc -l; }
for row in "cluster of three | $(($(count "Start the cluster") + 2 * $(count "Start the cluster" 2))) |" \
    "on them | $((3 * $(count "Prepare the machines"))) |" \
    "installation | $(($(count "Prepare the machines") + $(count "Add workers") + $(count "Add workers" 2))) |"; do
    grep -F "$row" "$project/docs/how-to/production.md" || fail "the guide does not count: $row"
done
retry 240 are_ready
admin taint nodes "${members[@]}" node-role.kubernetes.io/control-plane:NoSchedule
admin create deployment web --image="$bed_image" -- httpd -f -h /var/www
add_replica
containers | grep . >first-containers

section "Repeated commands restart no member"
before=$(property one mainstay MainPID; property two mainstay MainPID)
follow one "Start the cluster" | grep "already a member"
follow two "Start the cluster" 2 | grep "already a member"
[ "$(property one mainstay MainPID; property two mainstay MainPID)" = "$before" ] || fail "a member was restarted"
grep -qx -- --cluster-cidr=10.244.0.0/16 three/var-lib/mainstay-node/kube-controller-manager.flags

section "Programs are restarted one by one, and their credentials renewed"
# has_new_process MACHINE PROGRAM OLD_PID
has_new_process() { [[ $(property "$1" "mainstay-node@$2" MainPID) != @(0|"$3") ]]; }
kubelet=$(property three mainstay-node@kubelet MainPID)
before=$(property three mainstay-node@kube-controller-manager MainPID)
at three kill -KILL "$before"
retry 60 has_new_process three kube-controller-manager "$before"
before=$(property three mainstay-node@kube-scheduler MainPID)
at three mainstayctl kubeconfig --data-dir /var/lib/mainstay --user system:kube-scheduler --days 1 >expiring
cp expiring three/var-lib/mainstay-node/kube-scheduler.kubeconfig
retry 60 has_new_process three kube-scheduler "$before"
! cmp -s expiring three/var-lib/mainstay-node/kube-scheduler.kubeconfig || fail "nothing was renewed"
[ "$(property three mainstay-node@kubelet MainPID)" = "$kubelet" ] || fail "the kubelet was restarted too"
admin expose deployment web --port=80 --cluster-ip=10.96.0.80
retry 120 on worker curl -fsS -m 5 http://10.96.0.80

section "A pod finds the Service by name through both rotations and the replacement of a member"
retry 120 admin -n kube-system rollout status deployment/coredns --timeout=5s
# shellcheck disable=SC2016
admin run client --image="$bed_image" -- sh -c 'while sleep 0.5; do timeout 10 wget -qO- http://web.default.svc.cluster.local || echo "failed at $(date)"; done'
answers() { admin logs client | grep -x hello; }
retry 120 answers
at one cat /var/lib/mainstay/admin.kubeconfig >retired
at one cat /var/lib/mainstay/pki/admin.{crt,key} >retired.pem
for command in service-account-key ca; do show at one mainstayctl $command rotate all --data-dir /var/lib/mainstay; done
at three cmp /var/lib/mainstay/pki/sa.key /var/lib/mainstay-node/sa.key
for host in "$network".{1,2,3,4}:10250 "$network".{1,2,3}:6443; do
    is_refused() { [ "$(on worker curl -ks -m 20 -o /dev/null -w '%{http_code}' --cert retired.pem "https://$host/pods")" = 401 ]; }
    retry 30 is_refused
done
NAME=three follow one "Replace a member"
follow three "Replace a member" 2
TOKEN=$(follow one "Replace a member" 3) follow three "Start the cluster" 2
retry 120 follow two "Start the cluster" 3
follow two "Start the cluster" 3
# The DNS has outlasted both keys, and learns of a new Service.
admin create service clusterip later --tcp=80
retry 60 admin exec client -- nslookup -type=a later.default.svc.cluster.local
admin logs client | sort | uniq -c | tee answered
[ "$(wc -l <answered)" = 1 ] || fail "requests to the Service have failed"
admin delete pod client --wait=false

section "No port gives data without credentials"
# The HTTP status of a request from another machine, or 000 without a response.
status() { on worker curl -ks -m 20 -o /dev/null -w '%{http_code}' "$@" || true; }
for index in 0 1 2; do
    host=$network.$((index + 1))
    ports=$(on "${members[index]}" ss -Hltn | awk '$4 !~ /^127\./ {sub(/.*:/, "", $4); print $4}' | sort -nu | xargs)
    [ "$ports" = "$(sed -nE 's/^\| ([0-9]+) \|.*/\1/p' "$project/docs/how-to/production.md" | sort -n | xargs)" ] || fail "$host listens on $ports"
    [ "$(status "https://$host:6443/livez")" = 200 ] || fail "$host cannot be reached"
    for port in $ports; do
        for url in {http,https}://"$host:$port"/{metrics,api/v1/secrets,pods,v1/defaults}; do
            [[ $(status "$url") = @(000|4??) ]] || fail "$url answers"
        done
    done
    range=(-d '{"key": "AA==", "range_end": "AA==", "limit": 1}' "https://$host:2379/v3/kv/range")
    keys=one/machine/upper/var/lib/mainstay
    found=$(status "${range[@]}"; for key in pki/admin etcd-pki/client; do status --cert $keys/$key.crt --key $keys/$key.key "${range[@]}"; done)
    [ "$found" = 000000200 ] || fail "without a certificate, with Kubernetes' and with its own, etcd answers $found"
    ! on worker openssl s_client -tls1_2 -connect "$host:2380" </dev/null &>/dev/null || fail "a peer needs no certificate"
    echo "$host: $ports"
done

section "Each member is killed in turn"
on worker sh -c 'until [ -e enough ]; do curl -fs -m 20 http://10.96.0.80 || echo failed; sleep 0.5; done' >requests &
for index in 0 1 2; do
    name=${members[index]}
    at "$name" sh -c "systemctl kill --signal=KILL mainstay 'mainstay-node@*'; systemctl stop mainstay mainstay-node.target"
    through=${members[(index + 1) % 3]} add_replica
    first_pod_still_runs
    echo "without $name, the first pod still runs and a new one has started"
    at "$name" systemctl start mainstay mainstay-node.target
    retry 60 follow "$name" "Start the cluster" 3
done
touch enough
wait $!
sort requests | uniq -c
[ "$(sort -u requests)" = hello ] || fail "requests to the Service have failed"

section "Monitoring and an upgrade"
follow one Monitor
for name in "${members[@]}"; do
    before=$(property "$name" mainstay MainPID)
    follow "$name" Upgrade || retry 60 follow "$name" "Start the cluster" 3
    [ "$(property "$name" mainstay MainPID)" != "$before" ] || fail "the old server still runs"
done

section "All addresses change"
for name in two three; do
    NAME=$name follow one "Replace a member"
    follow "$name" "Replace a member" 2
done
follow one "Replace a member" 3 | grep -c ^mainstay1
at one systemctl stop mainstay
set_addresses 192.168.2
grow "Change all addresses"
balance
at worker systemctl restart mainstay-node.target
retry 240 are_ready
add_replica
first_pod_still_runs

section "The cluster is rebuilt from a backup"
follow one "Back up"
retry 120 at one sh -c 'ls /var/backups/mainstay/*.db'
for name in "${members[@]}"; do follow "$name" "Replace a member" 2; done
variables+="; BACKUP=/var/backups/mainstay"
grow "Rebuild from a backup"
add_replica
first_pod_still_runs

section "The members are lost, and the cluster is rebuilt on new machines from a bucket and its key"
mkdir -p objects/backups
on worker env HOME="$work" MINIO_ROOT_USER=user MINIO_ROOT_PASSWORD=password MINIO_UPDATE=off MINIO_BROWSER=off \
    setsid -f "$(command -v minio)" server "$work/objects" --address "$network.4:9000" >worker/log/minio.log 2>&1
age-keygen -o backup.key
credentials=(AWS_ACCESS_KEY_ID=user AWS_SECRET_ACCESS_KEY=password "AWS_ENDPOINT_URL=http://$network.4:9000")
printf '%s\n' "${credentials[@]}" >environment
at one install -m 0600 environment /etc/mainstay
at one sed -i "s|^backup-dir: .*|backup-dir: s3://backups/production\nbackup-archive: true\nbackup-encrypt-to: $(age-keygen -y backup.key)|" /etc/mainstay/mainstay.yaml
at one systemctl restart mainstay
from_bucket() { at worker env "${credentials[@]}" mainstayctl "$@" s3://backups/production --identity backup.key; }
retry 120 from_bucket archive
retry 60 admin create configmap last
retry 120 from_bucket history --object configmap/last --backup-dir
for name in "${members[@]}"; do
    at "$name" sh -ec 'systemctl stop mainstay mainstay-node.target; rm -rf /var/lib/mainstay /var/lib/mainstay.* /var/backups/mainstay'
    # The first bed's bridge goes on as the network's switch.
    on "$name" ip address flush dev node0
done
members=(four five six) tens=1
for index in 0 1 2; do
    name=${members[index]}
    new_bed "$name"
    connect one "$name" "$name" "10.200.0.${#beds[@]}"
    set_address "$name" "$tens$((index + 1))"
    boot "$name"
    follow "$name" "Prepare the machines" >/dev/null
    at "$name" install -m 0600 environment /etc/mainstay
done
variables+="; export ${credentials[*]}"
grow "Rebuild from a bucket"
balance
follow four "Rebuild from a bucket" 2
admin get configmap last
at six grep 9000h /etc/mainstay/mainstay.yaml
grep -qx -- --cluster-cidr=10.244.0.0/16 six/var-lib/mainstay-node/kube-controller-manager.flags
retry 240 are_ready
has_new_endpoints() { [ "$(admin get endpointslice kubernetes -o 'jsonpath={.endpoints[*].addresses[0]}')" = "$(echo "$network".1{1,2,3})" ]; }
retry 120 has_new_endpoints
# Only the worker can run the next replica, and it knows only the load balancer.
admin taint nodes "${members[@]}" node-role.kubernetes.io/control-plane:NoSchedule
add_replica
first_pod_still_runs
has_backed_up() { through=$1 admin get --raw /metrics | grep '^mainstay_backup_last_success_timestamp_seconds [1-9]'; }
for name in "${members[@]}"; do retry 120 has_backed_up "$name"; done
admin create configmap rebuilt
is_archived() { from_bucket history --object configmap/rebuilt --backup-dir | grep created; }
retry 120 is_archived
show from_bucket archive
show admin get nodes,pods -o wide
section "Done"
