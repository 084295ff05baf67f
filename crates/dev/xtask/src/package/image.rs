//! The container image: one layer, in a tar file that is both an OCI layout and a Docker archive.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};

use super::{Contents, MODELS, files, runtime, source};
use crate::shell::{self, Outcome};

/// The user and group ID. It is numeric in the configuration, so that Kubernetes can verify `runAsNonRoot`.
const USER: u32 = 10_001;

const BINARY: &str = "usr/local/bin/skep";
const DATA: &str = "var/lib/skep";
const WORKING_FOLDER: &str = "usr/share/skep";
const SECOND_NS: u64 = 1_000_000_000;

/// The runtime configuration. The last stage of the Dockerfile repeats it.
fn configuration() -> Value {
    let (binary, data) = (format!("/{BINARY}"), format!("/{DATA}"));
    json!({
        "Labels": {
            "org.opencontainers.image.title": "Skep",
            "org.opencontainers.image.description": "Distributed BPMN and DMN process engine",
            "org.opencontainers.image.licenses": "Apache-2.0",
        },
        // A published port cannot reach a container's loopback.
        "Env": ["PATH=/usr/local/bin:/usr/bin:/bin", "SKEP_BIND=0.0.0.0", format!("SKEP_DATA_DIR={data}")],
        "User": format!("{USER}:{USER}"),
        "WorkingDir": format!("/{WORKING_FOLDER}"),
        "ExposedPorts": {"8080/tcp": {}, "9600/tcp": {}, "26500/tcp": {}, "26502/tcp": {}},
        "Volumes": {data: {}},
        "StopSignal": "SIGTERM",
        "Healthcheck": {
            "Test": ["CMD", binary, "health"],
            "Interval": 10 * SECOND_NS,
            "Timeout": 10 * SECOND_NS,
            "StartPeriod": 300 * SECOND_NS,
            "Retries": 3,
        },
        "Entrypoint": [binary],
        "Cmd": ["serve"],
    })
}

