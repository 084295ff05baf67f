//! Lines of JSON in a file that is changed for a new one when it is full, or on stdout. The partitions of a broker share
//! it: each line says whose it is.
//!
//! Rotating appenders such as `tracing-appender` and `file-rotate` do not sync to disk before a record is acknowledged.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;

use super::{Refused, Sink, SinkError, Source, Target};
use crate::arguments::{Arguments, SettingError};
use crate::batch::Part;
use crate::limits;

/// The name that means stdout.
const STDOUT: &str = "-";

/// See the module.
#[derive(Clone, Debug)]
pub(crate) enum Files {
    Stdout,
    Rotating(Arc<Rotation>),
}

#[derive(Debug)]
pub(crate) struct Rotation {
    path: PathBuf,
    bytes_max: u64,
    kept: usize,
    /// The file that is written; none before the first record and after trouble.
    open: Mutex<Option<File>>,
}

impl Files {
    /// Takes `path`, `rotate-size` and `rotate-keep` out of the settings.
    pub(crate) fn take(arguments: &mut Arguments) -> Result<Self, SettingError> {
        let path = arguments.needed("path", "/var/log/skep/records.jsonl, or - for stdout")?;
        let bytes_max = arguments.bytes("rotate-size", limits::FILE_BYTES)?;
        let kept = arguments.number("rotate-keep", limits::FILES_KEPT, 0..=usize::MAX)?;
        if path == STDOUT {
            return Ok(Self::Stdout);
        }
        let (path, open) = (PathBuf::from(path), Mutex::default());
        Ok(Self::Rotating(Arc::new(Rotation { path, bytes_max, kept, open })))
    }

    fn write(&self, lines: &[u8]) -> Result<(), String> {
        match self {
            Self::Stdout => {
                let mut stdout = io::stdout().lock();
                let written = stdout.write_all(lines).and_then(|()| stdout.flush());
                written.map_err(|error| format!("stdout: {error}"))
            }
            Self::Rotating(files) => {
                files.write(lines).map_err(|error| format!("{}: {error}", files.path.display()))
            }
        }
    }
}

impl Rotation {
    /// Writes whole lines, and returns when they are on the disk in the file that `path` names.
    fn write(&self, lines: &[u8]) -> io::Result<()> {
        let mut slot = self.open.lock();
        let mut file = match slot.take() {
            Some(file) if is_at(&file, &self.path)? => file,
            _ => open_at_line(&self.path)?,
        };
        // Not cached: logrotate's `copytruncate` shortens the file.
        let mut length = file.metadata()?.len();
        if length > 0 && length + lines.len() as u64 > self.bytes_max {
            let permissions = file.metadata()?.permissions();
            drop(file);
            self.rotate()?;
            file = open_at_line(&self.path)?;
            // An operator may have opened the file to a log shipper. Some file systems have no modes.
            let _ = file.set_permissions(permissions);
            length = file.metadata()?.len();
        }
        if let Err(error) = file.write_all(lines).and_then(|()| file.sync_data()) {
            // A part of a line would spoil the next one.
            if file.metadata().is_ok_and(|now| now.len() > length) {
                let _ = file.set_len(length);
            }
            return Err(error);
        }
        // Whoever moved the file may have read it before these lines were there.
        if !is_at(&file, &self.path)? {
            return Err(io::Error::other("the file was moved during a write; retrying"));
        }
        *slot = Some(file);
        Ok(())
    }

    /// Moves every file one further: `records.jsonl` becomes `records.jsonl.1`. The oldest goes.
    fn rotate(&self) -> io::Result<()> {
        for number in (0..self.kept).rev() {
            let from = self.numbered(number);
            if from.exists() {
                fs::rename(from, self.numbered(number + 1))?;
            }
        }
        if self.kept == 0 {
            fs::remove_file(&self.path)?;
        }
        Ok(())
    }

    fn numbered(&self, number: usize) -> PathBuf {
        if number == 0 {
            return self.path.clone();
        }
        let mut name = self.path.clone().into_os_string();
        name.push(format!(".{number}"));
        name.into()
    }
}

/// Opens a file for more lines. A line that a crash has cut is taken away: its record comes again.
fn open_at_line(path: &Path) -> io::Result<File> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    let mut options = OpenOptions::new();
    // Records have the variables of all tenants.
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut file = options.create(true).read(true).append(true).open(path)?;
    let whole = file.seek(SeekFrom::End(0))?;
    let length = last_line_end(&mut file, whole)?;
    if length < whole {
        file.set_len(length)?;
    }
    // The name of a new file has to survive a power failure, like its lines.
    #[cfg(unix)]
    if whole == 0 {
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
        // Some file systems cannot sync a folder.
        let _ = File::open(folder.unwrap_or(Path::new("."))).and_then(|folder| folder.sync_all());
    }
    Ok(file)
}

/// Whether the path still names this open file, which another program may have renamed, removed or replaced.
fn is_at(file: &File, path: &Path) -> io::Result<bool> {
    let named = match fs::metadata(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(false),
        named => named?,
    };
    Ok(identity(&named) == identity(&file.metadata()?))
}

