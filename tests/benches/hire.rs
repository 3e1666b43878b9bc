//! Measures how quickly many executors of a pool are hired and connect to the client program. The
//! pods are on a real control plane, and a task in this process stands in for each. Run with `cargo
//! bench -p evenkeel-tests --bench hire -- [EXECUTORS [ROUNDS]]`.

use evenkeel_tests::{
    control_plane::{ControlPlane, assets, missing_message},
    end_to_end::{TestEnv, binary},
};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde_json::{Value, json};
use std::{
    io,
    process::{ExitCode, Stdio},
    time::{Duration, Instant},
};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines},
    net::{TcpSocket, TcpStream},
    process::Command,
    sync::mpsc,
    time::sleep,
};

const TOKEN: &str = "bench";

#[tokio::main]
async fn main() -> io::Result<ExitCode> {
    if !std::env::args().any(|arg| arg == "--bench") {
        // `cargo test --benches` only checks that the benchmark starts.
        println!("this benchmark only runs under cargo bench");
        return Ok(ExitCode::SUCCESS);
    }
    if assets().is_none() {
        eprintln!("{}", missing_message());
        return Ok(ExitCode::FAILURE);
    }
    let files = getrlimit(Resource::Nofile);
    let current = files.maximum;
    setrlimit(Resource::Nofile, Rlimit { current, ..files })?;
    let mut numbers = std::env::args().filter_map(|arg| arg.parse().ok());
    let (size, rounds) = (numbers.next(), numbers.next());
    measure(size.unwrap_or(1000), rounds.unwrap_or(5)).await?;
    Ok(ExitCode::SUCCESS)
}

async fn measure(size: usize, rounds: usize) -> io::Result<()> {
    let plane = ControlPlane::builder()
        .scheduler(true)
        .controller_manager(true);
    let env = TestEnv::with_control_plane(plane.kwok_nodes(size / 1000 + 1).start().await).await;
    env.admin.create_namespace("warm").await;
    let file = json!({"fleet": "warm", "cluster": "kube", "namespace": "warm", "shutdown": "leave",
        "config": {"owner": "none", "protect_busy": true},
        "groups": {"workers": {"target": size, "pool": true, "image": "registry.example/worker:1"}}});
    std::fs::write(env.dir().join("pool.json"), file.to_string())?;
    std::fs::write(env.dir().join("token"), TOKEN)?;
    let mut run = Command::new(binary());
    let args = "run pool.json --format json --listen 127.0.0.1:0 --token-file token --kubeconfig";
    run.args(args.split(' ')).arg(env.kubeconfig());
    let run = run.current_dir(env.dir()).env("NO_PROXY", "127.0.0.1");
    let mut run = run.stdout(Stdio::piped()).kill_on_drop(true).spawn()?;
    let mut lines = BufReader::new(run.stdout.take().expect("piped")).lines();
    let first: Value = lines.next_line().await?.unwrap_or_default().parse()?;
    let address = first["url"].as_str().unwrap_or_default();
    let address = address.trim_start_matches("http://").to_owned();

    let (is_full, mut full) = mpsc::unbounded_channel();
    let pool = address.clone();
    tokio::spawn(async move {
        let mut started = 0;
        while let Ok(Some(line)) = lines.next_line().await {
            let line: Value = line.parse().unwrap_or_default();
            if let (Some("started"), Some(id)) =
                (line["notice"].as_str(), line["executor"].as_str())
            {
                tokio::spawn(stand_in(pool.clone(), id.to_owned()));
                started += 1;
            } else if line["at_target"] == true && started >= size {
                started = 0;
                let _ = is_full.send(());
            }
        }
    });
    for round in 1..=rounds {
        full.recv().await.expect("the pool fills");
        let program = TcpSocket::new_v4()?;
        program.bind(([127, 0, 0, 1], 0).into())?;
        let program = program.listen(u32::try_from(size).unwrap_or(u32::MAX))?;
        let request = json!({"count": size, "args": [program.local_addr()?]});
        let start = Instant::now();
        let mut response = post(&address, "hires", &request).await?;
        for _ in 0..size {
            program.accept().await?;
            next(&mut response).await?;
        }
        let took = start.elapsed();
        println!("round {round}: {size} hired and registered in {took:.2?}");
    }
    Ok(())
}

/// Acts as an executor: waits to be hired, then connects to the address that it receives.
async fn stand_in(pool: String, id: String) -> io::Result<()> {
    let standby = async || {
        next(&mut post(&pool, &format!("executors/{id}/standby"), &Value::Null).await?).await
    };
    loop {
        if let Some(program) = standby().await.unwrap_or_default()["args"][0].as_str() {
            return TcpStream::connect(program).await.map(drop);
        }
        sleep(Duration::from_secs(1)).await;
    }
}

async fn post(address: &str, path: &str, body: &Value) -> io::Result<Lines<BufReader<TcpStream>>> {
    let (mut stream, body) = (TcpStream::connect(address).await?, body.to_string());
    let head = format!("Authorization: Bearer {TOKEN}\r\nContent-Type: application/json");
    let length = body.len();
    let text =
        format!("POST /v1/{path} HTTP/1.0\r\n{head}\r\nContent-Length: {length}\r\n\r\n{body}");
    stream.write_all(text.as_bytes()).await?;
    Ok(BufReader::new(stream).lines())
}

/// Returns the next JSON object of a streaming response.
async fn next(lines: &mut Lines<BufReader<TcpStream>>) -> io::Result<Value> {
    loop {
        let line = lines.next_line().await?;
        let line = line.ok_or(io::ErrorKind::UnexpectedEof)?;
        if line.starts_with('{') {
            return Ok(line.parse()?);
        }
    }
}
