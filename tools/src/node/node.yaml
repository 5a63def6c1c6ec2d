# This node's settings. The agent applies a change within seconds, and restarts the programs that need it.
# Settings of the kubelet's own file go into kubelet.conf.d/NAME.conf. For example:
#
# address: 192.168.1.4
# labels: [rack=7]
# taints: ["dedicated=database:NoSchedule"]
# programs: [kubelet]
# kubelet-flags: [--v=2]
