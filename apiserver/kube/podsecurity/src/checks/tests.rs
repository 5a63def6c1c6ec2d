use mainstay_json::{Value, json};

use super::{detailed, evaluate, reasons};
use crate::{Level, LevelVersion, Version};

fn violations(level: Level, minor: u64, pod: &Value) -> String {
    let policy = LevelVersion { level, version: Version::Minor(minor) };
    detailed(&evaluate(policy, &pod["metadata"], &pod["spec"]))
}

/// A pod with one container `c` that has nothing but this security context.
fn with_context(context: Value) -> Value {
    json!({"spec": {"containers": [{"name": "c", "securityContext": context}]}})
}

#[test]
fn baseline_reports_each_violation() {
    let with_spec = |field: &str, value: Value| {
        let mut pod = with_context(json!({}));
        pod["spec"][field] = value;
        pod
    };
    for (minor, pod, expected) in [
        (36, with_context(json!({"capabilities": {"add": ["CHOWN"]}})), ""),
        (
            36,
            with_context(json!({"capabilities": {"add": ["SYS_ADMIN", "NET_RAW"]}})),
            "non-default capabilities (container \"c\" must not include \"NET_RAW\", \"SYS_ADMIN\" in securityContext.capabilities.add)",
        ),
        (36, with_spec("hostIPC", json!(true)), "host namespaces (hostIPC=true)"),
        (
            0,
            with_spec("initContainers", json!([{"name": "i", "hostCgroupNamespace": true}])),
            "host namespaces (container \"i\" must not set hostCgroupNamespace=true)",
        ),
        (
            36,
            with_spec(
                "volumes",
                json!([{"name": "a", "hostPath": {}}, {"name": "b", "hostPath": {}}]),
            ),
            "hostPath volumes (volumes \"a\", \"b\")",
        ),
        (
            36,
            with_spec(
                "initContainers",
                json!([{"name": "i", "ports": [{"hostPort": 80}, {"hostPort": 443}]}]),
            ),
            "hostPort (container \"i\" uses hostPorts 443, 80)",
        ),
        (
            34,
            with_spec(
                "containers",
                json!([{"name": "c", "livenessProbe": {"httpGet": {"host": "h"}}}]),
            ),
            "probe or lifecycle host (container \"c\" uses probe or lifecycle host \"h\")",
        ),
        (
            33,
            with_spec(
                "containers",
                json!([{"name": "c", "livenessProbe": {"httpGet": {"host": "h"}}}]),
            ),
            "",
        ),
        (
            36,
            with_context(json!({"privileged": true})),
            "privileged (container \"c\" must not set securityContext.privileged=true)",
        ),
        (
            36,
            with_context(json!({"procMount": "Unmasked"})),
            "procMount (container \"c\" must not set securityContext.procMount to \"Unmasked\")",
        ),
        (
            36,
            with_context(json!({"seLinuxOptions": {"type": "x", "role": "r"}})),
            "seLinuxOptions (container \"c\" set forbidden securityContext.seLinuxOptions: type \"x\"; role may not be set)",
        ),
        (31, with_context(json!({"seLinuxOptions": {"type": "container_engine_t"}})), ""),
        (
            30,
            with_context(json!({"seLinuxOptions": {"type": "container_engine_t"}})),
            "seLinuxOptions (container \"c\" set forbidden securityContext.seLinuxOptions: type \"container_engine_t\")",
        ),
        (
            36,
            with_context(json!({"seccompProfile": {"type": "Unconfined"}})),
            "seccompProfile (container \"c\" must not set securityContext.seccompProfile.type to \"Unconfined\")",
        ),
        (18, with_context(json!({"seccompProfile": {"type": "Unconfined"}})), ""),
        (36, with_spec("securityContext", json!({"sysctls": [{"name": "net.ipv4.tcp_rmem"}]})), ""),
        (
            31,
            with_spec("securityContext", json!({"sysctls": [{"name": "net.ipv4.tcp_rmem"}]})),
            "forbidden sysctls (net.ipv4.tcp_rmem)",
        ),
        (
            36,
            with_spec("securityContext", json!({"windowsOptions": {"hostProcess": true}})),
            "hostProcess (pod must not set securityContext.windowsOptions.hostProcess=true)",
        ),
    ] {
        assert_eq!(violations(Level::Baseline, minor, &pod), expected, "v1.{minor} {pod}");
        assert_eq!(violations(Level::Privileged, minor, &pod), "");
    }
}

