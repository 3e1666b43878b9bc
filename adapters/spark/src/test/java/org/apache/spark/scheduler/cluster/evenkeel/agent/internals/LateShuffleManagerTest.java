package org.apache.spark.scheduler.cluster.evenkeel.agent.internals;

import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.apache.spark.scheduler.cluster.evenkeel.internals.Members;
import org.apache.spark.shuffle.ShuffleManager;
import org.apache.spark.shuffle.sort.SortShuffleManager;
import org.apache.spark.storage.BlockManager;
import org.junit.jupiter.api.Test;
import org.objenesis.ObjenesisHelper;

/** Tests the repair of a block manager that has looked for the shuffle manager too early. */
final class LateShuffleManagerTest {
  @Test
  void onlyAMissingManagerIsReplaced() {
    BlockManager blocks = ObjenesisHelper.newInstance(BlockManager.class);
    ShuffleManager shuffles = ObjenesisHelper.newInstance(SortShuffleManager.class);
    LateShuffleManager.repair(blocks, null);
    LateShuffleManager.repair(blocks, shuffles);
    LateShuffleManager.repair(blocks, ObjenesisHelper.newInstance(SortShuffleManager.class));
    assumeTrue(
        Members.optionalField(BlockManager.class, "shuffleManagerInitWaitingTimeoutMs").isEmpty(),
        "this Spark waits for the shuffle manager");
    assertSame(shuffles, Members.get(Members.field(BlockManager.class, "shuffleManager"), blocks));
  }
}
