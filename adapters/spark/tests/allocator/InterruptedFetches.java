package org.apache.spark.scheduler.cluster.evenkeel.agent;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.network.BlockDataManager;
import org.apache.spark.network.buffer.ManagedBuffer;
import org.apache.spark.network.buffer.NioManagedBuffer;
import org.apache.spark.network.netty.NettyBlockTransferService;
import org.apache.spark.network.shuffle.BlockFetchingListener;
import org.apache.spark.storage.BlockManagerId;
import scala.Option;

/**
 * Fetches moved blocks through the agent and Spark's real transport, without retries. The old
 * executor fails halfway through each fetch. Prints how many fetches delivered each block once.
 */
public final class InterruptedFetches
    implements ReroutingClient.BlockFinder, BlockFetchingListener {
  private static final String HOST = "127.0.0.1";
  private static final int FETCHES = 40;
  private static final List<String> BLOCKS =
      IntStream.range(100, 200)
          .mapToObj(map -> "shuffle_0_" + map + "_0")
          .collect(Collectors.toList());

  private final BlockManagerId peer;
  private final BlockingQueue<String> results = new LinkedBlockingQueue<>();

  private InterruptedFetches(int peerPort) {
    peer = BlockManagerId.apply("2", HOST, peerPort, Option.empty());
  }

  public static void main(String[] arguments) throws InterruptedException {
    SparkContext sc = new SparkContext(new SparkConf().set("spark.shuffle.io.maxRetries", "0"));
    sc.setLogLevel("OFF");
    int oldPort = serve(sc.env(), BLOCKS.size() / 2);
    int peerPort = serve(sc.env(), BLOCKS.size());
    int exact = 0;
    for (int count = 0; count < FETCHES; count++) {
      InterruptedFetches fetch = new InterruptedFetches(peerPort);
      new ReroutingClient(
              sc.env().blockManager().blockStoreClient(),
              new KnownMoves(),
              fetch,
              ForkJoinPool.commonPool())
          .fetchBlocks(HOST, oldPort, "1", BLOCKS.toArray(new String[0]), fetch, null);
      exact += fetch.awaitResults().equals(BLOCKS) ? 1 : 0;
    }
    System.out.println(exact + " of " + FETCHES);
    sc.stop();
  }

  /** Starts a server that closes a connection when it fails to send a block beyond the limit. */
  private static int serve(SparkEnv env, int limit) {
    var service =
        new NettyBlockTransferService(
            env.conf(), env.securityManager(), env.serializerManager(), HOST, HOST, 0, 1, null);
    service.init(
        (BlockDataManager)
            Proxy.newProxyInstance(
                BlockDataManager.class.getClassLoader(),
                new Class<?>[] {BlockDataManager.class},
                (proxy, method, arguments) ->
                    new NioManagedBuffer(ByteBuffer.allocate(1000)) {
                      @Override
                      public Object convertToNetty() throws IOException {
                        if (BLOCKS.indexOf(arguments[0].toString()) >= limit) {
                          throw new InternalError("the executor is exiting");
                        }
                        return super.convertToNetty();
                      }
                    }));
    return service.port();
  }

  /** Returns the sorted results, including any surplus that follows the expected number. */
  private List<String> awaitResults() throws InterruptedException {
    List<String> all = new ArrayList<>();
    String result;
    while ((result = results.poll(all.size() < BLOCKS.size() ? 60_000 : 100, TimeUnit.MILLISECONDS))
        != null) {
      all.add(result);
    }
    all.sort(null);
    return all;
  }

  @Override
  public BlockManagerId[] locate(List<String> blocks) {
    return blocks.stream().map(block -> peer).toArray(BlockManagerId[]::new);
  }

  @Override
  public ManagedBuffer readFromFallbackStorage(String block) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void onBlockFetchSuccess(String block, ManagedBuffer data) {
    results.add(block);
  }

  @Override
  public void onBlockFetchFailure(String block, Throwable error) {
    results.add(error.toString());
  }
}
