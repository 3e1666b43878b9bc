package org.apache.spark.scheduler.cluster.evenkeel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.StartupChecks;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Patch;
import org.apache.xbean.asm9.ClassReader;
import org.apache.xbean.asm9.ClassVisitor;
import org.apache.xbean.asm9.Handle;
import org.apache.xbean.asm9.MethodVisitor;
import org.apache.xbean.asm9.Opcodes;
import org.junit.jupiter.api.Test;

/**
 * Tests what the code of each package may use. docs/contributing/architecture.md gives the reasons.
 */
final class LayeringTest {
  private static final String PACKAGE = LayeringTest.class.getPackageName();
  private static final String ROOT = PACKAGE.replace('.', '/') + "/";
  private static final Path SOURCES = Path.of("src/main/java", ROOT);
  private static final Path CLASSES = Path.of("target/classes", ROOT);
  private static final Pattern REFERENCE = Pattern.compile(Pattern.quote(PACKAGE) + "\\.(\\w+)");

  private static final String PLANNERS = "allocator/(view|scalein|departure|memory)/.*";
  private static final String INTERNALS = "(agent/)?internals/.*";

  /** The masters adapt the driver once, while they start, and are not part of the allocator. */
  private static final String MASTERS = "master/.*|Standby.*|EvenkeelClusterManager.*";

  /** The classes in {@code internals} that only serve the patches. */
  private static final Set<String> TOOLS =
      Set.of(
          "Fields",
          "ForwardingEndpointRef",
          "Links",
          "Members",
          "Patch",
          "StartupCheck",
          "TaskError");

  private static final String REFLECTION =
      "java/lang/reflect/.*|java/lang/invoke/MethodHandle.*|org/objenesis/.*"
          + "|java/lang/Class\\.(forName|get(Declared)?(Field|Method|Constructor)s?)"
          + "|"
          + ROOT
          + "internals/(Members|Fields)\\..*";

  /** Scala's setters and mutable collections, and the private methods that change state. */
  private static final String MUTATION =
      "org/apache/spark/.*_\\$eq"
          + "|scala/collection/(mutable|concurrent)/.*\\.(put|update|add.*|remove.*|clear|getOrElseUpdate|\\$(plus|minus).*)"
          + "|org/apache/spark/.*\\.(addPendingTask|addSchedulable|handleFailedTask|incrementEpoch"
          + "|totalCoreCount|executorMonitor|driverEndpoint|getExecutorEndpointRef|addToStatusQueue)"
          + "|org/apache/spark/storage/BlockManagerMessages.*";

  /** The parts of Spark that determine what a job computes. */
  private static final String COMPUTATION =
      "org/apache/spark/(MapOutputTracker\\w*|ShuffleStatus|rdd/.*|storage/BlockManager(?!Id).*"
          + "|scheduler/(DAGScheduler|OutputCommitCoordinator|MapStatus|(ShuffleMap|Result)?Stage))\\..*";

  /** The members of those parts that change nothing. */
  private static final String GETTERS =
      ".*\\.(get[A-Z]\\w*|is[A-Z]\\w*|containsShuffle|shuffleStatuses|withMapStatuses|location|mapId"
          + "|id|elementClassTag|barrierJobIdToNumTasksCheckFailures|stageIdToStage|shuffleDep|parents"
          + "|latestInfo|master|blockStoreClient|blockTransferService|diskBlockManager|migratableResolver"
          + "|driverEndpoint)|.*\\$GetExecutorEndpointRef\\.<init>";

  /** allocator/test_guards.py checks that no patch of an option runs without the option. */
  @Test
  void onlyThePatchesOfOptionsChangeWhatSparkComputes() throws Exception {
    for (String name : classes("(?!agent/internals/).*")) {
      Patch patch = load(name.split("\\$")[0]).getAnnotation(Patch.class);
      if (patch == null || List.of(patch.neededBy()).contains(Patch.Feature.ALLOCATOR)) {
        assertNoUse(
            Pattern.quote(name),
            use ->
                (use.member.matches(COMPUTATION) && !use.member.matches(GETTERS))
                    || (patch != null && isIn(use, "internals/(Members|Fields)\\.(set|copyAs)")));
      }
    }
  }

