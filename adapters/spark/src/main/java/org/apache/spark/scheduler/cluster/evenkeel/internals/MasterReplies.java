package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.spark.rpc.RpcAddress;
import org.apache.spark.rpc.RpcCallContext;
import org.apache.spark.rpc.RpcEnv;
import org.apache.spark.storage.BlockManagerMaster;
import org.apache.spark.storage.BlockManagerMasterEndpoint;
import scala.PartialFunction;
import scala.runtime.AbstractPartialFunction;
import scala.runtime.BoxedUnit;

/** Changes the replies of the driver's block manager master, which also serves the executors. */
@Patch(neededBy = Patch.Feature.DECOMMISSION)
final class MasterReplies {
  private static final Field DISPATCHER =
      Members.field(Members.type("org.apache.spark.rpc.netty.NettyRpcEnv"), "dispatcher");
  private static final Field LOOPS = Members.field(DISPATCHER.getType(), "endpoints");
  private static final Field INBOX =
      Members.field(Members.type("org.apache.spark.rpc.netty.DedicatedMessageLoop"), "inbox");
  private static final Field ENDPOINT = Members.field(INBOX.getType(), "endpoint");

  /** Runs on the master's only thread, so it must not block. */
  interface Filter {
    void onReply(Object request, Object reply, Consumer<Object> send);

    default Filter andThen(Filter next) {
      return (request, reply, send) ->
          onReply(request, reply, filtered -> next.onReply(request, filtered, send));
    }
  }

  private MasterReplies() {}

  static void install(RpcEnv driver, Function<BlockManagerMasterEndpoint, Filter> createFilter) {
    Map<?, ?> loops = (Map<?, ?>) Members.get(LOOPS, Members.get(DISPATCHER, driver));
    Object inbox = Members.get(INBOX, loops.get(BlockManagerMaster.DRIVER_ENDPOINT_NAME()));
    var master = (BlockManagerMasterEndpoint) Members.get(ENDPOINT, inbox);
    Filter filter = createFilter.apply(master);
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (method.getName().equals("receiveAndReply")) {
            return receiver(master, (RpcCallContext) arguments[0], filter);
          }
          try {
            return method.invoke(master, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    Class<?> type = BlockManagerMasterEndpoint.class;
    Members.set(
        ENDPOINT,
        inbox,
        Proxy.newProxyInstance(type.getClassLoader(), type.getInterfaces(), handler));
  }

  private static PartialFunction<Object, BoxedUnit> receiver(
      BlockManagerMasterEndpoint master, RpcCallContext caller, Filter filter) {
    return new AbstractPartialFunction<>() {
      @Override
      public boolean isDefinedAt(Object request) {
        return master.receiveAndReply(caller).isDefinedAt(request);
      }

      @Override
      public BoxedUnit apply(Object request) {
        return master.receiveAndReply(filtered(caller, request, filter)).apply(request);
      }
    };
  }

  private static RpcCallContext filtered(RpcCallContext caller, Object request, Filter filter) {
    return new RpcCallContext() {
      @Override
      public void reply(Object reply) {
        filter.onReply(request, reply, caller::reply);
      }

      @Override
      public void sendFailure(Throwable error) {
        caller.sendFailure(error);
      }

      @Override
      public RpcAddress senderAddress() {
        return caller.senderAddress();
      }
    };
  }
}
