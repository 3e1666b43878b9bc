package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.SparkContext;
import org.apache.spark.network.BlockTransferService;
import org.apache.spark.network.buffer.NioManagedBuffer;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Timer;
import org.apache.spark.storage.BlockManagerId;
import org.apache.spark.storage.StorageLevel;
import org.apache.spark.storage.TestBlockId;
import org.slf4j.Logger;
import scala.reflect.ClassTag$;

/**
 * Notifies an executor's preStop hook that the driver has taken over the departure (spark.evenkeel.decommission.onSignal). The
 * marker is a block on the executor's disk, because the executor has no code of ours.
 *
 * <p>A hook that finds no marker sends Spark's signal, which kills an executor that the driver has already decommissioned. The
 * driver therefore waits until such a signal would have arrived.
 */
@Patch(neededBy = Patch.Feature.DECOMMISSION)
public final class LeavingMarker {
  private static final Logger LOG = Loggers.of(LeavingMarker.class);
  private static final String ID = "evenkeel-leaving";
  private static final Method UPLOAD = Members.method(BlockTransferService.class, "uploadBlockSync");
  /** Newer versions of Spark have more than seven parameters, which all have defaults. */
  private static final List<Method> DEFAULTS = new ArrayList<>();

  static {
    for (int position = 8; position <= UPLOAD.getParameterCount(); position++) {
      DEFAULTS.add(Members.method(BlockTransferService.class, "uploadBlockSync$default$" + position));
    }
  }

  /** A shell command that runs the script in $0, unless the marker appears within a second. */
  public static final String SIGNAL_UNLESS_PRESENT = "sleep 1; IFS=,; for dir in $SPARK_LOCAL_DIRS; do for file in \"$dir\"/blockmgr-*/*/test_" + ID
      + "; do [ -e \"$file\" ] && exit; done; done; \"$0\"";
  /** How long a signal may still arrive after the marker has been stored, and if it can't be stored. */
  private static final long SIGNAL_LAG_MS = 1500;
  private static final long TIMEOUT_MS = 10_000;

  private volatile long settledAtMs = Timer.nowMs() + TIMEOUT_MS;

  /** Starts to store the marker. That has its own thread, because the executor's node may be unreachable. */
  public LeavingMarker(SparkContext sc, BlockManagerId executor) {
    Thread thread = new Thread(() -> {
      try {
        upload(sc.env().blockManager().blockTransferService(), executor);
        settledAtMs = Timer.nowMs() + SIGNAL_LAG_MS;
      } catch (RuntimeException | LinkageError e) {
        LOG.info("Executor {} may follow Spark's own decommissioning: {}", executor.executorId(), e.getCause() == null ? e : e.getCause());
      }
    }, "evenkeel-marker");
    thread.setDaemon(true);
    thread.start();
  }

  /** Returns whether the hook has sent its signal, or will not send one. */
  public boolean isSettled() {
    return Timer.nowMs() >= settledAtMs;
  }

  private static void upload(BlockTransferService service, BlockManagerId executor) {
    List<Object> arguments = new ArrayList<>(List.of(executor.host(), executor.port(), executor.executorId(), new TestBlockId(ID),
        new NioManagedBuffer(ByteBuffer.allocate(1)), StorageLevel.DISK_ONLY(), ClassTag$.MODULE$.apply(byte.class)));
    DEFAULTS.forEach(value -> arguments.add(Members.call(value, service)));
    Members.call(UPLOAD, service, arguments.toArray());
  }
}
