# Every flag of `mainstay serve --help` is a key here. etcd's configuration files work as they are.
# After a change: systemctl restart mainstay
data-dir: /var/lib/mainstay

# For kubectl, etcdctl and mainstayctl, as root: . /var/lib/mainstay/admin.env

# To serve other machines, run `mainstayctl init` or `mainstayctl join`, which add their settings here.
# See /usr/share/doc/mainstay/how-to/production.md.
