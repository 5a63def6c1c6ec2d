"""The values that the generator draws from: plausible ones by field name, and suspicious ones for any field."""

import base64
import os


def pools(text):
    """Parses lines of `field field ... = value | value ...`. A field is `name` or `Type.name`."""
    result = {}
    for line in text.strip().splitlines():
        names, values = line.split(" = ", 1)
        for name in names.split():
            result[name] = [value.strip() for value in values.split("|")]
    return result


def fixture(name):
    with open(os.path.join(os.path.dirname(__file__), name)) as file:
        return file.read()


CERTIFICATE, CERTIFICATE_REQUEST = (base64.b64encode(fixture(name).encode()).decode() for name in ("certificate.pem", "request.pem"))
AUTHORITY = fixture("certificate.pem")
# In DER, which is what the lines between the markers of a PEM file encode.
POD_REQUEST = "".join(fixture("pod_request.pem").splitlines()[1:-1])

NAMES = ["a", "b", "c"]

# Addresses and URLs are only data: nothing that would make a server contact them is ever stored.
STRINGS = pools("""
ip podIP hostIP loadBalancerIP nameservers externalIPs addresses address = 192.0.2.1 | 192.0.2.2 | 2001:db8::1 | 2001:DB8::2
clusterIP clusterIPs = None | 10.96.0.20 | 10.96.0.21 | 192.0.2.1 | 2001:db8::1
cidr cidrs podCIDR podCIDRs loadBalancerSourceRanges = 192.0.2.0/24 | 198.51.100.0/24 | 2001:db8::/64 | 192.0.2.0/25
except ips = 192.0.2.0/26 | 192.0.2.7/24 | 2001:db8::/96
image reference = busybox | busybox:1 | example.com/a/b:latest | example.com:5000/A | a@sha256:00 | a:b:c | a/b:-x
path = a | a/b | /a | /a/b | / | /a//b
mountPath devicePath workingDir = /a | /b | /a/b
subPath subPathExpr directory localhostProfile = a | a/b
fieldPath = metadata.name | metadata.labels | metadata.labels['a'] | metadata.annotations['A/b'] | spec.nodeName | status.podIP | status.podIPs | status.phase
ResourceFieldSelector.resource = limits.cpu | requests.memory | limits.hugepages-2Mi | requests.ephemeral-storage
apiVersion = v1 | apps/v1 | example.com/v1
apiGroup apiGroups group = | apps | rbac.authorization.k8s.io | snapshot.storage.k8s.io | example.com
apiVersions version admissionReviewVersions = v1 | v1beta1 | *
DeviceAttribute.version = 1.2.3 | 1.2.3-a.1 | 1.2
kind = Deployment | ReplicationController | PersistentVolumeClaim | VolumeSnapshot | Event
Subject.kind = User | Group | ServiceAccount
RoleRef.kind = Role | ClusterRole
resources resource = pods | pods/status | * | */* | */status | pods/*
verbs = get | list | create | *
nonResourceURLs = /healthz | /a/* | *
namespaces namespace = a | work | *
key topologyKey topologyKeys matchLabelKeys mismatchLabelKeys = a | b | example.com/a | metadata.name | beta.kubernetes.io/os | node-role.kubernetes.io/master
operator = In | NotIn | Exists | DoesNotExist
value values = a | b | 1 |
status = True | False | Unknown
type conditionType = Ready | Complete | Failed | example.com/a
JobCondition.type = Complete | Failed | FailureTarget | SuccessCriteriaMet | Suspended
PodCondition.type = Ready | PodScheduled | Initialized | ContainersReady | example.com/a
CertificateSigningRequestCondition.type = Approved | Denied | Failed | Other
NodeAddress.type = InternalIP | ExternalIP | Hostname
LimitRangeItem.type = Pod | Container | PersistentVolumeClaim | example.com/a
Event.type = Normal | Warning
Secret.type = Opaque | kubernetes.io/tls | kubernetes.io/basic-auth | kubernetes.io/ssh-auth | kubernetes.io/dockercfg | kubernetes.io/dockerconfigjson | kubernetes.io/service-account-token
MetricSpec.type MetricStatus.type = Resource | Pods | Object | External | ContainerResource
MetricTarget.type = Utilization | Value | AverageValue
HPAScalingPolicy.type = Pods | Percent
selectPolicy = Max | Min | Disabled
MetricIdentifier.name ResourceMetricSource.name ContainerResourceMetricSource.name ResourceMetricStatus.name = cpu | memory
FlowDistinguisherMethod.type = ByUser | ByNamespace
PriorityLevelConfigurationSpec.type = Limited | Exempt
LimitResponse.type = Queue | Reject
reason = Reason | Completed | SchedulingGated | NodeLost
Validation.reason = Forbidden | Invalid | Unauthorized
restartPolicy = Always | Never | OnFailure
ContainerResizePolicy.restartPolicy = NotRequired | RestartContainer
ContainerRestartRule.action = Restart | RestartAllContainers
ContainerResizePolicy.resourceName = cpu | memory
ResourceStatus.name = claim:a | claim:a/b | example.com/a | cpu
health = Healthy | Unhealthy | Unknown
PodOS.name = linux | windows
Sysctl.name = net.core.somaxconn | kernel.shm_rmid_forced | kernel/sem | kernel.msgmax | fs.mqueue.a
add drop = NET_ADMIN | ALL | CAP_SYS_ADMIN
medium = | Memory | HugePages
mountPropagation = None | HostToContainer | Bidirectional
recursiveReadOnly = Disabled | Enabled | IfPossible
seLinuxChangePolicy = Recursive | MountOption
priorityClassName = | system-node-critical | a
nodeName nominatedNodeName = node-1 | node-2
serviceAccountName serviceAccount = default |
finalizers = example.com/a | example.com/b | orphan | foregroundDeletion | kubernetes
uid shareID = 11111111-1111-1111-1111-111111111111 | 22222222-2222-2222-2222-222222222222
driver attacher provisioner driverName CSINodeDriver.name = a.example.com | b.example.com | A.example.com
controller managedBy loadBalancerClass signerName appProtocol extendedResourceName matchAttribute distinctAttribute reportingController reportingComponent = example.com/a | example.com/b
host hosts hostnames externalName searches = a.example.com | *.example.com | a | a.example.com.
ValidatingWebhook.name MutatingWebhook.name = a.example.com | b.example.com
url = https://127.0.0.1:1/a | http://127.0.0.1:1 | https://u@127.0.0.1:1/?a#b
scope = Cluster | Namespace | Namespaced | *
expression messageExpression valueExpression = true | 'a' | 1 + | object.a == 1 | variables.a
ApplyConfiguration.expression JSONPatch.expression = Object{} | [JSONPatch{op: 'remove', path: '/a'}] | 1
CELDeviceSelector.expression = true | device.driver == 'a' | 1 | device.a
parameterNotFoundAction = Allow | Deny
validationActions = Deny | Warn | Audit
usages = client auth | server auth | digital signature
schedule = * * * * * | @hourly | */5 1-3 * jan mon | TZ=UTC * * * * * | @every 1h | @every x
timeZone = UTC | Europe/Berlin | Europe/Nowhere | Local
completedIndexes failedIndexes succeededIndexes = 0 | 1 | 0-1 | 0,2 |
iqn initiatorName = iqn.2001-04.com.example:a | eui.0123456789abcdef | iqn.a
registry monitors targetPortal portals = 192.0.2.1:1 | a
diskURI = https://a/b.vhd | /subscriptions/a
runAsUserName = a | a\\b | a\\b\\c
ipMode = VIP | Proxy
ipFamilies = IPv4 | IPv6
trafficDistribution = PreferClose | PreferSameZone | PreferSameNode
fsGroupPolicy = File | None | ReadWriteOnceWithFSType
volumeLifecycleModes = Persistent | Ephemeral
request requests requestName = a | b | a/a
pool = a | a/b
""")

