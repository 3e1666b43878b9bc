//! The data of the key table.

use super::{
    super::{ConfigKeys, GroupKeys, RollKeys},
    Default, Key, Row,
};
use std::sync::LazyLock;

pub(super) const DURATION: &str = "a duration: `500ms`, `90s`, `10m`, `1h`";
pub(super) const QUANTITY: &str = "a quantity: `500m`, `2`, `1Gi`";

/// Abbreviations for common descriptions of accepted values.
const TAKES: [(&str, &str); 10] = [
    ("DURATION", DURATION),
    ("OR_NEVER", "a duration, or `never`"),
    ("NUMBER", "a whole number"),
    ("BOUND", "a whole number, or `none`"),
    ("SWITCH", "`true` or `false`"),
    ("TEXT", "text"),
    ("LIST", "a list of text"),
    ("QUANTITY", QUANTITY),
    ("RATE", "a rate: `2/s`, `2/min`, `2/h`"),
    ("PERCENT", "percent: a whole number from 0 to 100"),
];

/// Keys that are read and honored, but that users have no reason to change.
pub(super) const UNLISTED: [&str; 23] = [
    // Safety constants.
    "config.suspicious_loss",
    "config.stuck_after",
    "config.overdue_after",
    "config.watch_idle_timeout",
    "config.avoid_nodes.failures",
    "config.avoid_nodes.window",
    "config.avoid_nodes.duration",
    "config.avoid_nodes.max_nodes",
    // Retry tuning for Evenkeel's own integrations.
    "config.api_retry_max",
    "config.quota_retry",
    "config.quota_retry_max",
    "config.rejection_retries",
    "config.backoff_after",
    "config.backoff_window",
    "config.relist_every",
    "config.missing_pod_timeout",
    "config.avoided_node_timeout",
    // Only the Spark plugin sets these.
    "config.max_pending_counts_queued",
    "config.tolerate_invalid_images",
    "groups.NAME.fallbacks_urgent_after",
    "groups.NAME.more_memory_steps",
    "groups.NAME.inject_env",
    // Users write `idle_timeout: auto`.
    "groups.NAME.auto_idle_timeout",
];

/// Rows for the keys that are not defined with the `keys!` macro, one per line.
const TABLE: &str = r#"
fleet | LIVE-1 | a DNS label of at most 40 characters | must be given | demo | The fleet's name, also used for its pods and Lease.
cluster | | `fake`, `kube` or `process` | `fake` | kube | Where executors run: simulated, in Kubernetes, or as local processes. `--cluster` overrides it.
namespace | | TEXT | the client's own, else `default` | spark | With `cluster: kube`, the namespace of the pods.
shutdown | LIVE-4 | `delete`, `drain` or `leave` | `drain` if tasks are reported, else `delete` | drain | What happens to the executors when the fleet ends: `delete` also ends their tasks, and `leave` keeps them for the next driver.
for | | DURATION | until it is stopped | 60s | How long `evenkeel run` runs the fleet.
config | | a map | | | The fleet's settings.
groups | GROW-1 | a map from names to groups | must be given | | Sets of identical executors.
simulation | | a map | nothing goes wrong | | With `cluster: fake`, the cluster's size, timing and faults.

config.ramp.fixed | GROW-4 | a map | the adaptive ramp | {size: 5, every: 1s} | A fixed create rate.
config.ramp.fixed.size | GROW-4 | a whole number, at least 1 | must be given | 5 | Creates per group and interval.
config.ramp.fixed.every | GROW-4 | a duration, not 0 | must be given | 1s | The interval.
config.avoid_nodes.failures | GROW-7 | a whole number, at least 1 | `3` | 5 | Failed or rejected executors that exclude a node, if most other nodes have fewer than half as many.
config.avoid_nodes.window | GROW-7 | a duration, not 0 | `10m` | 1h | Period for counting failures.
config.avoid_nodes.duration | GROW-7 | a duration, not 0 | `30m` | 2h | How long the node is excluded.
config.avoid_nodes.max_nodes | GROW-7 | a whole number, at least 1 | `3` | 10 | Maximum nodes excluded at once.
config.max_deletes.size | SHRINK-5 | a whole number, at least 1 | must be given | 10 | Maximum deletions per period.
config.max_deletes.every | SHRINK-5 | a duration, not 0 | must be given | 1m | The sliding period.
config.owner.kind | LIVE-3 | TEXT | must be given | Deployment | The owner's kind.
config.owner.name | LIVE-3 | TEXT | must be given | engine | The owner's name.
config.owner.api_version | LIVE-3 | TEXT | known for common kinds | apps/v1 | The owner's `apiVersion`.

