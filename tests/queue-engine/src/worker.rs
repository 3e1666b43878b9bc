//! The worker, which connects again after any error.

use crate::{PORT, Result, has_bug};
use std::{env, time::Duration};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader},
    net::TcpStream,
    time::{sleep, timeout},
};

/// A connection that is silent for this long may have lost its peer.
const SILENCE: Duration = Duration::from_secs(15);
const SECOND: Duration = Duration::from_secs(1);

pub async fn run() -> Result {
    let id = env::var("EVENKEEL_EXECUTOR_ID")?;
    loop {
        if let Err(error) = serve(&id).await {
            eprintln!("connecting again: {error}");
        }
        sleep(SECOND).await;
    }
}

async fn serve(id: &str) -> Result {
    let stream = timeout(SILENCE, TcpStream::connect(("engine", PORT))).await??;
    let (reader, mut writer) = stream.into_split();
    writer.write_all(format!("{id}\n").as_bytes()).await?;
    let mut lines = BufReader::new(reader).lines();
    let limit = if has_bug("no-read-timeout") {
        Duration::MAX
    } else {
        SILENCE
    };
    while let Some(line) = timeout(limit, lines.next_line()).await?? {
        let number: u64 = line.parse()?;
        for factor in 1..=3 {
            sleep(SECOND).await;
            writer
                .write_all(format!("{}\n", factor * number).as_bytes())
                .await?;
        }
        writer.write_all(b"end\n").await?;
    }
    Ok(())
}