SUSPICIOUS_STRINGS = [
    "", "", "A", "a_b", "-a", "a b", " a", "a/b/c", "..", "../a", "/", "*", "%", "0", "a.b", "1.2.3.4", "a" * 64, "a" * 254,
    "a." * 130 + "a", "010.0.0.1", "127.0.0.1", "::ffff:192.0.2.1", "fe80::1", "192.0.2.1/24", "kubernetes.io/a", "é",
]

NUMBERS = {name: [int(value) for value in values] for name, values in pools("""
port containerPort targetPort number endPort = 80 | 81 | 443
hostPort = 0 | 80 | 81
nodePort healthCheckNodePort = 0 | 30001 | 30002 | 30003
mode defaultMode = 0 | 256 | 420
expirationSeconds = 600 | 3600
matchingPrecedence = 500 | 9000
nodeAllocatableUpdatePeriodSeconds progressDeadlineSeconds = 10 | 600
""").items()}
SMALL_NUMBERS = [0, 1, 1, 2, 3, 10]
SUSPICIOUS_NUMBERS = [-1, -1, 0, 101, 256, 512, 3601, 10_001, 65_536, 100_001, 2**31 - 1]

QUANTITIES = ["1", "2", "100m", "1Gi", "4Mi", "2000m", "1024Mi", "0"]
SUSPICIOUS_QUANTITIES = ["-1", "1500m", "1n", "0.0001", "1e3", "1.5Gi", "9" * 31]
INTS_OR_STRINGS = [0, 1, 2, 80, "http", "25%"]
SUSPICIOUS_INTS_OR_STRINGS = [-1, 65_536, "", "0%", "200%", "-1%", "1", "A--b"]
TIMES = ["2020-01-02T03:04:05", "2021-01-02T03:04:05"]
BYTES = ["", "YQ==", "e30=", CERTIFICATE, CERTIFICATE_REQUEST]
ANY = [{"a": 1}, {"a": {"b": []}}, {}]
SUSPICIOUS_ANY = [[1], "a", 1]