#[cfg(unix)]
fn identity(file: &fs::Metadata) -> impl Eq + use<> {
    use std::os::unix::fs::MetadataExt;
    (file.dev(), file.ino())
}

#[cfg(not(unix))]
fn identity(file: &fs::Metadata) -> impl Eq + use<> {
    (file.created().ok(), file.len())
}

/// Where the last whole line ends.
fn last_line_end(file: &mut File, length: u64) -> io::Result<u64> {
    const BLOCK: u64 = 64 * 1024;
    let mut end = length;
    while end > 0 {
        let start = end.saturating_sub(BLOCK);
        file.seek(SeekFrom::Start(start))?;
        let mut block = Vec::new();
        Read::by_ref(file).take(end - start).read_to_end(&mut block)?;
        if let Some(at) = block.iter().rposition(|byte| *byte == b'\n') {
            return Ok(start + at as u64 + 1);
        }
        end = start;
    }
    Ok(0)
}

impl Target for Files {
    type Sink = Self;

    fn open(&self, _source: &Source) -> Self {
        self.clone()
    }
}

impl Sink for Files {
    /// Blocks its thread, which has nothing else to do.
    async fn send(&mut self, part: Part<'_>) -> Result<Vec<Refused>, SinkError> {
        self.write(part.bytes).map(|()| Vec::new()).map_err(SinkError::Unavailable)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::arguments::Argument;

    fn files(path: &Path, settings: &[(&str, &str)]) -> Files {
        let mut arguments = Arguments::default();
        let path = path.display().to_string();
        for (name, value) in settings.iter().chain([&("path", path.as_str())]) {
            let argument = Argument { place: (*name).to_owned(), value: (*value).to_owned() };
            arguments.add(name, argument);
        }
        Files::take(&mut arguments).expect("settings that make sense")
    }

    #[test]
    fn full_files_move_on_and_the_oldest_goes() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a/records.jsonl");
        let files = files(&path, &[("rotate-size", "10"), ("rotate-keep", "2")]);
        for line in ["first\n", "2\n", "third\n", "fourth\n", "fifth, and longer\n"] {
            files.write(line.as_bytes()).unwrap();
        }
        let read = |name: &str| fs::read_to_string(folder.path().join("a").join(name)).ok();
        assert_eq!(read("records.jsonl").as_deref(), Some("fifth, and longer\n"));
        assert_eq!(read("records.jsonl.1").as_deref(), Some("fourth\n"));
        assert_eq!(read("records.jsonl.2").as_deref(), Some("third\n"));
        assert_eq!(read("records.jsonl.3"), None);
    }

    #[test]
    fn a_line_that_was_cut_is_taken_away() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("records.jsonl");
        for (before, after) in [("a\nb", "a\nc\n"), ("b", "c\n"), ("a\n", "a\nc\n"), ("", "c\n")] {
            fs::write(&path, before).unwrap();
            files(&path, &[]).write(b"c\n").unwrap();
            assert_eq!(fs::read_to_string(&path).unwrap(), after);
        }
        let long = format!("a\n{}", "x".repeat(200_000));
        fs::write(&path, long).unwrap();
        files(&path, &[]).write(b"c\n").unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap(), "a\nc\n");
    }

    #[test]
    fn lines_go_to_the_path_whatever_happened_to_the_file() {
        let changes: [fn(&Path) -> io::Result<()>; 5] = [
            |path| fs::rename(path, path.with_extension("old")),
            |path| fs::rename(path, path.with_extension("old")).and_then(|()| fs::write(path, "")),
            |path| fs::remove_file(path),
            |path| fs::remove_dir_all(path.parent().unwrap()),
            |path| fs::write(path, ""),
        ];
        for (number, change) in changes.iter().enumerate() {
            let folder = tempfile::tempdir().unwrap();
            let path = folder.path().join("logs/records.jsonl");
            let files = files(&path, &[("rotate-size", "12")]);
            files.write(b"before\n").unwrap();
            change(&path).unwrap();
            files.write(b"after\n").unwrap();
            assert_eq!(fs::read_to_string(&path).unwrap(), "after\n", "change {number}");
            assert!(!path.with_extension("jsonl.1").exists(), "change {number}: it is not full");
        }
    }

    #[cfg(unix)]
    #[test]
    fn a_new_file_is_private_and_an_existing_mode_survives_rotation() {
        use std::os::unix::fs::PermissionsExt;
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("records.jsonl");
        let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
        let write = || files(&path, &[("rotate-size", "10")]).write(b"a record\n").unwrap();
        write();
        assert_eq!(mode(&path), 0o600);
        fs::set_permissions(&path, PermissionsExt::from_mode(0o640)).unwrap();
        write();
        assert_eq!([mode(&path), mode(&path.with_extension("jsonl.1"))], [0o640; 2]);
    }

    #[test]
    fn trouble_names_the_file() {
        let folder = tempfile::tempdir().unwrap();
        let error = files(folder.path(), &[]).write(b"c\n").unwrap_err();
        assert!(error.contains(&folder.path().display().to_string()), "{error}");
    }
}
