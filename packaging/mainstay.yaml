# Every flag of `mainstay serve --help` is a key here. etcd's configuration files work as they are.
# After a change: systemctl restart mainstay
data-dir: /var/lib/mainstay

# etcd clients need the certificate in /var/lib/mainstay/etcd-pki. With `if-new`, a data directory that
# has been served without this setting stays open until you choose `always`.
require-etcd-certificate: if-new

# Serve the Kubernetes API to other machines, and let nodes join with a token.
#advertise-address: 10.0.0.1
#tls-san: [kubernetes.example.com]
#enable-bootstrap-token-auth: true
#kubelet-preferred-address-types: [InternalIP, Hostname]

# One of three members. See clustering and peer TLS in /usr/share/doc/mainstay.
#name: one
#listen-peer-urls: https://10.0.0.1:2380
#initial-advertise-peer-urls: https://10.0.0.1:2380
#initial-cluster: one=https://10.0.0.1:2380,two=https://10.0.0.2:2380,three=https://10.0.0.3:2380
#peer-transport-security:
#  cert-file: /etc/mainstay/peer.crt
#  key-file: /etc/mainstay/peer.key
#  trusted-ca-file: /etc/mainstay/peer-ca.crt