MAP_KEYS = pools("""
limits requests overhead podFixed capacity allocatable max min default defaultRequest maxLimitRequestRatio allocatedResources = cpu | cpu | memory | memory | storage | ephemeral-storage | hugepages-2Mi | example.com/a | pods
VolumeResourceRequirements.requests VolumeResourceRequirements.limits PersistentVolumeSpec.capacity allocatedResourceStatuses = storage | storage | example.com/a
hard used = cpu | pods | requests.cpu | limits.cpu | requests.storage | count/pods | ephemeral-storage | hugepages-2Mi | services.nodeports
data stringData binaryData = a | b | tls.crt | tls.key | username | ssh-privatekey | .dockercfg | .dockerconfigjson
labels nodeSelector matchLabels selector = a | b | example.com/a | beta.kubernetes.io/arch | kubernetes.io/hostname | node-role.kubernetes.io/master
attributes Device.capacity consumedCapacity CapacityRequirements.requests = a | example.com/a
""")

# Annotations that Kubernetes interprets, with values for each.
ANNOTATIONS = pools("""
a example.com/b = a | b
kubernetes.io/config.mirror = a
controller.kubernetes.io/pod-deletion-cost = 1 | +1
seccomp.security.alpha.kubernetes.io/pod container.seccomp.security.alpha.kubernetes.io/a = runtime/default | unconfined | localhost/a | a
container.apparmor.security.beta.kubernetes.io/a = runtime/default | unconfined | localhost/a | a
scheduler.alpha.kubernetes.io/critical-pod = a
scheduler.alpha.kubernetes.io/tolerations scheduler.alpha.kubernetes.io/taints = [] | [{"key":"a b"}]
scheduler.alpha.kubernetes.io/preferAvoidPods = {} | {"preferAvoidPods":[{}]} | {"preferAvoidPods":[{"podSignature":{"podController":{"controller":false}}}]}
volume.beta.kubernetes.io/storage-class volume.beta.kubernetes.io/mount-options = a | b
service.kubernetes.io/topology-mode service.kubernetes.io/topology-aware-hints = Auto | Disabled
service.beta.kubernetes.io/load-balancer-source-ranges = 192.0.2.0/24 | a
kubernetes.io/ingress.class kubernetes.io/service-account.name kubernetes.io/enforce-mountable-secrets = a | b
deprecated.daemonset.template.generation = 1 | 5
""")
