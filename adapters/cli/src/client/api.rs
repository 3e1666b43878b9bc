//! A blocking client for the control API of a running fleet, found by name on this machine or by
//! URL elsewhere.

use crate::{
    client::{
        local,
        tls::{self, TlsError, Trust},
        token::Token,
    },
    exit::{CliError, Exit},
};
use evenkeel_driver::command::{is_own_procfs, is_own_server, process_space};
use http::{HeaderMap, Method, Request, Response, Uri, header};
use http_body_util::{BodyExt, Full, Limited};
use hyper::{
    body::{Bytes, Incoming},
    client::conn::http1,
};
use hyper_util::rt::TokioIo;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::{
    cell::Cell,
    error::Error,
    net::SocketAddr,
    path::{Path, PathBuf},
    time::Duration,
};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::{TcpStream, UnixStream},
    runtime::{self, Runtime},
    time::timeout,
};

/// Maximum size of a response body. The in-memory flight record is 16 MiB, and its report is not
/// much larger.
const MAX_BODY_BYTES: usize = 256 << 20;
/// Timeout for a request, including its response body.
const TIMEOUT: Duration = Duration::from_secs(10);

type BoxError = Box<dyn Error + Send + Sync>;

/// A client for one control API.
pub struct Api {
    endpoint: Endpoint,
    token: Option<Token>,
    trust: Trust,
    runtime: Option<Runtime>,
    /// The client's and the server's address of the latest TCP connection.
    addresses: Cell<Option<(SocketAddr, SocketAddr)>>,
}

/// The address of a control API.
enum Endpoint {
    /// A base URL without a trailing slash.
    Url(String),
    Socket(PathBuf),
}

trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

/// A failed request to the control API.
pub struct ApiError {
    /// The HTTP status, if the control API responded.
    pub code: Option<u16>,
    exit: Exit,
    message: String,
    is_permanent: bool,
}

impl ApiError {
    /// Returns whether the client or the server is misconfigured for TLS, so that repeating the
    /// request would not help.
    pub fn is_permanent(&self) -> bool {
        self.is_permanent
    }
}

impl From<ApiError> for CliError {
    fn from(error: ApiError) -> Self {
        Self(error.exit, error.message)
    }
}

impl Api {
    /// Returns a client for a local fleet's name or for a URL. With neither, selects the only local
    /// fleet.
    pub fn resolve(fleet: Option<&str>, token_file: Option<&PathBuf>) -> Result<Self, CliError> {
        match fleet.filter(|fleet| !local::is_name(fleet)) {
            Some(url) => Self::from_url(url, token_file),
            None => Self::new(Endpoint::Socket(local::find(fleet)?), token_file),
        }
    }

    /// Returns a client for a URL. The `http://` prefix is optional.
    pub fn from_url(url: &str, token_file: Option<&PathBuf>) -> Result<Self, CliError> {
        let url = url.trim_end_matches('/');
        let url = match url.contains("://") {
            true => url.to_owned(),
            false => format!("http://{url}"),
        };
        Self::new(Endpoint::Url(url), token_file)
    }

    /// Trusts only the CAs in `ca_file`, if it is given.
    pub fn trusting(mut self, ca_file: Option<&PathBuf>) -> Result<Self, CliError> {
        if let (Some(file), Endpoint::Url(url)) = (ca_file, &self.endpoint) {
            // Fail before a token is sent unencrypted by mistake.
            if !url.starts_with("https://") {
                return Err(format!("{url}: --ca-file requires an https:// URL").into());
            }
            self.trust = Trust::file(file)?;
        }
        Ok(self)
    }

    /// Authenticates with `token` instead of a token file.
    pub fn with_token(mut self, token: Option<String>) -> Self {
        self.token = token.map(Token::fixed);
        self
    }

    /// Returns a client for a Unix socket.
    pub fn from_socket(socket: &Path) -> Result<Self, CliError> {
        Self::new(Endpoint::Socket(socket.to_owned()), None)
    }

