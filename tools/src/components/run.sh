#!/usr/bin/env bash
# Starts each program that has a NAME.flags file here, logging to NAME.log. Stops all when one ends.
set -euo pipefail
cd "$(dirname "$0")"
declare -A names
trap 'kill "${!names[@]}" 2>/dev/null || true; wait' EXIT
trap 'exit 0' INT TERM
for file in *.flags; do
    name=${file%.flags}
    if ! command -v "$name" >/dev/null; then
        [ "$name" = kube-proxy ] || { echo "$name is not on PATH" >&2; exit 1; }
        echo "kube-proxy is not on PATH, so Services will not be routed" >&2
        continue
    fi
    mapfile -t flags <"$file"
    "$name" "${flags[@]}" >>"$name.log" 2>&1 &
    names[$!]=$name
    echo "started $name, logging to $PWD/$name.log"
done
wait -n || true
for pid in "${!names[@]}"; do
    kill -0 "$pid" 2>/dev/null || echo "${names[$pid]} ended: $(tail -n1 "${names[$pid]}.log")" >&2
done
exit 1