groups.NAME | GROW-1 | a map | must be given | | A group. Its name has up to 63 letters, digits, `-`, `_` and `.`.
groups.NAME.claims.size | CLAIM | a quantity above 0: `10Gi` | must be given | 10Gi | Storage size.
groups.NAME.claims.storage_class | CLAIM | TEXT | the cluster's default | fast | Storage class.
groups.NAME.claims.mount_path | CLAIM | an absolute path | `/data` | /var/spill | Mount path in the main container.
groups.NAME.claims.reuse | CLAIM | SWITCH | `true` | false | Whether a free claim is reused instead of deleted. A pool never reuses one.
groups.NAME.claims.wait | CLAIM | SWITCH | `false` | true | Whether executors wait for a free claim once claims reach the target.
groups.NAME.claims.keep_unusable | CLAIM | SWITCH | `false` | true | Whether free claims that are too small or of another class are kept.
groups.NAME.claims.labels | CLAIM | a map from names to text | none | {team: data} | Labels for new claims. Without any, they get the labels of the pods.
groups.NAME.claims.annotations | CLAIM | a map from names to text | none | {backup: never} | Annotations for new claims.
groups.NAME.claims.access_mode | CLAIM | `ReadWriteOnce`, `ReadWriteOncePod` or `ReadWriteMany` | implied `ReadWriteOnce` | ReadWriteOncePod | Access mode of new claims.
groups.NAME.claims.volume | CLAIM | TEXT | a new volume `evenkeel-claim`, mounted at `mount_path` | scratch | The template's `persistentVolumeClaim` volume whose `claimName` is replaced.
groups.NAME.claims.fs_group | CLAIM | NUMBER | the template's | 1000 | The pod's `fsGroup`, which lets non-root images write to the volume.
groups.NAME.resize.threshold | SIZE | a whole number of percent, from 1 to 99 | `90` | 80 | Resize when the `memory` metric exceeds this percentage of the limit.
groups.NAME.resize.percent | SIZE | a whole number of percent, at least 1 | `10` | 25 | Increase per resize.
groups.NAME.resize.max | SIZE | a quantity above 0: `8Gi` | no bound | 8Gi | Maximum memory limit.
groups.NAME.more_memory.factor | MORE | a number above 1, up to 10 | implied `1.5` | 2 | Multiplier for the memory limit.
groups.NAME.more_memory.max | MORE | a quantity above 0: `16Gi` | must be given | 16Gi | Maximum memory limit.
groups.NAME.pool_size.waiting | POOL | a whole number | must be given | 4 | Executors to keep waiting, besides the hired ones.
groups.NAME.pool_size.max | POOL | a whole number, at least `waiting` | must be given | 50 | Maximum executors in all.
groups.NAME.more_disk.factor | MORE | a number above 1, up to 10 | implied `1.5` | 2 | Multiplier for the disk limits.
groups.NAME.more_disk.max | MORE | a quantity above 0: `100Gi` | must be given | 100Gi | Maximum disk limit.
groups.NAME.resources.cpu | | QUANTITY | no request | 500m | The CPU request. Spare cores may be used too.
groups.NAME.resources.cpu_limit | | QUANTITY | no limit | 4 | The CPU limit, for quotas that require one. Without `cpu`, it is also the request.
groups.NAME.resources.memory | | QUANTITY | no request, no limit | 1Gi | The memory request and limit. A process tree that exceeds it is killed (`oom_killed`).

