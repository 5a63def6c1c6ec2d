//! Each kind of page, laid out by a real browser at the width of a desktop and of a phone.

use std::process::Command;

use crate::{bench_in, cluster, has, mock, scratch, tail};

/// Loads the pages in frames, and prints for each whether it has charts and fits its width.
const FRAMES: &str = r#"<!doctype html><pre id="result"></pre><script>
for (const name of ["rates", "compare", "cluster", "tail"]) for (const width of [1280, 360]) {
  const frame = Object.assign(document.createElement("iframe"), {src: name + ".html", width});
  frame.onload = () => {
    const page = frame.contentDocument, root = page.documentElement;
    const charts = [...page.querySelectorAll("svg")];
    const problems = [
      root.scrollWidth > root.clientWidth && "scrolls sideways",
      !charts.some(chart => chart.getBoundingClientRect().width > 200) && "has no chart",
      /NaN|\binf\b/.test(root.outerHTML) && "has a number that is not finite",
      page.querySelector("[src], link[href]:not([href^='data:'])") && "needs another file",
    ].filter(Boolean);
    result.append(`${name} at ${width}: ${problems.join(", ") || "fine"};\n`);
  };
  document.documentElement.append(frame);
}
</script>"#;

#[test]
fn pages_fit_a_desktop_and_a_phone() {
    if !has("chromium") || !has("etcd") {
        return;
    }
    let files = scratch("test-pages");
    let address = mock::start(|_| mock::Reply::After(std::time::Duration::from_millis(2)));
    for arguments in [
        format!("etcd --endpoints {address} --rates 50,100 --total 50 --output rates.html"),
        "compare --peer one=etcd:etcd --peer two=etcd:etcd --workloads put --clients 4 --rounds 1 \
         --duration 1s --warmup 0s --idle 100ms --output compare.html"
            .to_owned(),
        format!("{} --peer one=etcd:etcd --nodes 4 --output cluster.html", cluster::SMALL),
        format!(
            "{} --peer one=etcd:etcd --members 1 --phases quiet --duration 1s {}",
            tail::TAIL,
            tail::LOAD
        ),
    ] {
        bench_in(&files, 0, &arguments);
    }
    std::fs::write(files.path().join("frames.html"), FRAMES).unwrap();
    let output = Command::new("chromium")
        // The sandbox needs user namespaces, which containers lack.
        .args(["--headless", "--no-sandbox", "--allow-file-access-from-files", "--dump-dom"])
        .args(["--disable-background-networking", "--host-resolver-rules=MAP * ~NOTFOUND"])
        .arg(format!("--user-data-dir={}", files.path().join("profile").display()))
        .arg(files.path().join("frames.html"))
        .output()
        .unwrap();
    let document = String::from_utf8_lossy(&output.stdout);
    let result = document.split("</pre>").next().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(result.matches(": fine;").count(), 8, "{result}\n{errors}");
}
