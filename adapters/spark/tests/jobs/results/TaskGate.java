import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.Reference;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;

/** Makes a task wait for an instruction from allocator/results/gate.py. */
final class TaskGate {
  private static final int CRASH = -1;
  private static final Set<String> PASSED = ConcurrentHashMap.newKeySet();

  private TaskGate() {}

  /** Waits only when the current task first passes this label, and returns the value. */
  static long pass(String label, long value) {
    if (PASSED.add(label + TaskContext.get().taskAttemptId())) {
      await(label, TaskContext.getPartitionId());
    }
    return value;
  }

  /** Like a call to a file system, this wait can't be interrupted. */
  static void await(String label, int partition) {
    SparkConf conf = SparkEnv.get().conf();
    try (Socket socket =
        new Socket(conf.get("spark.driver.host"), conf.getInt("spark.gate.port", 0))) {
      long task = TaskContext.get() == null ? -1 : TaskContext.get().taskAttemptId();
      String arrival =
          label + " " + partition + " " + SparkEnv.get().executorId() + " " + task + "\n";
      socket.getOutputStream().write(arrival.getBytes(StandardCharsets.UTF_8));
      int mebibytes = new DataInputStream(socket.getInputStream()).readInt();
      if (mebibytes == CRASH) {
        Runtime.getRuntime().halt(1);
      }
      Reference.reachabilityFence(new byte[mebibytes][1 << 20]);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
