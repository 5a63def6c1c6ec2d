# shellcheck shell=bash disable=SC2034,SC2154
# Sourced after common.sh. Runs one column of the table in docs/how-to/backup.md, and checks the cluster
# after each runbook. The caller sets `column` and `members`, and defines these functions:
#
#   a function for each row   follows the runbook, whose commands `block N` prints
#   server N                  the URL of that member's Kubernetes API
#   client COMMAND...         runs a command where the members and their backups can be reached
#   etcd N ARGUMENTS...       etcdctl at that member
#   new_kubeconfig            prints an administrator's kubeconfig from the present CA
#
# Those of the rows that are the same everywhere are here. They need `backups`, the --backup-dir, and
# `identity`, the flag that decrypts it.
manual=$project/docs/how-to

# Rotations come early, so that later restores go back to before them.
rows=("Back up by hand" "One member is lost" "A namespace was deleted" "Replace the token key" "Replace the CA"
    "Go back to a backup" "Go back to a time" "A majority is lost" "The only copy is damaged" "Try the backups"
    "All machines are lost")

# The rows' names, each with its cell in this column after a tab.
cells() {
    awk -F' *[|] *' -v column="$column" '
        $2 == "Runbook" { for (field = 3; field < NF; field++) if ($field == column) found = field; next }
        found && !/^[|]/ { exit }
        found && !/^[|]---/ { print $2 "\t" $found }' "$manual/backup.md"
}

