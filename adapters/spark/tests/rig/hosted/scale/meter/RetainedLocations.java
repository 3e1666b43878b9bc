import java.lang.reflect.Field;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.ShuffleStatus;
import org.apache.spark.SparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.storage.BroadcastBlockId;
import scala.jdk.javaapi.CollectionConverters;

/** Finds the broadcasts of shuffle locations that the driver stores but no longer hands out. */
final class RetainedLocations {
  /** Spark sends smaller locations directly. The other broadcasts are tasks of a few kilobytes. */
  private static final long MIN_BYTES = 256 * 1024;

  private final SparkContext sc;
  private final Field current;
  private Set<Long> outdatedBefore = Set.of();

  RetainedLocations(SparkContext sc) {
    this.sc = sc;
    try {
      current = ShuffleStatus.class.getDeclaredField("cachedSerializedBroadcast");
    } catch (NoSuchFieldException e) {
      throw new IllegalStateException(e);
    }
    current.setAccessible(true);
  }

  /**
   * Returns the bytes in memory and on disk. A broadcast counts from its second sample on, because
   * Spark itself needs a moment to publish or remove one.
   */
  long sample() {
    Map<Long, Long> outdated = new HashMap<>();
    CollectionConverters.asJava(sc.env().blockManager().blockInfoManager().entries())
        .forEachRemaining(
            block -> {
              if (block._1() instanceof BroadcastBlockId) {
                long id = ((BroadcastBlockId) block._1()).broadcastId();
                outdated.merge(id, block._2().size(), Long::sum);
              }
            });
    outdated.values().removeIf(bytes -> bytes < MIN_BYTES);
    if (!outdated.isEmpty()) {
      MapOutputTrackerMaster tracker = (MapOutputTrackerMaster) sc.env().mapOutputTracker();
      CollectionConverters.asJava(tracker.shuffleStatuses().valuesIterator())
          .forEachRemaining(shuffle -> outdated.remove(currentId(shuffle)));
    }
    long bytes = outdatedBefore.stream().mapToLong(id -> outdated.getOrDefault(id, 0L)).sum();
    outdatedBefore = outdated.keySet();
    return bytes;
  }

  /** Takes no lock, because Spark holds the shuffle's lock during each serialization. */
  private long currentId(ShuffleStatus shuffle) {
    try {
      Broadcast<?> broadcast = (Broadcast<?>) current.get(shuffle);
      return broadcast == null ? -1 : broadcast.id();
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
