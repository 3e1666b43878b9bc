package org.apache.spark.scheduler.cluster.evenkeel.allocator.reader;

import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.assertContains;
import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.conf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.evenkeel.agent.AgentAnswers;
import org.apache.spark.scheduler.cluster.evenkeel.agent.BlockChecks;
import org.apache.spark.scheduler.cluster.evenkeel.agent.ShuffleSupport;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.storage.BlockStatus;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.StorageLevel;
import org.junit.jupiter.api.Test;

/** Tests which blocks count as movable, before and after an agent's check. */
final class MobilityTest {
  private final BlockChecks checks = new BlockChecks();
  private SparkConf conf = conf();
  private ShuffleSupport shuffles = ShuffleSupport.LOCAL;
  private boolean isStorageReliable;
  private boolean migratesOnItsOwn;
  private StorageLevel cached;

  /** Scans an executor with two outputs of one shuffle, and perhaps with a cached block. */
  private Holding scan() {
    Mobility mobility =
        new Mobility(
            new BlockSettings(conf, shuffles), isStorageReliable, migratesOnItsOwn, checks);
    Holding.Builder holding = new Holding.Builder();
    if (cached != null) {
      mobility.addCached(new RDDBlockId(7, 0), new BlockStatus(cached, 100, 0), null, holding);
    }
    for (long map = 0; map < 2; map++) {
      holding.outputs += mobility.addOutput(3, map, holding) ? 1 : 0;
    }
    mobility.forgetOtherBlocks();
    return holding.build();
  }

  private Holding scanAfter(String verdict) {
    Holding before = scan();
    assertFalse(before.isMovable());
    checks.request("1", before.unchecked);
    assertEquals(1, AgentAnswers.answer(checks, "1", verdict));
    return scan();
  }

  @Test
  void sparksOwnOutputsAndSerializedBlocksNeedNoCheck() {
    cached = StorageLevel.MEMORY_ONLY_SER();
    assertTrue(scan().isMovable());
  }

  @Test
  void cachedObjectsStay() {
    cached = StorageLevel.MEMORY_AND_DISK();
    Holding holding = scan();
    assertEquals(1, holding.objectBlocks);
    assertEquals(List.of(), holding.unchecked);
    assertContains(Policies.MOVE_OBJECTS, holding.obstacle.remedy);
  }

  @Test
  void objectsThatSparksOwnMigrationWouldMoveKeepTheirExecutor() {
    cached = StorageLevel.MEMORY_AND_DISK();
    assertFalse(scan().isPinned);
    migratesOnItsOwn = true;
    Holding holding = scan();
    assertEquals(0, holding.objectBlocks);
    assertTrue(holding.isPinned);
    assertFalse(holding.isMovable());
  }

  private void cacheMovableObjects() {
    conf.set(Policies.MOVE_OBJECTS, "true");
    cached = StorageLevel.MEMORY_ONLY();
  }

  @Test
  void cachedObjectsMoveOnRequestIfTheAgentCanSerializeThem() {
    cacheMovableObjects();
    assertTrue(scanAfter(AgentAnswers.MOVABLE).isMovable());
  }

  @Test
  void theErrorOfAFailedCheckIsTheCause() {
    cacheMovableObjects();
    assertEquals(
        "a block of RDD 7 can't move: NotSerializableException",
        scanAfter("NotSerializableException").obstacle.cause);
  }

  @Test
  void theOutputsOfAnotherManagerMoveIfTheyAreOnTheExecutor() {
    shuffles = ShuffleSupport.MIGRATABLE;
    // An eviction can't wait for the check.
    assertEquals(2, scan().outputs);
    assertTrue(scanAfter(AgentAnswers.MOVABLE).isMovable());
  }

  @Test
  void noEvictionWaitsForOutputsThatAreElsewhere() {
    shuffles = ShuffleSupport.MIGRATABLE;
    Holding holding = scanAfter(AgentAnswers.ABSENT);
    assertEquals(0, holding.outputs);
    assertContains("spark.shuffle.sort.io.plugin.class", holding.obstacle.remedy);
  }

  @Test
  void theLocalOutputsOfAReliableServiceMove() {
    isStorageReliable = true;
    Holding holding = scanAfter(AgentAnswers.MOVABLE);
    assertEquals(2, holding.outputs);
    assertEquals(Set.of(3), holding.shuffles);
  }

  @Test
  void theRemoteOutputsOfAReliableServiceKeepNoExecutor() {
    isStorageReliable = true;
    Holding checked = scanAfter(AgentAnswers.ABSENT);
    shuffles = ShuffleSupport.NONE;
    for (Holding holding : List.of(checked, scan())) {
      assertTrue(holding.isMovable() && holding.data().isEmpty());
      assertEquals(0, holding.outputs);
    }
  }

  @Test
  void outputsWithoutAResolverStay() {
    shuffles = ShuffleSupport.NONE;
    assertEquals(0, scan().outputs);
    assertContains("spark.shuffle.manager can't migrate", scan().obstacle.cause);
  }

  @Test
  void kryosRegistrationRequiresACheckOfEveryKind() {
    conf =
        conf("spark.serializer", "KryoSerializer").set("spark.kryo.registrationRequired", "true");
    cached = StorageLevel.MEMORY_ONLY_SER();
    assertEquals(List.of("rdd_7_0", "shuffle_3_0_0"), scan().unchecked);
  }

  @Test
  void aVerdictEndsWithItsBlock() {
    cacheMovableObjects();
    scanAfter(AgentAnswers.MOVABLE);
    cached = null;
    scan();
    assertNull(checks.of("rdd_7_0"));
  }
}
