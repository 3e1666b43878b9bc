//! A mock HTTP server that stands in for a cluster's API server.

use std::{
    io::{BufRead, BufReader, Read, Write},
    net::{SocketAddr, TcpListener, TcpStream},
    sync::Arc,
    thread,
};

/// A status code, extra header lines (each ending in CRLF), and a body.
pub type Response = (u16, String, String);

/// Serves requests until the test process exits. `respond` gets each request line and body.
pub fn serve(respond: impl Fn(&str, &[u8]) -> Response + Send + Sync + 'static) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address");
    let respond = Arc::new(respond);
    thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let respond = respond.clone();
            thread::spawn(move || while handle_request(&stream, &*respond).is_some() {});
        }
    });
    address
}

/// Handles one request. Returns `None` when the connection is closed.
fn handle_request(mut stream: &TcpStream, respond: &dyn Fn(&str, &[u8]) -> Response) -> Option<()> {
    let mut reader = BufReader::new(stream);
    let (mut request_line, mut line, mut length) = (String::new(), String::new(), 0);
    reader
        .read_line(&mut request_line)
        .ok()
        .filter(|read| *read > 0)?;
    while line != "\r\n" {
        line.clear();
        reader.read_line(&mut line).ok().filter(|read| *read > 0)?;
        if let Some(text) = line.to_lowercase().strip_prefix("content-length:") {
            length = text.trim().parse().expect("a number");
        }
    }
    let mut body = vec![0; length];
    reader.read_exact(&mut body).ok()?;
    let (code, headers, body) = respond(request_line.trim(), &body);
    let head = format!("HTTP/1.1 {code} Said\r\nContent-Type: application/json\r\n{headers}");
    let text = format!("{head}Content-Length: {}\r\n\r\n{body}", body.len());
    stream.write_all(text.as_bytes()).ok()
}

/// Returns a kubeconfig for the server at `address`.
pub fn kubeconfig(address: SocketAddr) -> String {
    format!(
        "apiVersion: v1
kind: Config
clusters: [{{name: c, cluster: {{server: 'http://{address}'}}}}]
users: [{{name: u, user: {{}}}}]
contexts: [{{name: x, context: {{cluster: c, user: u}}}}]
current-context: x
"
    )
}
