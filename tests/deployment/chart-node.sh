# shellcheck shell=bash disable=SC2154,SC2034
# Sourced after common.sh. Starts the bed `one` with the image, the packaged `chart` and some volumes.
export PATH=$programs:$PATH ETCDCTL_API=3 HOME=$work

image=$(build_package image)
chart=$(build_package chart)
BED_SERVER=mainstay SERVER_FLAGS=--emulated-version=1.34 new_bed one
on one ctr -n k8s.io images import "$image"
imported=$(on one ctr -n k8s.io images list -q | grep mainstay)
on one ctr -n k8s.io images tag "$imported" "registry.example.com/${imported##*/}"
on one kubectl label namespace default pod-security.kubernetes.io/enforce=restricted

# The bed has no provisioner.
for number in $(seq 11); do
    mkdir "volume-$number"
    cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-$number}
spec:
  capacity: {storage: 8Gi}
  accessModes: [ReadWriteOnce, ReadWriteMany]
  local: {path: $work/volume-$number}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
END
done | on one kubectl create -f -
