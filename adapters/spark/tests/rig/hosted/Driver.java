import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Serializable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.spark.ExecutorAllocationClient;
import org.apache.spark.ExecutorAllocationManager;
import org.apache.spark.SparkConf;
import org.apache.spark.TaskFailedReason;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.rdd.RDD;
import org.apache.spark.scheduler.ExecutorDecommissionInfo;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerApplicationEnd;
import org.apache.spark.scheduler.SparkListenerTaskEnd;
import org.apache.spark.storage.BlockManagerId;
import org.apache.spark.storage.BlockManagerMaster;
import scala.Option;
import scala.collection.Iterator;
import scala.runtime.AbstractFunction1;

/**
 * Runs one Spark application after another, together with their executors. It reads commands from stdin and writes events
 * to stdout, each as a JSON array on one line, and confirms each command with the event "done".
 */
public class Driver extends SparkListener {
  /** The local property that holds the test's name for a job. */
  static final String JOB = "differential.job";
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Map<String, HostedExecutor> executors = new ConcurrentHashMap<>();
  JavaSparkContext context;

  public static void main(String[] args) throws Exception {
    Driver driver = new Driver();
    Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(driver::sendHeartbeats, 10, 10, TimeUnit.SECONDS);
    driver.serve();
  }

  /** Executes commands until stdin ends, and then exits. */
  final void serve() throws IOException {
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line; (line = commands.readLine()) != null;) {
      String error = "";
      try {
        execute(JSON.readTree(line));
      } catch (Exception | LinkageError e) {
        e.printStackTrace();
        error = e.toString();
      }
      emit("done", error);
    }
    System.exit(0);
  }

  static void emit(Object... event) {
    System.out.println(JSON.valueToTree(event).toString());
  }

  static <K, V> scala.collection.immutable.Map<K, V> emptyMap() {
    return scala.collection.immutable.Map$.MODULE$.empty();
  }

  void execute(JsonNode command) throws ReflectiveOperationException, InterruptedException {
    String subject = command.path(1).asText();
    switch (command.get(0).asText()) {
      case "start application":
        SparkConf conf = new SparkConf(false);
        command.get(1).fieldNames().forEachRemaining(key -> conf.set(key, command.get(1).get(key).asText()));
        context = new JavaSparkContext(conf);
        context.sc().addSparkListener(this);
        emit("started", context.getConf().contains("spark.evenkeel.url"));
        break;
      case "stop application":
        context.stop();
        List.copyOf(executors.keySet()).forEach(this::disconnect);
        break;
      case "request executors":
        context.sc().requestTotalExecutors(command.get(1).asInt(), 0, emptyMap());
        break;
      case "await target":
        awaitTarget(command.get(1).asInt());
        break;
      case "kill executor":
        context.sc().killExecutor(subject);
        break;
      case "start executor":
        startExecutor(subject, command.get(2).asText());
        break;
      case "report registration":
        reportRegistration(subject);
        break;
      case "register block manager":
        BlockManagerMaster master = context.env().blockManager().master();
        master.registerBlockManager(BlockManagerId.apply(subject, "node", 1, Option.empty()), new String[0], 0, 0, master.driverEndpoint(), false);
        break;
      case "disconnect executor":
        disconnect(subject);
        break;
      case "signal executor":
        executors.get(subject).decommissionSelf();
        break;
      case "decommission executor":
        ((ExecutorAllocationClient) context.sc().schedulerBackend())
            .decommissionExecutor(subject, new ExecutorDecommissionInfo("test", Option.empty()), false, false);
        break;
      case "submit job":
        new Thread(() -> runJob(subject, command.get(2).asInt(), false)).start();
        break;
      case "submit barrier job":
        new Thread(() -> runJob(subject, command.get(2).asInt(), true)).start();
        break;
      case "finish task":
        executors.get(subject).finish(command.get(2).asLong());
        break;
      case "fail task":
        executors.get(subject).fail(command.get(2).asLong(),
            (Throwable) Class.forName(command.get(3).asText()).getConstructor(String.class).newInstance(command.get(4).asText()));
        break;
      default:
        throw new IllegalArgumentException("unknown command " + command);
    }
  }

  /** Waits until dynamic allocation wants that many executors of the default profile. */
  private void awaitTarget(int expected) throws InterruptedException {
    ExecutorAllocationManager manager = context.sc().executorAllocationManager().get();
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    while (true) {
      Object target;
      synchronized (manager) {
        target = manager.numExecutorsTargetPerResourceProfileId().apply(0);
      }
      if (target.equals(expected)) {
        return;
      }
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException("the target stays at " + target);
      }
      Thread.sleep(20);
    }
  }

  private void startExecutor(String id, String node) {
    HostedExecutor executor = new HostedExecutor(id, node);
    try {
      executor.register();
      executors.put(id, executor);
    } catch (Exception e) {
      e.printStackTrace();
      executor.rpcEnv().shutdown();
      emit("exiting", id, 1);
    }
  }

  /** Reports the registration to Evenkeel's allocator, as a late poll of the backend does. */
  private void reportRegistration(String id) throws ReflectiveOperationException {
    Object tracker = field(field(field(context.sc().schedulerBackend(), "podAllocator"), "evenkeel"), "executors");
    Method method = tracker.getClass().getDeclaredMethod("onRegistered", Collection.class);
    method.setAccessible(true);
    method.invoke(tracker, List.of(id));
  }

  /** Reads a private field, whose name Scala may have prefixed with that of its class. */
  static Object field(Object owner, String name) throws ReflectiveOperationException {
    for (Field field : owner.getClass().getDeclaredFields()) {
      if (field.getName().equals(name) || field.getName().endsWith("$$" + name)) {
        field.setAccessible(true);
        return field.get(owner);
      }
    }
    throw new NoSuchFieldException(name);
  }

  private synchronized void disconnect(String id) {
    HostedExecutor executor = executors.remove(id);
    if (executor != null) {
      executor.rpcEnv().shutdown();
      executor.rpcEnv().awaitTermination();
    }
    emit("disconnected", id);
  }

  private synchronized void sendHeartbeats() {
    executors.values().forEach(HostedExecutor::sendHeartbeat);
  }

  private static final class Identity extends AbstractFunction1<Iterator<Integer>, Iterator<Integer>> implements Serializable {
    @Override
    public Iterator<Integer> apply(Iterator<Integer> rows) {
      return rows;
    }
  }

  private void runJob(String name, int tasks, boolean isBarrier) {
    String error = "";
    try {
      context.setLocalProperty(JOB, name);
      try {
        RDD<Integer> rdd = context.parallelize(Collections.nCopies(tasks, 0), tasks).rdd();
        (isBarrier ? rdd.barrier().mapPartitions(new Identity(), false, rdd.elementClassTag()) : rdd).count();
      } finally {
        context.sc().listenerBus().waitUntilEmpty(60_000); // The job's lost tasks must be reported before its end.
      }
    } catch (Exception e) {
      error = e.toString();
    }
    emit("recovery mode", context.sc().conf().getBoolean("spark.kubernetes.allocation.recoveryMode.enabled", false));
    emit("job ended", name, error);
  }

  @Override
  public void onTaskEnd(SparkListenerTaskEnd end) {
    if (end.reason() instanceof TaskFailedReason) {
      TaskFailedReason reason = (TaskFailedReason) end.reason();
      emit("task lost", end.taskInfo().taskId(), reason.countTowardsTaskFailures(), reason.toErrorString());
    }
  }

  @Override
  public void onApplicationEnd(SparkListenerApplicationEnd end) {
    emit("stopping");
  }
}
