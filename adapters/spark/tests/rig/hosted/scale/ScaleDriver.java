import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import org.apache.spark.scheduler.SparkListenerTaskEnd;

/** A driver whose executors are scripted. It runs a single application, one phase at a time. */
public final class ScaleDriver extends Driver {
  private ScriptedCluster cluster;
  private Phases phases;

  public static void main(String[] args) throws IOException {
    Thread.currentThread().setName("rig-commands");
    new ScaleDriver().serve();
  }

  @Override
  void execute(JsonNode command) throws ReflectiveOperationException, InterruptedException {
    String subject = command.path(1).asText();
    switch (command.get(0).asText()) {
      case "start application":
        super.execute(command);
        cluster = new ScriptedCluster(context.sc(), command.get(2));
        phases = new Phases(cluster);
        break;
      case "run phase":
        new Thread(() -> runPhase(subject), "rig-phase").start();
        break;
      case "start executor":
        startExecutor(subject, command.get(2).asText());
        break;
      case "disconnect executor":
        cluster.after(0, () -> cluster.disconnect(subject));
        break;
      default:
        super.execute(command);
    }
  }

  private void startExecutor(String id, String heap) {
    cluster.after(0, () -> new ScriptedExecutor(cluster, id, heap).start());
  }

  private void runPhase(String name) {
    try {
      emit("phase ended", phases.run(name));
    } catch (Throwable e) {
      e.printStackTrace();
      emit("phase failed", e.toString());
    }
  }

  /** Reports no lost tasks, because that would count as the driver's CPU time. */
  @Override
  public void onTaskEnd(SparkListenerTaskEnd end) {}
}