# select_row NAME: sets the page and the section that its cell links to. Fails if it does not apply.
select_row() {
    local cell
    cell=$(cells | awk -F'\t' -v row="$1" '$1 == row { print $2 }')
    [ "$cell" != "does not apply" ] || return
    [[ $cell =~ \]\((.*)#(.*)\)$ ]] || fail "the cell of '$1' is neither a link nor 'does not apply': $cell"
    page=${BASH_REMATCH[1]:-backup.md} anchor=${BASH_REMATCH[2]}
}

# block [N]: a code block of that section.
block() {
    awk -v anchor="$anchor" -v wanted="${1:-1}" '
        /^## / { title = tolower(substr($0, 4)); gsub(/ /, "-", title); found = (title == anchor) }
        found && /^```/ { fences++; next }
        found && fences == 2 * wanted - 1' "$manual/$page" | grep . || fail "$page#$anchor has no block ${1:-1}"
}

# kube N ARGUMENTS...
kube() { client kubectl --kubeconfig "$work/admin.yaml" --request-timeout=10s --server "$(server "$1")" --tls-server-name kubernetes "${@:2}"; }
first() { kube "${members[0]}" "$@"; }
has_value() { [ "$(kube "$1" get configmap state -o 'jsonpath={.data.value}')" = "$value" ]; }
set_value() {
    value=$1
    retry 60 first patch configmap state -p "{\"data\": {\"value\": \"$value\"}}"
}
token_works() { kube "$1" --kubeconfig /dev/null --insecure-skip-tls-verify --token "$2" get --raw /api >/dev/null 2>&1; }
history_id() { first get --raw /metrics | sed -n 's/^mainstay_backup_history_info{history="\(.*\)"} 1$/\1/p' | grep .; }
# is_archived NAME: whether the archive of the present history has this ConfigMap, and a backup leads into it.
is_archived() { client mainstayctl history --backup-dir "$backups" "${identity[@]}" --history "$(history_id)" --object "configmap/$1"; }
backup_time() { first get --raw /metrics | awk '$1 == "mainstay_backup_last_success_timestamp_seconds" { printf "%d", $2 }'; }
has_backed_up_since() { [ "$(backup_time)" -gt "$1" ]; }
has_voters() { [ "$(etcd "$1" member list | grep -c ', started, .*false$')" = ${#members[@]} ]; }

# One cluster, with the right data and keys, whose backups go on.
checks=0
verify() {
    local member other name began=$EPOCHSECONDS
    for member in "${members[@]}"; do
        retry 120 has_voters "$member"
        retry 120 kube "$member" get --raw /readyz
        has_value "$member" || fail "member $member does not have the value $value"
        token_works "$member" "$token" || fail "member $member refuses the token"
        [ -z "${retired_token:-}" ] || ! token_works "$member" "$retired_token" || fail "member $member accepts a retired token"
        [ ! -e retired ] || ! kube "$member" --kubeconfig "$work/retired" --insecure-skip-tls-verify get --raw /api &>/dev/null ||
            fail "member $member accepts a retired CA"
    done
    for member in "${members[@]}"; do
        name=check-$((++checks))
        retry 60 kube "$member" create configmap "$name"
        for other in "${members[@]}"; do kube "$other" get configmap "$name" >/dev/null; done
    done
    retry 120 is_archived "$name"
    retry 120 has_backed_up_since "$began"
}

# rotate_token_key COMMAND...: the command takes the step whose number and name it is given.
rotate_token_key() {
    local member steps=(start switch) index new
    for index in 0 1; do
        "$@" $((index + 1)) "${steps[index]}"
        for _ in 1 2 3; do
            for member in "${members[@]}"; do
                new=$(kube "$member" create token default --duration 24h)
                for other in "${members[@]}"; do
                    token_works "$other" "$token" || fail "member $other refuses the old token"
                    token_works "$other" "$new" || fail "member $other refuses a token of member $member"
                done
            done
        done
    done
    retry 30 signs_anew
    retired_token=$token token=$(first create token default --duration 24h)
    "$@" 3 finish
    for member in "${members[@]}"; do retry 30 refuses_retired "$member"; done
}
refuses_retired() { ! token_works "$1" "$retired_token"; }
signs_anew() { [ "$(first create token default | cut -d. -f1)" != "${token%%.*}" ]; }

# rotate_ca COMMAND...: likewise.
rotate_ca() {
    local index steps=(start switch finish)
    cp admin.yaml first-ca
    for index in 0 1 2; do
        "$@" $((index + 1)) "${steps[index]}"
        new_kubeconfig >admin.yaml
    done
    mv first-ca retired
}

# Runs the section's blocks with these variables, in a new directory.
follow_at_client() {
    mkdir -p "row-$checks"
    block "$1" | client env -C "$work/row-$checks" "${@:2}" bash -eux
}

a_namespace_was_deleted() {
    first create namespace shop
    first -n shop create secret generic database --from-literal=password=original
    first delete namespace shop --timeout=60s
    sed "s|server: .*|server: $(server "${members[0]}")|" admin.yaml >undelete
    follow_at_client 1 KUBECONFIG="$work/undelete" BACKUP_DIR="$backups" FLAGS="${identity[*]}"
    [ "$(first -n shop get secret database -o 'jsonpath={.data.password}' | base64 -d)" = original ] || fail "the Secret is not back"
}

try_the_backups() {
    follow_at_client 1 BACKUP="$backups" TARGET="--to-revision latest --history $(history_id) ${identity[*]}" | grep '^shop '
}

# Sets `mistake_time`, at which `value` was current, and after which it is changed.
time_before_a_mistake() {
    local kept=$value
    sleep 2
    mistake_time=$(date -u +%FT%TZ)
    sleep 1
    set_value mistake
    first create configmap "mistake-$checks"
    retry 120 is_archived "mistake-$checks"
    value=$kept
}

# The rows after which the store has a new history.
losing=("Go back to a backup" "Go back to a time" "A majority is lost" "The only copy is damaged" "All machines are lost")

# old_client_fails VERSION: of a client that saw the ConfigMap `seen` at this resourceVersion.
old_client_fails() {
    local maps=/api/v1/namespaces/default/configmaps
    first delete configmap seen --ignore-not-found
    first create configmap seen
    { first get --raw "$maps?watch=1&resourceVersion=$1&timeoutSeconds=5" 2>&1 || true; } | grep -E '"code":410|Expired' ||
        fail "a watch of the old history goes on"
    { first patch configmap seen -p "{\"metadata\": {\"resourceVersion\": \"$1\"}}" 2>&1 || true; } | grep Conflict ||
        fail "an update by a version of the old history succeeds"
    first delete configmap seen
}

run_column() {
    local row version
    diff <(printf '%s\n' "${rows[@]}" | sort) <(cells | cut -f1 | sort) || fail "the table has other rows than this script"
    new_kubeconfig >admin.yaml
    retry 120 first create configmap state --from-literal=value=first
    retry 120 first get serviceaccount default
    value=first token=$(first create token default --duration 24h)
    verify
    for row in "${rows[@]}"; do
        select_row "$row" || { echo "== $row: does not apply"; continue; }
        echo "== [$SECONDS s] $row: $page#$anchor"
        version=
        if printf '%s\n' "${losing[@]}" | grep -xF "$row" >/dev/null; then
            version=$(first create configmap seen -o 'jsonpath={.metadata.resourceVersion}')
        fi
        "$(tr 'A-Z ' 'a-z_' <<<"$row")"
        verify
        [ -z "$version" ] || old_client_fails "$version"
    done
    echo "== [$SECONDS s] Done"
}
