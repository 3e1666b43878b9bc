package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.io.IOException;
import java.io.InputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.xbean.asm9.ClassReader;
import org.apache.xbean.asm9.ClassVisitor;
import org.apache.xbean.asm9.Handle;
import org.apache.xbean.asm9.MethodVisitor;
import org.apache.xbean.asm9.Opcodes;
import org.apache.xbean.asm9.Type;

/**
 * Finds the methods and fields that Evenkeel's classes use, and that the running Spark lacks. The JVM links lazily, so it would
 * notice a missing one only in the middle of a job.
 */
final class Links extends ClassVisitor {
  private static final ClassLoader LOADER = Links.class.getClassLoader();

  private final Deque<String> queue;
  private final Set<String> seen;
  private final Predicate<String> isFollowed;
  private final Set<String> checked = new HashSet<>();
  private final Set<String> missing = new TreeSet<>();
  private String superclass;

  private Links(Collection<String> classes, Predicate<String> isFollowed) {
    super(Opcodes.ASM9);
    this.queue = new ArrayDeque<>(classes);
    this.seen = new HashSet<>(classes);
    this.isFollowed = isFollowed;
  }

  /**
   * Returns the missing members that these classes use. It also checks those of Evenkeel's classes that they use and that
   * {@code isFollowed} accepts. Names have slashes, as in class files.
   */
  static Set<String> missing(Collection<String> classes, Predicate<String> isFollowed) throws IOException {
    Links links = new Links(classes, isFollowed);
    while (!links.queue.isEmpty()) {
      try (InputStream in = LOADER.getResourceAsStream(links.queue.remove() + ".class")) {
        new ClassReader(in).accept(links, ClassReader.SKIP_DEBUG | ClassReader.SKIP_FRAMES);
      }
    }
    return links.missing;
  }

  @Override
  public void visit(int version, int access, String name, String signature, String superName, String[] interfaces) {
    superclass = superName;
  }

  @Override
  public MethodVisitor visitMethod(int access, String method, String type, String signature, String[] exceptions) {
    if ((access & Opcodes.ACC_DEPRECATED) != 0) {
      return null; // The compiler rejects each call of such a method.
    }
    return new MethodVisitor(Opcodes.ASM9) {
      @Override
      public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
        check(opcode == Opcodes.INVOKESTATIC, owner, name, descriptor);
      }

      @Override
      public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
        check(opcode == Opcodes.GETSTATIC, owner, name, descriptor);
      }

      @Override
      public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
        Stream.of(arguments).filter(Handle.class::isInstance).map(Handle.class::cast)
            .forEach(target -> check(target.getTag() == Opcodes.H_INVOKESTATIC, target.getOwner(), target.getName(), target.getDesc()));
      }
    };
  }

  private void check(boolean isStatic, String owner, String name, String descriptor) {
    String member = owner + "." + name + " " + descriptor;
    if (owner.startsWith("java/") || owner.startsWith("[") || !checked.add(member)) {
      return;
    }
    if (owner.contains("/evenkeel/")) {
      if (isFollowed.test(owner) && seen.add(owner)) {
        queue.add(owner);
      }
    } else if (!exists(isStatic, owner, name, descriptor)) {
      missing.add(member);
    }
  }

  private boolean exists(boolean isStatic, String owner, String name, String descriptor) {
    MethodHandles.Lookup lookup = MethodHandles.publicLookup();
    try {
      Class<?> type = Class.forName(owner.replace('/', '.'), false, LOADER);
      if (!descriptor.startsWith("(")) {
        return Type.getDescriptor(type.getField(name).getType()).equals(descriptor);
      }
      MethodType signature = MethodType.fromMethodDescriptorString(descriptor, LOADER);
      if (name.equals("<init>") && owner.equals(superclass)) {
        int modifiers = type.getDeclaredConstructor(signature.parameterArray()).getModifiers();
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
      }
      if (name.equals("<init>")) {
        lookup.findConstructor(type, signature);
      } else if (isStatic) {
        lookup.findStatic(type, name, signature);
      } else {
        lookup.findVirtual(type, name, signature);
      }
      return true;
    } catch (ReflectiveOperationException | TypeNotPresentException e) {
      return false;
    }
  }
}
