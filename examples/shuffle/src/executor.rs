//! The executor, which runs the driver's tasks and serves its outputs to other executors.

use crate::{BoxError, Connect, Listener, PARTITIONS, Socket};
use evenkeel::ExecutorId;
use futures::StreamExt;
use std::{cell::RefCell, collections::BTreeMap, time::Duration};
use tokio::time::{sleep, timeout};

const NUMBERS_PER_PART: u64 = 1000;
/// These pauses stand for the time that real tasks take.
const MAP_TIME: Duration = Duration::from_secs(2);
const MERGE_TIME: Duration = Duration::from_millis(500);
const FETCH_TIMEOUT: Duration = Duration::from_secs(10);
const RECONNECT_PAUSE: Duration = Duration::from_secs(1);

type Partitions = [Vec<u64>; PARTITIONS];

struct Executor {
    address: String,
    connect: Connect,
    /// The partitions of each job and part.
    outputs: RefCell<BTreeMap<(u64, u64), Partitions>>,
}

/// Works for the driver at `url`, and reconnects whenever the connection ends.
pub async fn serve(id: ExecutorId, url: &str, listener: Listener, connect: Connect) {
    let executor = &Executor {
        address: listener.address,
        connect,
        outputs: RefCell::default(),
    };
    let fetches = listener.sockets.for_each_concurrent(None, async |socket| {
        let _ = timeout(FETCH_TIMEOUT, executor.deliver(socket)).await;
    });
    let tasks = async {
        loop {
            let _ = executor.run_tasks(id, url).await;
            sleep(RECONNECT_PAUSE).await;
        }
    };
    tokio::join!(fetches, tasks);
}

impl Executor {
    async fn run_tasks(&self, id: ExecutorId, url: &str) -> Result<(), BoxError> {
        let mut driver = (self.connect)(url.to_owned()).await?;
        driver.send(&id.to_string()).await?;
        loop {
            let request = driver.receive().await?;
            let response = match Vec::from_iter(request.split(' '))[..] {
                ["map", job, part] => self.map(job.parse()?, part.parse()?).await,
                ["reduce", job, partition, ref inputs @ ..] => {
                    self.reduce(job, partition, inputs).await?
                }
                _ => return Err("the request is not valid".into()),
            };
            driver.send(&response).await?;
        }
    }

    /// Keeps the output, and deletes those of other jobs. Returns where to fetch it.
    async fn map(&self, job: u64, part: u64) -> String {
        sleep(MAP_TIME).await;
        let mut partitions = Partitions::default();
        let numbers = part * NUMBERS_PER_PART..(part + 1) * NUMBERS_PER_PART;
        for (number, partition) in numbers.zip((0..PARTITIONS).cycle()) {
            partitions[partition].push(job * number * number);
        }
        let mut outputs = self.outputs.borrow_mut();
        outputs.retain(|(other, _), _| *other == job);
        outputs.insert((job, part), partitions);
        self.address.clone()
    }

    async fn reduce(&self, job: &str, partition: &str, from: &[&str]) -> Result<String, BoxError> {
        let mut sum = 0;
        for input in from {
            let (part, address) = input.split_once('@').ok_or("the input is not valid")?;
            match self
                .fetch(address, &format!("{job} {part} {partition}"))
                .await
            {
                Ok(values) => sum += values.iter().sum::<u64>(),
                Err(_) => return Ok(format!("missing {part}")),
            }
            sleep(MERGE_TIME).await;
        }
        Ok(sum.to_string())
    }

    async fn fetch(&self, address: &str, request: &str) -> Result<Vec<u64>, BoxError> {
        let mut mapper = timeout(FETCH_TIMEOUT, (self.connect)(address.to_owned())).await??;
        numbers(&mapper.call(request, FETCH_TIMEOUT).await?)
    }

    /// Responds to a fetch. Without the requested output, it closes the connection.
    async fn deliver(&self, mut reducer: Socket) -> Result<(), BoxError> {
        let [job, part, partition] = numbers(&reducer.receive().await?)?[..] else {
            return Err("the request is not valid".into());
        };
        let partition = usize::try_from(partition)?;
        let values = self.outputs.borrow().get(&(job, part)).and_then(|output| {
            Some(Vec::from_iter(
                output.get(partition)?.iter().map(u64::to_string),
            ))
        });
        let values = values.ok_or("there is no such output")?;
        Ok(reducer.send(&values.join(" ")).await?)
    }
}

fn numbers(line: &str) -> Result<Vec<u64>, BoxError> {
    line.split(' ').map(|word| Ok(word.parse()?)).collect()
}
