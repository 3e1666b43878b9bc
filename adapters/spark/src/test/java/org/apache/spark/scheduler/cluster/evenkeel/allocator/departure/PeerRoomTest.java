package org.apache.spark.scheduler.cluster.evenkeel.allocator.departure;

import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.json;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Pod;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.AdmittedPods;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.DiskLimit;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.Holding;
import org.apache.spark.scheduler.cluster.evenkeel.common.Fleet;
import org.junit.jupiter.api.Test;

/** Tests which peers may receive blocks when the local directories have a limit. */
final class PeerRoomTest {
  private static PeerRoom.Storage holding(long used) {
    return new PeerRoom.Storage(used, 1000);
  }

  @Test
  void blocksGoToAllPeersThatHaveRoom() {
    Map<String, PeerRoom.Storage> peers = Map.of("a", holding(0), "b", holding(300), "c", holding(590));
    assertEquals(Set.of("a", "b", "c"), PeerRoom.recipients(List.of(holding(0)), peers));
    assertEquals(Set.of("a", "b"), PeerRoom.recipients(List.of(holding(200)), peers));
    assertEquals(Set.of("a"), PeerRoom.recipients(List.of(holding(200), holding(300)), peers));
    assertEquals(Set.of("a"), PeerRoom.recipients(List.of(holding(900)), Map.of("a", new PeerRoom.Storage(5000, Holding.UNLIMITED))));
  }

  @Test
  void fullExecutorsWaitForOneEmptyPeerEach() {
    assertEquals(Set.of(), PeerRoom.recipients(List.of(holding(900)), Map.of("a", holding(1))));
    assertEquals(Set.of(), PeerRoom.recipients(List.of(holding(900)), Map.of("a", new PeerRoom.Storage(0, 999))));
    Map<String, PeerRoom.Storage> peers = Map.of("a", holding(0), "b", holding(900));
    assertEquals(Set.of("a"), PeerRoom.recipients(List.of(holding(900)), peers));
    assertEquals(Set.of(), PeerRoom.recipients(List.of(holding(900), holding(900)), peers));
  }

  @Test
  void theLimitIsTheLowestOneThatAppliesToTheLocalDirectories() {
    assertEquals(Holding.UNLIMITED, limit("", "'emptyDir': {}"));
    assertEquals(Holding.UNLIMITED, limit("'ephemeral-storage': '2k'", "'hostPath': {}"));
    assertEquals(2000, limit("'ephemeral-storage': '2k'", "'emptyDir': {'sizeLimit': '3k'}"));
    assertEquals(1024, limit("'ephemeral-storage': '2k'", "'emptyDir': {'sizeLimit': '1Ki'}"));
    assertEquals(100, limit("'memory': '2k'", "'emptyDir': {'medium': 'Memory'}"));
  }

  @Test
  void aLimitThatAdmissionHasAddedApplies() {
    Pod pod = Fleet.JSON.convertValue(json("'spec': {'containers': [{'resources': {'limits': {'ephemeral-storage': '1Ki'}}}, {}, "
        + "{'resources': {'limits': {'ephemeral-storage': '2Ki'}}}]}"), Pod.class);
    JsonNode template = json("'containers': [{}], 'volumes': [{'name': 'spark-local-dir-1', 'emptyDir': {}}]");
    assertEquals(3072, DiskLimit.of(template, AdmittedPods.storageLimit(pod)));
  }

  private static long limit(String limits, String volume) {
    return DiskLimit.of(json("'containers': [{'resources': {'limits': {" + limits + "}}}], 'volumes': [{'name': 'spark-local-dir-1', "
        + volume + "}, {'name': 'other', 'emptyDir': {'sizeLimit': '1'}}]"), Holding.UNLIMITED);
  }
}
