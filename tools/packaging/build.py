#!/usr/bin/env python3
"""Builds a release of Mainstay for this machine's architecture: an archive, a Debian package,
OCI images, the Helm chart and a folder of envtest assets, with their checksums."""

import argparse
import gzip
import hashlib
import io
import json
import os
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
PROJECT = HERE.parents[1]
GUIDED = PROJECT / ".ci/guided"
PROGRAMS = ["mainstay", "mainstayctl", "mainstay-bench"]
UNITS = [
    "mainstay.service",
    "mainstay-node.target",
    "mainstay-node@.service",
    "mainstay-agent.service",
]
LINKS = ["etcd", "kube-apiserver"]
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
COMPLETIONS = {
    "bash": "usr/share/bash-completion/completions/{}",
    "zsh": "usr/share/zsh/vendor-completions/_{}",
    "fish": "usr/share/fish/vendor_completions.d/{}.fish",
}
SYSTEM_ROOTS = Path("/etc/ssl/certs/ca-certificates.crt")
# The time of every packaged file, so that the same programs give the same packages.
EPOCH = int(os.environ.get("SOURCE_DATE_EPOCH", "0"))


def output_of(*command: str | Path) -> bytes:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout


def put(path: Path, content: bytes, mode: int = 0o644) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)
    path.chmod(mode)


def install_programs(programs: Path, directory: Path, names: list[str]) -> None:
    directory.mkdir(parents=True)
    for name in names:
        # The server names the functions of its CPU profiles by its symbol table.
        unwanted = "--strip-debug" if name == "mainstay" else "--strip-all"
        output_of("strip", unwanted, "-o", directory / name, programs / name)


