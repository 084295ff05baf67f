//! A `skep serve` process on free ports, and commands run against it.

use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};

use serde_json::Value;
use skep_http::{Client, Endpoint, Options, Request};
use tempfile::NamedTempFile;

pub(crate) struct Server {
    process: Child,
    pub(crate) grpc: String,
    pub(crate) rest: SocketAddr,
    pub(crate) management: SocketAddr,
    /// The working directory of the server and of commands.
    folder: tempfile::TempDir,
    stderr: NamedTempFile,
}

impl Server {
    /// Starts a server with these additional options in a new temporary folder.
    pub(crate) fn start(options: &[&str]) -> Self {
        Self::start_as("serve", options, &[])
    }

    /// Starts `serve` or `gateway`, with additional environment variables.
    pub(crate) fn start_as(role: &str, options: &[&str], variables: &[(&str, &str)]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut skep = Command::new(env!("CARGO_BIN_EXE_skep"));
        skep.envs(variables.iter().copied());
        Self::spawn(skep, role, folder, options)
    }

    /// Starts a server in `folder`. `skep` is a command that ends with the binary.
    #[cfg(target_os = "linux")]
    pub(crate) fn start_by(skep: Command, folder: tempfile::TempDir, options: &[&str]) -> Self {
        Self::spawn(skep, "serve", folder, options)
    }

    fn spawn(mut skep: Command, role: &str, folder: tempfile::TempDir, options: &[&str]) -> Self {
        let stderr = NamedTempFile::new().unwrap();
        let mut process = skep
            .args([role, "--grpc-port", "0", "--rest-port", "0", "--management-port", "0"])
            .args(options)
            .current_dir(folder.path())
            .stdout(Stdio::piped())
            .stderr(stderr.reopen().unwrap())
            .spawn()
            .unwrap();
        let mut lines =
            BufReader::new(process.stdout.take().unwrap()).lines().map_while(Result::ok);
        let mut banner = |label: &str| {
            let value = |line: String| Some(line.trim().strip_prefix(label)?.trim().to_owned());
            lines
                .find_map(value)
                .unwrap_or_else(|| panic!("`skep {role}` did not start:\n{}", read(&stderr)))
        };
        let grpc = banner("gRPC ");
        let [rest, management] = ["REST ", "management "]
            .map(|label| banner(label).split('/').nth(2).unwrap().parse().unwrap());
        Self { process, grpc, rest, management, folder, stderr }
    }

    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// A command for this server. It does not get the REST address.
    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_skep"));
        command
            .args(arguments)
            .current_dir(self.folder())
            .env("SKEP_ADDRESS", &self.grpc)
            .env("SKEP_MANAGEMENT", self.management.to_string())
            .env_remove("SKEP_REST_ADDRESS")
            .env_remove("ZEEBE_REST_ADDRESS");
        command
    }

    /// Runs a command with JSON output.
    pub(crate) fn skep(&self, arguments: &[&str]) -> Output {
        self.command(&[&["--output", "json"], arguments].concat()).output().unwrap()
    }

    /// The result of a command that must succeed.
    pub(crate) fn json(&self, arguments: &[&str]) -> Value {
        let output = self.skep(arguments);
        assert!(output.status.success(), "{arguments:?}: {output:?}");
        serde_json::from_slice(&output.stdout).unwrap()
    }

    /// The stdout and stderr of a command that must succeed, with table output.
    pub(crate) fn text(&self, arguments: &[&str]) -> (String, String) {
        let output = self.command(arguments).output().unwrap();
        assert!(output.status.success(), "{arguments:?}: {output:?}");
        (String::from_utf8(output.stdout).unwrap(), String::from_utf8(output.stderr).unwrap())
    }

    pub(crate) fn exit_code(&self, arguments: &[&str]) -> i32 {
        self.skep(arguments).status.code().unwrap()
    }

    /// Writes the file `ID.bpmn` with a process of these elements; `z` is the Zeebe namespace.
    pub(crate) fn write_process(&self, id: &str, elements: &str) -> String {
        let model = format!(
            r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:z="http://camunda.org/schema/zeebe/1.0">
              <process id="{id}" isExecutable="true"><startEvent id="start"/>{elements}</process></definitions>"#
        );
        let file = format!("{id}.bpmn");
        std::fs::write(self.folder().join(&file), model).unwrap();
        file
    }

    /// Deploys such a process and returns its definition key.
    pub(crate) fn deploy(&self, id: &str, elements: &str) -> String {
        let deployed = self.json(&["deploy", &self.write_process(id, elements)]);
        deployed["resources"][0]["key"].as_str().unwrap().to_owned()
    }

    /// Creates an instance and returns its key.
    pub(crate) fn create(&self, arguments: &[&str]) -> String {
        let created = self.json(&[&["create", "instance"], arguments].concat());
        created["processInstanceKey"].as_str().unwrap().to_owned()
    }

    /// Sends `METHOD /path` without credentials, to the port that serves it. Returns the status and the JSON body.
    pub(crate) fn http(&self, endpoint: &str, body: &Value) -> (u16, Value) {
        let (method, path) = endpoint.split_once(' ').unwrap();
        let address = if path.starts_with("/actuator") { self.management } else { self.rest };
        let url = Endpoint::parse(&format!("http://{address}{path}")).unwrap();
        let mut request = Request::new(method.parse().unwrap(), url);
        if !body.is_null() {
            request.headers.insert("content-type", "application/json".parse().unwrap());
            request.body = body.to_string().into();
        }
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let send = async { Client::new(Options::default()).unwrap().send(request).await };
        let response = runtime.block_on(send).unwrap();
        (response.status.as_u16(), serde_json::from_str(&response.text()).unwrap_or_default())
    }

    /// Shuts down gracefully.
    pub(crate) fn stop(mut self) {
        let pid = self.process.id().to_string();
        assert!(Command::new("kill").args(["-TERM", &pid]).status().unwrap().success());
        assert!(self.process.wait().unwrap().success());
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
        if std::thread::panicking() {
            eprintln!("stderr of the server at {}:\n{}", self.grpc, read(&self.stderr));
        }
    }
}