/// Writes `skep-VERSION-linux-ARCHITECTURE.oci.tar`, and leaves `layer.tar` in the work folder for the Dockerfile.
pub(crate) fn make(contents: &Contents) -> Result<PathBuf, String> {
    let Contents { dist, work, version, commit, .. } = contents;
    let (architecture, layout) = (contents.architecture()?, work.join("oci"));
    let layer = layer(contents)?;
    let diff_id = format!("sha256:{}", files::sha256(&layer)?);
    shell::run(Command::new("gzip").args(["--no-name", "--keep"]).arg(&layer))?;
    let layer = blob(&layout, "layer.v1.tar+gzip", &work.join("layer.tar.gz"))?;
    let json_blob = |media_type: &str, content: Value| {
        let file = work.join("blob.json");
        files::write(&file, content.to_string())?;
        blob(&layout, media_type, &file)
    };

    let created = contents.date("+%Y-%m-%dT%H:%M:%SZ")?;
    let mut config = configuration();
    for (label, value) in [
        ("version", Some(version.clone())),
        ("created", Some(created.clone())),
        ("revision", Some(commit.clone())),
        ("source", source()),
    ] {
        if let Some(value) = value {
            config["Labels"][format!("org.opencontainers.image.{label}")] = value.into();
        }
    }
    let annotations = config["Labels"].clone();
    let config = json!({
        "created": created, "os": "linux", "architecture": architecture, "config": config,
        "rootfs": {"type": "layers", "diff_ids": [diff_id]},
        "history": [{"created": created, "created_by": "cargo xtask dist"}],
    });
    let config = json_blob("config.v1+json", config)?;
    let manifest = json!({
        "schemaVersion": 2, "mediaType": media_type("manifest.v1+json"),
        "config": config, "layers": [layer], "annotations": annotations,
    });
    let mut manifest = json_blob("manifest.v1+json", manifest)?;

    // A tag cannot have the `+` of a version's build metadata.
    let tag = version.replace('+', "_");
    manifest["platform"] = json!({"os": "linux", "architecture": architecture});
    manifest["annotations"] = json!({
        "org.opencontainers.image.ref.name": tag,
        // The normalised form of `skep:TAG`, under which containerd and Podman store the image.
        "io.containerd.image.name": format!("docker.io/library/skep:{tag}"),
    });
    let index = json!({"schemaVersion": 2, "mediaType": media_type("index.v1+json"), "manifests": [manifest]});
    files::write(&layout.join("index.json"), index.to_string())?;
    files::write(&layout.join("oci-layout"), r#"{"imageLayoutVersion":"1.0.0"}"#)?;
    // `docker load` reads only this file, unless it uses containerd's image store.
    let docker = json!([{
        "Config": blob_path(&config), "RepoTags": [format!("skep:{tag}")], "Layers": [blob_path(&layer)],
    }]);
    files::write(&layout.join("manifest.json"), docker.to_string())?;

    let image = dist.join(format!("skep-{version}-linux-{architecture}.oci.tar"));
    let entries = ["oci-layout", "index.json", "manifest.json", "blobs"];
    shell::run(contents.tar(0).arg("-cf").arg(&image).arg("-C").arg(&layout).args(entries))?;
    Ok(image)
}

/// Everything belongs to root except the data folder, whose owner and mode a new volume inherits.
///
/// Group 0 can write to that folder, because OpenShift runs images with an arbitrary user ID in that group.
fn layer(contents: &Contents) -> Result<PathBuf, String> {
    let (rootfs, layer) = (contents.work.join("rootfs"), contents.work.join("layer.tar"));
    stage(contents, &rootfs)?;
    let entries = files::list(&rootfs)?.into_iter().map(|path| files::file_name(&path));
    shell::run(contents.tar(0).arg("-cf").arg(&layer).arg("-C").arg(&rootfs).args(entries))?;
    files::create_folder(&rootfs.join(DATA))?;
    files::set_mode(&rootfs.join(DATA), 0o770)?;
    shell::run(contents.tar(USER).arg("-rf").arg(&layer).arg("-C").arg(&rootfs).arg(DATA))?;
    Ok(layer)
}

fn stage(contents: &Contents, rootfs: &Path) -> Outcome {
    let Contents { root, work, .. } = contents;
    files::copy(&work.join("skep"), &rootfs.join(BINARY))?;
    runtime::install(&work.join("skep"), rootfs)?;
    files::copy(&root.join("LICENSE"), &rootfs.join("usr/share/doc/skep/LICENSE"))?;
    files::copy(&work.join("NOTICES.txt"), &rootfs.join("usr/share/doc/skep/NOTICES.txt"))?;
    for path in MODELS {
        files::copy(&root.join(path), &rootfs.join(WORKING_FOLDER).join(path))?;
    }
    let users = format!(
        "root:x:0:0:root:/:/sbin/nologin\nskep:x:{USER}:{USER}:Skep:/{DATA}:/sbin/nologin\n"
    );
    files::write(&rootfs.join("etc/passwd"), users)?;
    files::write(&rootfs.join("etc/group"), format!("root:x:0:\nskep:x:{USER}:\n"))?;
    let sources = "passwd: files\ngroup: files\nhosts: files dns\n";
    files::write(&rootfs.join("etc/nsswitch.conf"), sources)?;
    // Mount points, which a runtime cannot create under a read-only root.
    for path in ["etc/hosts", "etc/resolv.conf"] {
        files::write(&rootfs.join(path), "")?;
    }
    for path in ["dev", "etc/skep", "proc", "run", "sys", "tmp"] {
        files::create_folder(&rootfs.join(path))?;
    }
    files::set_mode(&rootfs.join("tmp"), 0o1777)
}

/// Moves a file into the layout, and returns its descriptor.
fn blob(layout: &Path, kind: &str, file: &Path) -> Result<Value, String> {
    let (digest, size) = (format!("sha256:{}", files::sha256(file)?), files::size(file)?);
    let descriptor = json!({"mediaType": media_type(kind), "digest": digest, "size": size});
    let path = layout.join(blob_path(&descriptor));
    files::rename(file, &path)?;
    files::set_mode(&path, 0o644)?;
    Ok(descriptor)
}

fn blob_path(descriptor: &Value) -> String {
    format!("blobs/{}", descriptor["digest"].as_str().unwrap_or_default().replace(':', "/"))
}

fn media_type(kind: &str) -> String {
    format!("application/vnd.oci.image.{kind}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(path: &str) -> String {
        files::read(&crate::workspace::root().join(path)).unwrap()
    }

    #[test]
    fn the_dockerfile_has_the_same_configuration() {
        let config = configuration();
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        let keys = |field: &str| Vec::from_iter(config[field].as_object().unwrap().keys().cloned());
        let check = &config["Healthcheck"];
        let seconds = |field: &str| check[field].as_u64().unwrap() / SECOND_NS;
        let mut expected = vec!["COPY --from=build /rootfs/ /".to_owned()];
        expected
            .extend(keys("Labels").iter().map(|it| format!("LABEL {it}={}", config["Labels"][it])));
        expected
            .extend(config["Env"].as_array().unwrap().iter().map(|it| format!("ENV {}", text(it))));
        expected.extend([
            format!("USER {}", text(&config["User"])),
            format!("WORKDIR {}", text(&config["WorkingDir"])),
            format!("EXPOSE {}", keys("ExposedPorts").join(" ")),
            format!("VOLUME {}", json!(keys("Volumes"))),
            format!("STOPSIGNAL {}", text(&config["StopSignal"])),
            format!(
                "HEALTHCHECK --interval={}s --timeout={}s --start-period={}s --retries={} CMD {}",
                seconds("Interval"),
                seconds("Timeout"),
                seconds("StartPeriod"),
                check["Retries"],
                json!(check["Test"].as_array().unwrap()[1..]),
            ),
            format!("ENTRYPOINT {}", config["Entrypoint"]),
            format!("CMD {}", config["Cmd"]),
        ]);
        let dockerfile = read("deploy/docker/Dockerfile");
        let (_, stage) = dockerfile.split_once("FROM scratch\n").unwrap();
        assert_eq!(stage.lines().collect::<Vec<_>>(), expected);
    }

    #[test]
    fn the_deployment_files_follow_the_version_and_the_toolchain() {
        let toolchain: toml::Table = read("rust-toolchain.toml").parse().unwrap();
        let rust = format!("rust:{}-", toolchain["toolchain"]["channel"].as_str().unwrap());
        let image = concat!("skep:", env!("CARGO_PKG_VERSION"));
        let dependency = concat!("<version>", env!("CARGO_PKG_VERSION"), "</version>");
        for (path, expected) in [
            ("deploy/docker/Dockerfile", rust.as_str()),
            (".github/workflows/ci.yml", &rust),
            (".github/workflows/packages.yml", &rust),
            ("deploy/docker/Dockerfile", image),
            ("deploy/docker/compose.yaml", image),
            ("docs/operating/installing.md", image),
            ("docs/testing.md", dependency),
            ("examples/testing/java/pom.xml", dependency),
            ("examples/testing/spring/pom.xml", dependency),
        ] {
            assert!(read(path).contains(expected), "{path} does not name {expected}");
        }
    }
}
