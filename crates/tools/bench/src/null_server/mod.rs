//! A gateway that does nothing but respond: a created instance gets a key and one job.
//!
//! It shows what the generator costs, and the least that a server on the same HTTP stack can cost. It also lets the
//! generator be tested.

mod grpc;
mod rest;

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicI64;

use skep_terminal::server::Server;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Mutex, mpsc};

pub(crate) use self::grpc::calls_per_s;
use crate::Api;
use crate::process::Measured;

/// Jobs that may wait for a worker.
const JOBS_WAITING_MAX: usize = 100_000;

/// The jobs that wait for a worker.
struct JobQueue<T> {
    send: mpsc::Sender<T>,
    receive: Mutex<mpsc::Receiver<T>>,
    next_key: AtomicI64,
}

impl<T> Default for JobQueue<T> {
    fn default() -> Self {
        let (send, receive) = mpsc::channel(JOBS_WAITING_MAX);
        Self { send, receive: Mutex::new(receive), next_key: AtomicI64::new(1) }
    }
}

/// The server, on a thread of its own. It ends with the process.
pub(crate) struct NullServer {
    address: SocketAddr,
    /// Its thread; `None` without `/proc`.
    pub(crate) thread: Option<Measured>,
}

impl NullServer {
    /// Starts it on a free port.
    pub(crate) fn start(api: Api) -> std::io::Result<Self> {
        let listener = std::net::TcpListener::bind("127.0.0.1:0")?;
        listener.set_nonblocking(true)?;
        let address = listener.local_addr()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (started, thread) = std::sync::mpsc::channel();
        std::thread::spawn(move || {
            let _ = started.send(Measured::this_thread());
            match api {
                Api::Grpc => runtime.block_on(accept(listener, grpc::serve)),
                Api::Rest => runtime.block_on(accept(listener, rest::serve)),
            }
        });
        Ok(Self { address, thread: thread.recv().ok().flatten() })
    }

    /// Where it listens.
    pub(crate) fn server(&self) -> Server {
        self.address.into()
    }
}

async fn accept<S: Default, F: Future<Output = ()> + Send + 'static>(
    listener: std::net::TcpListener,
    serve: fn(TcpStream, Arc<S>) -> F,
) {
    let Ok(listener) = TcpListener::from_std(listener) else { return };
    let state = Arc::<S>::default();
    while let Ok((stream, _)) = listener.accept().await {
        // Without it, a probe would measure delayed acknowledgements.
        let _ = stream.set_nodelay(true);
        tokio::spawn(serve(stream, Arc::clone(&state)));
    }
}
