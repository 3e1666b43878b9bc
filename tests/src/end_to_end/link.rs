//! A TCP proxy that injects network faults between a client and a server. It forwards bytes, not
//! requests, so TLS passes through.

use std::time::Duration;
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, copy, sink},
    net::{TcpListener, TcpStream},
    sync::watch,
    task::JoinHandle,
    time::sleep,
};

/// How long the server connection stays open after the client is gone, so that the server can
/// process what it received.
const SERVER_LINGER: Duration = Duration::from_secs(2);

/// A network fault on a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// No fault.
    None,
    /// Data is delayed by this duration.
    Slow(Duration),
    /// All existing and new connections are closed.
    Cut,
    /// The client's data is delivered, and then its connection is reset before a response can
    /// arrive.
    Reset,
    /// All data is dropped silently, and connections stay half open forever.
    Silent,
    /// Requests are delivered, but responses are dropped permanently.
    DropResponses,
    /// Requests are held back until the fault is cleared, even if the client has given up by then.
    Held,
}

#[derive(Clone, Copy)]
struct State {
    /// The server's local port.
    server_port: u16,
    fault: Fault,
}

/// A fault-injecting TCP proxy. It stops when it is dropped.
pub struct Link {
    port: u16,
    state: watch::Sender<State>,
    task: JoinHandle<()>,
}

impl Link {
    /// Starts a link to the local port `server`, initially without a fault.
    ///
    /// # Panics
    /// Panics if no port can be bound.
    pub async fn to(server: u16) -> Self {
        let listener = TcpListener::bind(("127.0.0.1", 0)).await.expect("a port");
        let port = listener.local_addr().expect("its address").port();
        let state = State {
            server_port: server,
            fault: Fault::None,
        };
        let (state, current) = watch::channel(state);
        let task = tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(forward(client, current.clone()));
            }
        });
        Self { port, state, task }
    }

    /// Returns the local port that clients connect to.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Sets the link's current fault.
    pub fn set_fault(&self, fault: Fault) {
        self.state.send_modify(|state| state.fault = fault);
    }

    /// Redirects the link to another server, and closes the connections to the previous one.
    pub fn redirect_to(&self, server: u16) {
        self.state.send_modify(|state| state.server_port = server);
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// How a connection ends.
enum End {
    /// Either side closed the connection, or it was cut.
    Closed,
    Reset,
    Silent,
}

async fn forward(mut client: TcpStream, state: watch::Receiver<State>) {
    let port = state.borrow().server_port;
    let Ok(mut server) = TcpStream::connect(("127.0.0.1", port)).await else {
        return;
    };
    for side in [&client, &server] {
        let _ = side.set_nodelay(true);
    }
    let end = {
        let (mut from_client, mut to_client) = client.split();
        let (mut from_server, mut to_server) = server.split();
        let (mut cut, mut silent) = (state.clone(), state.clone());
        tokio::select! {
            biased;
            _ = cut.wait_for(|current| current.fault == Fault::Cut || current.server_port != port) => End::Closed,
            _ = silent.wait_for(|current| current.fault == Fault::Silent) => End::Silent,
            end = forward_requests(&mut from_client, &mut to_server, state.clone()) => end,
            () = forward_responses(&mut from_server, &mut to_client, state) => End::Closed,
        }
    };
    match end {
        End::Closed => {}
        End::Reset => {
            let _ = client.set_zero_linger();
        }
        // Neither side receives anything more. Discard the client's data until it gives up.
        End::Silent => {
            let _ = copy(&mut client, &mut sink()).await;
        }
    }
    drop(client);
    let _ = tokio::time::timeout(SERVER_LINGER, copy(&mut server, &mut sink())).await;
}

/// Forwards data from the client to the server.
async fn forward_requests(
    from: &mut (impl AsyncRead + Unpin),
    to: &mut (impl AsyncWrite + Unpin),
    mut state: watch::Receiver<State>,
) -> End {
    let mut buffer = vec![0; 1 << 16];
    while let Ok(length @ 1..) = from.read(&mut buffer).await {
        let fault = state.borrow().fault;
        match fault {
            Fault::Slow(delay) => sleep(delay).await,
            Fault::Held => {
                let _ = state.wait_for(|current| current.fault != Fault::Held).await;
            }
            _ => {}
        }
        if to.write_all(&buffer[..length]).await.is_err() {
            break;
        }
        if fault == Fault::Reset {
            return End::Reset;
        }
    }
    End::Closed
}

/// Forwards data from the server to the client.
async fn forward_responses(
    from: &mut (impl AsyncRead + Unpin),
    to: &mut (impl AsyncWrite + Unpin),
    state: watch::Receiver<State>,
) {
    let mut buffer = vec![0; 1 << 16];
    while let Ok(length @ 1..) = from.read(&mut buffer).await {
        let fault = state.borrow().fault;
        match fault {
            Fault::Slow(delay) => sleep(delay).await,
            Fault::DropResponses => {
                let _ = copy(from, &mut sink()).await;
                std::future::pending::<()>().await;
            }
            _ => {}
        }
        if to.write_all(&buffer[..length]).await.is_err() {
            return;
        }
    }
}
