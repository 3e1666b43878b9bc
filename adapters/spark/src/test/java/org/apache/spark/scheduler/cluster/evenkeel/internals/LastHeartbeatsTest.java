package org.apache.spark.scheduler.cluster.evenkeel.internals;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.apache.spark.SparkConf;
import org.apache.spark.rpc.RpcAddress;
import org.apache.spark.rpc.RpcEndpointRef;
import org.apache.spark.rpc.RpcTimeout;
import org.apache.spark.storage.BlockManagerId;
import org.apache.spark.storage.BlockManagerMessages.BlockManagerHeartbeat;
import org.junit.jupiter.api.Test;
import scala.Option;
import scala.concurrent.Future;
import scala.concurrent.Future$;
import scala.reflect.ClassTag;
import scala.reflect.ClassTag$;

final class LastHeartbeatsTest {
  /** Knows no block manager. */
  @SuppressWarnings({"serial", "unchecked"})
  private static final class Master extends RpcEndpointRef {
    Master() {
      super(new SparkConf());
    }

    @Override
    public <T> Future<T> ask(Object message, RpcTimeout timeout, ClassTag<T> type) {
      return Future$.MODULE$.successful((T) Boolean.FALSE);
    }

    @Override
    public void send(Object message) {}

    @Override
    public RpcAddress address() {
      return null;
    }

    @Override
    public String name() {
      return "master";
    }
  }

  private static Object isKnown(RpcEndpointRef endpoint, String executor) {
    BlockManagerId manager = BlockManagerId.apply(executor, "host", 1, Option.empty());
    return endpoint.askSync(new BlockManagerHeartbeat(manager), ClassTag$.MODULE$.AnyRef());
  }

  @Test
  void onlyAnExecutorThatIsStoppingNeedNotRegisterAgain() {
    RpcEndpointRef endpoint = new LastHeartbeats(new SparkConf(), new Master(), "1"::equals);
    assertEquals(true, isKnown(endpoint, "1"));
    assertEquals(false, isKnown(endpoint, "2"));
  }
}
