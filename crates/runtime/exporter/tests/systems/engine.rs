//! A search engine in a folder of its own, as long as a test needs it.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use serde_json::Value;

/// The user that it runs as when the tests run as root, which it refuses.
pub(crate) const NOBODY: u32 = 65_534;

pub(crate) struct Engine {
    server: Child,
    port: u16,
    _folder: tempfile::TempDir,
}

impl Engine {
    /// Starts the one of this folder in the repository of Maven; none where something is missing for it.
    pub(crate) fn start(artifact: &str, request_bytes: usize) -> Option<Self> {
        let (Some(java), Some(archive)) = (java(), archive(artifact)) else {
            skep_testing::skip_missing(format_args!(
                "a JDK 21 or later and the Maven artifact {artifact}"
            ));
            return None;
        };
        let folder = tempfile::tempdir().unwrap();
        run(Command::new(java.join("bin/jar")).arg("xf").arg(archive).current_dir(folder.path()));
        let home = only_entry(folder.path());
        // Where it may write without looking at itself, which it refuses.
        let own = folder.path().join("own");
        std::fs::create_dir(&own).unwrap();
        let name = if artifact.contains("opensearch") { "opensearch" } else { "elasticsearch" };
        let settings = format!(
            "discovery.type: single-node\nnetwork.host: 127.0.0.1\nhttp.port: 0\ntransport.port: 0\n\
             cluster.routing.allocation.disk.threshold_enabled: false\n\
             http.max_content_length: {request_bytes}b\n"
        );
        let security = if name == "elasticsearch" { "xpack.security.enabled: false\n" } else { "" };
        std::fs::write(home.join(format!("config/{name}.yml")), settings + security).unwrap();
        let mut command = Command::new(home.join("bin").join(name));
        let upper = name.to_uppercase().replace("ELASTICSEARCH", "ES");
        command
            .current_dir(&home)
            .env(format!("{upper}_JAVA_HOME"), &java)
            .env(format!("{upper}_JAVA_OPTS"), "-Xms400m -Xmx400m")
            .env(format!("{upper}_TMPDIR"), &own)
            .env("HOME", &own);
        prepare(folder.path(), is_root());
        if is_root() {
            command.uid(NOBODY).gid(NOBODY);
        }
        let mut server =
            command.process_group(0).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let mut lines = BufReader::new(server.stdout.take().unwrap()).lines();
        let mut port = None;
        let mut said = String::new();
        for line in lines.by_ref().map_while(Result::ok) {
            if line.contains("HttpServerTransport") && line.contains("publish_address") {
                let address = line.rsplit_once(':').and_then(|(_, rest)| rest.split('}').next());
                port = address.and_then(|port| port.parse().ok());
            }
            if line.ends_with("started") || line.contains("] started {") {
                break;
            }
            said += &(line + "\n");
        }
        std::thread::spawn(move || lines.for_each(drop));
        let port = port.unwrap_or_else(|| panic!("{name} did not start:\n{said}"));
        Some(Self { server, port, _folder: folder })
    }

    pub(crate) fn url(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }

    /// One request that has to work.
    pub(crate) fn ask(&self, method: &str, path: &str, body: Option<&Value>) -> Value {
        let body = body.map(Value::to_string).unwrap_or_default();
        let mut stream = TcpStream::connect(("127.0.0.1", self.port)).unwrap();
        let length = body.len();
        write!(
            stream,
            "{method} {path} HTTP/1.0\r\ncontent-type: application/json\r\ncontent-length: {length}\r\n\r\n{body}"
        )
        .unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        let (head, body) = answer.split_once("\r\n\r\n").unwrap();
        assert!(head.contains(" 200 "), "{answer}");
        let is_chunked = head.to_lowercase().contains("transfer-encoding: chunked");
        let body = if is_chunked { whole(body) } else { body.to_owned() };
        serde_json::from_str(&body).unwrap()
    }
}

impl Drop for Engine {
    /// Ends all that it has started: they are a group of processes.
    fn drop(&mut self) {
        let group = format!("-{}", self.server.id());
        let _ = Command::new("kill").args(["-KILL", "--", &group]).status();
        let _ = self.server.wait();
    }
}

/// A body that came in chunks, each behind its length.
fn whole(mut chunks: &str) -> String {
    let mut body = String::new();
    while let Some((length, rest)) = chunks.split_once("\r\n") {
        let (chunk, rest) = rest.split_at(usize::from_str_radix(length, 16).unwrap());
        body += chunk;
        chunks = rest.trim_start_matches("\r\n");
    }
    body
}

/// Whether the tests run as root.
pub(crate) fn is_root() -> bool {
    std::fs::metadata("/proc/self").is_ok_and(|it| it.uid() == 0)
}

fn run(command: &mut Command) {
    assert!(command.status().unwrap().success(), "{command:?}");
}

/// Home of the JDK on the path, if it is new enough.
fn java() -> Option<PathBuf> {
    let told =
        Command::new("java").args(["-XshowSettings:properties", "-version"]).output().ok()?;
    let told = String::from_utf8_lossy(&told.stderr).into_owned();
    let property = |name: &str| {
        let value = told.lines().find_map(|line| line.trim().strip_prefix(name))?;
        value.trim().strip_prefix("= ").map(str::to_owned)
    };
    let is_new = property("java.specification.version")?.parse::<u32>().ok()? >= 21;
    let home = PathBuf::from(property("java.home")?);
    (is_new && home.join("bin/jar").is_file()).then_some(home)
}

fn archive(artifact: &str) -> Option<PathBuf> {
    let folder = Path::new(&std::env::var_os("HOME")?).join(".m2/repository").join(artifact);
    let files = std::fs::read_dir(folder).ok()?.flatten().map(|entry| entry.path());
    files.into_iter().find(|path| path.extension().is_some_and(|ending| ending == "zip"))
}

fn only_entry(folder: &Path) -> PathBuf {
    std::fs::read_dir(folder).unwrap().next().unwrap().unwrap().path()
}

/// Lets its programs run, which the archive does not say, and its user write.
pub(crate) fn prepare(path: &Path, is_root: bool) {
    if is_root {
        chown(path, Some(NOBODY), Some(NOBODY)).unwrap();
    }
    std::fs::set_permissions(path, PermissionsExt::from_mode(0o755)).unwrap();
    if path.is_dir() {
        std::fs::read_dir(path)
            .unwrap()
            .flatten()
            .for_each(|entry| prepare(&entry.path(), is_root));
    }
}
