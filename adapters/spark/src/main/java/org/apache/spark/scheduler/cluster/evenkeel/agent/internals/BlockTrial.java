package org.apache.spark.scheduler.cluster.evenkeel.agent.internals;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Members;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Patch;
import org.apache.spark.serializer.SerializerInstance;
import org.apache.spark.serializer.SerializerManager;
import org.apache.spark.shuffle.MigratableResolver;
import org.apache.spark.shuffle.ShuffleBlockInfo;
import org.apache.spark.storage.BlockId;
import org.apache.spark.storage.BlockInfo;
import org.apache.spark.storage.BlockManager;
import org.apache.spark.storage.StorageLevel;
import scala.Option;
import scala.Tuple2;
import scala.reflect.ClassTag;
import scala.reflect.ClassTag$;

/**
 * Finds out whether Spark can send a block, by taking the sender's steps without the transfer.
 * Spark itself finds out only when the executor can no longer return to work.
 */
@Patch(neededBy = Patch.Feature.REROUTE)
public final class BlockTrial {
  /** The result's type differs between Scala 2.12 and 2.13. */
  private static final Method STORED_SHUFFLES =
      Members.method(MigratableResolver.class, "getStoredShuffles");

  /**
   * Spark 4.3 sends this class with each block instead of a pair, and does not register it with
   * Kryo.
   */
  private static final Optional<Constructor<?>> METADATA =
      Members.optionalConstructor("org.apache.spark.network.netty.BlockReplicationMetadata", 4);

  /** A migration keeps the serialized block on the heap, beside its objects. */
  private static final double MAX_HEAP_SHARE = 0.25;

  private static final ClassTag<Object> ANY = ClassTag$.MODULE$.Any();

  private final BlockManager manager;
  private final SerializerManager serializers;
  private Set<Integer> storedShuffles;

  public BlockTrial(BlockManager manager) {
    this.manager = manager;
    this.serializers = manager.serializerManager();
  }

  /** Returns whether the executor has the files of an output of this shuffle. */
  public boolean isStored(int shuffle) {
    if (storedShuffles == null) {
      Object stored = Members.call(STORED_SHUFFLES, manager.migratableResolver());
      storedShuffles =
          Scala.toList((scala.collection.Iterable<?>) stored).stream()
              .map(output -> ((ShuffleBlockInfo) output).shuffleId())
              .collect(Collectors.toSet());
    }
    return storedShuffles.contains(shuffle);
  }

  /** Throws the error that would fail the block's migration. */
  public void run(BlockId block) {
    if (block.isShuffle()) {
      copyMetadata(StorageLevel.DISK_ONLY(), null);
      return;
    }
    Option<BlockInfo> locked = manager.blockInfoManager().lockForReading(block, true);
    if (locked.isEmpty()) {
      return;
    }
    BlockInfo info = locked.get();
    try {
      copyMetadata(info.level(), info.classTag());
      if (info.level().deserialized() && manager.memoryStore().contains(block)) {
        serialize(block, info);
      }
    } finally {
      manager.blockInfoManager().unlock(block, Option.empty());
    }
  }

  private void serialize(BlockId block, BlockInfo info) {
    if (info.size() > MAX_HEAP_SHARE * Runtime.getRuntime().maxMemory()) {
      throw new IllegalStateException("the block is too large to be copied within the heap");
    }
    var values = manager.memoryStore().getValues(block).get();
    serializers.dataSerializeWithExplicitClassTag(block, values, info.classTag()).dispose();
  }

  private void copyMetadata(StorageLevel level, ClassTag<?> type) {
    SerializerInstance serializer = serializers.getSerializer(ANY, false).newInstance();
    Object metadata =
        METADATA.isPresent()
            ? Members.create(METADATA.get(), level, type, Option.empty(), false)
            : new Tuple2<>(level, type);
    serializer.deserialize(serializer.serialize(metadata, ANY), ANY);
  }
}
