package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
import org.objenesis.ObjenesisHelper;

/**
 * Resolves and uses the members of Spark that Java cannot link to, because they are private or
 * their types differ between Scala 2.12 and 2.13. A {@link Patch} resolves them only in its static
 * initializer. A missing one causes a {@link LinkageError}, as a direct reference would.
 */
public final class Members {
  private Members() {}

  public static Class<?> type(String name) {
    try {
      return Class.forName(name, false, Members.class.getClassLoader());
    } catch (ClassNotFoundException e) {
      throw new NoClassDefFoundError(name);
    }
  }

  /** Also searches the superclasses. Scala prefixes some private names with their class. */
  public static Field field(Class<?> owner, String name) {
    for (Class<?> type = owner; type != null; type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (field.getName().equals(name) || field.getName().endsWith("$$" + name)) {
          field.setAccessible(true);
          return field;
        }
      }
    }
    throw new NoSuchFieldError(owner.getName() + "." + name);
  }

  /** Like {@link #field}, for one that only some versions of Spark have. */
  public static Optional<Field> optionalField(Class<?> owner, String name) {
    try {
      return Optional.of(field(owner, name));
    } catch (NoSuchFieldError e) {
      return Optional.empty();
    }
  }

  /** Finds a public method whose parameters start with these types. */
  public static Method method(Class<?> owner, String name, Class<?>... parameters) {
    return optionalMethod(owner, name, parameters)
        .orElseThrow(() -> new NoSuchMethodError(owner.getName() + "." + name));
  }

  /** Like {@link #method}, for one that only some versions of Spark have. */
  public static Optional<Method> optionalMethod(
      Class<?> owner, String name, Class<?>... parameters) {
    return Stream.of(owner.getMethods())
        .filter(method -> method.getName().equals(name))
        .filter(
            method ->
                Arrays.equals(
                    Arrays.copyOf(method.getParameterTypes(), parameters.length), parameters))
        .min(Comparator.comparingInt(Method::getParameterCount));
  }

  /** Finds the public constructor with this number of parameters. */
  public static Constructor<?> constructor(Class<?> owner, int parameters) {
    return Stream.of(owner.getConstructors())
        .filter(constructor -> constructor.getParameterCount() == parameters)
        .findFirst()
        .orElseThrow(
            () -> new NoSuchMethodError(owner.getName() + " with " + parameters + " parameters"));
  }

  /** Like {@link #constructor}, for a class that only some versions of Spark have. */
  public static Optional<Constructor<?>> optionalConstructor(String owner, int parameters) {
    try {
      return Optional.of(
          constructor(Class.forName(owner, false, Members.class.getClassLoader()), parameters));
    } catch (ClassNotFoundException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns an instance of a subclass that has the fields of {@code original}. No constructor runs.
   */
  public static <T> T copyAs(Class<T> subclass, Object original) {
    if (original.getClass() != subclass.getSuperclass()) {
      throw new IllegalStateException("unknown class " + original.getClass().getName());
    }
    T copy = ObjenesisHelper.newInstance(subclass);
    for (Field field : original.getClass().getDeclaredFields()) {
      if (!Modifier.isStatic(field.getModifiers())) {
        field.setAccessible(true);
        set(field, copy, get(field, original));
      }
    }
    return copy;
  }

  public static Object get(Field field, Object target) {
    try {
      return field.get(target);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  public static void set(Field field, Object target, Object value) {
    try {
      field.set(target, value);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  public static Object call(Method method, Object target, Object... arguments) {
    try {
      return method.invoke(target, arguments);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e.getCause() == null ? e : e.getCause());
    }
  }

  public static Object create(Constructor<?> constructor, Object... arguments) {
    try {
      return constructor.newInstance(arguments);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e.getCause() == null ? e : e.getCause());
    }
  }
}