  @Test
  void thePlannersUseNeitherSparkNorClocksNorThreads() throws IOException {
    String allowed =
        ROOT
            + PLANNERS
            + "|java/util/(function/|stream/)?[A-Z].*|java/time/Duration\\..*|\\[.*\\.clone"
            + "|java/lang/(Object|String|StringBuilder|Math|Integer|Long|Boolean|Enum|Iterable)\\..*";
    String impure =
        "java/util/(Timer|Date|Calendar|Random|UUID).*|java/lang/(Math\\.random|Object\\.(wait|notify.*))";
    assertNoUse(PLANNERS, use -> !use.member.matches(allowed) || use.member.matches(impure));
  }

  @Test
  void theViewAndTheMemoryPlannerUseNoOtherPlanner() throws IOException {
    assertNoUse("allocator/view/.*", use -> isIn(use, "allocator/(scalein|departure|memory)/.*"));
    assertNoUse("allocator/memory/.*", use -> isIn(use, "allocator/(scalein|departure)/.*"));
    assertNoUse("allocator/departure/.*", use -> isIn(use, "allocator/(scalein|memory)/.*"));
  }

  @Test
  void theViewIsImmutable() throws IOException, ClassNotFoundException {
    for (String name : classes("allocator/view/(?!Plan)(?!.*Builder).*")) {
      for (Field field : load(name).getDeclaredFields()) {
        assertTrue(Modifier.isFinal(field.getModifiers()), field.toString());
      }
    }
  }

  @Test
  void onlyTheInternalsUseReflectionOrChangeSparksPrivateState() throws IOException {
    assertNoUse(
        "(?!" + INTERNALS + "|" + MASTERS + ").*",
        use ->
            use.member.matches(REFLECTION) || (use.member.matches(MUTATION) && !isIn(use, ".*")));
  }

  @Test
  void eachPatchNamesItsFeatureAndResolvesItsMembersWhenItIsInitialized()
      throws IOException, ClassNotFoundException {
    for (String name : classes("(agent/)?internals/[^$]*")) {
      Class<?> type = load(name);
      Patch patch = type.getAnnotation(Patch.class);
      if (!TOOLS.contains(type.getSimpleName())) {
        assertTrue(patch != null && patch.neededBy().length > 0, name);
        assertTrue(patch.sparkIssue().matches("|SPARK-\\d+"), name);
      }
    }
    String lookup =
        "internals/(Members\\.(type|field|optionalField|method|optionalMethod|constructor|optionalConstructor)|Fields\\..*)";
    assertNoUse(
        "(agent/)?internals/(?!Fields|Members|StartupCheck).*",
        use -> isIn(use, lookup) && !use.caller.equals("<clinit>"));
  }

  /** A fork that lacks a member of such a patch then loses only that option, and at startup. */
  @Test
  void theStartupCheckReachesEachPatchOfAnOption() throws IOException, ClassNotFoundException {
    Map<Patch.Feature, Set<String>> checked = StartupChecks.classesByFeature();
    for (String name : classes("(agent/)?internals/[^$]*")) {
      Patch patch = load(name).getAnnotation(Patch.class);
      for (Patch.Feature feature :
          patch == null || patch.isOptional() ? new Patch.Feature[0] : patch.neededBy()) {
        assertTrue(
            !checked.containsKey(feature) || checked.get(feature).contains(ROOT + name),
            name + " for " + feature);
      }
    }
  }

  @Test
  void sharedCodeUsesNeitherProduct() throws IOException {
    assertUsesOnly(SOURCES.resolve("common"), "common", "internals");
    assertUsesOnly(SOURCES.resolve("internals"), "common", "internals");
  }

  @Test
  void theAllocatorDoesNotUseTheMasters() throws IOException {
    assertUsesOnly(SOURCES.resolve("allocator"), "agent", "allocator", "common", "internals");
    assertUsesOnly(SOURCES.resolve("agent"), "agent", "common", "internals");
    assertUsesOnly(Path.of("src/main/java/dev/evenkeel/spark"), "allocator", "common", "internals");
  }

