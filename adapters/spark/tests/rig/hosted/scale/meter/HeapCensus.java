import java.lang.instrument.Instrumentation;
import java.lang.ref.Reference;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.apache.spark.SparkContext;

/**
 * Measures the objects that only the plugin keeps alive.
 *
 * <p>The first walk marks what the SparkContext reaches without the fields that the plugin
 * declares. The second walk starts at those fields, at the plugin's static fields and at its
 * threads, and adds up the rest. Neither walk sees local variables, or follows weak references.
 */
final class HeapCensus {
  private final Instrumentation jvm = ProbeAgent.instrumentation;
  private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>(1 << 21));
  private final Map<Class<?>, List<Field>> references = new HashMap<>();
  private final Map<Field, String> labels = new IdentityHashMap<>();

  /** The objects of the second walk, each with the plugin's last field on the path to it. */
  private final Deque<Map.Entry<String, Object>> owned = new ArrayDeque<>();

  private HeapCensus() {}

  /** Returns the bytes by the plugin's field that refers to them. */
  static Map<String, Long> take(SparkContext sc) {
    System.gc();
    HeapCensus census = new HeapCensus();
    census.markSparkObjects(sc);
    census.addPluginRoots();
    return census.measureOwnedObjects();
  }

  private void markSparkObjects(SparkContext sc) {
    Deque<Object> pending = new ArrayDeque<>(List.of(sc));
    while (!pending.isEmpty()) {
      forEachReference(
          pending.pop(),
          (label, target) -> {
            if (label != null) {
              owned.add(Map.entry(label, target));
            } else if (seen.add(target)) {
              pending.push(target);
            }
          });
    }
  }

  private void addPluginRoots() {
    for (Class<?> type : jvm.getAllLoadedClasses()) {
      if (Plugin.ownsClass(type.getName())) {
        for (Field field : declaredReferences(type, true)) {
          Object target = read(field, null);
          if (isFollowed(target)) {
            owned.add(Map.entry(labels.get(field), target));
          }
        }
      }
    }
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (Plugin.ownsThread(thread.getName())) {
        owned.add(Map.entry("threads", thread));
      }
    }
  }

  private Map<String, Long> measureOwnedObjects() {
    Map<String, Long> bytes = new TreeMap<>();
    while (!owned.isEmpty()) {
      Map.Entry<String, Object> next = owned.remove();
      if (seen.add(next.getValue())) {
        bytes.merge(next.getKey(), jvm.getObjectSize(next.getValue()), Long::sum);
        forEachReference(
            next.getValue(),
            (label, target) -> owned.add(Map.entry(label == null ? next.getKey() : label, target)));
      }
    }
    return bytes;
  }

  /** The label is null unless the plugin declares the field. */
  private void forEachReference(Object object, BiConsumer<String, Object> action) {
    if (object instanceof Object[]) {
      for (Object element : (Object[]) object) {
        if (isFollowed(element)) {
          action.accept(null, element);
        }
      }
      return;
    }
    for (Field field : references.computeIfAbsent(object.getClass(), this::instanceReferences)) {
      Object target = read(field, object);
      if (isFollowed(target)) {
        action.accept(labels.get(field), target);
      }
    }
  }

  /** These objects of the JVM lead to everything else. */
  private static boolean isFollowed(Object target) {
    return target != null
        && !(target instanceof Class
            || target instanceof ClassLoader
            || target instanceof Module
            || target instanceof Thread
            || target instanceof ThreadGroup
            || target instanceof Probes.State);
  }

  private List<Field> instanceReferences(Class<?> type) {
    List<Field> fields = new ArrayList<>();
    for (Class<?> it = type; it != null && it != Reference.class; it = it.getSuperclass()) {
      fields.addAll(declaredReferences(it, false));
    }
    return fields;
  }

  private List<Field> declaredReferences(Class<?> type, boolean isStatic) {
    Module module = HeapCensus.class.getModule();
    if (!type.getModule().isOpen(type.getPackageName(), module)) {
      Map<String, Set<Module>> opens = Map.of(type.getPackageName(), Set.of(module));
      jvm.redefineModule(type.getModule(), Set.of(), Map.of(), opens, Set.of(), Map.of());
    }
    List<Field> fields = new ArrayList<>();
    for (Field field : type.getDeclaredFields()) {
      if (!field.getType().isPrimitive() && Modifier.isStatic(field.getModifiers()) == isStatic) {
        field.setAccessible(true);
        fields.add(field);
        if (Plugin.ownsClass(type.getName())) {
          String name = type.getName().replaceAll("\\$\\$Lambda.*", "\\$lambda");
          labels.put(field, Plugin.withoutPackage(name) + "." + field.getName());
        }
      }
    }
    return fields;
  }

  private static Object read(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
