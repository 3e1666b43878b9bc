package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.util.Set;
import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.scheduler.cluster.evenkeel.common.Lineage;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.storage.BlockManagerMaster;
import org.apache.spark.storage.BlockManagerMessages.GetReplicateInfoForRDDBlocks;
import org.apache.spark.storage.BlockManagerMessages.ReplicateBlock;
import org.apache.spark.storage.RDDBlockId;
import org.slf4j.Logger;

/**
 * Installs the guards of the options that move blocks. A guard may withhold a move, or fail a job.
 * It never discards data that Spark would keep, and never blocks the DAG scheduler's thread.
 */
@Patch(neededBy = Patch.Feature.DECOMMISSION)
public final class MigrationGuards {
  private static final Logger LOG = Loggers.of(MigrationGuards.class);
  private static final String MIGRATION = "spark.storage.decommission.enabled";
  private static final String SHUFFLE_MIGRATION =
      "spark.storage.decommission.shuffleBlocks.enabled";
  private static final String OLD_PROTOCOL = "spark.shuffle.useOldFetchProtocol";

  /** Throws if the running Spark does not allow the guards. */
  interface Installer {
    void install() throws ReflectiveOperationException;
  }

  private MigrationGuards() {}

  /**
   * Installs the guards, and turns off each migration that they can't make safe. Call this before
   * the first executor starts. If the application {@code migratesOnItsOwn}, Spark would move its
   * cached objects without the option too, so they are not withheld.
   */
  public static void install(CoarseGrainedSchedulerBackend backend, boolean migratesOnItsOwn) {
    boolean withholdsObjects = !migratesOnItsOwn && !new Policies(backend.conf()).movesObjects;
    install(backend.conf(), () -> connect(backend, withholdsObjects));
  }

  static void install(SparkConf conf, Installer installer) {
    if (!conf.getBoolean(MIGRATION, true)) {
      return;
    }
    try {
      installer.install();
    } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
      conf.set(MIGRATION, "false");
      LOG.warn(
          "{} is turned off, because a migration could cause wrong results, and this build of Spark does not allow the guard against that: {}",
          MIGRATION,
          e.toString());
      return;
    }
    // All attempts of a task then use one file name, so an old file can overwrite the current one.
    if (conf.getBoolean(OLD_PROTOCOL, false) && conf.getBoolean(SHUFFLE_MIGRATION, true)) {
      conf.set(SHUFFLE_MIGRATION, "false");
      LOG.warn(
          "{} is turned off, because a migration could cause wrong results with {}",
          SHUFFLE_MIGRATION,
          OLD_PROTOCOL);
    }
  }

  private static void connect(CoarseGrainedSchedulerBackend backend, boolean withholdsObjects) {
    SparkContext sc = Backends.scheduler(backend).sc();
    Lineage lineage = new Lineage();
    RollbackGuard.install((MapOutputTrackerMaster) sc.env().mapOutputTracker(), lineage);
    StageInputs inputs = new StageInputs(sc, lineage);
    BlockManagerMaster master = sc.env().blockManager().master();
    UnpersistGuard unpersists =
        new UnpersistGuard(
            sc.conf(), master.driverEndpoint(), () -> leaving(backend), inputs::onUnpersisted);
    master.driverEndpoint_$eq(unpersists);
    MasterReplies.Filter moves = reportMoves(inputs, unpersists);
    MasterReplies.install(
        sc.env().rpcEnv(),
        endpoint -> withholdsObjects ? new ObjectGuard(endpoint).andThen(moves) : moves);
    StageEvents.install(
        sc.dagScheduler(),
        new ResultGuard(sc.dagScheduler(), lineage, inputs, unpersists::isBeingRemoved));
  }

  /** Reports the RDD of each cached block that the master asks a leaving executor to send. */
  private static MasterReplies.Filter reportMoves(StageInputs inputs, UnpersistGuard unpersists) {
    return (request, reply, send) -> {
      if (request instanceof GetReplicateInfoForRDDBlocks) {
        String sender = ((GetReplicateInfoForRDDBlocks) request).blockManagerId().executorId();
        for (Object block : Scala.toList((scala.collection.Iterable<?>) reply)) {
          int rdd = ((RDDBlockId) ((ReplicateBlock) block).blockId()).rddId();
          inputs.onMoved(rdd);
          unpersists.onMoved(rdd, sender);
        }
      }
      send.accept(reply);
    };
  }

  private static Set<String> leaving(CoarseGrainedSchedulerBackend backend) {
    synchronized (backend) {
      return Set.copyOf(Scala.toMap(backend.executorsPendingDecommission()).keySet());
    }
  }
}