  @Test
  void theMastersDoNotUseTheAllocator() throws IOException {
    assertNoUse(MASTERS, use -> isIn(use, "(allocator|agent)/.*"));
  }

  /** The service file and the manifest refer to these two classes by name. */
  @Test
  void onlyTheEntryPointsAreOutsideTheSubPackages() throws IOException {
    try (Stream<Path> entries = Files.list(SOURCES)) {
      assertEquals(
          Set.of(
              "agent",
              "allocator",
              "common",
              "internals",
              "master",
              "EvenkeelClusterManager.java",
              "Standby.java"),
          entries.map(entry -> entry.getFileName().toString()).collect(Collectors.toSet()));
    }
  }

  /** One use of a method or a field, which has the form {@code java/lang/String.length}. */
  private static final class Use {
    final String caller;
    final String member;

    Use(String caller, String owner, String name) {
      this.caller = caller;
      this.member = owner + "." + name;
    }
  }

  private static boolean isIn(Use use, String classes) {
    return use.member.matches(ROOT + "(" + classes + ")");
  }

  private static void assertNoUse(String classes, Predicate<Use> isForbidden) throws IOException {
    Set<String> found = new TreeSet<>();
    for (String name : classes(classes)) {
      uses(name).stream().filter(isForbidden).forEach(use -> found.add(name + ": " + use.member));
    }
    assertEquals(Set.of(), found);
  }

  /** Returns the paths of the plugin's classes that match, relative to its package. */
  private static List<String> classes(String pattern) throws IOException {
    try (Stream<Path> files = Files.walk(CLASSES)) {
      List<String> names =
          files
              .filter(Files::isRegularFile)
              .map(file -> CLASSES.relativize(file).toString().replace(".class", ""))
              .filter(name -> name.matches(pattern))
              .collect(Collectors.toList());
      assertFalse(names.isEmpty(), pattern);
      return names;
    }
  }

  private static Class<?> load(String name) throws ClassNotFoundException {
    return Class.forName(
        (ROOT + name).replace('/', '.'), false, LayeringTest.class.getClassLoader());
  }

  private static List<Use> uses(String name) throws IOException {
    List<Use> uses = new ArrayList<>();
    ClassVisitor visitor =
        new ClassVisitor(Opcodes.ASM9) {
          @Override
          public MethodVisitor visitMethod(
              int access, String caller, String type, String signature, String[] exceptions) {
            return recorder(caller, uses);
          }
        };
    new ClassReader(Files.readAllBytes(CLASSES.resolve(name + ".class"))).accept(visitor, 0);
    return uses;
  }

  private static MethodVisitor recorder(String caller, List<Use> uses) {
    return new MethodVisitor(Opcodes.ASM9) {
      @Override
      public void visitMethodInsn(
          int opcode, String owner, String name, String type, boolean isInterface) {
        uses.add(new Use(caller, owner, name));
      }

      @Override
      public void visitFieldInsn(int opcode, String owner, String name, String type) {
        uses.add(new Use(caller, owner, name));
      }

      @Override
      public void visitInvokeDynamicInsn(
          String name, String type, Handle bootstrap, Object... arguments) {
        Stream.of(arguments)
            .filter(Handle.class::isInstance)
            .map(Handle.class::cast)
            .forEach(target -> uses.add(new Use(caller, target.getOwner(), target.getName())));
      }
    };
  }

  private static void assertUsesOnly(Path directory, String... allowed) throws IOException {
    List<Path> files;
    try (Stream<Path> entries = Files.walk(directory)) {
      files = entries.filter(Files::isRegularFile).collect(Collectors.toList());
    }
    assertFalse(files.isEmpty());
    for (Path file : files) {
      Set<String> forbidden =
          REFERENCE
              .matcher(Files.readString(file))
              .results()
              .map(match -> match.group(1))
              .filter(name -> !List.of(allowed).contains(name))
              .collect(Collectors.toSet());
      assertEquals(Set.of(), forbidden, file.toString());
    }
  }
}
