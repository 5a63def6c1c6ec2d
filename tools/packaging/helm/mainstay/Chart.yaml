apiVersion: v2
name: mainstay
description: An etcd v3 store, or a Kubernetes API server with its store, of one or three members
type: application
version: 0.4.0
appVersion: 0.4.0
