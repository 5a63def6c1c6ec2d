#!/usr/bin/env bash
# Runs the chart's runbooks in docs/how-to/backup.md on a real node, for a control plane with a bucket.
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"
# shellcheck source-path=SCRIPTDIR source=runbook-table.sh
. "$here/runbook-table.sh"
# shellcheck source-path=SCRIPTDIR source=chart-node.sh
. "$here/chart-node.sh"

column=Chart members=(0 1 2) backups=s3://backups/tenant identity=(--identity "$work/backup.key")
credentials=(AWS_ACCESS_KEY_ID=user AWS_SECRET_ACCESS_KEY=password AWS_ENDPOINT_URL=http://10.200.0.1:9000)
directory=data

host() { on one kubectl "$@"; }
client() { on one env "${credentials[@]}" "$@"; }
server() { echo "https://$(host get pod "tenant-$1" -o 'jsonpath={.status.podIP}'):6443"; }
endpoint() { echo "https://tenant-$1.tenant-members.default.svc.cluster.local:2379"; }
etcd() { on one etcdctl --endpoints "$(endpoint "$1")" --cacert ca.crt --cert tls.crt --key tls.key "${@:2}"; }
new_kubeconfig() { host exec tenant-0 -- mainstayctl kubeconfig --data-dir "/var/lib/mainstay/$directory" --user admin --group system:masters; }
set_values() { on one helm upgrade tenant "$chart" --reuse-values "$@" >/dev/null; }
# follow VARIABLE=VALUE...: the manual calls its release of an etcd `store`.
follow() { block | sed -E "s/\bstore\b/tenant/g; s/restored-1/$directory/" | on one env DIRECTORY="$directory" "$@" bash -eux >/dev/null; }

back_up_by_hand() {
    follow_at_client 1 ETCDCTL_ENDPOINTS="$(endpoint 0)" BACKUP=manual.db ETCDCTL_CACERT="$work/ca.crt" ETCDCTL_CERT="$work/tls.crt" ETCDCTL_KEY="$work/tls.key"
    first_backup=$backups/$(basename "$(printf '%s\n' objects/backups/tenant/mainstay-*.db* | tail -n 1)") first_value=$value
}
one_member_is_lost() { follow; }
take_step() { follow STEP="$2"; }
replace_the_token_key() { rotate_token_key take_step; }
replace_the_ca() { rotate_ca take_step; }

# restore HELM-FLAGS...: the values that choose what to restore are set while the members are stopped.
restore() {
    directory=restored-$checks
    set_values --set stopped=true "$@"
    follow
    set_values --set restore.from= --set-json 'restore.extraArgs=[]'
}
go_back_to_a_backup() {
    set_value lost
    value=$first_value
    restore --set "restore.from=$first_backup"
    retry 120 first create namespace shop
}
go_back_to_a_time() {
    set_value "before a time"
    time_before_a_mistake
    restore --set "restore.extraArgs={--to-time=$mistake_time}"
}
all_machines_are_lost() {
    local id
    id=$(history_id)
    set_values --set stopped=true
    host delete pvc data-tenant-{0,1,2}
    restore --set "restore.extraArgs={--history=$id}"
}

mkdir -p objects/backups
on one env HOME="$work" MINIO_ROOT_USER=user MINIO_ROOT_PASSWORD=password MINIO_UPDATE=off MINIO_BROWSER=off \
    setsid -f "$(command -v minio)" server "$work/objects" --address 10.200.0.1:9000 >one/log/minio.log 2>&1
age-keygen -o backup.key
host create secret generic bucket "${credentials[@]/#/--from-literal=}"
host create secret generic identity --from-file=backup.key
show on one helm install tenant "$chart" --wait --set image.repository=registry.example.com/mainstay \
    --set kubernetes.enabled=true,minReadySeconds=1,restore.identitySecret=identity \
    --set "backup.url=$backups,backup.credentialsSecret=bucket,backup.encryptTo={$(age-keygen -y backup.key)}" \
    --set backup.archive=true,backup.interval=5s,backup.retention=1000
for file in ca.crt tls.crt tls.key; do host get secret tenant-client -o "go-template={{index .data \"$file\" | base64decode}}" >$file; done
run_column