def tar_of(root: Path) -> bytes:
    """The content of a directory, without its owners and times."""

    def normalized(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid, entry.gid, entry.uname, entry.gname, entry.mtime = 0, 0, "", "", EPOCH
        return entry

    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as archive:
        for path in sorted(root.iterdir()):
            archive.add(path, path.name, filter=normalized)
    return content.getvalue()


def manual() -> list[Path]:
    """The pages, with their pictures and reports."""
    return [path for path in (PROJECT / "docs").rglob("*") if path.suffix in {".md", ".html", ".png", ".svg"}]


def build_archive(programs: Path, version: str, architecture: str, root: Path, output: Path) -> Path:
    name = f"mainstay_{version}_{architecture}"
    install_programs(programs, root / name, PROGRAMS)
    documents = [PROJECT / file for file in ["CHANGELOG.md", "LICENSE", "NOTICE", "README.md", "SECURITY.md"]]
    for document in [*documents, *manual()]:
        put(root / name / document.relative_to(PROJECT), document.read_bytes())
    for file in [*UNITS, "mainstay.yaml"]:
        put(root / name / file, (HERE / file).read_bytes())
    archive = output / f"{name}.tar.gz"
    archive.write_bytes(gzip.compress(tar_of(root), compresslevel=6, mtime=0))
    return archive


def build_envtest(programs: Path, version: str, architecture: str, root: Path, output: Path) -> Path:
    """A folder for KUBEBUILDER_ASSETS. Its links are relative, so it can be moved."""
    install_programs(programs, root, ["mainstay"])
    for name in LINKS:
        (root / name).symlink_to("mainstay")
    for name in ["LICENSE", "NOTICE"]:
        put(root / name, (PROJECT / name).read_bytes())
    folder = output / f"mainstay_{version}_{architecture}.envtest"
    if folder.exists():
        shutil.rmtree(folder)
    shutil.move(root, folder)
    return folder


def write_checksums(products: list[Path], output: Path) -> Path:
    """Lists every file of the products, for `sha256sum --check`."""
    files = [file for one in products for file in (sorted(one.iterdir()) if one.is_dir() else [one])]
    lines = [f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.relative_to(output)}\n" for file in files]
    checksums = output / "SHA256SUMS"
    checksums.write_text("".join(lines))
    return checksums


def build_deb(programs: Path, version: str, architecture: str, root: Path, output: Path) -> Path:
    install_programs(programs, root / "usr/bin", PROGRAMS)
    manuals = programs / "examples/manuals"
    for name in PROGRAMS:
        page = output_of(manuals, name, "man")
        put(root / f"usr/share/man/man1/{name}.1.gz", gzip.compress(page, mtime=0))
        for shell, path in COMPLETIONS.items():
            put(root / path.format(name), output_of(manuals, name, shell))
    # Not on PATH, so that the package can be installed beside etcd.
    (root / "usr/lib/mainstay").mkdir(parents=True)
    for name in LINKS:
        (root / "usr/lib/mainstay" / name).symlink_to("../../bin/mainstay")
    for unit in UNITS:
        put(root / "lib/systemd/system" / unit, (HERE / unit).read_bytes())
    # Not a conffile, since `mainstayctl init` edits it, and dpkg would then stop an upgrade to ask.
    (root / "etc/mainstay").mkdir(parents=True)
    put(root / "usr/share/mainstay/mainstay.yaml", (HERE / "mainstay.yaml").read_bytes())
    notices = b"\n".join((PROJECT / name).read_bytes() for name in ["NOTICE", "LICENSE"])
    put(root / "usr/share/doc/mainstay/copyright", notices)
    put(root / "usr/share/doc/mainstay/CHANGELOG.md", (PROJECT / "CHANGELOG.md").read_bytes())
    for document in manual():
        put(root / "usr/share/doc/mainstay" / document.relative_to(PROJECT / "docs"), document.read_bytes())

    for name in ["alerts.yaml", "dashboard.json"]:
        put(root / "usr/share/mainstay" / name, (PROJECT / "tools/monitoring" / name).read_bytes())

    size = sum(path.lstat().st_size for path in root.rglob("*")) // 1024
    control = (HERE / "debian/control").read_text()
    libc = platform.libc_ver()[1]
    control = control.format(version=version, architecture=architecture, size=size, libc=libc)
    put(root / "DEBIAN/control", control.encode())
    for script in ["postinst", "prerm", "postrm"]:
        put(root / "DEBIAN" / script, (HERE / "debian" / script).read_bytes(), 0o755)
    package = output / f"mainstay_{version}_{architecture}.deb"
    os.environ["SOURCE_DATE_EPOCH"] = str(EPOCH)
    output_of("dpkg-deb", "--root-owner-group", "-Zgzip", "-z6", "--build", root, package)
    return package


def image_layer(programs: Path, root: Path) -> bytes:
    """The server, the operator's tool, their shared libraries and the system's CA bundle."""
    names = ["mainstay", "mainstayctl"]
    install_programs(programs, root / "usr/local/bin", names)
    for name in LINKS:
        (root / "usr/local/bin" / name).symlink_to("mainstay")
    for name in names:
        for library in re.findall(r"(/\S+) \(0x", output_of("ldd", programs / name).decode()):
            put(root / library.lstrip("/"), Path(library).read_bytes(), 0o755)
    put(root / SYSTEM_ROOTS.relative_to("/"), SYSTEM_ROOTS.read_bytes())
    put(root / "etc/nsswitch.conf", b"hosts: files dns\n")
    put(root / "etc/passwd", b"root:x:0:0::/:/sbin/nologin\n")
    put(root / "etc/group", b"root:x:0:\n")
    for name in ["LICENSE", "NOTICE"]:
        put(root / "usr/share/doc/mainstay" / name, (PROJECT / name).read_bytes())
    (root / "var/lib/mainstay").mkdir(parents=True)
    for name in ["tmp", "var/tmp"]:
        (root / name).mkdir()
        (root / name).chmod(0o1777)
    return tar_of(root)


def build_image(programs: Path, version: str, architecture: str, root: Path, output: Path) -> Path:
    image = output / f"mainstay_{version}_{architecture}.oci.tar"
    return write_images(image_layer(programs, root), architecture, {version: []}, image)


def build_kubeadm(programs: Path, version: str, architecture: str, root: Path, output: Path) -> Path:
    """An image for each release of Kubernetes. kubeadm names a release only in a tag, which a container cannot see."""
    table = (PROJECT / "apiserver/kube/machinery/src/release.rs").read_text()
    releases = re.findall(r'\(\d+, "v(1\.\d+)\.\d+"\)', table)
    if not releases:
        sys.exit("release.rs lists no releases of Kubernetes")
    variables = {f"{version}-k8s{release}": [f"MAINSTAY_EMULATED_VERSION={release}"] for release in releases}
    images = output / f"mainstay_{version}_{architecture}.kubeadm.tar"
    return write_images(image_layer(programs, root), architecture, variables, images)


def write_images(layer: bytes, architecture: str, variables: dict[str, list[str]], image: Path) -> Path:
    """An OCI archive with an image for each tag in `variables`. They share their one layer."""
    files: dict[str, bytes] = {"oci-layout": b'{"imageLayoutVersion":"1.0.0"}'}

    def blob(kind: str, content: bytes) -> dict[str, object]:
        digest = hashlib.sha256(content).hexdigest()
        files[f"blobs/sha256/{digest}"] = content
        media_type = f"application/vnd.oci.image.{kind}"
        return {"mediaType": media_type, "digest": f"sha256:{digest}", "size": len(content)}

    compressed = blob("layer.v1.tar+gzip", gzip.compress(layer, compresslevel=6, mtime=0))
    descriptors = []
    for tag, environment in variables.items():
        configuration = {
            "architecture": architecture,
            "os": "linux",
            "config": {
                "Entrypoint": ["mainstay"],
                # A user's arguments replace all of Cmd, so nothing that keeps the data safe is in it.
                "Cmd": ["serve", "--bind-address=0.0.0.0"],
                "Env": ["PATH=/usr/local/bin", "MAINSTAY_DATA_DIR=/var/lib/mainstay", *environment],
                "ExposedPorts": {"6443/tcp": {}},
                "Volumes": {"/var/lib/mainstay": {}},
            },
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]},
        }
        manifest = {
            "schemaVersion": 2,
            "mediaType": "application/vnd.oci.image.manifest.v1+json",
            "config": blob("config.v1+json", json.dumps(configuration).encode()),
            "layers": [compressed],
        }
        descriptor = blob("manifest.v1+json", json.dumps(manifest).encode())
        descriptor["annotations"] = {
            "io.containerd.image.name": f"localhost/mainstay:{tag}",
            "org.opencontainers.image.ref.name": tag,
        }
        descriptors.append(descriptor)
    files["index.json"] = json.dumps({"schemaVersion": 2, "manifests": descriptors}).encode()

    with tarfile.open(image, "w") as archive:
        for name, content in sorted(files.items()):
            entry = tarfile.TarInfo(name)
            entry.size, entry.mtime = len(content), EPOCH
            archive.addfile(entry, io.BytesIO(content))
    return image


