# Every flag of `mainstay serve --help` is a key here. etcd's configuration files work as they are.
# After a change: systemctl restart mainstay
data-dir: /var/lib/mainstay

# etcd clients need the certificate in /var/lib/mainstay/etcd-pki. With `if-new`, a data directory that
# has been served without this setting stays open until you choose `always`.
# It does not apply to listen-client-urls: give those https:// and client-cert-auth.
require-etcd-certificate: if-new

# To serve other machines, run `mainstayctl init` or `mainstayctl join`, which add their settings here.
# See /usr/share/doc/mainstay/how-to/production.md.