#[test]
fn old_annotations_are_profiles_too() {
    let pod = json!({"metadata": {"annotations": {
        "container.apparmor.security.beta.kubernetes.io/c": "unconfined",
        "container.seccomp.security.alpha.kubernetes.io/c": "unconfined",
        "container.seccomp.security.alpha.kubernetes.io/other": "unconfined",
    }}, "spec": {"containers": [{"name": "c"}]}});
    assert_eq!(
        violations(Level::Baseline, 18, &pod),
        "forbidden AppArmor profile (annotation must not set AppArmor profile type to \"container.apparmor.security.beta.kubernetes.io/c=\"unconfined\"\"), seccompProfile (forbidden annotation container.seccomp.security.alpha.kubernetes.io/c=\"unconfined\")"
    );
}

#[test]
fn restricted_is_stricter_in_later_versions() {
    let plain = with_context(json!({}));
    const ROOT: &str =
        "runAsNonRoot != true (pod or container \"c\" must set securityContext.runAsNonRoot=true)";
    const ESCALATION: &str = "allowPrivilegeEscalation != false (container \"c\" must set securityContext.allowPrivilegeEscalation=false)";
    const SECCOMP: &str = "seccompProfile (pod or container \"c\" must set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\")";
    const DROP: &str = "unrestricted capabilities (container \"c\" must set securityContext.capabilities.drop=[\"ALL\"])";
    for (minor, expected) in [
        (0, vec![ROOT]),
        (8, vec![ESCALATION, ROOT]),
        (19, vec![ESCALATION, ROOT, SECCOMP]),
        (22, vec![ESCALATION, DROP, ROOT, SECCOMP]),
        (99, vec![ESCALATION, DROP, ROOT, SECCOMP]),
    ] {
        assert_eq!(violations(Level::Restricted, minor, &plain), expected.join(", "), "v1.{minor}");
    }
}

#[test]
fn restricted_checks_replace_baseline_checks() {
    let mut pod = with_context(json!({
        "allowPrivilegeEscalation": false, "runAsNonRoot": true, "procMount": "Unmasked",
        "capabilities": {"drop": ["ALL"], "add": ["CHOWN"]},
        "seccompProfile": {"type": "Unconfined"},
    }));
    pod["spec"]["volumes"] = json!([{"name": "v", "hostPath": {}}, {"name": "e", "emptyDir": {}}]);
    let policy = LevelVersion { level: Level::Restricted, version: Version::Latest };
    let found = evaluate(policy, &pod["metadata"], &pod["spec"]);
    assert_eq!(
        reasons(&found),
        "unrestricted capabilities, procMount, restricted volume types, seccompProfile"
    );
}

#[test]
fn restricted_allows_only_read_only_cgroups() {
    let with_mode = |mode: &str| {
        with_context(json!({"runAsNonRoot": true, "cgroupOptions": {"mountMode": mode}}))
    };
    assert_eq!(violations(Level::Restricted, 0, &with_mode("ReadOnly")), "");
    assert_eq!(violations(Level::Baseline, 38, &with_mode("Writable")), "");
    assert_eq!(
        violations(Level::Restricted, 0, &with_mode("Writable")),
        "cgroupOptions (container \"c\" must not set securityContext.cgroupOptions.mountMode to \"Writable\")"
    );
}

#[test]
fn user_namespaces_allow_root() {
    let mut pod = with_context(json!({"runAsUser": 0, "procMount": "Unmasked"}));
    let reasons_in = |level, minor, pod: &Value| {
        let policy = LevelVersion { level, version: Version::Minor(minor) };
        reasons(&evaluate(policy, &pod["metadata"], &pod["spec"]))
    };
    assert_eq!(reasons_in(Level::Baseline, 35, &pod), "procMount");
    pod["spec"]["hostUsers"] = json!(false);
    assert_eq!(reasons_in(Level::Baseline, 35, &pod), "");
    assert_eq!(reasons_in(Level::Baseline, 34, &pod), "procMount");
    assert!(!reasons_in(Level::Restricted, 35, &pod).contains("runAs"));
    assert!(reasons_in(Level::Restricted, 34, &pod).contains("runAsNonRoot != true, runAsUser=0"));
}

#[test]
fn windows_has_no_capabilities() {
    let mut pod = with_context(json!({"runAsNonRoot": true}));
    pod["spec"]["os"] = json!({"name": "windows"});
    assert_eq!(violations(Level::Restricted, 25, &pod), "");
    assert_ne!(violations(Level::Restricted, 24, &pod), "");
}
