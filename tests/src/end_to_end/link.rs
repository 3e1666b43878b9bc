//! A link between a client and a server that fails as networks do. It sees bytes, not requests: TLS passes through.

use std::time::Duration;
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, copy, sink},
    net::{TcpListener, TcpStream},
    sync::watch,
    task::JoinHandle,
    time::sleep,
};

/// How long a server has for what has reached it, when its client is gone.
const SERVER_LINGER: Duration = Duration::from_secs(2);

/// What is wrong with a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Nothing.
    None,
    /// What is sent arrives later by this.
    Slow(Duration),
    /// Every connection is cut, and each new one too.
    Cut,
    /// What a client sends arrives, and then its connection is reset, before it can be answered.
    Reset,
    /// All that is sent is lost, and nobody is told: connections stay half open for good.
    Silent,
    /// What clients send arrives; what they are answered is lost, for good.
    DropResponses,
    /// What clients send arrives when the trouble is over, though they may have given up by then.
    Held,
}

#[derive(Clone, Copy)]
struct State {
    /// Of the server, on this machine.
    server_port: u16,
    fault: Fault,
}

/// The link; it ends when it is dropped.
pub struct Link {
    port: u16,
    state: watch::Sender<State>,
    task: JoinHandle<()>,
}

impl Link {
    /// A link to that port of this machine, with no trouble.
    ///
    /// # Panics
    /// There is no port for it.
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

    /// The port of this machine where it begins.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Has this trouble from now on.
    pub fn set_fault(&self, fault: Fault) {
        self.state.send_modify(|state| state.fault = fault);
    }

    /// Leads to another server from now on; connections to the one before are cut.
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
    /// One of the two has closed it, or it was cut.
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
        // Neither hears of the other any more: this lasts until the client gives up.
        End::Silent => {
            let _ = copy(&mut client, &mut sink()).await;
        }
    }
    drop(client);
    let _ = tokio::time::timeout(SERVER_LINGER, copy(&mut server, &mut sink())).await;
}

/// What the client sends.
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

/// What the server sends.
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
