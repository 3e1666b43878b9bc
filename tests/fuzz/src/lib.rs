//! Fuzz targets for all external input. Each is a function that takes arbitrary bytes and must
//! return without panicking or hanging.
//!
//! `cargo fuzz run --fuzz-dir tests/fuzz --sanitizer none NAME` searches for inputs that break a
//! target. Those found are stored in `corpus/NAME` and replayed by `cargo test`.
//! `cargo run -p evenkeel-fuzz --bin NAME FILE…` replays files manually.

use evenkeel::{
    Fleet, PodTemplate, Running,
    core::{Revision, Uid},
    fake::{FakeCluster, World, WorldConfig},
    http::{Options, Server},
    kube::KubeCluster,
    port::{Cluster, LeaseRequest, ListParams, Request},
};
use futures::StreamExt;
use http::Response;
use kube::{Client, client::Body};
use std::{
    convert::Infallible,
    net::SocketAddr,
    num::NonZero,
    path::Path,
    sync::{Arc, LazyLock},
    time::Duration,
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    runtime::Runtime,
};

/// A fuzz target.
pub type Target = fn(&[u8]);

/// All fuzz targets by name.
pub const TARGETS: &[(&str, Target)] = &[
    ("fleet_file", fleet_file),
    ("scenario", scenario),
    ("story", story),
    ("flight_record", flight_record),
    ("listing", listing),
    ("watch", watch),
    ("answer", answer),
    ("request", request),
];

/// Defines a target's entry point: for libFuzzer when fuzzing, and otherwise a `main` that replays
/// the files in its arguments.
#[macro_export]
macro_rules! target {
    ($name:ident) => {
        #[cfg(fuzzing)]
        libfuzzer_sys::fuzz_target!(|data: &[u8]| $crate::$name(data));

        #[cfg(not(fuzzing))]
        fn main() -> std::io::Result<()> {
            for file in std::env::args_os().skip(1) {
                $crate::replay_file($crate::$name, file.as_ref())?;
            }
            Ok(())
        }
    };
}

/// Feeds a file to a target.
///
/// # Errors
/// Returns an error if the file cannot be read.
pub fn replay_file(target: Target, file: &Path) -> std::io::Result<()> {
    target(&std::fs::read(file)?);
    Ok(())
}

/// Parses a fleet file.
pub fn fleet_file(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    if let Ok(file) = evenkeel::file::parse(&text, "fleet.yaml") {
        let _ = (file.desired_groups(), file.templates());
    }
}

/// Parses and runs a scenario file.
pub fn scenario(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    let _ = evenkeel_sim::check::run_text(&text, "scenario.yaml");
}

/// Parses a simulator test case, and an explorer path.
pub fn story(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    let _ = evenkeel_sim::test_case::TestCase::parse(&text);
    let _ = evenkeel_sim::explore::Path::parse(&text);
}

/// Replays a flight record and renders its report page.
pub fn flight_record(data: &[u8]) {
    let _ = evenkeel::runtime::replay(data);
    let _ = evenkeel::timeline::of_flight("flight.jsonl", data);
}

const FIRST: Revision = Revision(NonZero::<u64>::MIN);

/// Returns a cluster whose server sends the same response to every request. The first byte selects
/// the status code, and the rest is the body.
fn cluster(data: &[u8]) -> KubeCluster {
    const CODES: [u16; 8] = [200, 201, 409, 403, 404, 410, 422, 500];
    let (first, body) = data.split_first().unwrap_or((&0, &[]));
    let code = CODES[usize::from(*first) % CODES.len()];
    let body = body.to_vec();
    let server = tower::service_fn(move |_: http::Request<Body>| {
        let mut response = Response::new(Body::from(body.clone()));
        *response.status_mut() = code.try_into().expect("a status");
        std::future::ready(Ok::<_, Infallible>(response))
    });
    KubeCluster::from_client(Client::new(server, "default"), "default", "demo")
}