simulation.seed | | NUMBER | `1` | 7 | Random seed.
simulation.nodes | | NUMBER | `10` | 12 | The number of nodes, up to 100,000.
simulation.node_cpu | | QUANTITY | `16` | 8 | CPUs per node.
simulation.node_memory | | QUANTITY | `64Gi` | 32Gi | Memory per node.
simulation.node_pods | | NUMBER | `110` | 250 | Maximum pods per node.
simulation.schedule | | DURATION | `16ms` | 1ms | Time to schedule each pod, sequentially.
simulation.start | | DURATION | `2s` | 500ms | Time from scheduled to running, ±50%.
simulation.stop | | DURATION | `1s` | 200ms | Mean time to exit after SIGTERM, capped by the grace period.
simulation.crash_rate | | RATE | `0/min` | 2/min | How often a container fails or runs out of memory, across all pods.
simulation.node_loss | | RATE | `0/min` | 1/h | How often a node is lost.
simulation.node_return | | DURATION | `2m` | 10s | Time until a lost node is replaced.
simulation.pod_gc | | DURATION | `58s` | 3s | Time until the pods of a lost node are deleted.
simulation.evictions | | RATE | `0/min` | 1/min | How often a pod is evicted, preempted or tainted.
simulation.slow_start | | PERCENT | `0` | 5 | Pods that take ten times as long to start.
simulation.pull_errors | | PERCENT | `0` | 5 | Pods whose image pull fails: half permanently, half for a few attempts.
simulation.api_errors | | PERCENT | `0` | 1 | Requests that fail, with or without effect: 500, 503, 429 or a broken connection.
simulation.api_latency | | DURATION | `5ms` | 20ms | Mean request latency.
simulation.watch_drops | | RATE | `0/min` | 1/min | How often a watch disconnects.
simulation.expiries | | RATE | `0/min` | 1/h | How often the API server discards its history and ends a watch with 410.
"#;

pub(super) static KEYS: LazyLock<Vec<Key>> = LazyLock::new(|| {
    let cells = |row: &'static str| {
        let mut cells = row.split('|').map(str::trim);
        std::array::from_fn(|_| cells.next().unwrap_or_default())
    };
    let table_rows = TABLE.lines().filter(|row| !row.is_empty()).map(cells);
    let rows = [ConfigKeys::ROWS, GroupKeys::ROWS, RollKeys::ROWS].concat();
    let rows: Vec<Row> = table_rows.chain(rows).collect();
    let mut keys = Vec::new();
    append_children("", &rows, &mut keys);
    keys
});

/// Appends the children of `parent` to `keys` depth-first, so that each key is followed by its
/// nested keys.
fn append_children(parent: &str, rows: &[Row], keys: &mut Vec<Key>) {
    for key in rows.iter().map(key_from_row) {
        if key.parent() == parent {
            let path = key.path;
            keys.push(key);
            append_children(path, rows, keys);
        }
    }
}

fn key_from_row([path, rule, takes, default, example, meaning]: &Row) -> Key {
    let known = TAKES.iter().find(|(name, _)| name == takes);
    Key {
        path,
        rule,
        takes: known.map_or(takes, |(_, description)| description),
        default: self::default(default),
        example,
        meaning: meaning.trim(),
    }
}

/// Parses the `default` cell of a row. Backticks mark a literal value.
fn default(cell: &'static str) -> Default {
    let value = |cell: &'static str| cell.strip_prefix('`')?.strip_suffix('`');
    match cell.strip_prefix("implied ").and_then(value) {
        Some(implied) => Default::Implied(implied),
        None if cell.is_empty() => Default::Below,
        None if cell == "must be given" => Default::Required,
        None => value(cell)
            .filter(|value| !value.contains('`'))
            .map_or(Default::Words(cell), Default::Value),
    }
}
