//! The link that has troubles when a test says so.

use evenkeel_tests::end_to_end::{Link, Trouble, until};
use std::{
    io::ErrorKind,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    time::{Instant, timeout},
};

const SOON: Duration = Duration::from_millis(300);
const PATIENCE: Duration = Duration::from_secs(60);

/// A server that sends back what it gets, and counts it.
async fn echo() -> (u16, Arc<AtomicUsize>) {
    let listener = TcpListener::bind(("127.0.0.1", 0)).await.expect("a port");
    let port = listener.local_addr().expect("its address").port();
    let arrived = Arc::new(AtomicUsize::new(0));
    let counts = arrived.clone();
    tokio::spawn(async move {
        while let Ok((mut client, _)) = listener.accept().await {
            let counts = counts.clone();
            tokio::spawn(async move {
                let mut buffer = [0; 16];
                while let Ok(length @ 1..) = client.read(&mut buffer).await {
                    counts.fetch_add(length, Ordering::SeqCst);
                    let _ = client.write_all(&buffer[..length]).await;
                }
            });
        }
    });
    (port, arrived)
}

/// Says something, and waits for the answer.
async fn says(client: &mut TcpStream) -> std::io::Result<usize> {
    client.write_all(b"hello").await?;
    let mut buffer = [0; 16];
    let answer = timeout(PATIENCE, client.read(&mut buffer)).await;
    answer.expect("an answer")
}

/// Waits until so many bytes have arrived, and a little for more.
async fn have_arrived(arrived: &AtomicUsize, bytes: usize) -> bool {
    let count = || arrived.load(Ordering::SeqCst);
    until("they arrive", PATIENCE, async || count() >= bytes).await;
    tokio::time::sleep(SOON).await;
    count() == bytes
}

#[tokio::test]
async fn each_trouble_is_what_it_says() {
    let (server, arrived) = echo().await;
    let link = Link::to(server).await;
    let reach = async || {
        let mut client = TcpStream::connect(("127.0.0.1", link.port()))
            .await
            .expect("the link listens");
        assert!(matches!(says(&mut client).await, Ok(5)));
        arrived.store(0, Ordering::SeqCst);
        client
    };

    let mut client = reach().await;
    link.has(Trouble::Slow(SOON / 4));
    let began = Instant::now();
    assert!(matches!(says(&mut client).await, Ok(5)));
    assert!(began.elapsed() >= SOON / 2);

    link.has(Trouble::Cut);
    assert!(matches!(says(&mut client).await, Ok(0) | Err(_)));

    link.has(Trouble::None);
    let mut client = reach().await;
    link.has(Trouble::Reset);
    let answer = says(&mut client).await;
    assert_eq!(
        answer.map_err(|error| error.kind()),
        Err(ErrorKind::ConnectionReset)
    );
    assert!(have_arrived(&arrived, 5).await);

    for (trouble, arrives, after) in [
        (Trouble::Silent, 0, 0),
        (Trouble::Unanswered, 5, 5),
        (Trouble::Held, 0, 5),
    ] {
        link.has(Trouble::None);
        let mut client = reach().await;
        link.has(trouble);
        let answer = timeout(SOON, says(&mut client)).await;
        assert!(answer.is_err(), "{trouble:?}");
        assert!(have_arrived(&arrived, arrives).await, "{trouble:?}");
        drop(client);
        link.has(Trouble::None);
        assert!(have_arrived(&arrived, after).await, "{trouble:?}");
    }
}

#[tokio::test]
async fn it_can_lead_elsewhere() {
    let ((one, _), (other, arrived)) = (echo().await, echo().await);
    let link = Link::to(one).await;
    let reach = async || {
        TcpStream::connect(("127.0.0.1", link.port()))
            .await
            .expect("the link listens")
    };
    let mut client = reach().await;
    assert!(matches!(says(&mut client).await, Ok(5)));
    link.lead_to(other);
    assert!(matches!(says(&mut client).await, Ok(0) | Err(_)));
    assert!(matches!(says(&mut reach().await).await, Ok(5)));
    assert_eq!(arrived.load(Ordering::SeqCst), 5);
}