fn read(log: &NamedTempFile) -> String {
    String::from_utf8_lossy(&std::fs::read(log).unwrap_or_default()).into_owned()
}

pub(crate) fn flow(from: &str, to: &str) -> String {
    format!(r#"<sequenceFlow id="{from}-{to}" sourceRef="{from}" targetRef="{to}"/>"#)
}

/// A service task whose job type is its ID, with the flow that leads to it.
pub(crate) fn task(after: &str, id: &str) -> String {
    format!(
        r#"{}<serviceTask id="{id}"><extensionElements><z:taskDefinition type="{id}"/></extensionElements></serviceTask>"#,
        flow(after, id)
    )
}

/// A timer catch event, with the flow that leads to it.
pub(crate) fn timer(after: &str, id: &str, duration: &str) -> String {
    format!(
        r#"{}<intermediateCatchEvent id="{id}"><timerEventDefinition><timeDuration>{duration}</timeDuration></timerEventDefinition></intermediateCatchEvent>"#,
        flow(after, id)
    )
}

/// A running `skep test mock`.
pub(crate) struct Mock(Child);

impl Mock {
    /// Returns when it is ready.
    pub(crate) fn start(server: &Server, arguments: &[&str]) -> Self {
        let mut command = server.command(&[&["test", "mock"], arguments].concat());
        let mut mock = Self(command.stdout(Stdio::piped()).spawn().unwrap());
        let ready = BufReader::new(mock.0.stdout.as_mut().unwrap()).lines().next();
        assert!(ready.is_some(), "the mock {arguments:?} did not start");
        mock
    }
}

impl Drop for Mock {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
