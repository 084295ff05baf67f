//! `skep chaos run --watch`: a live view of the run and its cluster, below the log.

mod cluster;
mod draw;
mod model;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use console::{Style, Term};
use parking_lot::Mutex;
use skep_chaos::{Event, Observer};

use self::cluster::ClusterView;
use self::draw::{Row, Tone, draw};
use self::model::Model;
use super::log::Log;

/// Frame interval: short enough for a clock that shows tenths of a second.
const FRAME: Duration = Duration::from_millis(200);

/// Interval between polls of the cluster, long enough not to load it.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Shows the run on a terminal and forwards all events to the log.
#[derive(Debug)]
pub(super) struct Watch {
    log: Arc<Log>,
    screen: Arc<Mutex<Screen>>,
    stop: Arc<AtomicBool>,
}

#[derive(Debug)]
struct Screen {
    terminal: Term,
    model: Model,
    cluster: Option<ClusterView>,
    /// Lines of the view that are on the terminal.
    drawn: usize,
    /// The final frame has been drawn.
    ended: bool,
}

impl Watch {
    /// Starts the view; `None` if stderr is not a terminal. Only a local cluster is shown.
    pub(super) fn begin(log: Arc<Log>, folder: Option<&Path>) -> Option<Self> {
        let terminal = Term::stderr();
        if !terminal.is_term() {
            return None;
        }
        let model = Model::new(Instant::now());
        let screen =
            Arc::new(Mutex::new(Screen { terminal, model, cluster: None, drawn: 0, ended: false }));
        let watch = Self { log, screen, stop: Arc::default() };
        let screen = watch.screen.clone();
        watch.repeat("skep-watch", FRAME, move || screen.lock().redraw());
        let Some(folder) = folder.map(PathBuf::from) else { return Some(watch) };
        let screen = watch.screen.clone();
        watch.repeat("skep-look", POLL_INTERVAL, move || {
            let view = ClusterView::poll(&folder);
            screen.lock().cluster = view;
        });
        Some(watch)
    }

    /// Runs a task periodically until the view ends. If no thread can be spawned, only events update the view.
    fn repeat(&self, name: &str, pause: Duration, mut what: impl FnMut() + Send + 'static) {
        let stop = self.stop.clone();
        let body = move || {
            while !stop.load(Ordering::Acquire) {
                what();
                std::thread::sleep(pause);
            }
        };
        if let Err(error) = skep_env::task::spawn_thread(name, body) {
            tracing::debug!(%error, name, "the view is not refreshed");
        }
    }
}

impl Observer for Watch {
    fn notify(&self, event: &Event<'_>) {
        let mut screen = self.screen.lock();
        screen.model.notify(event, Instant::now());
        if matches!(event, Event::Log { .. }) {
            screen.clear();
            self.log.notify(event);
        }
        screen.redraw();
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Release);
        // Keep the final frame, and do not draw over later output.
        let mut screen = self.screen.lock();
        screen.redraw();
        screen.ended = true;
    }
}

impl Screen {
    fn clear(&mut self) {
        // The run continues if the terminal is gone.
        let _ = self.terminal.clear_last_lines(self.drawn);
        self.drawn = 0;
    }

    fn redraw(&mut self) {
        if self.ended {
            return;
        }
        let (height, width) = self.terminal.size();
        let mut rows = draw(&self.model, self.cluster.as_ref(), Instant::now());
        rows.truncate(usize::from(height).saturating_sub(1));
        self.clear();
        for row in &rows {
            if self.terminal.write_line(&styled(row, width.into())).is_ok() {
                self.drawn += 1;
            }
        }
    }
}

fn styled((tone, text): &Row, width: usize) -> String {
    let style = Style::new().for_stderr();
    let style = match tone {
        Tone::Title => style.bold(),
        Tone::Plain => style,
        Tone::Good => style.green(),
        Tone::Bad => style.red(),
    };
    let text = console::truncate_str(text, width.saturating_sub(1), "...");
    style.apply_to(text).to_string()
}
