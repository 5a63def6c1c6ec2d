#!/usr/bin/env bash
# Runs `mainstayctl init` in namespaces of its own, with stand-ins for systemd and Kubernetes' programs.
[ -n "${INIT_IS_ISOLATED:-}" ] || INIT_IS_ISOLATED=1 exec unshare --net --mount --pid --fork --mount-proc "$0" "$@"
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

mkdir -p bin etc/mainstay lib
cp -a /etc/{passwd,group} etc
mount --bind etc /etc
mount --bind lib /var/lib
mount -t tmpfs none /run
mkdir -p /run/systemd/system
for program in kubelet kube-proxy kube-controller-manager kube-scheduler; do
    printf '#!/bin/sh\necho Kubernetes v1.36.0\n' >"bin/$program"
done
cp "$here/systemctl.sh" bin/systemctl
chmod +x bin/*
export PATH=$work/bin:$programs:$PATH KUBECONFIG=/var/lib/mainstay/admin.kubeconfig HOME=$work NO_PROXY='*'
config=/etc/mainstay/mainstay.yaml

service() { systemctl --quiet "$1" mainstay.service; }
lose_disk() { service stop; rm -rf lib/mainstay*; }
new_machine() { lose_disk; cp "$project/tools/packaging/mainstay.yaml" $config; }
restore() { new_machine; mainstayctl restore "$1" --data-dir /var/lib/mainstay; }

# refuses REASON FLAGS...
refuses() {
    ! mainstayctl init "${@:2}" 2>refusal || fail "init accepts ${*:2}"
    grep -F -- "$1" refusal || fail "$(cat refusal)"
}

ip link set lo up
ip link add one type veth peer name two
ip link set one up
ip link set two up
ip address add fd00:1::1/64 dev one nodad
ip route add default via fd00:1::fe
new_machine
refuses "IP family" --pod-cidr=10.244.0.0/16
show mainstayctl init --pod-cidr=fd00:244::/56
kubectl get service kubernetes | grep fd00:10:96::1
kubectl -n kube-system get service kube-dns | grep fd00:10:96::a
grep -A1 clusterDNS /var/lib/mainstay-node/kubelet.yaml | grep fd00:10:96::a
grep -x -- --node-ip=fd00:1::1 /var/lib/mainstay-node/kubelet.flags
kubectl get --raw /version | grep '"v1\.36\.' || fail "the release is not that of the programs"
! grep emulated-version $config || fail "the configuration pins the release"

ip address add 192.168.1.1/24 dev one
ip route add default via 192.168.1.254 metric 100
new_machine
refuses "this machine's address" --pod-cidr=192.168.0.0/16
refuses "must be a range" --pod-cidr=10.244.0.0/61
sed -i s/1.36/1.99/ bin/kubelet
refuses "kubelet 1.99 is newer"
sed -i s/1.99/1.36/ bin/kubelet
refuses "needs a length" --pod-cidr=10.244.0.0/25
refuses "range of Services" --pod-cidr=10.0.0.0/8
# The server was tried before `init`, and has stored its default range.
service start
for state in running stopped; do
    refuses "has the ServiceCIDR 10.0.0.0/24" --service-cluster-ip-range=10.96.0.0/16
    refuses "range of Services, 10.0.0.0/24" --pod-cidr=10.0.0.0/16
    [ $state = stopped ] || service stop
done
mainstayctl init
! kubectl -n kube-system get service kube-dns || fail "an existing cluster has got a DNS unasked"
mainstayctl init --dns
retry 30 kubectl -n kube-system get deployment coredns
grep 10.0.0.10 /var/lib/mainstay-node/kubelet.yaml
new_machine
echo secret,user,1 >tokens
printf '%s\n' "backup-dir: $work/backups" "backup-include-keys: true" "token-auth-file: $work/tokens" >>$config
cat >>$config <<END
service-account-issuer: [https://new.example, https://old.example]
oidc-issuer-url: https://127.0.0.1:9443
oidc-client-id: kubernetes
oidc-required-claim: ["a=b,c", "d=e"]
event-ttl: 2h
END
show mainstayctl init --tls-san=kubernetes.example.com --service-cluster-ip-range=10.43.0.0/16 --pod-cidr=10.244.0.0/16

echo "backup-retention: 5" >>$config
ip address add 192.168.7.1/24 dev two
ip route add default via 192.168.7.254 metric 50
service restart
kubectl get --raw /api | grep -F 192.168.1.1:6443
retry 60 grep "backup of revision" /run/mainstay.log
ip address del 192.168.1.1/24 dev one
service restart
kubectl get --raw /api | grep -F 192.168.7.1:6443
lose_disk
refuses "second cluster"

cp -a backups copy
restore copy
mv tokens elsewhere
refuses "token-auth-file"
mv elsewhere tokens
refuses "not restored"
show mainstayctl init --accept-loss
! grep ^backup $config || fail "a drill on a copy writes to the original's backups"

cp -a backups second
restore second
echo "backup-dir: $work/second/" >>$config
printf '%s\n' "event-ttl: 2h" "backup-retention: 5" >>$config
show mainstayctl init
grep ^backup-include-keys $config

restore backups
mainstayctl init --accept-loss 2>warnings
grep "not restored.*: event-ttl$" warnings
grep -Fx 'service-account-issuer: ["https://new.example","https://old.example"]' $config
grep -Fx 'oidc-required-claim: ["a=b,c","d=e"]' $config
for name in kubernetes.example.com 10.43.0.1; do kubectl --tls-server-name $name get --raw /version; done
grep -x -- --cluster-cidr=10.244.0.0/16 /var/lib/mainstay-node/kube-controller-manager.flags
retry 60 grep "backup of revision" /run/mainstay.log

# `init` has a default of its own for this setting, which must not hide what the cluster had.
restore copy
left=/var/lib/mainstay/restored-settings.json
echo '{"format": 1, "flags": {}, "others": ["enable-bootstrap-token-auth"]}' >$left
refuses "for its default: enable-bootstrap-token-auth"
echo '{"format": 1, "flags": {"token-auth-file": ["absent"]}, "others": []}' >$left
refuses "did not have enable-bootstrap-token-auth"

restore "$project"/tests/fixtures/archive-1/*.db
refuses --service-cluster-ip-range