    fn new(endpoint: Endpoint, token_file: Option<&PathBuf>) -> Result<Self, CliError> {
        let token = token_file.map(|file| Token::read(file)).transpose()?;
        let runtime = runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| CliError(Exit::Unreachable, error.to_string()))?;
        Ok(Self {
            endpoint,
            token,
            trust: Trust::default(),
            runtime: Some(runtime),
            addresses: Cell::default(),
        })
    }

    fn name(&self) -> String {
        match &self.endpoint {
            Endpoint::Url(url) => url.clone(),
            Endpoint::Socket(path) => path.display().to_string(),
        }
    }

    /// Returns the name of the run, such as `demo.1`, if it is local.
    pub fn run_name(&self) -> Option<String> {
        match &self.endpoint {
            Endpoint::Url(_) => None,
            Endpoint::Socket(path) => local::run_name(path),
        }
    }

    /// Returns whether the open stream leads to a driver of this user on this machine. `host` is the
    /// machine that the driver claims to be on, which distinguishes it from the end of a tunnel.
    pub fn is_own_driver(&self, host: &str) -> bool {
        let is_here = host == process_space();
        match self.endpoint {
            // Sockets are in a directory of this user. Without `/proc`, a machine has no id.
            Endpoint::Socket(_) => is_here || !is_own_procfs(),
            Endpoint::Url(_) => {
                let addresses = self.addresses.get();
                is_here && addresses.is_some_and(|(client, server)| is_own_server(client, server))
            }
        }
    }

    /// Sends a GET request for a path under `/v1` and parses the JSON response.
    pub fn get<T: DeserializeOwned>(&self, resource: &str) -> Result<T, CliError> {
        let response = self.fetch(Method::GET, &format!("/v1/{resource}"), None)?;
        serde_json::from_slice(&response).map_err(|_| self.not_an_api_error(200).into())
    }

    /// Sends a request with a JSON body to a path under `/v1` and discards the response body.
    pub fn send_json(&self, method: Method, resource: &str, body: &Value) -> Result<(), ApiError> {
        let body = Some(body.to_string());
        self.fetch(method, &format!("/v1/{resource}"), body)
            .map(drop)
    }

    /// Sends a request that changes the desired state, and returns what the driver says will happen.
    pub fn change(&self, method: Method, resource: &str, body: &Value) -> Result<String, ApiError> {
        let response = self.exchange(method, &format!("/v1/{resource}"), Some(body.to_string()))?;
        let effect = response
            .headers()
            .get(evenkeel_runtime::verdict::EFFECT_HEADER);
        let effect = effect.and_then(|it| it.to_str().ok());
        Ok(effect.unwrap_or("The request was accepted.").to_owned())
    }

    /// Returns whether this run holds the fleet's lease.
    pub fn is_leader(&self) -> bool {
        self.fetch(Method::GET, "/readyz", None).is_ok()
    }

    /// Returns whether the endpoint accepts connections.
    pub fn is_reachable(&self) -> bool {
        self.block_on(TIMEOUT, self.connect()).is_ok()
    }

    /// Sends a GET request and returns its response as a stream of unlimited duration.
    pub fn get_stream(&self, resource: &str) -> Result<ResponseStream<'_>, ApiError> {
        self.open_stream(Method::GET, resource, None)
    }

    /// Like `get_stream`, but with any method and an optional body.
    pub fn open_stream(
        &self,
        method: Method,
        resource: &str,
        body: Option<&Value>,
    ) -> Result<ResponseStream<'_>, ApiError> {
        let (path, body) = (format!("/v1/{resource}"), body.map(Value::to_string));
        let response = self.block_on(TIMEOUT, self.send(method, &path, body));
        let response = response.map_err(|error| self.transport_error(&error))?;
        let (head, body) = response.into_parts();
        let code = head.status.as_u16();
        if code == 200 {
            return Ok(ResponseStream {
                api: self,
                headers: head.headers,
                body,
            });
        }
        let body = self.block_on(TIMEOUT, read_body(body));
        Err(self.response_error(code, &body.unwrap_or_default()))
    }

    fn fetch(&self, method: Method, path: &str, body: Option<String>) -> Result<Bytes, ApiError> {
        self.exchange(method, path, body).map(Response::into_body)
    }

    fn exchange(
        &self,
        method: Method,
        path: &str,
        body: Option<String>,
    ) -> Result<Response<Bytes>, ApiError> {
        let result = self.block_on(TIMEOUT, async {
            let (head, body) = self.send(method, path, body).await?.into_parts();
            Ok(Response::from_parts(head, read_body(body).await?))
        });
        let response = result.map_err(|error| self.transport_error(&error))?;
        match response.status().as_u16() {
            200..300 => Ok(response),
            code => Err(self.response_error(code, response.body())),
        }
    }

    fn block_on<T>(
        &self,
        time_limit: Duration,
        future: impl Future<Output = Result<T, BoxError>>,
    ) -> Result<T, BoxError> {
        let runtime = self.runtime.as_ref().ok_or("the client is closed")?;
        let result = runtime.block_on(async { timeout(time_limit, future).await });
        result.unwrap_or_else(|_| Err(format!("no response within {time_limit:?}").into()))
    }

    async fn connect(&self) -> Result<Box<dyn Stream>, BoxError> {
        Ok(match &self.endpoint {
            Endpoint::Url(url) => {
                let url: Uri = url.parse()?;
                let (host, port) = host_and_port(&url)?;
                let stream = TcpStream::connect(format!("{host}:{port}")).await?;
                self.addresses
                    .set(stream.local_addr().ok().zip(stream.peer_addr().ok()));
                match url.scheme_str() {
                    Some("https") => Box::new(tls::connect(stream, host, &self.trust).await?),
                    _ => Box::new(stream),
                }
            }
            Endpoint::Socket(path) => Box::new(UnixStream::connect(path).await?),
        })
    }

    async fn send(
        &self,
        method: Method,
        path: &str,
        body: Option<String>,
    ) -> Result<Response<Incoming>, BoxError> {
        let mut request = Request::builder().method(method);
        if let Some(token) = &self.token {
            request = request.header(header::AUTHORIZATION, format!("Bearer {}", token.current()));
        }
        if body.is_some() {
            request = request.header(header::CONTENT_TYPE, "application/json");
        }
        let body = Full::new(Bytes::from(body.unwrap_or_default()));
        request = match &self.endpoint {
            Endpoint::Url(url) => {
                let url: Uri = url.parse()?;
                let host = url.authority().map_or("", |authority| authority.as_str());
                let path = format!("{}{path}", url.path().trim_end_matches('/'));
                request.uri(path).header(header::HOST, host)
            }
            Endpoint::Socket(_) => request.uri(path).header(header::HOST, "localhost"),
        };
        let stream = TokioIo::new(self.connect().await?);
        let (mut sender, connection) = http1::handshake(stream).await?;
        tokio::spawn(connection);
        Ok(sender.send_request(request.body(body)?).await?)
    }

    fn transport_error(&self, error: &BoxError) -> ApiError {
        if let Some(TlsError(reason)) = error.downcast_ref() {
            return ApiError {
                is_permanent: true,
                ..self.unreachable_error(reason)
            };
        }
        // Report the root cause, such as "connection refused", which says more than its wrappers.
        let mut root_cause: &dyn Error = &**error;
        while let Some(source) = root_cause.source() {
            root_cause = source;
        }
        let hint = match self.endpoint {
            Endpoint::Url(_) => "; is a fleet running with --listen at that address?",
            Endpoint::Socket(_) => "",
        };
        self.unreachable_error(&format!("{root_cause}{hint}"))
    }

    /// Returns an error for a control API that is unreachable for the given reason.
    fn unreachable_error(&self, message: &str) -> ApiError {
        ApiError {
            code: None,
            exit: Exit::Unreachable,
            message: format!("{}: {message}", self.name()),
            is_permanent: false,
        }
    }

    fn not_an_api_error(&self, code: u16) -> ApiError {
        let code = match code {
            200 => String::new(),
            code => format!(" ({code})"),
        };
        self.unreachable_error(&format!("not an Evenkeel control API{code}"))
    }

    /// Converts an error response into an `ApiError`.
    fn response_error(&self, code: u16, body: &[u8]) -> ApiError {
        let url = self.name();
        let problem: Value = serde_json::from_slice(body).unwrap_or_default();
        let mut token = self.token.iter();
        let has_fields = token.any(|token| token.current().contains(char::is_whitespace));
        let message = match (code, problem["detail"].as_str()) {
            (401, Some(detail)) if detail.contains("service account") => {
                format!("{url} rejected the token: {detail}")
            }
            (401, _) if has_fields => {
                format!(
                    "{url} rejected the token; its file must contain only the token, without a name or a limit"
                )
            }
            (401, _) if self.token.is_some() => format!("{url} rejected the token"),
            (401, _) => format!("{url} requires a token; pass it with --token-file"),
            (_, Some(detail)) => detail.to_owned(),
            (code, None) => return self.not_an_api_error(code),
        };
        ApiError {
            code: Some(code),
            exit: match code {
                500.. => Exit::Unreachable,
                _ => Exit::Usage,
            },
            message,
            is_permanent: false,
        }
    }
}