fn run(act: impl AsyncFnOnce()) {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    runtime.expect("a runtime").block_on(act());
}

/// Decodes an API server's response to a list of pods and claims.
pub fn listing(data: &[u8]) {
    run(async || {
        let options = ListParams {
            all: true,
            claims: true,
        };
        let _ = cluster(data).list(options, Duration::MAX).await;
    });
}

/// Decodes an API server's watch stream.
pub fn watch(data: &[u8]) {
    run(async || {
        if let Ok(events) = cluster(data).watch(FIRST).await {
            events.count().await;
        }
    });
}

/// Decodes an API server's response to a create, a delete and a lease read.
pub fn answer(data: &[u8]) {
    run(async || {
        let cluster = cluster(data);
        let create = Request::Create {
            name: "demo-exec-1-1".into(),
            manifest: "{}".to_owned(),
        };
        let delete = Request::Delete {
            name: "demo-exec-1-1".into(),
            uid: Some(Uid::from("u")),
            revision: Some(FIRST),
        };
        cluster.submit(create).await;
        cluster.submit(delete).await;
        let _ = cluster.lease(LeaseRequest::Get).await;
    });
}

/// A fleet that is served over HTTP, and its address.
struct Served {
    runtime: Runtime,
    address: SocketAddr,
    _fleet: (Running, Server),
}

fn served() -> Served {
    let runtime = Runtime::new().expect("a runtime");
    let fleet = runtime.block_on(async {
        let pod =
            serde_json::json!({"spec": {"containers": [{"name": "worker", "image": "worker:1"}]}});
        let template = PodTemplate::from_value(pod).expect("a valid template");
        let mut config = evenkeel::defaults::config();
        // Cap the fleet's size, whatever target a request sets.
        config.growing.max_executors = Some(3);
        let fleet = Fleet::builder("demo").config(config);
        let cluster = FakeCluster::new(World::new(WorldConfig::default()), "demo");
        let fleet = fleet.group("small", 1, template).start(Arc::new(cluster));
        let fleet = fleet.expect("the fleet starts");
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address");
        let server = Server::start(listener, fleet.handle.clone(), Options::default());
        (address, (fleet, server.expect("the server starts")))
    });
    Served {
        runtime,
        address: fleet.0,
        _fleet: fleet.1,
    }
}

/// Sends the bytes to the control API, which must still serve the next request afterwards.
pub fn request(data: &[u8]) {
    static SERVED: LazyLock<Served> = LazyLock::new(served);
    SERVED.runtime.block_on(async {
        for data in [
            data,
            b"GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
        ] {
            let mut client = TcpStream::connect(SERVED.address).await.expect("connected");
            let mut response = Vec::new();
            // The server may close the connection before it has read everything.
            let _ = client.write_all(data).await;
            let _ = client.shutdown().await;
            // The notice stream never ends while the client is connected.
            let streams_notices = data.windows(11).any(|window| window == b"/v1/notices");
            if !streams_notices {
                let _ = client.read_to_end(&mut response).await;
            }
        }
    });
}

// The tests are in the library, so that `cargo test` does not have to build each target's binary.
#[cfg(test)]
mod tests {
    use super::{TARGETS, replay_file};
    use std::path::Path;

    /// Every target handles all inputs that the fuzzer has found, and one valid input.
    #[test]
    fn corpus_replays_without_panics() {
        let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus");
        for (name, target) in TARGETS {
            let files = std::fs::read_dir(corpus.join(name));
            let files: Vec<_> = files
                .unwrap_or_else(|error| panic!("{name}: {error}"))
                .map(|file| file.expect("a file").path())
                .collect();
            assert!(!files.is_empty(), "{name} has no corpus");
            for file in files {
                replay_file(*target, &file)
                    .unwrap_or_else(|error| panic!("{}: {error}", file.display()));
            }
        }
    }
}
