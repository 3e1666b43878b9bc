import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.spark.SecurityManager;
import org.apache.spark.SparkConf;
import org.apache.spark.deploy.k8s.KubernetesConf;
import org.apache.spark.deploy.k8s.SparkPod;
import org.apache.spark.deploy.k8s.submit.JavaMainAppResource;
import org.apache.spark.deploy.k8s.submit.KubernetesDriverBuilder;
import org.apache.spark.deploy.k8s.submit.MainAppResource;
import org.apache.spark.deploy.k8s.submit.PythonMainAppResource;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.resource.ResourceProfile$;
import org.apache.spark.scheduler.cluster.k8s.KubernetesExecutorBuilder;
import org.apache.spark.util.Utils;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/** Prints, as JSON, the executor pod that Spark itself builds for each application in a file. Run by make.sh. */
final class Pods {
  private static final String TEMPLATE = "spark.kubernetes.executor.podTemplateFile";

  public static void main(String[] args) throws Exception {
    Map<String, Object> pods = new LinkedHashMap<>();
    var unreachable = new ConfigBuilder().withMasterUrl("http://127.0.0.1:1").withNamespace("default").build();
    try (KubernetesClient client = new KubernetesClientBuilder().withConfig(unreachable).build()) {
      for (String part : Files.readString(Path.of(args[0])).split("(?m)^## ")) {
        String[] application = part.split("\n", 2);
        if (application.length == 2 && !application[0].isBlank() && !application[0].startsWith("#")) {
          pods.put(application[0].strip(), Serialization.jsonMapper().convertValue(pod(application[0], application[1], client), Map.class));
        }
      }
    }
    ObjectMapper mapper = new ObjectMapper().configure(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS, true);
    for (Map.Entry<String, Object> pod : pods.entrySet()) {
      System.out.println((pod.getKey().equals(pods.keySet().iterator().next()) ? "{" : ",") + mapper.writeValueAsString(pod.getKey())
          + ": " + normalize(mapper.writeValueAsString(pod.getValue())));
    }
    System.out.println("}");
  }

  /** Replaces the values that differ between runs with fixed placeholders. */
  private static String normalize(String pod) {
    return pod.replaceAll("spark-[0-9a-f]{8}-[0-9a-f-]{27}", "spark-UUID").replaceAll("spark-exec-[0-9a-f]{16}-conf-map", "spark-exec-conf-map")
        .replaceAll("[0-9a-f]{64}", "SECRET");
  }

  /** Builds the pod as in cluster mode, where Spark's driver feature steps produce the driver's settings. */
  private static Pod pod(String name, String settings, KubernetesClient client) throws Exception {
    Path file = Files.createTempFile("application", ".conf");
    Files.writeString(file, settings);
    SparkConf conf = new SparkConf(false);
    CollectionConverters.asJava(Utils.getPropertiesFromFile(file.toString())).forEach(conf::set);
    Files.delete(file);
    conf.setIfMissing("spark.app.name", name).set("spark.app.id", "APP").set("spark.master", "k8s://http://127.0.0.1:1");
    MainAppResource main = name.startsWith("python")
        ? new PythonMainAppResource("local:///app.py") : new JavaMainAppResource(Option.apply("local:///app.jar"));
    var driver = KubernetesConf.createDriverConf(conf.clone(), "APP", main, "Main", new String[0], Option.empty());
    var driverSpec = new KubernetesDriverBuilder().buildFromFeatures(driver, client);
    String template = conf.get(TEMPLATE, "");
    CollectionConverters.asJava(driverSpec.systemProperties()).forEach(conf::set);
    if (!template.isEmpty()) {
      conf.set(TEMPLATE, template);
    }
    conf.set("spark.kubernetes.executor.podNamePrefix", "prefix").set("spark.driver.host", "DRIVER");
    SecurityManager security = new SecurityManager(conf, Option.empty(), SecurityManager.$lessinit$greater$default$3());
    if (security.isAuthenticationEnabled()) {
      security.initializeAuth();
    }
    ResourceProfile$.MODULE$.clearDefaultProfile();
    ResourceProfile profile = ResourceProfile$.MODULE$.getOrCreateDefaultProfile(conf);
    var executor = KubernetesConf.createExecutorConf(conf, "ID", "APP", Option.empty(), profile.id());
    SparkPod pod = new KubernetesExecutorBuilder().buildFromFeatures(executor, security, client, profile).pod();
    return new PodBuilder(pod.pod()).editSpec().addToContainers(pod.container()).endSpec().build();
  }
}