def build_chart(_programs: Path, version: str, _architecture: str, root: Path, output: Path) -> Path:
    """The Helm chart, with a copy of the alerts in place of its link."""
    shutil.copytree(HERE / "helm/mainstay", root / "mainstay")
    chart = output / f"mainstay-{version}.tgz"
    chart.write_bytes(gzip.compress(tar_of(root), mtime=0))
    return chart


def wants_guided(server: str | None) -> bool:
    """Whether to build the guided server. Unless the user has chosen, that depends on the programs that it needs."""
    if server == "plain":
        return False
    is_possible = subprocess.run([GUIDED, "--check"], check=False).returncode == 0
    if server == "guided" and not is_possible:
        sys.exit("the guided server cannot be built")
    return is_possible


def compile_programs(is_guided: bool) -> Path:
    """Returns the directory of the programs."""
    targets = ["--package=mainstay", "--bins", "--example=manuals"]
    subprocess.run(["cargo", "build", "--release", "--locked", *targets], check=True, cwd=PROJECT)
    metadata = ["cargo", "metadata", "--no-deps", "--format-version=1"]
    found = subprocess.run(metadata, check=True, cwd=PROJECT, stdout=subprocess.PIPE)
    target = Path(json.loads(found.stdout)["target_directory"])
    if not is_guided:
        return target / "release"
    variables = {"CARGO_TARGET_DIR": str(target), "MAINSTAY_BENCH": str(target / "release/mainstay-bench")}
    subprocess.run([GUIDED], check=True, env=os.environ | variables)
    programs = target / "packaged-programs"
    shutil.rmtree(programs, ignore_errors=True)
    for name in [*PROGRAMS, "examples/manuals"]:
        source = target / "mainstay-guided" if name == "mainstay" else target / "release" / name
        put(programs / name, source.read_bytes(), 0o755)
    return programs


def main() -> None:
    builders = {
        "archive": build_archive,
        "deb": build_deb,
        "image": build_image,
        "kubeadm": build_kubeadm,
        "chart": build_chart,
        "envtest": build_envtest,
    }
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", choices=list(builders), help="build only this, and no checksums")
    source = parser.add_mutually_exclusive_group()
    source.add_argument("--programs", type=Path, help="use the programs in this directory")
    source.add_argument(
        "--server",
        choices=["guided", "plain"],
        help="how to compile the server (default: guided by a profile, if the programs for that are installed)",
    )
    parser.add_argument("--output", type=Path, default=PROJECT / "target/packages")
    arguments = parser.parse_args()
    kinds = [arguments.only] if arguments.only else list(builders)

    for tool in ["strip", "ldd"] + (["dpkg-deb"] if "deb" in kinds else []):
        if shutil.which(tool) is None:
            sys.exit(f"{tool} is not on PATH")
    if platform.machine() not in ARCHITECTURES:
        sys.exit(f"the architecture {platform.machine()} is not supported")
    is_guided = not arguments.programs and wants_guided(arguments.server)
    if not (is_guided or arguments.programs or arguments.server):
        print("warning: the packages will hold the plain server, which needs more CPU time", file=sys.stderr)
    programs = (arguments.programs or compile_programs(is_guided)).resolve()
    for name in PROGRAMS + (["examples/manuals"] if "deb" in kinds else []):
        if not (programs / name).is_file():
            sys.exit(f"{programs / name} is missing")
    version = output_of(programs / "mainstay", "--version").decode().split()[1]
    architecture = ARCHITECTURES[platform.machine()]
    os.umask(0o022)
    arguments.output.mkdir(parents=True, exist_ok=True)
    # It would describe files that are about to change.
    (arguments.output / "SHA256SUMS").unlink(missing_ok=True)
    products = []
    for kind in kinds:
        with tempfile.TemporaryDirectory() as work:
            products.append(builders[kind](programs, version, architecture, Path(work, kind), arguments.output))
        print(products[-1])
    if not arguments.only:
        print(write_checksums(products, arguments.output))


if __name__ == "__main__":
    main()
