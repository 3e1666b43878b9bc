//! The table that defines how each Spark key is imported, which `import-spark --keys` prints.

use std::{fmt::Write, sync::LazyLock};

/// One Spark key, or a pattern in which `*` matches any text.
#[derive(Clone, Copy, Debug)]
pub struct Row {
    pub key: &'static str,
    pub mapping: Mapping,
    /// How the key is carried over, or why it is not.
    pub note: &'static str,
    /// Example settings under which the key has an effect. A test imports each example.
    #[cfg_attr(not(test), expect(dead_code, reason = "only read by the test"))]
    pub example: &'static str,
}

/// How a key is imported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mapping {
    /// The key is carried over to the given part of the fleet file.
    Carried(&'static str),
    /// The key needs no equivalent.
    Unneeded,
    /// The key has no equivalent.
    Unsupported,
}

impl Row {
    pub fn is_carried(&self) -> bool {
        matches!(self.mapping, Mapping::Carried(_))
    }

    fn is_match(&self, key: &str) -> bool {
        match self.key.split_once('*') {
            Some((before, after)) => {
                key.len() > before.len() + after.len()
                    && key.starts_with(before)
                    && key.ends_with(after)
            }
            None => self.key == key,
        }
    }

    /// Returns the precedence among matching rows: an exact key, then a pattern with a suffix, then
    /// a prefix pattern. Ties go to the longer key.
    fn specificity(&self) -> (u8, usize) {
        let kind = match self.key.split_once('*') {
            None => 2,
            Some((_, "")) => 0,
            Some(_) => 1,
        };
        (kind, self.key.len())
    }
}

