//! The Maven artifact, from `packages/java`.

use std::path::{Path, PathBuf};
use std::process::Command;

use super::{Contents, files, launcher, source};
use crate::shell::{self, Outcome};

/// Writes `skep-bpmn-VERSION.jar`, which also has the binaries of `archives`, and its POM inside.
///
/// With a group for Maven Central, it also leaves the unsigned repository `central` in the work folder.
pub(crate) fn make(
    contents: &Contents,
    archives: &[PathBuf],
    group: Option<&str>,
) -> Result<PathBuf, String> {
    let Contents { dist, work, version, epoch, .. } = contents;
    let stage = launcher::stage(contents, "java", "pom.xml")?;
    let (pom, resources) = (stage.join("pom.xml"), stage.join("src/main/resources"));
    files::rename(&stage.join("LICENSE"), &resources.join("META-INF/LICENSE"))?;
    launcher::stage_native(contents, archives, &resources.join("skep/junit/native"))?;

    let mut maven = Command::new("mvn");
    maven.args([
        "-q",
        "-B",
        "-DskipTests",
        &format!("-Dproject.build.outputTimestamp={epoch}"),
        "package",
    ]);
    if let Some(group) = group {
        add_central_metadata(&pom, group)?;
        maven.args(["source:jar-no-fork", "javadoc:jar"]);
    }
    shell::run_quietly(maven.current_dir(&stage))?;

    let name = |ending: &str| format!("skep-bpmn-{version}{ending}");
    let copy = |ending, to: &Path| {
        files::copy(&stage.join("target").join(name(ending)), &to.join(name(ending)))
    };
    if let Some(group) = group {
        let folder = work.join(format!("central/{}/skep-bpmn/{version}", group.replace('.', "/")));
        files::copy(&pom, &folder.join(name(".pom")))?;
        for ending in [".jar", "-sources.jar", "-javadoc.jar"] {
            copy(ending, &folder)?;
        }
    }
    copy(".jar", dist)?;
    Ok(dist.join(name(".jar")))
}

/// Central requires a URL, a repository and a developer, which only the publishing repository knows.
fn add_central_metadata(pom: &Path, group: &str) -> Outcome {
    let url = source().ok_or("--maven-group needs GITHUB_SERVER_URL and GITHUB_REPOSITORY")?;
    let owner = url.rsplit('/').nth(1).unwrap_or_default();
    let metadata = format!(
        "<url>{url}</url>
  <scm><url>{url}</url><connection>scm:git:{url}.git</connection></scm>
  <developers><developer><name>{owner}</name></developer></developers>
  <licenses>"
    );
    files::replace(pom, "<licenses>", &metadata)?;
    files::replace(pom, "<groupId>skep<", &format!("<groupId>{group}<"))
}
