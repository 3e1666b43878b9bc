import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Patch;

/** Reads the file of a JVM's {@code -Xlog:class+init}, and prints the patches of options in it. */
public final class OptionPatches {
  private static final Pattern PATCH =
      Pattern.compile("Initializing '([\\w/]+/evenkeel/[\\w/]*internals/\\w+)'");

  private OptionPatches() {}

  public static void main(String[] args) throws IOException, ClassNotFoundException {
    for (Matcher found = PATCH.matcher(Files.readString(Path.of(args[0]))); found.find(); ) {
      Class<?> type =
          Class.forName(found.group(1).replace('/', '.'), false, Patch.class.getClassLoader());
      Patch patch = type.getAnnotation(Patch.class);
      if (patch != null && !List.of(patch.neededBy()).contains(Patch.Feature.ALLOCATOR)) {
        System.out.println(type.getSimpleName());
      }
    }
  }
}