/// All rows, in sections. The cells are the key, its equivalent, a note, and example settings
/// separated by `;`.
const TABLE: &str = r#"
### The fleet
spark.app.name | `fleet` | in lower case, with - for invalid characters; long and non-ASCII names get a hash suffix | spark.app.name My App
spark.kubernetes.executor.podNamePrefix | `fleet` | overrides the application's name, as in Spark | spark.kubernetes.executor.podNamePrefix etl
spark.kubernetes.namespace | `namespace` | | spark.kubernetes.namespace jobs
spark.kubernetes.driver.pod.name | `config.owner: {kind: Pod, name: …}` | inside that pod, `owner: driver` does the same | spark.kubernetes.driver.pod.name etl-driver
spark.master | not needed | the cluster is found as kubectl finds it; `evenkeel run --context` selects another
spark.submit.deployMode | not needed | Evenkeel runs where it is started
spark.kubernetes.context | not needed | set on the command line: `evenkeel run --context NAME`
spark.kubernetes.authenticate.* | not needed | credentials come from the kubeconfig or the pod's service account, and are reloaded when they expire
spark.kubernetes.trust.certificates | not needed | set in the kubeconfig
spark.kubernetes.driver.* | not needed | only applies to the driver, which Evenkeel does not create
spark.kubernetes.driverEnv.* | not needed | only applies to the driver
spark.driver.* | not needed | only applies to the driver
spark.kubernetes.submission.* | not needed | only applies to spark-submit
spark.kubernetes.report.interval | not needed | only applies to spark-submit
spark.kubernetes.appKillPodDeletionGracePeriod | not needed | only applies to spark-submit
spark.kubernetes.file.upload.path | not needed | only applies to spark-submit
spark.kubernetes.jars.avoidDownloadSchemes | not needed | only applies to spark-submit
spark.kubernetes.submitInDriver | not needed | only applies to spark-submit
### Executor count and allocation rate
spark.executor.instances | `target`, `maximum` | default 2, as in Spark | spark.executor.instances 7
spark.kubernetes.allocation.batch.size | with `--keep-ramp`: `config.ramp.fixed.size` | otherwise as many as the API server accepts | spark.kubernetes.allocation.batch.size 9
spark.kubernetes.allocation.batch.delay | with `--keep-ramp`: `config.ramp.fixed.every` | otherwise there is no interval | spark.kubernetes.allocation.batch.delay 3s
spark.kubernetes.allocation.maxPendingPods | `config.max_pending` | | spark.kubernetes.allocation.maxPendingPods 40
spark.kubernetes.allocation.maxPendingPodsPerRp | the group's `max_pending` | | spark.kubernetes.allocation.maxPendingPodsPerRp 15
spark.kubernetes.allocation.executor.timeout | `config.start_timeout` | at least five batch delays, as in Spark; only for pods that are scheduled but not running | spark.kubernetes.allocation.executor.timeout 900s
spark.kubernetes.allocation.batch.concurrency | not needed | pods are always created concurrently, up to `config.max_concurrent_creates`
spark.kubernetes.allocation.driver.readinessTimeout | not needed | the engine starts Evenkeel when it is ready
spark.kubernetes.allocation.maximum | none | `max_executors` limits how many run at a time, `max_failures` how many may fail
spark.kubernetes.allocation.pods.allocator | nothing: pods are always created directly | `statefulset`, `deployment` and classes are not carried over: they could delete busy executors | spark.kubernetes.allocation.pods.allocator direct
spark.kubernetes.allocation.recoveryMode.enabled | none | `resize` adds memory while an executor runs
### Dynamic allocation
spark.dynamicAllocation.enabled | `scale_down: idle` | your engine sets the target; a lower one releases idle executors | spark.dynamicAllocation.enabled true
spark.dynamicAllocation.initialExecutors | `target` | the largest of minimum, initial and instances, as in Spark | spark.dynamicAllocation.enabled true; spark.dynamicAllocation.initialExecutors 4
spark.dynamicAllocation.minExecutors | the initial `target` | later your engine sets it | spark.dynamicAllocation.enabled true; spark.dynamicAllocation.minExecutors 3
spark.dynamicAllocation.maxExecutors | `maximum` | also sets the default of `max_failures`, as in Spark | spark.dynamicAllocation.enabled true; spark.dynamicAllocation.maxExecutors 50
spark.dynamicAllocation.executorIdleTimeout | `idle_timeout` | young pods are protected by `config.pending_protection` instead | spark.dynamicAllocation.enabled true; spark.dynamicAllocation.executorIdleTimeout 5min
spark.dynamicAllocation.cachedExecutorIdleTimeout | not needed | the engine reports how much each idle executor is worth keeping: `idle(id, keep)`
spark.dynamicAllocation.shuffleTracking.* | not needed | the engine reports how much each idle executor is worth keeping: `idle(id, keep)`
spark.dynamicAllocation.schedulerBacklogTimeout | not needed | the engine decides when to scale up
spark.dynamicAllocation.sustainedSchedulerBacklogTimeout | not needed | the engine decides when to scale up
spark.dynamicAllocation.executorAllocationRatio | not needed | the engine decides the number of executors
spark.dynamicAllocation.* | not needed | the engine decides the number of executors
spark.kubernetes.dynamicAllocation.deleteGracePeriod | none | write `terminationGracePeriodSeconds` into the template
spark.executor.decommission.forceKillTimeout | `config.drain_timeout` | | spark.executor.decommission.forceKillTimeout 8min
spark.decommission.enabled | a `preStop` hook | for pods that another client deletes; released executors are drained anyway | spark.decommission.enabled true
spark.kubernetes.decommission.script | the hook's command | default `/opt/decom.sh`, as in Spark | spark.decommission.enabled true; spark.kubernetes.decommission.script /opt/bye.sh
spark.kubernetes.executor.decommissionLabel | none | draining pods are not labeled
spark.kubernetes.executor.decommissionLabelValue | none | draining pods are not labeled
spark.kubernetes.executor.podDeletionCost | not needed | only applies to Deployments, which choose the pods to delete themselves
### Watching pods
spark.kubernetes.executor.apiPollingInterval | not needed | there is no polling: the watch reports each change, and a relist every 5m (`relist_every`) finds what it missed
spark.kubernetes.executor.enableApiPolling | not needed | there is no polling: pods are listed when necessary
spark.kubernetes.executor.enableApiWatcher | not needed | pods are always watched, at the cost of one open request
spark.kubernetes.executor.enablePollingWithResourceVersion | not needed | lists are consistent reads, and changes are ordered by revision (SEE-2)
spark.kubernetes.executor.eventProcessingInterval | not needed | there is no interval: each event is processed when it arrives
spark.kubernetes.executor.missingPodDetectDelta | `config.missing_pod_timeout` | | spark.kubernetes.executor.missingPodDetectDelta 45s
spark.kubernetes.executor.deleteOnTermination | `config.keep_finished` | inverted; kept pods are deleted when the fleet ends | spark.kubernetes.executor.deleteOnTermination false
spark.kubernetes.executor.checkAllContainers | `config.check_all_containers` | | spark.kubernetes.executor.checkAllContainers true
spark.kubernetes.executor.deletedExecutorsCacheTimeout | not needed | each lost executor is reported once, without an expiring cache
spark.kubernetes.executorSnapshotsSubscribersShutdownGracePeriod | not needed | there are no threads to wait for
spark.kubernetes.executor.lostCheck.maxAttempts | not needed | a termination is reported as soon as it is observed, with its cause (END-1)
### Failures and backoff
spark.executor.maxNumFailures | `config.max_failures` | the fleet halts, and executors keep running; Spark's driver exits | spark.executor.maxNumFailures 12
spark.executor.failuresValidityInterval | `config.failure_window` | default 1h, in Spark never; 0 and less are `never` | spark.executor.failuresValidityInterval 2h
spark.kubernetes.allocation.executor.backoff.enabled | nothing: backoff is always enabled | `false` is not carried over | spark.kubernetes.allocation.executor.backoff.enabled true
spark.kubernetes.allocation.executor.backoff.failureThreshold | `config.backoff_after` | | spark.kubernetes.allocation.executor.backoff.failureThreshold 4
spark.kubernetes.allocation.executor.backoff.failureInterval | `config.backoff_window` | | spark.kubernetes.allocation.executor.backoff.failureInterval 20m
spark.kubernetes.allocation.executor.backoff.initialDelay | `config.backoff_first` | | spark.kubernetes.allocation.executor.backoff.initialDelay 15s
spark.kubernetes.allocation.executor.backoff.maxBackoffDelay | `config.backoff_max` | | spark.kubernetes.allocation.executor.backoff.maxBackoffDelay 10m
### Rolling and resizing
spark.kubernetes.executor.rollInterval | `roll.every` | 0 is `never`; the new executor starts before the old one ends | spark.kubernetes.executor.rollInterval 1h
spark.kubernetes.executor.rollPolicy | `roll.policy` | ID is `lowest_id`, ADD_TIME `oldest`, others `{highest: METRIC}`, which your engine reports; OUTLIER looks at the total duration only, OUTLIER_NO_FALLBACK is not carried over | spark.kubernetes.executor.rollInterval 1h; spark.kubernetes.executor.rollPolicy ADD_TIME
spark.kubernetes.executor.minTasksPerExecutorBeforeRolling | `roll.min_tasks` | | spark.kubernetes.executor.rollInterval 1h; spark.kubernetes.executor.minTasksPerExecutorBeforeRolling 30
spark.kubernetes.executor.resizeInterval | `resize` | 0 turns it off; otherwise each report of the metric `memory` counts | spark.kubernetes.executor.resizeInterval 1m
spark.kubernetes.executor.resizeThreshold | `resize.threshold` | | spark.kubernetes.executor.resizeInterval 1m; spark.kubernetes.executor.resizeThreshold 0.8
spark.kubernetes.executor.resizeFactor | `resize.percent` | | spark.kubernetes.executor.resizeInterval 1m; spark.kubernetes.executor.resizeFactor 0.25
spark.kubernetes.executor.pvc.* | none | claims don't grow: set the size that you need
### The pod
spark.kubernetes.executor.podTemplateFile | `template` | if it is a local file; other settings override it | spark.kubernetes.executor.podTemplateFile TEMPLATE
spark.kubernetes.executor.podTemplateContainerName | `config.main_container` | | spark.kubernetes.executor.podTemplateFile TEMPLATE; spark.kubernetes.executor.podTemplateContainerName main
spark.kubernetes.container.image | the container's image | | spark.kubernetes.container.image spark:9
spark.kubernetes.executor.container.image | the container's image | overrides `spark.kubernetes.container.image`, as in Spark | spark.kubernetes.executor.container.image spark:9
spark.kubernetes.container.image.pullPolicy | `imagePullPolicy` | default IfNotPresent, as in Spark | spark.kubernetes.container.image.pullPolicy Always
spark.kubernetes.container.image.pullSecrets | `imagePullSecrets` | | spark.kubernetes.container.image.pullSecrets a, b
spark.executor.cores | CPU request, `SPARK_EXECUTOR_CORES` | default 1, as in Spark | spark.executor.cores 3
spark.kubernetes.executor.request.cores | CPU request | | spark.kubernetes.executor.request.cores 2500m
spark.kubernetes.executor.limit.cores | CPU limit | | spark.kubernetes.executor.limit.cores 4
spark.executor.memory | memory request and limit, `SPARK_EXECUTOR_MEMORY` | default 1g; the settings below are added, as in Spark | spark.executor.memory 4g
spark.executor.memoryOverhead | added to the memory | in MiB without a unit, as in Spark | spark.executor.memoryOverhead 1g
spark.executor.memoryOverheadFactor | added to the memory | share of the memory, if `memoryOverhead` is not set, as in Spark | spark.executor.memory 8g; spark.executor.memoryOverheadFactor 0.2
spark.kubernetes.memoryOverheadFactor | added to the memory | overridden by `spark.executor.memoryOverheadFactor`; default 0.1, or 0.4 for Python and R, as in Spark | spark.executor.memory 8g; spark.kubernetes.memoryOverheadFactor 0.3
spark.executor.minMemoryOverhead | added to the memory | default 384m, as in Spark | spark.executor.minMemoryOverhead 1g
spark.executor.pyspark.memory | added to the memory | implies a Python application; ignored if `spark.kubernetes.resource.type` names another type | spark.executor.pyspark.memory 2g
spark.submit.pyFiles | the overhead's default | implies a Python application | spark.executor.memory 8g; spark.submit.pyFiles jobs.zip
spark.memory.offHeap.enabled | added to the memory | | spark.memory.offHeap.enabled true; spark.memory.offHeap.size 1g
spark.memory.offHeap.size | added to the memory | in bytes without a unit, as in Spark | spark.memory.offHeap.enabled true; spark.memory.offHeap.size 1g
spark.kubernetes.resource.type | the overhead's default | defaults to python if Python memory or files are set | spark.executor.memory 8g; spark.kubernetes.resource.type python
spark.executor.resource.* | limits `VENDOR/NAME` | from `amount` and `vendor`; discovery scripts are up to your engine | spark.executor.resource.gpu.vendor nvidia.com; spark.executor.resource.gpu.amount 2
spark.executorEnv.* | the environment | | spark.executorEnv.LEVEL debug
spark.kubernetes.executor.label.* | labels | | spark.kubernetes.executor.label.team data
spark.kubernetes.executor.annotation.* | annotations | {{APP_ID}} and {{EXECUTOR_ID}} are not filled in | spark.kubernetes.executor.annotation.note two words
spark.kubernetes.node.selector.* | `nodeSelector` | | spark.kubernetes.node.selector.disk ssd
spark.kubernetes.executor.node.selector.* | `nodeSelector` | | spark.kubernetes.executor.node.selector.disk ssd
spark.kubernetes.scheduler.name | `schedulerName` | | spark.kubernetes.scheduler.name fair
spark.kubernetes.executor.scheduler.name | `schedulerName` | overrides `spark.kubernetes.scheduler.name`, as in Spark | spark.kubernetes.executor.scheduler.name fair
spark.kubernetes.authenticate.executor.serviceAccountName | `serviceAccountName` | | spark.kubernetes.authenticate.executor.serviceAccountName exec
spark.kubernetes.authenticate.driver.serviceAccountName | `serviceAccountName` | if executors have none of their own, as in Spark | spark.kubernetes.authenticate.driver.serviceAccountName driver
spark.kubernetes.executor.terminationGracePeriodSeconds | `terminationGracePeriodSeconds` | | spark.kubernetes.executor.terminationGracePeriodSeconds 75s
spark.kubernetes.executor.secrets.* | a volume of that secret, mounted there | | spark.kubernetes.executor.secrets.token /etc/token
spark.kubernetes.executor.secretKeyRef.* | the environment, from that secret | | spark.kubernetes.executor.secretKeyRef.PASSWORD db:password
spark.kubernetes.executor.disableConfigMap | not needed | no ConfigMap is created: the engine sends its configuration to executors when they register
spark.kubernetes.configMap.maxSize | not needed | no ConfigMap is created
spark.kubernetes.hadoop.configMapName | none | mount it in the pod template
spark.kubernetes.kerberos.* | none | mount it in the pod template
spark.kubernetes.executor.pod.featureSteps | none | change the template instead
spark.kubernetes.executor.pod.excludedFeatureSteps | none | change the template instead
spark.kubernetes.executor.securityContext.allowPrivilegeEscalation | `allowPrivilegeEscalation` | Spark 4.3 forbids it by default; here the template decides | spark.kubernetes.executor.securityContext.allowPrivilegeEscalation false
spark.kubernetes.securityContext.allowPrivilegeEscalation | `allowPrivilegeEscalation` | if executors have none of their own, as in Spark | spark.kubernetes.securityContext.allowPrivilegeEscalation false
spark.kubernetes.scheduler.volcano.* | none | create the PodGroup yourself, and name it in an annotation of the template
spark.kubernetes.executor.useDriverPodIP | none | pass the driver's address in the environment
spark.kubernetes.pyspark.pythonVersion | not needed | deprecated in Spark; set PYSPARK_PYTHON in the environment
### The executor's JVM
spark.executor.extraJavaOptions | `SPARK_JAVA_OPT_0`, … | {{EXECUTOR_ID}} is the executor's number, {{APP_ID}} as `SPARK_APPLICATION_ID` below | spark.executor.extraJavaOptions -Da=1 -Db=2
spark.executor.defaultJavaOptions | `SPARK_JAVA_OPT_0`, … | before `extraJavaOptions`, as in Spark | spark.executor.defaultJavaOptions -XX:+UseG1GC
spark.executor.extraClassPath | `SPARK_CLASSPATH` | | spark.executor.extraClassPath /opt/jars/*
spark.executor.defaultExtraClassPath | `SPARK_CLASSPATH` | before `extraClassPath`, as in Spark | spark.executor.defaultExtraClassPath /opt/jars/*
spark.executor.extraLibraryPath | `SPARK_EXECUTOR_LIBRARY_PATH` | read by Spark's images from 4.3 on | spark.executor.extraLibraryPath /opt/native
spark.app.id | `SPARK_APPLICATION_ID` | default: the fleet's name | spark.app.id nightly-1
spark.driver.host | `SPARK_DRIVER_URL`, with `spark.driver.port` | otherwise your engine adds it | spark.driver.host driver.jobs.svc
spark.auth* | `SPARK_JAVA_OPT_…`, as `-Dspark.authenticate=true` | | spark.authenticate true
spark.authenticate.secret | none | secrets are not copied: give executors `_SPARK_AUTH_SECRET`, for example with `--set spark.kubernetes.executor.secretKeyRef._SPARK_AUTH_SECRET=SECRET:KEY`
spark.network* | `SPARK_JAVA_OPT_…` | | spark.network.timeout 600s
spark.rpc* | `SPARK_JAVA_OPT_…` | | spark.rpc.message.maxSize 512
spark.ssl* | `SPARK_JAVA_OPT_…` | | spark.ssl.protocol TLSv1.3
spark.ssl*Password | not needed | executors only need it at startup with `spark.ssl.rpc.enabled`
spark.*.port | `SPARK_JAVA_OPT_…` | `spark.blockManager.port` is the container's port, too | spark.blockManager.port 30100
spark.port.* | `SPARK_JAVA_OPT_…` | | spark.port.maxRetries 40
### Volumes and claims
spark.kubernetes.executor.volumes.* | `claims` for an OnDemand claim, else volumes and mounts | hostPath, emptyDir, nfs, csi and persistentVolumeClaim; one claim per executor | spark.kubernetes.executor.volumes.emptyDir.tmp.mount.path /scratch
spark.kubernetes.driver.ownPersistentVolumeClaim | `claims.reuse` | `false` means no reuse; claims have the same owner as the pods | CLAIM; spark.kubernetes.driver.ownPersistentVolumeClaim false
spark.kubernetes.driver.reusePersistentVolumeClaim | `claims.reuse` | | CLAIM; spark.kubernetes.driver.reusePersistentVolumeClaim false
spark.kubernetes.driver.waitToReusePersistentVolumeClaim | `claims.wait` | | CLAIM; spark.kubernetes.driver.waitToReusePersistentVolumeClaim true
spark.local.dir | `SPARK_LOCAL_DIRS`, and an emptyDir for each | unless volumes named `spark-local-dir-…` exist, as in Spark | spark.local.dir /fast
spark.kubernetes.local.dirs.tmpfs | `medium: Memory` for those volumes | | spark.kubernetes.local.dirs.tmpfs true
spark.kubernetes.legacy.useReadWriteOnceAccessMode | not needed | a claim is for one pod at a time anyway
### All others
spark.kubernetes.* | none | not in this table: check whether the executor's pod needs it
spark.* | not needed | internal to Spark; does not affect pods
"#;

fn parse_row(row: &'static str) -> Row {
    let mut cells = row.split('|').map(str::trim);
    let mut next = || cells.next().unwrap_or_default();
    Row {
        key: next(),
        mapping: match next() {
            "not needed" => Mapping::Unneeded,
            "none" => Mapping::Unsupported,
            equivalent => Mapping::Carried(equivalent),
        },
        note: next(),
        example: next(),
    }
}

/// Returns the most specific row that matches a key.
pub fn row(key: &str) -> Option<&'static Row> {
    let matching = sections()
        .flat_map(|(_, rows)| rows)
        .filter(|row| row.is_match(key));
    matching.max_by_key(|row| row.specificity())
}

/// Suggests the intended key for a likely misspelling.
pub fn suggest(key: &str) -> Option<&'static str> {
    let known = row(key).filter(|row| !["spark.*", "spark.kubernetes.*"].contains(&row.key));
    if known.is_some() {
        return None;
    }
    let lowercase = key.to_lowercase();
    let keys = sections().flat_map(|(_, rows)| rows).map(|row| row.key);
    let distances = keys.filter(|key| !key.contains('*')).map(|key| {
        let distance = strsim::damerau_levenshtein(&lowercase, &key.to_lowercase());
        (distance, key)
    });
    let (distance, key) = distances.min()?;
    (distance <= 2).then_some(key)
}

/// Returns the title and the rows of each section.
pub fn sections() -> impl Iterator<Item = (&'static str, &'static [Row])> {
    static SECTIONS: LazyLock<Vec<(&str, Vec<Row>)>> = LazyLock::new(|| {
        let section = |text: &'static str| {
            let (title, rows) = text.split_once('\n').unwrap_or((text, ""));
            (title, rows.lines().map(parse_row).collect())
        };
        TABLE.split("### ").skip(1).map(section).collect()
    });
    SECTIONS.iter().map(|(title, rows)| (*title, &**rows))
}

/// Renders the table as Markdown.
pub fn markdown() -> String {
    let mut out = String::new();
    for (title, rows) in sections() {
        let _ = write!(
            out,
            "\n### {title}\n| Spark | Evenkeel | |\n| --- | --- | --- |\n"
        );
        for row in rows {
            let equivalent = match row.mapping {
                Mapping::Carried(equivalent) => equivalent,
                Mapping::Unneeded => "not needed",
                Mapping::Unsupported => "none",
            };
            let _ = writeln!(out, "| `{}` | {equivalent} | {} |", row.key, row.note);
        }
    }
    out
}