impl Drop for Api {
    fn drop(&mut self) {
        // Do not wait for a pending DNS lookup.
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

/// A streaming response.
pub struct ResponseStream<'a> {
    api: &'a Api,
    headers: HeaderMap,
    body: Incoming,
}

impl ResponseStream<'_> {
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// Returns the next chunk, or `None` if the stream ended normally.
    pub fn next(&mut self) -> Result<Option<Bytes>, ApiError> {
        self.next_within(Duration::MAX)
    }

    /// Like `next`, but fails if no data arrives within the time limit.
    pub fn next_within(&mut self, time_limit: Duration) -> Result<Option<Bytes>, ApiError> {
        let (api, body) = (self.api, &mut self.body);
        let next = api.block_on(time_limit, async {
            while let Some(frame) = body.frame().await {
                if let Ok(data) = frame?.into_data() {
                    return Ok(Some(data));
                }
            }
            Ok(None)
        });
        next.map_err(|_| api.unreachable_error("connection lost"))
    }
}

async fn read_body(body: Incoming) -> Result<Bytes, BoxError> {
    Ok(Limited::new(body, MAX_BODY_BYTES)
        .collect()
        .await?
        .to_bytes())
}

fn host_and_port(url: &Uri) -> Result<(&str, u16), BoxError> {
    let default_port = match url.scheme_str() {
        Some("http") => 80,
        Some("https") => 443,
        _ => return Err("the URL must start with http:// or https://".into()),
    };
    let host = url.host().ok_or("the URL has no host")?;
    Ok((host, url.port_u16().unwrap_or(default_port)))
}
