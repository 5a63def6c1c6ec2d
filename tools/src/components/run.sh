#!/usr/bin/env bash
# Runs the programs that have a NAME.flags file here. Rewritten by mainstayctl.
#
#   run          all of them, logging to NAME.log. One that ends is started again, after a pause that
#                doubles up to 30 seconds. Credentials are checked every MAINSTAY_RENEW_SECONDS (3600)
#   run NAME     only that one, in place of this script, for a service manager
#   run --renew  renews credentials that are due, and prints the programs that need a restart for that
set -euo pipefail
cd "$(dirname "$0")"
readonly pause_max=30 stable_seconds=60 jump_seconds=60 renew_seconds=${MAINSTAY_RENEW_SECONDS:-3600}

become() {
    local flags
    mapfile -t flags <"$1.flags"
    # The kubelet renews and reloads its own certificate. A full disk must not prevent a start.
    [ "$1" = kubelet ] || cksum <"$1.kubeconfig" >"$1.started" || true
    exec "$1" "${flags[@]}"
}

renew() {
    local file
    ./renew >&2 || return
    for file in *.started; do
        [ ! -e "$file" ] || [ "$(cksum <"${file%.*}.kubeconfig")" = "$(<"$file")" ] || echo "${file%.*}"
    done
}

case ${1:-} in
"") ;;
--renew) renew; exit ;;
*) become "$1" ;;
esac

# By program: its process, when that started or is to start, and the pause after its next end.
declare -A pids=() starts=() pauses=()
for file in *.flags; do
    name=${file%.flags}
    if command -v "$name" >/dev/null; then
        starts[$name]=0 pauses[$name]=1
    else
        [ "$name" = kube-proxy ] || { echo "$name is not on PATH" >&2; exit 1; }
        echo "kube-proxy is not on PATH, so Services will not be routed" >&2
    fi
done

supervise() {
    local name=$1
    if [ -z "${pids[$name]:-}" ]; then
        ((ticks >= starts[$name])) || return 0
        become "$name" >>"$name.log" 2>&1 &
        pids[$name]=$! starts[$name]=$ticks
        echo "started $name, logging to $PWD/$name.log"
    elif ! kill -0 "${pids[$name]}" 2>/dev/null; then
        unset "pids[$name]"
        ((ticks - starts[$name] < stable_seconds)) || pauses[$name]=1
        local pause=${pauses[$name]}
        echo "$name ended, and starts again in $pause s: $(tail -n1 "$name.log")" >&2
        starts[$name]=$((ticks + pause)) pauses[$name]=$((2 * pause < pause_max ? 2 * pause : pause_max))
    fi
}

# Whether the server's service account key has been written since the last call.
has_new_key() { [ sa.key.source -nt sa.key.seen ] && touch -r sa.key.source sa.key.seen; }

# From here on only a request to stop ends the loop, and not a closed or full output.
set +e
trap : PIPE
trap 'kill "${pids[@]}" 2>/dev/null; wait' EXIT
trap 'exit 0' INT TERM
# Seconds are counted, because the clock may be set back. A jump of it may invalidate credentials.
for ((ticks = 0, before = 0; ; ticks++, before = now)); do
    printf -v now '%(%s)T' -1
    if ((ticks % renew_seconds == 0 || now < before || now > before + jump_seconds)) || has_new_key; then
        for name in $(renew); do [ -z "${pids[$name]:-}" ] || kill "${pids[$name]}"; done
    fi
    for name in "${!starts[@]}"; do supervise "$name"; done
    sleep 1
done
